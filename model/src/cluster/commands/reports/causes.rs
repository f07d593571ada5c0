//! Keeps what a node's reports say about the use and the end of a job, so that it can be explained later.

use muster_dialect::printable::printable;
use muster_proto::durable::{FailedTask, LaunchError, Profile, StepProgress};

use crate::cluster::tables::cluster::Cluster;

/// The text of a node about a failed launch, characters. It is stored with the job, and may contain a path.
const LAUNCH_ERROR_CHARS_MAX: usize = 1_000;

impl Cluster {
    /// The first error of an attempt counts.
    pub(super) fn note_launch_error(&mut self, sluid: u64, node: u32, text: &str) {
        let Some(line) = text.lines().next() else { return };
        let error = LaunchError {
            node: self.nodes.get(node).map(|node| node.name().to_owned()).unwrap_or_default(),
            text: printable(line).chars().take(LAUNCH_ERROR_CHARS_MAX).collect(),
        };
        self.edit_job(sluid, |row| {
            if let Some(attempt) = row.attempts.last_mut() {
                attempt.launch_error.get_or_insert(Box::new(error));
            }
        });
    }

    /// Call this once for each node, when it releases the attempt.
    pub(super) fn add_profile(&mut self, sluid: u64, of_node: &Profile) {
        self.edit_job(sluid, |row| {
            if let Some(attempt) = row.attempts.last_mut() {
                attempt.profile.get_or_insert_default().add_nodes(of_node);
            }
        });
    }
}

/// `position` is that of the reporting node in the step.
pub(super) fn note_failed_task(step: &mut StepProgress, task: &FailedTask, position: u32) {
    if step.first_failure.as_ref().is_none_or(|first| task.end_ms < first.end_ms) {
        step.first_failure = Some(Box::new(FailedTask { node: position, ..*task }));
    }
}
