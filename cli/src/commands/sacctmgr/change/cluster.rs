//! `modify cluster` changes the limits that hold for all accounts. Clusters come and go with `muster cluster`.

use muster_fields::accounts::texts::{NOTHING_MODIFIED, association, settings};
use muster_fields::accounts::{Key, ROOT};
use muster_proto::durable::accounting_change::Change;
use muster_proto::durable::accounting_effect::Kind;
use muster_proto::durable::{AssociationFilter, ModifyAccounts};
use muster_proto::wire::AccountingPart;

use super::super::parse;
use super::super::parse::cluster::CONDITIONS;
use super::super::parse::conditions::read_selection;
use super::super::parse::statement::Statement;
use super::super::parse::word::Word;
use super::super::session::Session;
use super::super::stop::Stop;

pub(in super::super) fn add(session: &Session, words: &[Word]) -> Result<(), Stop> {
    let named = words.iter().filter(|word| word.is_bare() || word.is("names", 1));
    let names: Vec<String> = named.flat_map(Word::names).collect();
    let known = known(session, &names)?;
    if let Some(name) = names.iter().find(|name| !known.contains(name)) {
        return Err(needs_muster(&format!("cluster {name}"), "add"));
    }
    if names.is_empty() {
        return Err(Stop::error(" Need name of cluster to add."));
    }
    let lines: Vec<String> =
        names.iter().map(|name| format!(" This cluster {name} already exists.  Not adding.")).collect();
    Err(Stop::told(lines.join("\n")))
}

pub(in super::super) fn delete(session: &Session, words: &[Word]) -> Result<(), Stop> {
    let conditions = read_selection(words, CONDITIONS, &[Key::Names], &[])?;
    match conditions.of(Key::Names) {
        [] => Err(Stop::no_conditions()),
        names if known(session, names)?.is_empty() => Err(Stop::told(" Nothing deleted")),
        _ => Err(needs_muster("delete cluster", "remove")),
    }
}

/// Those of the names that a cluster has.
fn known<'a>(session: &Session, names: &'a [String]) -> Result<Vec<&'a String>, Stop> {
    let all = session.several(names)?.unwrap_or_default();
    Ok(names.iter().filter(|name| session.is_own(name) || all.iter().any(|site| site.name() == *name)).collect())
}

fn needs_muster(what: &str, verb: &str) -> Stop {
    Stop::error(format!("sacctmgr: error: {what}: not supported by this version: use \"muster cluster {verb}\""))
}

pub(in super::super) fn modify(session: &Session, statement: &Statement) -> Result<(), Stop> {
    let settings = parse::cluster::modify(&statement.settings)?;
    let conditions = read_selection(&statement.conditions, CONDITIONS, &[Key::Names], &[])?;
    // Its answer says whether there are other clusters, which has to be known before anything is printed.
    session.directory_with(AccountingPart::default())?;
    if !session.show(&format!(" Setting\n  Default Limits:\n{}", settings::shown(&settings, None))) {
        return Err(Stop::quiet(1));
    }
    if !conditions.takes(Key::Names, &session.site.config.cluster_name) {
        return Err(Stop::told(NOTHING_MODIFIED));
    }
    let filter = Some(AssociationFilter { accounts: vec![ROOT.to_owned()], ..AssociationFilter::default() });
    let change = ModifyAccounts { filter, settings: Some(settings), ..ModifyAccounts::default() };
    let plan = session.plan(vec![Change::ModifyAccounts(change)], "")?;
    let text =
        association::modified_text(&plan.effects, ("accounts", Kind::Account), "cluster defaults for associations");
    plan.commit(&text)
}
