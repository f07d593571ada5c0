//! `sinfo`: partitions and nodes.

mod ask;
mod group;
mod query;

use muster_dialect::options::tables::SINFO;
use muster_dialect::state::SINFO_STATES;
use muster_fields::records::NODES;

use crate::connect::{Variables, block_on, open, repeat, to_stdout};
use crate::listing::Options;
use crate::request::command_line;
use query::ListQuery;

/// Runs the command with the words after its name.
pub(crate) fn run(words: &[String]) -> u8 {
    let (parsed, reporter) = match command_line::read(&SINFO, words) {
        Ok(read) => read,
        Err(code) => return code,
    };
    let options = Options { parsed: &parsed, variables: &Variables::of_this_process() };
    if let Some(text) = options.help(NODES.fields, SINFO_STATES) {
        return u8::from(!to_stdout(&text));
    }
    let mut query = match ListQuery::read(options) {
        Ok(query) => query,
        Err(error) => return error.report(reporter),
    };
    // As Slurm: sinfo names itself only with -O, and calls nodes jobs there.
    for name in &query.listing.format.unknown {
        match parsed.has("Format") {
            true => reporter.error(&format!("Invalid job format specification: {name}")),
            false => reporter.bare(&format!("Invalid node format specification: {name}")),
        }
    }
    match open(reporter).and_then(|open| open.0.announce_cluster(&parsed, reporter).map(|()| open)) {
        Ok((_, reach)) if parsed.has("reservation") => {
            block_on(repeat(query.iterate_s, async || ask::reservations(&reach, &query, options, reporter).await))
        }
        Ok((_, reach)) => {
            block_on(repeat(query.iterate_s, async || ask::once(&reach, &mut query, options, reporter).await))
        }
        Err(code) => code,
    }
}
