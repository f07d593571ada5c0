//! Transactions, events, reservations and deleted rows, for `sacctmgr list` and `sreport`.

use muster_dialect::conf::Records;
use muster_proto::durable::{RecordRow, Series};
use muster_proto::wire::{ListRecords, RecordList};

use crate::context::ReplicaContext;
use crate::request::{Refusal, Visibility};
use crate::services::purge_limit_s;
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
    let kept_since_ms = if request.series() == Series::NodeEvents { node_events_since_ms(member) } else { 0 };
    let list = RecordList { records: Vec::new(), now_ms: member.now_ms(), kept_since_ms };
    Ok((of_series(member, request.series()).filter(meets), list))
}

/// The time before which `PurgeEventAfter`, or the limit of their number, removes events.
fn node_events_since_ms(member: &ReplicaContext) -> u64 {
    let age = member.config().and_then(|config| config.conf.retention.ages.get(&Records::Events).copied());
    let by_age_s = age.map_or(0, |age| purge_limit_s(age, member.now_ms() / 1_000, &muster_channel::time_zone()));
    let by_number_ms = member.local.read(|cluster| cluster.records.complete_since_ms(Series::NodeEvents));
    by_number_ms.max(by_age_s * 1_000)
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
