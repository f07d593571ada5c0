//! Long polls: `salloc`, `sbatch --wait` and `srun` wait here for a change of their job or step.

use std::time::Duration;

use muster_proto::wire::{JobNow, StepNow, WaitJob, WaitStep, reply, wait_job};
use tokio::time::{Instant, timeout_at};

use super::call::{ApiResult, Call};
use crate::request::Refusal;
use crate::views;

/// Longest wait of one request. The client then sends another one.
const WAIT_MAX: Duration = Duration::from_secs(30);
/// After so long without a change, the quorum is asked whether this controller is still connected.
const QUIET_MAX: Duration = Duration::from_secs(5);

impl Call<'_> {
    pub(super) async fn wait_job(&self, request: WaitJob) -> ApiResult {
        if request.until() == wait_job::Until::Keepalive {
            self.require_leader()?;
            return Ok(reply::Body::JobNow(JobNow::default()));
        }
        self.read_index().await?;
        if views::is_hidden_job(self.member, self.caller, request.sluid, request.job_id) {
            return Ok(reply::Body::JobNow(JobNow {
                sluid: request.sluid,
                job_id: request.job_id,
                ..JobNow::default()
            }));
        }
        let until = request.until();
        self.wait(request.patience_ms, || {
            let now = views::job_now(self.member, request.sluid, request.job_id, until == wait_job::Until::Ended);
            let over = now.reached || !now.known || request.last_notice.is_some_and(|seen| last_notice(&now) > seen);
            (now.sluid, over, reply::Body::JobNow(now))
        })
        .await
    }

    pub(super) async fn wait_step(&self, request: WaitStep) -> ApiResult {
        self.read_index().await?;
        if views::is_hidden_job(self.member, self.caller, request.sluid, 0) {
            return Ok(reply::Body::StepNow(StepNow::default()));
        }
        self.wait(request.patience_ms, || {
            let now = views::step_now(self.member, &request);
            let over = now.reached || !now.known;
            (request.sluid, over, reply::Body::StepNow(now))
        })
        .await
    }

    /// Calls `look` after each change of the job, until it says that the wait is over or the time has passed.
    async fn wait(&self, patience_ms: u32, look: impl Fn() -> (u64, bool, reply::Body)) -> ApiResult {
        let limit = Duration::from_millis(u64::from(patience_ms)).min(WAIT_MAX);
        let deadline = Instant::now() + limit;
        let (sluid, _, _) = look();
        let wait = self.member.waiters.wait_for(sluid);
        let mut wait = wait.ok_or_else(|| Refusal::busy("too many clients wait already"))?;
        loop {
            wait.mark_seen();
            let (_, over, answer) = look();
            if over {
                return Ok(answer);
            }
            let quiet_until = deadline.min(Instant::now() + QUIET_MAX);
            if timeout_at(quiet_until, wait.changed()).await.is_ok() {
                continue;
            }
            if quiet_until == deadline {
                return Ok(look().2);
            }
            // A controller that is cut off sees no changes: its clients must wait at another one.
            self.read_index().await?;
        }
    }
}

/// The number of the job's newest line of `scontrol notify`; 0: it has none.
fn last_notice(now: &JobNow) -> u32 {
    let newest = now.job.as_ref().and_then(|job| job.row.as_ref()?.attempts.last()?.notices.last());
    newest.map_or(0, |notice| notice.number)
}
