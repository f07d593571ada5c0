//! Transactions, events, reservations and deleted rows, for `sacctmgr list` and `sreport`.

use muster_proto::durable::{RecordRow, Series};
use muster_proto::wire::{ListRecords, RecordList};

use crate::context::ReplicaContext;
use crate::request::{Refusal, Visibility};
use crate::state::PART_RECORDS;

/// Returns the rows, and the list without them. Private records are for operators only, as in slurmdbd.conf(5).
pub(crate) fn records(
    member: &ReplicaContext,
    visibility: &Visibility,
    request: &ListRecords,
) -> Result<(impl Iterator<Item = RecordRow>, RecordList), Refusal> {
    if *visibility != Visibility::All {
        return Err(Refusal::denied());
    }
    let meets = |row: &RecordRow| row.start_ms <= request.end_ms && (row.end_ms == 0 || row.end_ms >= request.start_ms);
    Ok((of_series(member, request.series()).filter(meets), RecordList { records: Vec::new(), now_ms: member.now_ms() }))
}

/// The oldest first.
pub(super) fn of_series(member: &ReplicaContext, series: Series) -> impl Iterator<Item = RecordRow> {
    selected(member, series, |row| Some(row.clone()))
}

/// Returns what `select` takes from the records of a series, the oldest first. It reads some under each lock.
pub(super) fn selected<T>(
    member: &ReplicaContext,
    series: Series,
    select: impl Fn(&RecordRow) -> Option<T>,
) -> impl Iterator<Item = T> {
    let mut last = 0;
    let next_part = move || {
        member.local.read(|cluster| {
            let part: Vec<&RecordRow> = cluster.records.after(series, last).take(PART_RECORDS).collect();
            last = part.last()?.record;
            Some(part.into_iter().filter_map(&select).collect::<Vec<T>>())
        })
    };
    std::iter::from_fn(next_part).flatten()
}
