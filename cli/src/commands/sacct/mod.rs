//! `sacct`: what became of jobs and their steps.

mod ask;
mod completion;
mod filter;
mod query;
mod stored;

use muster_dialect::conf::AccountingStorage;
use muster_dialect::options::tables::SACCT;
use muster_dialect::state::JobState;
use muster_fields::records::HISTORY;

use crate::connect::{Site, Variables, block_on, now_ms, to_stdout};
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
        Ok(query) => query,
        Err(error) => return error.report(reporter),
    };
    let site = match Site::read() {
        Ok(site) => site,
        Err(error) => return error.report(reporter),
    };
    if let Some(clusters) = parsed.last("clusters").flatten().filter(|clusters| !site.is_meant(clusters)) {
        reporter.error(&format!("No cluster '{clusters}' known by database."));
        return 1;
    }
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
    match site.reach(reporter) {
        Ok(reach) => block_on(ask::run(&reach, &query, options, reporter)),
        Err(error) => error.report(reporter),
    }
}
