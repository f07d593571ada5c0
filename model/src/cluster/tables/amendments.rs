//! What `sacctmgr modify job` has changed. Rows of the history never change, so listings lay these over them.
//!
//! ```text
//! JobAmendments   sluid (8) | uid (4) | field (1) | number, inverted (8)  ─► JobAmendment
//! ```
//!
//! The newest row of a field comes first, so a listing reads one row for each field, however often it was changed.

use muster_proto::durable::{JobAmendment, JobRow, PastJob, job_amendment::Field};
use prost::Message;

use crate::cluster::tables::changes::{Row, Table};
use crate::cluster::tables::cluster::Cluster;

const NUMBER_BYTES: usize = 8;

impl Cluster {
    pub(crate) fn write_amendment(&mut self, job: PastJob, field: &Field) {
        self.meta.amendments += 1;
        let value = JobAmendment { field: Some(field.clone()) }.encode_to_vec();
        // The first byte of the message is the tag of its only field.
        let key = [&prefix(job)[..], &value[..1], &(!self.meta.amendments).to_be_bytes()].concat();
        self.changed.write_to_disk(Row { table: Table::JobAmendments, key, value: Some(value) });
    }
}

/// The beginning of the keys of a job.
pub fn prefix(job: PastJob) -> Vec<u8> {
    [&job.sluid.to_be_bytes()[..], &job.uid.to_be_bytes()].concat()
}

/// A key after all rows of the field that `key` is of.
pub fn after_field(key: &[u8]) -> Vec<u8> {
    [&key[..key.len().saturating_sub(NUMBER_BYTES)], &[u8::MAX; NUMBER_BYTES]].concat()
}

/// Changes a run as it is listed.
pub fn amend(row: &mut JobRow, field: Field) {
    let spec = row.spec.get_or_insert_default();
    match field {
        Field::Comment(text) => spec.comment = text,
        Field::AdminComment(text) => spec.admin_comment = text,
        Field::SystemComment(text) => row.system_comment = text,
        Field::Extra(text) => spec.extra = text,
        Field::Wckey(key) => spec.policy.wckey = key,
        Field::DerivedExit(status) => row.derived_exit = status,
    }
}
