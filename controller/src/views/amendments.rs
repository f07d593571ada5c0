//! Lays what `sacctmgr modify job` has changed over the runs of a listing.

use muster_dialect::errno;
use muster_model::cluster::tables::amendments::{after_field, amend, prefix};
use muster_model::cluster::{Job, Table};
use muster_proto::durable::{JobAmendment, PastJob};
use muster_raft_store::KeyAndValue;

use crate::context::ReplicaContext;
use crate::request::{Refusal, decode_row};

/// Remembers the next row of the table, so that jobs without amendments cost no read.
pub(super) struct Amendments<'m> {
    member: &'m ReplicaContext,
    /// The first row from the job on that was last asked for. `None`: there is none.
    next: Option<KeyAndValue>,
}

impl<'m> Amendments<'m> {
    pub(super) fn of(member: &'m ReplicaContext) -> Self {
        Self { member, next: Some(KeyAndValue::default()) }
    }

    /// The job as it is listed. Jobs must be requested in ascending order of sluid.
    pub(super) fn amended(&mut self, job: &Job) -> Result<Job, Refusal> {
        let own = prefix(PastJob { sluid: job.sluid(), uid: job.spec().identity.uid });
        if self.next.as_ref().is_some_and(|(key, _)| *key < own) {
            self.next = self.first_from(&own)?;
        }
        let is_own = |(key, _): &KeyAndValue| key.starts_with(&own);
        let (mut next, mut row) = (self.next.as_ref().filter(|it| is_own(it)).cloned(), None);
        while let Some((key, value)) = next {
            if let Some(field) = decode_row::<JobAmendment>(Table::JobAmendments, &key, &value)?.field {
                amend(row.get_or_insert_with(|| job.whole_row()), field);
            }
            next = self.first_from(&after_field(&key))?.filter(is_own);
        }
        Ok(row.and_then(Job::of).unwrap_or_else(|| job.clone()))
    }

    fn first_from(&self, key: &[u8]) -> Result<Option<KeyAndValue>, Refusal> {
        let rows = self.member.local.replica.rows(Table::JobAmendments, key, None, 1);
        Ok(rows.map_err(|why| Refusal::with(errno::ESLURM_INTERNAL, why.to_string()))?.pop())
    }
}
