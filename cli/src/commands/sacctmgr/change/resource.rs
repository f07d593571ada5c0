//! `add`, `modify` and `delete resource`: licenses of servers.

use muster_fields::accounts::texts::NOTHING_MODIFIED;
use muster_fields::accounts::{Key, Selection, select};
use muster_proto::durable::accounting_change::Change;
use muster_proto::durable::accounting_effect::Kind;
use muster_proto::durable::change_resources::How;
use muster_proto::durable::{ChangeResources, ResourceRow};
use muster_proto::wire::AccountingPart;

use super::super::parse::conditions::read_selection;
use super::super::parse::resource::{CONDITIONS, set};
use super::super::parse::statement::Statement;
use super::super::parse::word::Word;
use super::super::session::Session;
use super::super::stop::Stop;

/// The server of a license that names none.
const USUAL_SERVER: &str = "slurmdb";

pub(in super::super) fn add(session: &Session, words: &[Word]) -> Result<(), Stop> {
    let (mut change, mut others) = (ChangeResources::default(), Vec::new());
    for word in words {
        if !set(word, &mut change)? {
            others.push(word.clone());
        }
    }
    let named = read_selection(&others, CONDITIONS, &[Key::Names, Key::Clusters, Key::Servers], &[])?;
    let Some(name) = named.of(Key::Names).first() else { return Err(Stop::error(" Need name of resource to add.")) };
    if let Some(other) = named.of(Key::Clusters).iter().find(|cluster| !session.is_own(cluster)) {
        return Err(Stop::error(format!(" Cluster {other} doesn't exist.")));
    }
    if change.allowed.is_some() && !named.has(Key::Clusters) {
        return Err(Stop::error("Can't set \"allowed\" without specifying a cluster."));
    }
    change.allowed = named.has(Key::Clusters).then(|| change.allowed.unwrap_or(0));
    let server = match named.of(Key::Servers) {
        [] => USUAL_SERVER,
        [server] => server,
        _ => return Err(Stop::error(" A resource has one server. Add it once for each.")),
    };
    change.licenses = named.of(Key::Names).iter().map(|name| format!("{name}@{server}")).collect();
    let known = session.directory_with(AccountingPart::default())?.resources;
    let is_new = |name: &&String| !known.iter().any(|row| row.name == **name && row.server == server);
    if let Some(new) = named.of(Key::Names).iter().find(is_new).filter(|_| change.count.is_none()) {
        return Err(Stop::error(format!(" Need to designate a resource count to initially add '{new}'.")));
    }
    let kind = if words.iter().any(|word| word.is("type", 1)) { "License" } else { "Unknown" };
    let shown = settings(name, server, kind, &change);
    let share = change.allowed.map(|allowed| format!("   Cluster - {}\t{allowed}\n", session.cluster()));
    let plan =
        session.plan(vec![Change::ChangeResources(change)], " Problem adding resources: Access/permission denied")?;
    let line = |license: &String| format!("  {license}\n{}", share.as_deref().unwrap_or_default());
    match plan.effects.names(Kind::Resource).iter().map(line).collect::<String>() {
        added if added.is_empty() => Err(Stop::told(" Nothing new added.")),
        added => plan.commit(&format!(" Adding Resource(s)\n{added} Settings\n{shown}")),
    }
}

pub(in super::super) fn modify(session: &Session, statement: &Statement) -> Result<(), Stop> {
    let mut change = ChangeResources::default();
    for word in &statement.settings {
        if !set(word, &mut change)? {
            return Err(word.unknown_option());
        }
    }
    let conditions = read_selection(&statement.conditions, CONDITIONS, &select::resource_keys(), &[])?;
    if change == ChangeResources::default() {
        return Err(Stop::nothing_to_set());
    }
    if change.allowed.is_some() && !conditions.has(Key::Clusters) {
        return Err(Stop::error("Can't change \"allowed\" without specifying a cluster."));
    }
    change.set_how(How::Modify);
    carry_out(session, &conditions, change, " Modified server resource ...", NOTHING_MODIFIED)
}

/// With `Cluster=`, the license stays, and this cluster has no part of it.
pub(in super::super) fn delete(session: &Session, words: &[Word]) -> Result<(), Stop> {
    let conditions = read_selection(words, CONDITIONS, &select::resource_keys(), &[])?;
    if !conditions.names_any(&select::resource_keys()) {
        return Err(Stop::no_conditions());
    }
    let how = if conditions.has(Key::Clusters) { How::Withdraw } else { How::Delete };
    let change = ChangeResources { how: how.into(), ..ChangeResources::default() };
    carry_out(session, &conditions, change, " Deleting resource(s)...", "  Nothing deleted")
}

/// Changes the licenses that the conditions mean.
fn carry_out(
    session: &Session,
    conditions: &Selection,
    change: ChangeResources,
    title: &str,
    nothing: &str,
) -> Result<(), Stop> {
    let cluster = session.cluster();
    let directory = session.directory_with(AccountingPart::default())?;
    let mut rows = directory.resources.clone();
    rows.retain(|row| select::takes_resource(&directory, row, conditions));
    if rows.is_empty() {
        return Err(Stop::told(nothing));
    }
    let license = |row: &ResourceRow| format!("{}@{}", row.name, row.server);
    let lines = |row: &ResourceRow| {
        let own = (change.how() != How::Withdraw).then(|| format!("  {}\n", license(row)));
        let share = row.allowed.map(|_| format!("  Cluster - {cluster}\t- {}\n", license(row)));
        own.into_iter().chain(share).collect::<String>()
    };
    let text = format!("{title}\n{}", rows.iter().map(lines).collect::<String>());
    let change = ChangeResources { licenses: rows.iter().map(license).collect(), ..change };
    session.plan(vec![Change::ChangeResources(change)], "")?.commit(&text)
}

fn settings(name: &str, server: &str, kind: &str, change: &ChangeResources) -> String {
    let all = [
        ("Name", Some(name.to_owned())),
        ("Server", Some(server.to_owned())),
        ("Description", change.description.clone().or_else(|| Some(name.to_owned()))),
        ("ServerType", change.server_type.clone()),
        ("Count", change.count.map(|count| count.to_string())),
        ("Flags", (change.absolute == Some(true)).then(|| "Absolute".to_owned())),
        ("Type", Some(kind.to_owned())),
    ];
    all.into_iter().filter_map(|(title, value)| Some(format!("  {title:<14} = {}\n", value?))).collect()
}
