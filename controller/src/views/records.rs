//! Transactions, events, reservations and deleted rows, for `sacctmgr list` and `sreport`.

use muster_model::cluster::Cluster;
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

/// The oldest first, some under each lock.
pub(super) fn of_series(member: &ReplicaContext, series: Series) -> impl Iterator<Item = RecordRow> {
    let mut last = 0;
    let next_part = move || {
        let read = |cluster: &Cluster| cluster.records.after(series, last).take(PART_RECORDS).cloned().collect();
        let part: Vec<RecordRow> = member.local.read(read);
        last = part.last()?.record;
        Some(part)
    };
    std::iter::from_fn(next_part).flatten()
}
