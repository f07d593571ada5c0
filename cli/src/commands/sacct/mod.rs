//! `sacct`: what became of jobs and their steps.

mod ask;
mod completion;
mod filter;
mod kept;
mod merge;
mod query;
mod stored;

use std::sync::Arc;

use muster_dialect::conf::AccountingStorage;
use muster_dialect::options::tables::SACCT;
use muster_dialect::state::JobState;
use muster_fields::records::HISTORY;

use muster_proto::wire::read_script::Stored;

use crate::connect::{BlockTitles, Clusters, Reporter, Site, Variables, block_on, now_ms, to_stdout};
use crate::listing::Options;
use crate::request::command_line;
use query::HistoryQuery;

/// Runs the command with the words after its name.
pub(crate) fn run(words: &[String]) -> u8 {
    let (parsed, reporter) = match command_line::read(&SACCT, words) {
        Ok(read) => read,
        Err(code) => return code,
    };
    let options = Options { parsed: &parsed, variables: &Variables::of_this_process() };
    if let Some(text) = options.help(&HISTORY, &JobState::ALL.map(JobState::long).join(",")) {
        return u8::from(!to_stdout(&text));
    }
    let query = match HistoryQuery::read(options, now_ms()) {
        Ok(query) => Arc::new(query),
        Err(error) => return error.report(reporter),
    };
    let site = match Site::read() {
        Ok(site) => site,
        Err(error) => return error.report(reporter),
    };
    if completion::is_wanted(&parsed) {
        return completion::run(&site, &query, options).unwrap_or_else(|why| {
            reporter.bare(&why);
            1
        });
    }
    if site.config.accounting_storage == AccountingStorage::None
        && site.config.setting("AccountingStorageType").is_some()
    {
        reporter.bare("Slurm accounting storage is disabled");
        return 1;
    }
    list(&site, &query, options, reporter).unwrap_or_else(|code| code)
}

/// Both results are the exit code. As in Slurm, `SLURM_CLUSTERS` does not count, and an unknown cluster has no jobs.
fn list(site: &Site, query: &Arc<HistoryQuery>, options: Options<'_>, reporter: Reporter) -> Result<u8, u8> {
    let own = site.reach(reporter).map_err(|error| error.report(reporter))?;
    let names = options.words("clusters", "");
    let sites = if options.parsed.has("allclusters") || names.iter().any(|name| name.eq_ignore_ascii_case("all")) {
        site.all_clusters(reporter)
    } else if names.is_empty() {
        return Ok(block_on(ask::run(&own, query, options, reporter)));
    } else {
        site.find_clusters(&names, reporter).map(|(found, _)| found)
    };
    let clusters = Clusters::connect(sites.inspect_err(|why| reporter.error(why)).map_err(|_| 1)?, reporter)?;
    let code = if clusters.answering.len() == 1 || query.stored != Stored::None {
        block_on(clusters.each(BlockTitles::None, async |reach| ask::run(reach, query, options, reporter).await))
    } else {
        block_on(merge::run(&clusters, &own, query, options, reporter))
    };
    Ok(clusters.exit_code(code))
}
