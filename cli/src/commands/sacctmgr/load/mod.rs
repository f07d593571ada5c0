//! `load FILE [clean] [cluster=NAME]`: adds and changes what a file of `dump` says, and deletes nothing, but with `clean`.

mod difference;
mod file;
mod plan;
mod qos_line;
mod takeover;

use muster_fields::accounts::{Directory, ROOT};
use muster_proto::durable::AssociationFilter;
use muster_proto::durable::accounting_change::Change;

use super::parse::word::Word;
use super::session::Session;
use super::stop::Stop;
use crate::connect::os_error;
use plan::LoadPlan;
pub(crate) use takeover::{OldAccounts, OldRow, rehearse_take_over, take_over};

/// Changes of one request. Each has a few effects, and the cluster bounds these.
pub(crate) const CHANGES_MAX: usize = 1_000;

pub(super) fn run(session: &Session, words: &[Word]) -> Result<(), Stop> {
    if session.readonly {
        return Err(Stop::error("Can't run this command in readonly mode."));
    }
    let (mut path, mut cluster, mut clean) = (None, None, false);
    for word in words {
        match word {
            word if word.is_flag("clean", 3) => clean = true,
            word if word.value().is_empty() => return Err(word.empty()),
            word if word.is("clean", 3) => return Err(Stop::not_built(&word.text)),
            word if word.is("cluster", 1) => cluster = Some(word.value().to_owned()),
            word if path.is_some() => return Err(Stop::error(format!(" Unknown option: {}", word.text))),
            word if word.is("file", 1) => path = Some(word.value().to_owned()),
            word => path = Some(word.text.clone()),
        }
    }
    let path = path.ok_or_else(|| Stop::error(" No filename given, specify one with file=''"))?;
    let text = muster_channel::read_text_file(&path, file::is_in_comment)
        .map_err(|error| Stop::error(format!(" Unable to read \"{path}\": {}", os_error(&error))))?;
    let lines = file::lines(&text)?;
    let in_file = lines.iter().find(|line| matches!(line.title, file::Title::Cluster)).map(|line| &line.name);
    if clean && in_file.is_none() {
        return Err(Stop::error(format!(" \"{path}\" has no line 'Cluster - NAME', so nothing was deleted.")));
    }
    let other = cluster.as_ref().or(in_file).map(|name| session.of_other(name)).transpose()?.flatten();
    let session = other.as_ref().unwrap_or(session);
    let directory = session.directory()?;
    let before = if clean { emptied(&directory) } else { Vec::new() };
    let known = if clean { directory.without_accounts() } else { directory };
    let plan = LoadPlan::of_lines(session, &known, lines, cluster.as_deref())?;
    let text = plan.text(session);
    if !session.show(&text) {
        return Err(Stop::quiet(1));
    }
    if plan.changes.is_empty() && before.is_empty() {
        return if session.show(" Nothing new added.\n") { Ok(()) } else { Err(Stop::quiet(1)) };
    }
    let changes: Vec<Change> = before.into_iter().chain(plan.changes).collect();
    session.commit_parts(&changes, CHANGES_MAX)
}

/// Deletes all users, then all accounts.
fn emptied(directory: &Directory) -> Vec<Change> {
    let others = |names: Vec<String>| names.into_iter().filter(|name| name != ROOT);
    let users = others(directory.users.keys().cloned().collect());
    let users = users.map(|name| AssociationFilter { users: vec![name], ..AssociationFilter::default() });
    let accounts = others(directory.accounts.keys().cloned().collect());
    let accounts = accounts.map(|name| AssociationFilter { accounts: vec![name], ..AssociationFilter::default() });
    users.map(Change::DeleteUsers).chain(accounts.map(Change::DeleteAccounts)).collect()
}
