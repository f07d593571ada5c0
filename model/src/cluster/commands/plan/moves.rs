//! A job leaves a failing node, because the scheduler has found a replacement and keeps it free.

use muster_proto::durable::EndCause;

use crate::cluster::lifecycle::ending::Ending;
use crate::cluster::tables::cluster::Cluster;
use crate::cluster::tables::restart::{KEPT_NODES_MS_MAX, RestartStage};

/// Jobs that one plan moves. Further ones follow in the next plan.
pub const MOVES_MAX: usize = 100;

impl Cluster {
    /// A job with `--signal` gets that signal, and the seconds of that option to write a checkpoint. Others end at once.
    pub(super) fn begin_move(&mut self, sluid: u64) {
        let Some(job) = self.jobs.get(sluid).cloned() else { return };
        if job.restart_stage() != Some(RestartStage::Moving) || job.leaves_ms().is_some() {
            return;
        }
        let warn = job.spec().timing.warn.filter(|warn| warn.signal != 0 && job.running_attempt().is_some());
        let Some(warn) = warn else {
            return self.end_work(sluid, Ending { requeue: true, ..Ending::of(EndCause::NodeFail) });
        };
        let grace_ms = (u64::from(warn.seconds_before) * 1_000).clamp(1_000, KEPT_NODES_MS_MAX);
        let leaves_ms = self.now_ms() + grace_ms;
        self.edit_job(sluid, |row| {
            if let Some(attempt) = row.attempts.last_mut() {
                attempt.leaves_ms = leaves_ms;
            }
        });
        self.warn(&job, warn);
    }
}
