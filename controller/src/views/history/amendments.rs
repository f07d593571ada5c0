//! Lays what `sacctmgr modify job` has changed over the runs of a listing.

use muster_dialect::errno;
use muster_model::cluster::tables::amendments::{after_field, amend, prefix};
use muster_model::cluster::{Job, Table};
use muster_proto::durable::{JobAmendment, PastJob};
use muster_raft_store::KeyAndValue;

use crate::context::ReplicaContext;
use crate::request::{Refusal, decode_row};

/// A read looks so many sluids ahead. The amendments of all following jobs may have been purged.
const SLUIDS_AHEAD_MAX: u64 = 4_096;

/// Remembers the next row of the table, so that jobs without amendments cost no read.
pub(super) struct Amendments<'m> {
    member: &'m ReplicaContext,
    /// The jobs before this key, from the one that was last asked for, have no amendments.
    next: Vec<u8>,
}

impl<'m> Amendments<'m> {
    pub(super) fn of(member: &'m ReplicaContext) -> Self {
        Self { member, next: Vec::new() }
    }

    /// The job as it is listed. Jobs must be requested in ascending order of sluid.
    pub(super) fn amended(&mut self, job: &Job) -> Result<Job, Refusal> {
        let own = prefix(PastJob { sluid: job.sluid(), uid: job.spec().identity.uid });
        let to = (job.sluid() + SLUIDS_AHEAD_MAX).to_be_bytes();
        if self.next > own && !self.next.starts_with(&own) {
            return Ok(job.clone());
        }
        let first = self.first_in(&own, &to)?;
        self.next = first.as_ref().map_or(&to[..], |(key, _)| key).to_vec();
        let is_own = |(key, _): &KeyAndValue| key.starts_with(&own);
        let (mut next, mut row) = (first.filter(is_own), None);
        while let Some((key, value)) = next {
            if let Some(field) = decode_row::<JobAmendment>(Table::JobAmendments, &key, &value)?.field {
                amend(row.get_or_insert_with(|| job.whole_row()), field);
            }
            next = self.first_in(&after_field(&key), &to)?.filter(is_own);
        }
        Ok(row.and_then(Job::of).unwrap_or_else(|| job.clone()))
    }

    fn first_in(&self, from: &[u8], to: &[u8]) -> Result<Option<KeyAndValue>, Refusal> {
        let rows = self.member.local.replica.rows(Table::JobAmendments, from, Some(to), 1);
        Ok(rows.map_err(|why| Refusal::with(errno::ESLURM_INTERNAL, why.to_string()))?.pop())
    }
}
