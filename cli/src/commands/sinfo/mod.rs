//! `sinfo`: partitions and nodes.

mod ask;
mod group;
mod query;

use muster_dialect::options::tables::SINFO;
use muster_dialect::state::SINFO_STATES;
use muster_fields::records::NODES;

use crate::connect::{Clusters, Reach, Variables, block_on, repeat, to_stdout, wanted_clusters};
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
    let clusters = match Clusters::open(wanted_clusters(&parsed, "clusters").as_deref(), reporter) {
        Ok(clusters) => clusters,
        Err(code) => return code,
    };
    let titles = query.in_blocks(options, clusters.are_several());
    let block = async |reach: &Reach| {
        if parsed.has("reservation") {
            ask::reservations(reach, &query, options, reporter).await
        } else {
            ask::once(reach, &query, options, reporter).await
        }
    };
    clusters.exit_code(block_on(repeat(query.iterate_s, async || clusters.each(titles, &block).await)))
}
