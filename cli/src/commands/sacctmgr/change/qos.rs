//! `add`, `modify` and `delete qos`.

use muster_fields::accounts::texts::qos::shown;
use muster_fields::accounts::texts::{NOTHING_MODIFIED, lines};
use muster_fields::accounts::{Selection, select};
use muster_proto::durable::accounting_change::Change;
use muster_proto::durable::accounting_effect::Kind;
use muster_proto::durable::{AddQos, ModifyQos, QosNames, QosSettings};

use super::super::parse;
use super::super::parse::conditions::read_selection;
use super::super::parse::qos::CONDITIONS;
use super::super::parse::statement::Statement;
use super::super::parse::word::Word;
use super::super::session::Session;
use super::super::stop::Stop;

pub(in super::super) fn add(session: &Session, words: &[Word]) -> Result<(), Stop> {
    let (names, settings) = parse::qos::add(words)?;
    let description = settings.description.clone();
    let change = Change::AddQos(AddQos { names, settings: Some(settings.clone()) });
    let plan = session.plan(vec![change], " Problem adding QOS: Access/permission denied")?;
    let added = plan.effects.names(Kind::Qos);
    let Some(first) = added.first() else { return Err(Stop::told(" Nothing new added.")) };
    let description = description.unwrap_or_else(|| first.clone());
    let text =
        format!(" Adding QOS(s)\n{} Settings\n  Description    = {description}\n{}", lines(&added), shown(&settings));
    plan.commit(&text)
}

pub(in super::super) fn modify(session: &Session, statement: &Statement) -> Result<(), Stop> {
    let settings = parse::qos::modify(&statement.settings)?;
    let selection = read_selection(&statement.conditions, CONDITIONS, &select::qos_keys(), &[])?;
    let names = named(session, &selection, NOTHING_MODIFIED)?;
    let is_reset_only = settings == QosSettings { reset_usage: true, ..QosSettings::default() };
    let change = Change::ModifyQos(ModifyQos { names, settings: Some(settings) });
    let plan = session.plan(vec![change], "")?;
    let modified = plan.effects.names(Kind::Qos);
    match modified.is_empty() {
        true => Err(Stop::told(NOTHING_MODIFIED)),
        false if is_reset_only => plan.commit_reset(),
        false => plan.commit(&format!(" Modified qos...\n{}", lines(&modified))),
    }
}

pub(in super::super) fn delete(session: &Session, words: &[Word]) -> Result<(), Stop> {
    let selection = read_selection(words, CONDITIONS, &select::qos_keys(), &[])?;
    if !selection.names_any(&select::qos_keys()) {
        return Err(Stop::no_conditions());
    }
    let change = Change::DeleteQos(QosNames { names: named(session, &selection, " Nothing deleted")? });
    let plan = session.plan(vec![change], "")?;
    match plan.effects.names(Kind::Qos) {
        deleted if deleted.is_empty() => Err(Stop::told(" Nothing deleted")),
        deleted => plan.commit(&format!(" Deleting QOS(s)...\n{}", lines(&deleted))),
    }
}

/// The QOS that match. `none` is printed if there is none, because the cluster takes an empty list for all.
fn named(session: &Session, selection: &Selection, none: &str) -> Result<Vec<String>, Stop> {
    let matching = select::qos(&session.directory()?, selection);
    if matching.is_empty() {
        return Err(Stop::told(none));
    }
    Ok(matching.iter().map(|row| row.name.clone()).collect())
}
