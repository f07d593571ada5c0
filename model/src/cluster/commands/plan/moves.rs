//! A job leaves a failing node, because the scheduler has found a replacement and keeps it free.

use muster_proto::durable::EndCause;

use crate::cluster::lifecycle::ending::Ending;
use crate::cluster::tables::cluster::Cluster;

/// Jobs that one plan moves. Further ones follow in the next plan.
pub const MOVES_MAX: usize = 100;

impl Cluster {
    /// A job with `--signal` gets that signal, and the seconds of that option to write a checkpoint. Others end at once.
    pub(super) fn begin_move(&mut self, sluid: u64) {
        let Some(job) = self.jobs.get(sluid).cloned() else { return };
        if !job.awaits_move() {
            return;
        }
        if !self.permit(job.move_suspicion(self.count_failing_nodes(self.now_ms()))) {
            return;
        }
        let Some((warn, grace_ms)) = job.move_warning() else {
            return self.end_work(sluid, Ending { requeue: true, ..Ending::of(EndCause::NodeFail) });
        };
        let leaves_ms = self.now_ms() + grace_ms;
        self.edit_job(sluid, |row| {
            if let Some(attempt) = row.attempts.last_mut() {
                attempt.leaves_ms = leaves_ms;
            }
        });
        self.warn(&job, warn);
    }
}
