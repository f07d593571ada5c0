//! Commands that change too many records at once are stored, and continued by `ContinueWork`.

use muster_dialect::errno;
use muster_proto::durable::{Command, Origin, WorkRow, command::Body};

use crate::cluster::command_result::{CommandResult, Refusal, done, is_admin, outcome_of};
use crate::cluster::outcome::Outcome;
use crate::cluster::tables::cluster::Cluster;

/// Stored commands.
const WORK_MAX: usize = 1_000;
/// Stored commands of one user. Administrators have no such limit.
const WORK_OF_USER_MAX: usize = 16;

impl Cluster {
    /// `cursor`: where to continue.
    pub(crate) fn store_work(&mut self, origin: &Origin, body: Body, cursor: u64) -> Result<u64, Refusal> {
        let of = |row: &&WorkRow| row.command.as_ref().and_then(|command| command.origin.as_ref()).map(|by| by.uid);
        let own = self.work.iter().filter(|row| of(row) == Some(origin.uid)).count();
        if self.work.len() >= WORK_MAX || (!is_admin(origin) && own >= WORK_OF_USER_MAX) {
            return Err(errno::ESLURM_TRANSITION_STATE_NO_UPDATE.into());
        }
        let work = self.meta.next_work;
        self.meta.next_work += 1;
        let command = Some(Command { origin: Some(origin.clone()), request: None, body: Some(body) });
        self.work.put(work, WorkRow { command, cursor }, &mut self.changed);
        Ok(work)
    }

    /// The stored command that the leader should continue. 0: records of dependent jobs are out of date, of which
    /// any command updates some, or periods of usage have to be closed.
    pub fn next_work(&self) -> Option<u64> {
        let has_other = || self.jobs.dependents().settled().next().is_some() || self.period_to_close().is_some();
        self.work.first_key().or_else(|| has_other().then_some(0))
    }

    pub(crate) fn continue_work(&mut self, work: u64) -> Outcome {
        if work == 0 {
            self.roll_up();
        }
        let Some(row) = self.work.remove(&work, &mut self.changed) else { return Outcome::Done(done()) };
        let Some(Command { origin: Some(origin), body: Some(body), .. }) = &row.command else {
            return Outcome::Done(done());
        };
        self.audited(origin, body, |cluster| outcome_of(cluster.continue_from(origin, body, row.cursor)))
    }

    fn continue_from(&mut self, origin: &Origin, body: &Body, cursor: u64) -> CommandResult {
        match body {
            Body::CancelJobs(command) if command.targets.is_empty() => self.cancel_matching(origin, command, cursor),
            Body::CancelJobs(command) => self.cancel_targets(origin, command, cursor),
            Body::UpdateJob(command) => self.update_some(origin, command, cursor),
            Body::RequeueJob(command) => self.requeue_some(origin, command, cursor),
            Body::SuspendJob(command) => self.suspend_some(origin, command, cursor),
            Body::AdvanceUsage(_) => self.enforce_usage(),
            Body::SetTimeBack(command) => self.shift_jobs(origin, command, cursor),
            _ => Ok(done()),
        }
    }
}
