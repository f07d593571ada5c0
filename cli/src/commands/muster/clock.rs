//! `muster clock correct`: sets cluster time back after wrong clocks.

use muster_proto::wire::{CorrectTime, reply, request};

use super::{REPORTER, print, told, with_site};
use crate::connect::{Refusal, block_on};

pub(super) fn run(words: &[&str]) -> u8 {
    if words != ["correct"] {
        return told("usage: muster clock correct");
    }
    with_site(|_, reach| match block_on(reach.client.call(request::Body::CorrectTime(CorrectTime {}))) {
        Ok(reply::Body::Done(done)) => print(&format!("{}\n", done.message)),
        Ok(_) => told("the answer is not one to this request"),
        Err(error) => {
            let refusal = Refusal::of(&error, "whether cluster time was set back");
            refusal.report(REPORTER, &refusal.text)
        }
    })
}
