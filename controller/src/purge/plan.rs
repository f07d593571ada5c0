//! Which rows a purge looks at, and which of them it takes.

use std::collections::BTreeSet;

use muster_dialect::conf::{Records, Retention};
use muster_model::accounting::{Period, Span};
use muster_model::cluster::tables::audit::AuditSeries;
use muster_model::cluster::{HistoryFilter, KeyRange, Table};
use muster_proto::durable::record_row::About;
use muster_proto::durable::{AuditRow, BlobRow, JobRow, RecordRow, Series, StepRecord};
use muster_proto::wire::ErasedUser;
use prost::{DecodeError, Message};

use crate::context::{ControllerContext, ReplicaContext};
use crate::services::{first_periods, purge_limit_s};

/// Bytes of the number at the end of each key of `ImportedReports`.
const IMPORT_BYTES: usize = 8;

/// The series of records that are purged by age.
const SERIES: [(Series, Records); 5] = [
    (Series::Transactions, Records::Transactions),
    (Series::UserTransactions, Records::Transactions),
    (Series::NodeEvents, Records::Events),
    (Series::ClusterEvents, Records::Events),
    (Series::Reservations, Records::Reservations),
];

/// One purge.
#[derive(Debug, Default, PartialEq)]
pub(crate) struct Plan {
    pub(super) sweeps: Vec<Sweep>,
    pub(super) archived: BTreeSet<Records>,
    pub(super) directory: String,
}

/// One pass over a range of keys.
#[derive(Debug, PartialEq)]
pub(super) struct Sweep {
    pub(super) range: KeyRange,
    takes: Takes,
}

#[derive(Clone, Debug, PartialEq)]
enum Takes {
    All,
    /// Steps, records or the last job of a script that ended before this time, ms.
    EndedBefore(u64),
    OfUser(ErasedUser),
}

impl Plan {
    /// What is too old now. The plan changes when an hour, a day or a month begins.
    pub(crate) fn by_age(controller: &ControllerContext, member: &ReplicaContext, retention: &Retention) -> Self {
        // Cluster time keeps its lead after wrong clocks.
        let now_ms = member.now_ms().min((controller.platform.wall_ms)());
        let mut plan =
            Self { sweeps: Vec::new(), archived: retention.archived.clone(), directory: retention.directory.clone() };
        for (records, age) in &retention.ages {
            let zone = muster_channel::time_zone();
            let limit_s = purge_limit_s(*age, now_ms / 1_000, &zone);
            let ended = Takes::EndedBefore(limit_s * 1_000);
            match records {
                Records::Jobs => {
                    plan.add(HistoryFilter::All.ended_before(limit_s * 1_000), &Takes::All);
                    plan.add([whole(Table::Blobs)], &ended);
                }
                Records::Steps => plan.add([whole(Table::StepHistory)], &ended),
                Records::Usage => {
                    plan.add(first_periods(limit_s, &zone).into_iter().flat_map(periods_before), &Takes::All)
                }
                Records::Events | Records::Reservations | Records::Transactions => {
                    let series = SERIES.iter().filter(|(_, of)| of == records);
                    plan.add(series.map(|(series, _)| with_first_byte(Table::Records, *series as u8)), &ended);
                }
            }
        }
        plan
    }

    /// All that is stored about a user. Nothing of it is archived.
    pub(crate) fn of_user(user: &ErasedUser) -> Self {
        let (mut plan, takes) = (Self::default(), Takes::OfUser(user.clone()));
        plan.add(HistoryFilter::User(user.uid).ended_before(u64::MAX), &Takes::All);
        plan.add([with_prefix(Table::Blobs, &user.uid.to_be_bytes())], &Takes::EndedBefore(u64::MAX));
        // Usage moves from the first table to the second.
        plan.add([Table::UsagePeriods, Table::UsageReports, Table::ImportedReports, Table::Records].map(whole), &takes);
        plan.add(AuditSeries::OF_USERS.map(|series| with_first_byte(Table::Audit, series as u8)), &takes);
        plan.add([whole(Table::Feed)], &takes);
        plan
    }

    /// Whether this row is written to the archive before it is purged.
    pub(super) fn archives(&self, table: Table, key: &[u8]) -> bool {
        let records = match table {
            Table::History | Table::HistoryIndex | Table::JobAmendments => Some(Records::Jobs),
            Table::StepHistory => Some(Records::Steps),
            Table::UsageReports | Table::ImportedReports => Some(Records::Usage),
            Table::Records => SERIES.iter().find(|(it, _)| key.first() == Some(&(*it as u8))).map(|(_, of)| *of),
            _ => None,
        };
        records.is_some_and(|records| self.archived.contains(&records))
    }

    fn add(&mut self, ranges: impl IntoIterator<Item = KeyRange>, takes: &Takes) {
        self.sweeps.extend(ranges.into_iter().map(|range| Sweep { range, takes: takes.clone() }));
    }
}

impl Sweep {
    /// Whether this row of its range is purged.
    pub(super) fn takes(&self, key: &[u8], value: &[u8]) -> Result<bool, DecodeError> {
        let is_usage_of = |key: &[u8], name: &str| Period::subject(key).is_some_and(|subject| subject.user == name);
        Ok(match (&self.takes, self.range.table) {
            (Takes::All, _) => true,
            (Takes::EndedBefore(limit_ms), Table::StepHistory) => {
                // A step that ended with its node has no end of its own.
                // One that never began has no age. It leaves with its job.
                let progress = StepRecord::decode(value)?.progress.unwrap_or_default();
                (1..*limit_ms).contains(&progress.end_ms.max(progress.start_ms))
            }
            (Takes::EndedBefore(limit_ms), Table::Blobs) => (1..*limit_ms).contains(&BlobRow::decode(value)?.kept_ms),
            (Takes::EndedBefore(limit_ms), _) => (1..*limit_ms).contains(&RecordRow::decode(value)?.end_ms),
            (Takes::OfUser(user), Table::Audit) => AuditRow::decode(value)?.uid() == Some(user.uid),
            (Takes::OfUser(user), Table::Feed) => {
                JobRow::decode(value)?.spec.is_some_and(|spec| spec.identity.uid == user.uid)
            }
            (Takes::OfUser(user), Table::Records) => is_about(&RecordRow::decode(value)?, &user.name),
            (Takes::OfUser(user), Table::ImportedReports) => {
                is_usage_of(&key[..key.len().saturating_sub(IMPORT_BYTES)], &user.name)
            }
            (Takes::OfUser(user), _) => is_usage_of(key, &user.name),
        })
    }
}

fn is_about(record: &RecordRow, name: &str) -> bool {
    match &record.about {
        Some(About::Transaction(transaction)) => transaction.user == name,
        Some(About::DeletedUser(user)) => user.name == name,
        Some(About::DeletedAssociation(association)) => association.user == name,
        _ => false,
    }
}

fn whole(table: Table) -> KeyRange {
    KeyRange { table, from: Vec::new(), to: vec![u8::MAX] }
}

fn with_prefix(table: Table, prefix: &[u8]) -> KeyRange {
    KeyRange { table, from: prefix.to_vec(), to: [prefix, &[u8::MAX; 33]].concat() }
}

fn with_first_byte(table: Table, byte: u8) -> KeyRange {
    KeyRange { table, from: vec![byte], to: vec![byte + 1] }
}

fn periods_before((span, start): (Span, u64)) -> [KeyRange; 2] {
    let (from, to) = (Period { span, start: 0 }.prefix(), Period { span, start }.prefix());
    [Table::UsageReports, Table::ImportedReports].map(|table| KeyRange { table, from: from.clone(), to: to.clone() })
}

#[cfg(test)]
mod tests {
    use muster_proto::durable::StepProgress;

    use super::*;

    #[test]
    fn a_step_without_a_known_age_is_not_purged_by_age() {
        let sweep = Sweep { range: whole(Table::StepHistory), takes: Takes::EndedBefore(100) };
        let step = |start_ms, end_ms| {
            let progress = Some(StepProgress { start_ms, end_ms, ..StepProgress::default() });
            StepRecord { progress, ..StepRecord::default() }.encode_to_vec()
        };
        let rows = [step(5, 99), step(5, 0), step(5, 100), step(0, 0)];
        assert_eq!(rows.map(|row| sweep.takes(b"", &row).unwrap()), [true, true, false, false]);
        assert!(sweep.takes(b"", &[0xff; 3]).is_err());
    }
}
