//! Keeps the `srun` of an earlier run away from the job's next run.
//!
//! A paused virtual machine can wake up after its job has started elsewhere. Until its node has killed the old run, that
//! run would add steps to the new one, or end the step that has the same number there.

use muster_proto::durable::CreateStep;

use crate::cluster::tables::cluster::Cluster;
use crate::cluster::tables::job::Job;

impl Job {
    /// Whether a later run has followed the one with this number. 0 names no run.
    pub(crate) fn has_run_after(&self, attempt: u32) -> bool {
        attempt != 0 && self.newest_attempt().is_some_and(|newest| newest.number > attempt)
    }
}

impl Cluster {
    /// Whether the `srun` of this request belongs to an earlier run of the same job.
    ///
    /// Its variables alone are no evidence, because the current run may have restored them from a checkpoint. So it must
    /// also execute on a node that the job no longer has.
    pub fn is_from_earlier_run(&self, command: &CreateStep) -> bool {
        let Some(caller) = self.jobs.get(command.caller_sluid) else { return false };
        if !caller.components().contains(&command.sluid) || !caller.has_run_after(command.caller_attempt) {
            return false;
        }
        let host = command.spec.as_ref().map_or("", |spec| &spec.srun_host);
        let short_name = host.split_once('.').map_or(host, |(name, _)| name);
        let Some(node) = self.nodes.by_name(short_name) else { return false };
        !caller.components().any(|sluid| node.allocations.contains_key(&sluid))
    }
}
