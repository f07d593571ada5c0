//! Lays what `sacctmgr modify job` has changed over the runs of a listing.

use std::ops::RangeInclusive;

use muster_model::cluster::tables::amendments::{after_field, amend, prefix};
use muster_model::cluster::{Job, Table};
use muster_proto::durable::{JobAmendment, PastJob};

use crate::purge::Disk;
use crate::request::{Refusal, decode_row};

/// The amendments of some jobs. Most jobs have none, and one read shows that for all of them.
pub(super) struct Amendments<'m> {
    /// `None`: none of the jobs has any.
    disk: Option<Disk<'m>>,
}

impl<'m> Amendments<'m> {
    pub(super) fn of(disk: Disk<'m>, sluids: Option<RangeInclusive<u64>>) -> Result<Self, Refusal> {
        let Some(sluids) = sluids else { return Ok(Self { disk: None }) };
        let (from, to) = (sluids.start().to_be_bytes(), sluids.end().saturating_add(1).to_be_bytes());
        let has_any = !disk.rows(Table::JobAmendments, &from, &to, 1)?.is_empty();
        Ok(Self { disk: if has_any { Some(disk) } else { None } })
    }

    /// The job as it is listed. `None`: it is unchanged.
    pub(super) fn amended(&self, job: &Job) -> Result<Option<Job>, Refusal> {
        let Some(disk) = self.disk else { return Ok(None) };
        let mut from = prefix(PastJob { sluid: job.sluid(), uid: job.spec().identity.uid });
        let to = [&from[..], &[u8::MAX; 32]].concat();
        let mut row = None;
        while let Some((key, value)) = disk.rows(Table::JobAmendments, &from, &to, 1)?.pop() {
            if let Some(field) = decode_row::<JobAmendment>(Table::JobAmendments, &key, &value)?.field {
                amend(row.get_or_insert_with(|| job.whole_row()), field);
            }
            from = after_field(&key);
        }
        Ok(row.and_then(Job::of))
    }
}
