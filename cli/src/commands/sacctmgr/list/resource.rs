//! `list resources`: licenses of servers.

use muster_fields::accounts::Key;
use muster_proto::durable::ResourceRow;

use super::super::parse::resource::{conditions, is_meant};
use super::super::parse::word::Word;
use super::super::session::Session;
use super::super::stop::Stop;
use super::print;
use super::records::line;

const FORMAT: &str = "name,server,type,count,lastconsumed,allocated,servertype";

pub(super) fn list(session: &Session, words: &[Word]) -> Result<(), Stop> {
    let conditions = conditions(words)?;
    let with_clusters = conditions.has(Key::WithClusters) || conditions.has(Key::Clusters);
    let mut rows = session.directory()?.resources;
    rows.retain(|row| is_meant(row, &conditions, session.cluster()) && (!with_clusters || row.allowed.is_some()));
    rows.sort_by_key(|row| row.id);
    let lines: Vec<_> = rows.into_iter().map(|row| line(session, cells(row))).collect();
    print(
        session,
        &conditions,
        &format!("{FORMAT}{},flags", if with_clusters { ",cluster,allowed" } else { "" }),
        &lines,
    )
}

fn cells(row: ResourceRow) -> [(&'static str, String); 11] {
    let allowed = row.allowed.unwrap_or(0).to_string();
    [
        ("Allocated", allowed.clone()),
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
