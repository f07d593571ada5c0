//! `sacctmgr`: accounts, users, their associations, and QOS.
//!
//! ```text
//! words ─► verb ─► change: parse ─► plan: what it would do ─► texts ─► "Would you like to commit changes?" ─► done
//!            └────► list: parse ─► directory: everything that the caller may see ─► select ─► lines ─► listing
//! ```
//!
//! Texts, names and abbreviations are those of Slurm. The cluster decides what is allowed.

mod archive;
mod change;
mod clusters;
mod dump;
mod input;
mod interactive;
mod list;
mod load;
mod merged_text;
mod parse;
mod rehearsal;
mod scope;
mod session;
mod simulated;
mod spread;
mod stats;
mod stop;
mod verb;

pub(crate) use verb::HELP;

use std::cell::OnceCell;

use muster_dialect::conf::AccountingStorage;
use muster_dialect::options::tables::SACCTMGR;

use crate::connect::Site;
use crate::listing::Notation;
use crate::request::command_line;
pub(crate) use load::{CHANGES_MAX, OldAccounts, OldRow, rehearse_take_over, take_over};
pub(crate) use rehearsal::rehearse;
use session::{Layout, Session};

/// Runs the command with the words after its name.
pub(crate) fn run(words: &[String]) -> u8 {
    let (parsed, reporter) = match command_line::read(&SACCTMGR, words) {
        Ok(read) => read,
        Err(code) => return code,
    };
    let site = match Site::read() {
        Ok(site) => site,
        Err(error) => return error.report(reporter),
    };
    if site.config.accounting_storage != AccountingStorage::Slurmdbd {
        reporter.bare("You are not running a supported accounting_storage plugin");
        reporter.bare("Only 'accounting_storage/slurmdbd' is supported.");
        return 1;
    }
    let layout = match () {
        () if parsed.has("parsable2") => Layout::Separated,
        () if parsed.has("parsable") => Layout::Ended,
        () => Layout::Columns,
    };
    let notation = match Notation::read(&parsed) {
        Ok(notation) => notation,
        Err(error) => return error.report(reporter),
    };
    let session = Session {
        notation,
        reporter,
        site,
        immediate: parsed.has("immediate"),
        readonly: parsed.has("readonly"),
        associations: parsed.has("associations"),
        header: !parsed.has("noheader"),
        layout,
        reach: OnceCell::new(),
        rehearsal: None,
        scope: scope::Scope::Site(scope::SiteScope::default()),
    };
    if parsed.operands.is_empty() { interactive::run(session) } else { verb::run(&session, &parsed.operands) }
}
