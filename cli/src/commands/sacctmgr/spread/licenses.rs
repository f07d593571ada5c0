//! The one rule that spans clusters: together they may not be allowed more of a license than there is.

use muster_fields::accounts::Directory;
use muster_proto::durable::ResourceRow;
use muster_proto::durable::accounting_change::Change;

use super::super::stop::Stop;

/// `planned`: the name of each cluster, with its changes.
pub(super) fn check(directories: &[Directory], planned: &[(&str, Vec<Change>)]) -> Result<(), Stop> {
    let changes = planned.iter().flat_map(|(_, changes)| changes);
    let licenses = changes.filter_map(|change| match change {
        Change::ChangeResources(it) if it.allowed.is_some() || it.count.is_some() => Some(&it.licenses),
        _ => None,
    });
    for license in licenses.flatten() {
        let rows: Vec<ResourceRow> =
            directories.iter().map(|directory| afterwards(directory, license, planned)).collect();
        let allowed: u64 = rows.iter().filter_map(|row| row.allowed).map(u64::from).sum();
        let whole = rows.iter().map(|row| if row.absolute { row.count } else { 100 }).max().unwrap_or(0);
        if allowed > whole.into() {
            return Err(Stop::error(format!(
                " The clusters together would be allowed {allowed} of {license}, and it has {whole}."
            )));
        }
    }
    Ok(())
}

/// The numbers of a license in one cluster, after the changes.
fn afterwards(directory: &Directory, license: &String, planned: &[(&str, Vec<Change>)]) -> ResourceRow {
    let known = directory.resources.iter().find(|row| format!("{}@{}", row.name, row.server) == *license);
    let mut row = known.cloned().unwrap_or_default();
    let own = planned.iter().filter(|(cluster, _)| **cluster == *directory.cluster).flat_map(|(_, changes)| changes);
    for change in own {
        if let Change::ChangeResources(change) = change
            && change.licenses.contains(license)
        {
            row.allowed = change.allowed.or(row.allowed);
            row.count = change.count.unwrap_or(row.count);
            row.absolute = change.absolute.unwrap_or(row.absolute);
        }
    }
    row
}
