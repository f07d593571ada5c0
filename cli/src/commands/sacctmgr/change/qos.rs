//! `add`, `modify` and `delete qos`.

use muster_fields::accounts::texts::qos::shown;
use muster_fields::accounts::texts::{NOTHING_MODIFIED, lines};
use muster_fields::accounts::{Selection, definitions, part, select};
use muster_proto::durable::accounting_change::Change;
use muster_proto::durable::accounting_effect::Kind;
use muster_proto::durable::{AddQos, ModifyQos, QosNames, QosRow, QosSettings};

use super::super::parse;
use super::super::parse::conditions::read_selection;
use super::super::parse::qos::CONDITIONS;
use super::super::parse::statement::Statement;
use super::super::parse::word::Word;
use super::super::session::Session;
use super::super::stop::Stop;

pub(in super::super) fn add(session: &Session, words: &[Word]) -> Result<(), Stop> {
    let (names, settings) = parse::qos::add(words)?;
    // A QOS exists once in Slurm, so one that another cluster has already keeps its definition.
    let elsewhere = |name: &String| session.elsewhere().find_map(|directory| directory.qos_named(name));
    let mut changes = Vec::new();
    let mut new = Vec::new();
    for name in names {
        if let Some(row) = elsewhere(&name) {
            let copy = definitions::qos_settings(row, &QosRow::default());
            changes.push(Change::AddQos(AddQos { names: vec![name], settings: Some(copy) }));
        } else {
            new.push(name);
        }
    }
    if !new.is_empty() {
        changes.push(Change::AddQos(AddQos { names: new, settings: Some(settings.clone()) }));
    }
    let plan = session.plan(changes, " Problem adding QOS: Access/permission denied")?;
    if plan.effects.all.is_empty() {
        return Err(Stop::told(" Nothing new added."));
    }
    let (copied, added): (Vec<_>, Vec<_>) =
        plan.effects.names(Kind::Qos).into_iter().partition(|name| elsewhere(name).is_some());
    let mut text = String::new();
    if let Some(first) = added.first() {
        let description = settings.description.as_ref().unwrap_or(first);
        text = format!(
            " Adding QOS(s)\n{} Settings\n  Description    = {description}\n{}",
            lines(&added),
            shown(&settings)
        );
    }
    if !copied.is_empty() {
        let cluster = session.cluster();
        let heading = format!(" Adding QOS(s) on cluster {cluster}, with the settings of the other clusters");
        text += &format!("{}\n{}", session.about_cluster(heading), lines(&copied));
    }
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
    let matching = select::qos(&session.directory_for(selection, part::of_qos)?, selection);
    if matching.is_empty() {
        return Err(Stop::told(none));
    }
    Ok(matching.iter().map(|row| row.name.clone()).collect())
}
