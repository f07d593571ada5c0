//! A site can have a batch job requeued despite `--no-requeue`, if its script has not begun. So it still runs only once.

use muster_dialect::conf::parameters::REQUEUE_ON_RESUME_FAILURE;

use crate::cluster::tables::cluster::Cluster;
use crate::cluster::tables::job::Job;

impl Cluster {
    /// `PrologFlags=ForceRequeueOnFail`
    pub(crate) fn requeues_after_prolog(&self, job: &Job) -> bool {
        self.may_force_requeue(job)
            && self.config().is_some_and(|it| it.conf.scripts.prolog_flags.force_requeue_on_fail)
    }

    /// `requeue_on_resume_failure`
    pub(crate) fn requeues_after_resume(&self, job: &Job) -> bool {
        self.may_force_requeue(job) && self.config().is_some_and(|it| it.conf.has_word(&REQUEUE_ON_RESUME_FAILURE))
    }

    fn may_force_requeue(&self, job: &Job) -> bool {
        let has_begun = job.live_attempt().is_none_or(|attempt| attempt.start_ms != 0);
        job.runs_script() && !has_begun
    }
}
