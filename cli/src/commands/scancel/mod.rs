//! `scancel`: cancels or signals jobs, array tasks and steps.
//!
//! Two ways: ids alone are cancelled in one request, and one that does not exist is no error. With filters or a signal
//! the cluster chooses among all jobs, unless the user wants to see (`-v`) or confirm (`-i`) each.

mod ask;
mod kill;
mod query;

use muster_dialect::options::tables::SCANCEL;

use crate::connect::{BlockTitles, Clusters, Variables, block_on};
use crate::request::command_line;
use query::CancelQuery;

/// Runs the command with the words after its name.
pub(crate) fn run(words: &[String]) -> u8 {
    let (parsed, mut reporter) = match command_line::read(&SCANCEL, words) {
        Ok(read) => read,
        Err(code) => return code,
    };
    let query = match CancelQuery::read(&parsed, &Variables::of_this_process()) {
        Ok(query) => query,
        Err(error) => return error.report(reporter),
    };
    reporter.verbosity = if query.quiet { -1 } else { query.verbosity };
    let clusters = match Clusters::open(query.clusters.as_deref(), reporter) {
        Ok(clusters) => clusters,
        Err(code) => return code,
    };
    let cancel = clusters.each(BlockTitles::None, async |reach| {
        let spares_cron_jobs = reach.guards_cron_jobs && !query.cron;
        match query.one_by_one() || (spares_cron_jobs && ask::may_select_cron_job(&reach.client, &query).await) {
            true => ask::each(&reach.client, &query, spares_cron_jobs, reporter).await,
            false => kill::all(&reach.client, &query, reporter).await,
        }
    });
    let code = clusters.exit_code(block_on(cancel));
    if code == 0 && !are_all_reached(query.clusters.as_deref(), &clusters) { 1 } else { code }
}

/// Nothing is cancelled in a cluster whose name is misspelt, and that is no success.
fn are_all_reached(names: Option<&str>, clusters: &Clusters) -> bool {
    let Some(names) = names else { return true };
    let is_reached = |name: &str| clusters.answering.iter().any(|(site, _)| site.name().eq_ignore_ascii_case(name));
    names.eq_ignore_ascii_case("all") || names.split(',').all(|name| name.is_empty() || is_reached(name))
}
