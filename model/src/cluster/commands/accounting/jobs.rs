//! `sacctmgr modify job`. Users change their own jobs, and operators all.

use muster_dialect::errno;
use muster_proto::durable::{ModifyJobs, job_amendment::Field};

use super::draft::Draft;
use crate::cluster::budget::RECORDS_AT_ONCE_MAX;
use crate::cluster::command_result::Refusal;
use crate::cluster::tables::history::NOTE_BYTES_MAX;

/// Jobs that a user changes with one command. Each change stays on disk, so a short request may not cause many.
const OWN_JOBS_MAX: usize = 10;
/// Fields of a job that can be changed.
const FIELDS: usize = 6;

impl Draft<'_> {
    pub(super) fn modify_jobs(&mut self, change: &ModifyJobs) -> Result<(), Refusal> {
        let fields = || change.amendments.iter().filter_map(|amendment| amendment.field.as_ref());
        let is_of_site = fields().any(|field| matches!(field, Field::AdminComment(_) | Field::SystemComment(_)));
        let are_many = change.jobs.len() > OWN_JOBS_MAX || self.amendments.len() + change.amendments.len() > FIELDS;
        if is_of_site || are_many || change.jobs.iter().any(|job| job.uid != self.origin.uid) {
            self.require_operator()?;
        }
        let refused = |why| Err(Refusal::new(errno::ESLURM_NOT_SUPPORTED, why));
        if fields().any(|field| column(field).1.len() > NOTE_BYTES_MAX) {
            return refused(format!("a text of a finished job has {NOTE_BYTES_MAX} bytes at most"));
        }
        if self.amendments.len() + change.jobs.len() * change.amendments.len() > RECORDS_AT_ONCE_MAX {
            return refused(format!("more than {RECORDS_AT_ONCE_MAX} changes of jobs at once"));
        }
        for job in &change.jobs {
            let is_live = self.cluster.jobs.get(job.sluid).is_some_and(|job| !job.state().is_finished());
            let are_notes = fields().all(|field| !matches!(field, Field::Wckey(_) | Field::DerivedExit(_)));
            let is_too_early = is_live && !are_notes;
            if is_too_early || job.sluid >= self.cluster.meta.next_sluid {
                return Err(errno::ESLURM_JOB_NOT_FINISHED.into());
            }
            self.amendments.extend(fields().map(|field| (*job, field.clone())));
        }
        Ok(())
    }
}

/// Name and value, as in Slurm's transactions.
pub(super) fn column(field: &Field) -> (&'static str, String) {
    match field {
        Field::Comment(text) => ("derived_es", text.clone()),
        Field::AdminComment(text) => ("admin_comment", text.clone()),
        Field::SystemComment(text) => ("system_comment", text.clone()),
        Field::Extra(text) => ("extra", text.clone()),
        Field::Wckey(key) => ("wckey", key.clone()),
        Field::DerivedExit(status) => ("derived_ec", status.to_string()),
    }
}
