//! A task of an array gets a record of its own when only that task changes.

use muster_proto::durable::JobRow;

use crate::cluster::tables::cluster::Cluster;
use crate::cluster::tables::job::Job;
use crate::resources::array;

impl Cluster {
    /// Creates the record of a task, and returns its sluid. The last task takes over the array's record and id.
    pub(crate) fn split_task(&mut self, array_sluid: u64, task: u32) -> u64 {
        let Some(array) = self.jobs.get(array_sluid).cloned() else { return array_sluid };
        let left = array::remove(&array.row.pending_tasks, task);
        if left.is_empty() {
            self.edit_job(array_sluid, |row| {
                row.pending_tasks.clear();
                row.array_task = Some(task);
            });
            return array_sluid;
        }
        let (sluid, job_id) = (self.mint_sluid(), self.mint_job_id());
        self.edit_job(array_sluid, |row| row.pending_tasks = left);
        let without_age = array.is_without_age().into();
        let row = JobRow {
            sluid,
            job_id,
            array_task: Some(task),
            without_age,
            pending_tasks: Vec::new(),
            purged_tasks: None,
            ..array.row.clone()
        };
        self.add_references(array.spec());
        self.insert_job(Job::new(row, array.interned.clone()));
        sluid
    }

    /// Creates the records of several tasks, and returns their SLUIDs. The last task takes
    /// over the array's record and id.
    pub(crate) fn split_tasks(&mut self, array_sluid: u64, tasks: &[u32]) -> Vec<u64> {
        let Some(array) = self.jobs.get(array_sluid).cloned() else { return Vec::new() };
        let left = array::remove_all(&array.row.pending_tasks, tasks);
        let (last, others) = match tasks.split_last() {
            Some((last, others)) if left.is_empty() => (Some(*last), others),
            _ => (None, tasks),
        };
        self.edit_job(array_sluid, |row| {
            row.pending_tasks = left;
            row.array_task = last;
        });
        let like = JobRow { pending_tasks: Vec::new(), purged_tasks: None, ..array.row.clone() };
        let mut sluids = Vec::with_capacity(tasks.len());
        for task in others {
            let (sluid, job_id) = (self.mint_sluid(), self.mint_job_id());
            self.add_references(array.spec());
            let row = JobRow { sluid, job_id, array_task: Some(*task), ..like.clone() };
            self.insert_job(Job::new(row, array.interned.clone()));
            sluids.push(sluid);
        }
        sluids.extend(last.map(|_| array_sluid));
        sluids
    }
}
