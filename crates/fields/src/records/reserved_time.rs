//! A reservation as accounting has it, for `sacctmgr list reservations` and `sreport reservation`.

use std::collections::BTreeMap;

use muster_dialect::hostlist;
use muster_proto::durable::{RecordRow, ReservedTime, record_row::About, usage_subject::Kind};
use muster_proto::wire::UsageTotal;

use crate::request::reservation::flag_word;

/// See the module. Times are seconds since the epoch.
#[derive(Clone, Debug, Default)]
pub struct ReservationRecord {
    pub time: ReservedTime,
    pub start_s: u64,
    pub end_s: u64,
    /// What jobs have used of it: seconds by resource.
    pub used: BTreeMap<String, u64>,
}

impl ReservationRecord {
    /// By their start, each with its part of `totals`.
    pub fn all(mut rows: Vec<RecordRow>, totals: &[UsageTotal]) -> Vec<Self> {
        let used = totals.iter().filter_map(|total| {
            Some((total.subject.as_ref().filter(|it| it.kind() == Kind::ReservedUsed)?.record, &total.tres_seconds))
        });
        let used: BTreeMap<u64, _> = used.collect();
        let record = |row: RecordRow| {
            let About::ReservedTime(time) = row.about? else { return None };
            let used = used.get(&row.record).copied().cloned().unwrap_or_default();
            Some(Self { time, start_s: row.start_ms / 1_000, end_s: row.end_ms / 1_000, used })
        };
        rows.sort_by_key(|row| row.start_ms);
        rows.into_iter().filter_map(record).collect()
    }

    /// What it reserves, by the name of the resource.
    pub fn tres(&self) -> impl Iterator<Item = (String, u64)> {
        let licenses = self.time.licenses.iter().map(|(name, count)| (format!("license/{name}"), *count));
        [("cpu".to_owned(), self.time.cpus)].into_iter().chain(licenses).filter(|(_, count)| *count != 0)
    }

    /// `MAINT,SPEC_NODES`
    pub fn flags(&self) -> String {
        self.time.flags().map(flag_word).collect::<Vec<_>>().join(",")
    }

    /// The ids of the associations that hold it: `5,6`.
    pub fn associations(&self) -> String {
        self.time.holders.iter().map(|holder| holder.association.to_string()).collect::<Vec<_>>().join(",")
    }

    /// Whether it has one of these nodes, or none is named.
    pub fn is_on(&self, names: &[String]) -> bool {
        let is_named = |node: &String| names.iter().any(|name| name.eq_ignore_ascii_case(node));
        names.is_empty() || hostlist::parse(&self.time.nodes).unwrap_or_default().iter().any(is_named)
    }
}
