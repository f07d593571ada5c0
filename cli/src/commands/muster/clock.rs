//! `muster clock correct`: sets cluster time back after wrong clocks.

use muster_proto::wire::{CorrectTime, reply, request};

use super::command_line::Subcommand;
use super::{REPORTER, print, told, with_site};
use crate::connect::{Refusal, block_on};

pub(super) const SUBCOMMANDS: &[Subcommand] = &[Subcommand::new("clock correct", |_| correct())
    .about("", "set cluster time back to the controllers' clocks, after they were wrong")];

fn correct() -> u8 {
    with_site(|_, reach| match block_on(reach.client.call(request::Body::CorrectTime(CorrectTime {}))) {
        Ok(reply::Body::Done(done)) => print(&format!("{}\n", done.message)),
        Ok(_) => told("the answer is not one to this request"),
        Err(error) => {
            let refusal = Refusal::of(&error, "whether cluster time was set back");
            refusal.report(REPORTER, &refusal.text)
        }
    })
}
