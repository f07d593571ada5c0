//! `muster clock correct`: sets cluster time back after wrong clocks.

use muster_proto::wire::{CorrectTime, reply, request};

use super::command_line::Subcommand;
use super::{REPORTER, UNEXPECTED_ANSWER, print, told, with_site};
use crate::connect::{Refusal, block_on};

pub(super) const SUBCOMMANDS: &[Subcommand] = &[Subcommand::new("clock correct", |_| correct())
    .about("", "set cluster time back, after you have corrected the controllers' clocks")];

fn correct() -> u8 {
    with_site(|_, reach| match block_on(reach.client.call(request::Body::CorrectTime(CorrectTime {}))) {
        Ok(reply::Body::Done(done)) => print(&format!("{}\n", done.message)),
        Ok(_) => told(UNEXPECTED_ANSWER),
        Err(error) => {
            let refusal = Refusal::of(&error, "whether cluster time was set back");
            refusal.report(REPORTER, &refusal.text)
        }
    })
}
