//! Finds or creates the record that an adopted attempt belongs to.

use std::sync::Arc;

use muster_dialect::state::JobState;
use muster_proto::durable::{BlobRef, EndCause, JobKind, JobRow, JobSpec, NodeAttempt, NodePhase};

use crate::cluster::bounds;
use crate::cluster::lifecycle::ending::Ending;
use crate::cluster::tables::cluster::Cluster;
use crate::cluster::tables::job::{Job, node_is_over};
use crate::cluster::tables::specs::InternedSpec;
use crate::resources::array;

impl Cluster {
    /// Afterwards the job of `found` has a record, and no live attempt.
    pub(super) fn make_room_for(&mut self, found: &NodeAttempt, spec: &JobSpec) -> Result<(), &'static str> {
        let Some(job) = self.jobs.get(found.sluid).cloned() else { return self.insert_adopted(found, spec) };
        let is_newer = job.newest_attempt().is_none_or(|newest| newest.number < found.attempt);
        if !self.is_restored(&job) || !is_newer || job.spec().identity.uid != spec.identity.uid {
            return Err("the state has another run of the job");
        }
        if job.state() == JobState::Cancelled {
            return Err("the job was cancelled");
        }
        self.dissolve_het_job(&job);
        self.supersede_attempt(found.sluid)?;
        self.requeue_finished(found.sluid);
        if job.is_array() {
            // The last task of an array takes over its record, so all others have left it.
            let task = found.array_task.filter(|task| array::contains(&job.row.pending_tasks, *task));
            let task = task.ok_or("the array has no such task")?;
            let tasks: Vec<u32> = array::tasks(&job.row.pending_tasks).filter(|it| *it != task).chain([task]).collect();
            self.split_tasks(found.sluid, &tasks);
        }
        Ok(())
    }

    /// A newer attempt began only when the older one was over everywhere (P3). Its nodes get no work before they have
    /// reported, so a wrong claim frees nothing.
    fn supersede_attempt(&mut self, sluid: u64) -> Result<(), &'static str> {
        let Some((_, attempt)) = self.placed(sluid) else { return Ok(()) };
        let nodes: Vec<u32> = attempt.nodes.iter().filter(|part| !node_is_over(part)).map(|part| part.node).collect();
        if !nodes.iter().all(|index| self.nodes.get(*index).is_some_and(|node| node.row.unreported)) {
            return Err("another node runs an older attempt of the job");
        }
        self.end_work(sluid, Ending { requeue: true, ..Ending::of(EndCause::Requeued) });
        for index in nodes {
            self.set_phase(sluid, index, NodePhase::Released, "the job was requeued after the snapshot");
        }
        Ok(())
    }

    /// Each node tells of one component, so they become jobs of their own. Those that no node has must not start alone.
    fn dissolve_het_job(&mut self, job: &Job) {
        for component in job.components().filter(|_| job.is_het()) {
            self.edit_job(component, |row| (row.het_job_id, row.het_offset, row.het_size) = (0, 0, 0));
            if self.jobs.get(component).is_some_and(|it| it.is_startable()) {
                self.pass_lost_attempt(component);
                self.hold_as_run_before(component);
            }
        }
    }

    /// A job that was submitted after the snapshot, or a task that left its array since.
    fn insert_adopted(&mut self, found: &NodeAttempt, spec: &JobSpec) -> Result<(), &'static str> {
        // The history may have rows of any other sluid, or of this one if the job was adopted before.
        let is_new = self.meta.adoption.is_some_and(|it| (it.first_sluid..it.end_sluid).contains(&found.sluid));
        if !is_new || self.adoptions.get(&found.sluid).is_some() {
            return Err("the job is over");
        }
        if found.job_id == 0 || self.jobs.has_job_id(found.job_id) {
            return Err("another job has its id");
        }
        let own = JobRow { sluid: found.sluid, job_id: found.job_id, ..JobRow::default() };
        let job = match self.take_waiting_task(found, spec)? {
            Some(job) => Job::new(JobRow { sluid: own.sluid, job_id: own.job_id, ..job.row }, job.interned),
            None => self.job_without_script(own, found, spec)?,
        };
        self.insert_job(job);
        Ok(())
    }

    /// Takes the task from where it waits. The result has a reference to script and environment.
    fn take_waiting_task(&mut self, found: &NodeAttempt, spec: &JobSpec) -> Result<Option<Job>, &'static str> {
        let Some(task) = found.array_task else { return Ok(None) };
        let waits =
            |job: &Job| self.is_restored(job) && job.is_startable() && job.spec().identity.uid == spec.identity.uid;
        let own = self.jobs.tasks_between(found.array_job_id, task, task).next().map(|(_, sluid)| sluid);
        let sluid = match (own.and_then(|sluid| self.jobs.get(sluid)), self.jobs.by_job_id(found.array_job_id, None)) {
            (Some(job), _) if waits(job) && job.newest_attempt().is_none() => job.sluid(),
            (Some(_), _) => return Err("the state has another run of the task"),
            (None, Some(array)) if array.is_array() && array::contains(&array.row.pending_tasks, task) => {
                let array = Some(array).filter(|array| waits(array)).ok_or("its array does not wait")?;
                self.split_task(array.sluid(), task)
            }
            (None, _) => return Ok(None),
        };
        let job = self.jobs.get(sluid).map(|job| Job::clone(job));
        self.remove_job(sluid);
        Ok(job)
    }

    /// The script is not in the state, so the job cannot be requeued. Nor can a node so get code onto other nodes.
    fn job_without_script(&mut self, own: JobRow, found: &NodeAttempt, spec: &JobSpec) -> Result<Job, &'static str> {
        let mut spec = JobSpec { requeue: Some(false), dependency: None, cron: false, ..spec.clone() };
        (spec.script, spec.exec.environment) = ((spec.kind() == JobKind::Batch).then(BlobRef::default), None);
        bounds::check(bounds::JOB, &spec).map_err(|_| "its texts are too long")?;
        let of_array = self.jobs.of_array(found.array_job_id).next().map(|job| job.row.array_sluid);
        let is_task = found.array_task.is_some() && found.array_job_id != 0;
        let start_ms = found.start_ms.min(self.now_ms());
        let row = JobRow {
            submit_ms: start_ms,
            eligible_ms: start_ms,
            priority: self.first_priority(),
            array_job_id: if is_task { found.array_job_id } else { 0 },
            array_task: found.array_task.filter(|_| is_task),
            array_sluid: if is_task { of_array.unwrap_or(own.sluid) } else { 0 },
            state: JobState::Pending.code(),
            ..own
        };
        Ok(Job::new(row, Arc::new(InternedSpec::alone(spec))))
    }
}
