//! The id of a job in logs, as users know it: `12`, or `12_3` for a task of an array.

use crate::durable::{JobRow, NodeAttempt};
use crate::wire::AttemptFacts;

impl JobRow {
    /// See the module.
    pub fn job_text(&self) -> String {
        text(self.job_id, self.array_job_id, self.array_task)
    }
}

impl AttemptFacts {
    /// See the module.
    pub fn job_text(&self) -> String {
        text(self.job_id, self.array_job_id, self.array_task)
    }
}

impl NodeAttempt {
    /// See the module.
    pub fn job_text(&self) -> String {
        text(self.job_id, self.array_job_id, self.array_task)
    }
}

fn text(job_id: u32, array_job_id: u32, array_task: Option<u32>) -> String {
    array_task.map_or_else(|| job_id.to_string(), |task| format!("{array_job_id}_{task}"))
}
