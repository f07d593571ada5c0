//! `squeue`: jobs and steps that wait, run or have just ended.

mod ask;
mod lines;
mod query;

use muster_dialect::options::tables::SQUEUE;
use muster_dialect::state::SQUEUE_STATES;
use muster_fields::records::JOBS;

use crate::connect::{Clusters, Variables, block_on, repeat, to_stdout, wanted_clusters};
use crate::listing::{Options, QueryError};
use crate::request::{command_line, usage};
use query::ListQuery;

/// Runs the command with the words after its name.
pub(crate) fn run(words: &[String]) -> u8 {
    let (parsed, reporter) = match command_line::read(&SQUEUE, words) {
        Ok(read) => read,
        Err(code) => return code,
    };
    let options = Options { parsed: &parsed, variables: &Variables::of_this_process() };
    if let Some(text) = options.help(JOBS.fields, SQUEUE_STATES) {
        return u8::from(!to_stdout(&text));
    }
    let mut query = match ListQuery::read(options) {
        Ok(query) => query,
        Err(error) => {
            if matches!(error, QueryError::UnexpectedOperand(_)) {
                let _printed = to_stdout(&usage(&SQUEUE));
            }
            return error.report(reporter);
        }
    };
    query.records.unknown_fields().iter().for_each(|line| reporter.error(line));
    for name in &query.unknown_users {
        reporter.error(&format!("Invalid user: {name}"));
        // As in Slurm.
        reporter.bare("");
    }
    let clusters = match Clusters::open(wanted_clusters(&parsed, "clusters").as_deref(), reporter) {
        Ok(clusters) => clusters,
        Err(code) => return code,
    };
    let (site, _) = &clusters.answering[0];
    query.filter.nodes = query.filter.nodes.iter().map(|name| site.node_name(name)).collect();
    let titles = query.records.in_blocks(options, clusters.are_several());
    let once = async || clusters.each(titles, async |reach| ask::once(reach, &query, options, reporter).await).await;
    clusters.exit_code(block_on(repeat(query.iterate_s, once)))
}
