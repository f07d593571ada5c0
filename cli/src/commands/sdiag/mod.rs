//! `sdiag`: what the controller has done.

mod page;

use muster_dialect::options::Parsed;
use muster_dialect::options::tables::SDIAG;
use muster_fields::json;
use muster_proto::wire::{Stats, reply, request};

use crate::connect::{Clusters, Refusal, block_on, to_stdout, wanted_clusters};
use crate::listing::Notation;
use crate::request::command_line;
use page::{Order, page};

/// Runs the command with the words after its name.
pub(crate) fn run(words: &[String]) -> u8 {
    let (parsed, reporter) = match command_line::read(&SDIAG, words) {
        Ok(read) => read,
        Err(code) => return code,
    };
    let notation = match Notation::read(&parsed) {
        Ok(notation) => notation,
        Err(error) => return error.report(reporter),
    };
    let reach = match Clusters::open_one(wanted_clusters(&parsed, "cluster").as_deref(), reporter) {
        Ok((_, reach)) => reach,
        Err(code) => return code,
    };
    let reset = parsed.has("reset");
    match block_on(reach.client.call(request::Body::Stats(Stats { reset }))) {
        Ok(reply::Body::Stats(_)) if reset => u8::from(!to_stdout("Reset scheduling statistics\n")),
        Ok(reply::Body::Stats(stats)) => match notation {
            Some(notation) => notation.print(&reach, |out| json::statistics(out, &stats)),
            None => u8::from(!to_stdout(&page(&stats, order(&parsed)))),
        },
        Ok(reply::Body::Done(_)) => 0,
        Ok(_) => 1,
        Err(error) => {
            let (what, subject) = match reset {
                true => ("slurm_reset_statistics", "whether it was reset"),
                false => ("slurm_get_statistics", ""),
            };
            reporter.bare(&format!("{what}: {}", Refusal::of(&error, subject).text));
            // As Slurm exits here.
            255
        }
    }
}

fn order(parsed: &Parsed) -> Order {
    match () {
        () if parsed.has("sort-by-id") => Order::Id,
        () if parsed.has("sort-by-time") => Order::TotalTime,
        () if parsed.has("sort-by-time2") => Order::MeanTime,
        () => Order::Count,
    }
}
