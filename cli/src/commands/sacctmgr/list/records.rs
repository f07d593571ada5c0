//! What the lists of transactions, events and reservations share: their time, and how they ask for it.

use muster_fields::Value;
use muster_fields::accounts::{Conditions, Key};
use muster_fields::records::AccountingLine;
use muster_proto::durable::Series;
use muster_proto::wire::{ListRecords, RecordList};

use super::super::parse::conditions::{given_ms, time_ms};
use super::super::session::Session;
use super::super::stop::Stop;
use crate::connect::{block_on, now_ms};

/// The records from `Start=`, or else from `default_ms`, to `End=`. The oldest is first.
pub(super) fn fetch(
    session: &Session,
    conditions: &Conditions,
    series: &[Series],
    default_ms: u64,
) -> Result<RecordList, Stop> {
    let start_ms = given_ms(conditions, Key::Start)?.unwrap_or(default_ms);
    let end_ms = given_ms(conditions, Key::End)?.map_or(u64::MAX, |end_ms| end_ms.saturating_add(999));
    let mut all = RecordList::default();
    for series in series.iter().filter(|_| conditions.takes(Key::Clusters, &session.site.config.cluster_name)) {
        let list =
            block_on(session.reach()?.client.records(ListRecords { series: (*series).into(), start_ms, end_ms }))?;
        all.records.extend(list.records);
        all.now_ms = list.now_ms;
    }
    all.records.sort_by_key(|row| row.start_ms);
    Ok(all)
}

/// The start of yesterday, from which sacctmgr(1) lists events and reservations by default.
pub(super) fn yesterday_ms() -> Result<u64, Stop> {
    time_ms("00:00", time_ms("00:00", now_ms())?.saturating_sub(1_000))
}

/// A line with these texts, by the titles of their columns.
pub(super) fn line(session: &Session, cells: impl IntoIterator<Item = (&'static str, String)>) -> AccountingLine {
    AccountingLine {
        cluster: session.site.config.cluster_name.as_str().into(),
        cells: cells.into_iter().map(|(title, text)| (title, Value::Text(text.into()))).collect(),
        ..AccountingLine::default()
    }
}
