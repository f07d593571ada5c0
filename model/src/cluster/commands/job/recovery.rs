//! The options with which a job asks to recover by itself, and `EndHungJob`.

use muster_dialect::conf::parameters::EXPEDITED_REQUEUE;
use muster_dialect::errno;
use muster_proto::durable::{
    AutomaticRule, EndCause, EndHungJob, FaultKind, Interruption, JobKind, JobSpec, StepSpec, Suspicion,
};

use crate::cluster::command_result::{Refusal, ReportResult, done, stale};
use crate::cluster::lifecycle::automation::HELD_BACK;
use crate::cluster::lifecycle::ending::Ending;
use crate::cluster::tables::cluster::Cluster;
use crate::cluster::tables::job::Job;

/// A job that hangs ends as if SIGTERM had ended its script.
const HUNG_STATUS: u32 = 15;

impl Cluster {
    /// Both `--requeue=expedite` and `--auto-resume` pass the queue, so they need the consent of the site.
    pub(super) fn check_recovery(&self, spec: &JobSpec) -> Result<(), Refusal> {
        let is_allowed =
            self.config().is_some_and(|it| it.conf.slurmctld_parameters.contains_key(EXPEDITED_REQUEUE.name));
        if spec.expedite && !is_allowed {
            return Err(errno::ESLURM_NOT_SUPPORTED.into());
        }
        let refuse = |why: &str| Err(Refusal::new(errno::ESLURM_NOT_SUPPORTED, why));
        if !spec.auto_resume {
            return if spec.max_restarts.is_some() { refuse("--max-restarts needs --auto-resume") } else { Ok(()) };
        }
        if spec.kind() != JobKind::Batch {
            return refuse("--auto-resume starts the batch script again, and this job has none: submit it with sbatch");
        }
        if !is_allowed {
            return refuse("--auto-resume needs SlurmctldParameters=enable_expedited_requeue: ask your administrator");
        }
        if spec.requeue == Some(false) {
            return refuse("--auto-resume requeues the job, which does not allow that: submit it with --requeue");
        }
        Ok(())
    }

    /// Checks that the job may have the options that a step of srun passes on to it.
    pub(crate) fn check_recovery_of_step(&self, job: &Job, step: &StepSpec) -> Result<(), Refusal> {
        if !step.auto_resume || job.spec().auto_resume {
            return Ok(());
        }
        self.check_recovery(&JobSpec { auto_resume: true, ..job.spec().clone() })
    }

    /// From this step on, the whole job has its `--auto-resume` and its `--hang-timeout`, unless it has a longer one.
    pub(crate) fn take_recovery_of_step(&mut self, sluid: u64, step: &StepSpec) {
        let Some(job) = self.jobs.get(sluid) else { return };
        let auto_resume = job.spec().auto_resume || step.auto_resume;
        let hang_timeout_s = job.spec().hang_timeout_s.max(step.hang_timeout_s);
        if auto_resume != job.spec().auto_resume || hang_timeout_s != job.spec().hang_timeout_s {
            self.edit_job_and_spec(sluid, |_, spec| {
                spec.auto_resume = auto_resume;
                spec.hang_timeout_s = hang_timeout_s;
            });
            self.share_hang_timeout(sluid, hang_timeout_s);
        }
    }

    /// Gives the time-out to all components, so that the nodes of each measure their progress.
    pub(super) fn share_hang_timeout(&mut self, sluid: u64, hang_timeout_s: u32) {
        if hang_timeout_s == 0 {
            return;
        }
        for component in self.jobs.get(sluid).map(|job| job.components()).unwrap_or_default() {
            self.edit_job_and_spec(component, |_, spec| spec.hang_timeout_s = hang_timeout_s);
        }
    }

    /// Only the leader knows what the nodes have measured. What the state knows is checked again.
    pub(crate) fn end_hung_job(&mut self, command: &EndHungJob) -> ReportResult {
        let now = self.now_ms();
        let job = self.jobs.get(command.sluid).filter(|job| job.may_hang(now)).cloned();
        let attempt =
            job.as_ref().and_then(|job| job.running_attempt()).filter(|attempt| attempt.number == command.attempt);
        let Some(attempt) = attempt else { return Err(stale("the attempt does not run, or has made progress")) };
        let suspicion = Suspicion::of_job(AutomaticRule::Hang, command.sluid);
        if !self.permit(Suspicion { lasted_ms: command.quiet_ms, ..suspicion }) {
            return Err(stale(HELD_BACK));
        }
        if attempt.interruption.is_none() {
            let began_ms = now.saturating_sub(command.quiet_ms);
            self.interrupt(
                command.sluid,
                Interruption { kind: FaultKind::Hang.into(), began_ms, ..Interruption::default() },
            );
        }
        self.end_work(command.sluid, Ending { wait_status: HUNG_STATUS, ..Ending::of(EndCause::Exited) });
        Ok(done())
    }
}
