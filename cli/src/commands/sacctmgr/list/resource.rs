//! `list resources`: licenses of servers.

use std::collections::BTreeSet;

use muster_fields::accounts::{Key, select};
use muster_fields::records::AccountingLine;
use muster_proto::durable::ResourceRow;
use muster_proto::wire::AccountingPart;

use super::super::clusters::Usual;
use super::super::parse::conditions::read_conditions;
use super::super::parse::resource::CONDITIONS;
use super::super::parse::word::Word;
use super::super::session::Session;
use super::super::stop::Stop;
use super::print;
use super::records::line;

const FORMAT: &str = "name,server,type,count,lastconsumed,allocated,servertype";

pub(super) fn list(session: &Session, words: &[Word]) -> Result<(), Stop> {
    let conditions = read_conditions(words, CONDITIONS, Key::Names)?;
    let with_clusters = conditions.has(Key::WithClusters) || conditions.has(Key::Clusters);
    // `Allocated` is the sum of all clusters.
    let directories =
        session.gather(&[], Usual::All, |one| Ok(vec![one.directory_with(AccountingPart::default())?]))?;
    let mut all = Vec::new();
    for directory in &directories {
        let mut rows = directory.resources.clone();
        rows.sort_by_key(|row| row.id);
        all.extend(rows.into_iter().map(|row| (directory, row)));
    }
    let mut lines = Vec::new();
    let mut licenses = BTreeSet::new();
    for (_, first) in all.iter().filter(|(_, row)| licenses.insert((&row.name, &row.server))) {
        let same = all.iter().filter(|(_, row)| row.name == first.name && row.server == first.server);
        let allocated = same.clone().filter_map(|(_, row)| row.allowed).map(u64::from).sum();
        let meant = same.filter(|(directory, row)| {
            select::takes_resource(directory, row, &conditions) && (!with_clusters || row.allowed.is_some())
        });
        for (directory, row) in meant.take(if with_clusters { usize::MAX } else { 1 }) {
            lines.push(AccountingLine {
                cluster: directory.cluster.clone(),
                ..line(session, cells(row.clone(), allocated))
            });
        }
    }
    print(
        session,
        &conditions,
        &format!("{FORMAT}{},flags", if with_clusters { ",cluster,allowed" } else { "" }),
        &lines,
    )
}

fn cells(row: ResourceRow, allocated: u64) -> [(&'static str, String); 11] {
    let allowed = row.allowed.unwrap_or(0).to_string();
    [
        ("Allocated", allocated.to_string()),
        ("Allowed", allowed),
        ("Count", row.count.to_string()),
        ("Descr", row.description),
        ("Flags", if row.absolute { "Absolute" } else { "" }.to_owned()),
        ("ID", row.id.to_string()),
        ("LastConsumed", row.last_consumed.to_string()),
        ("Name", row.name),
        ("Server", row.server),
        ("ServerType", row.server_type),
        ("Type", "License".to_owned()),
    ]
}
