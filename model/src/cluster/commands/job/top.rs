//! `TopJobs`: `scontrol top` moves jobs before the user's other jobs.
//!
//! As in Slurm only nice values change: what the jobs gain, the others of the same partition, account and QOS lose. So
//! other users' jobs are not passed.

use std::sync::Arc;

use muster_dialect::errno;
use muster_proto::durable::{Answer, Origin, TopJobs};

use crate::cluster::budget::RECORDS_AT_ONCE_MAX;
use crate::cluster::command_result::{CommandResult, Refusal, done, is_admin};
use crate::cluster::tables::changes::Event;
use crate::cluster::tables::cluster::Cluster;
use crate::cluster::tables::job::Job;

/// Jobs of the user that are looked at.
const OTHERS_MAX: usize = 10_000;

impl Cluster {
    pub(crate) fn top_jobs(&mut self, origin: &Origin, command: &TopJobs) -> CommandResult {
        let targets = command.targets.iter().take(RECORDS_AT_ONCE_MAX);
        let jobs = targets.map(|target| self.jobs.named(target).cloned());
        let jobs: Vec<Arc<Job>> = jobs.collect::<Option<_>>().ok_or(errno::ESLURM_INVALID_JOB_ID)?;
        for job in &jobs {
            self.check_top(origin, job)?;
        }
        // The last one first, so that the first one ends up before all.
        for (at, job) in jobs.iter().enumerate().rev() {
            self.move_to_top(job, &jobs[at + 1..]);
        }
        self.events.push(Event::ScheduleAgain);
        Ok(Answer { count: jobs.len() as u32, ..done() })
    }

    fn check_top(&self, origin: &Origin, job: &Job) -> Result<(), Refusal> {
        if job.spec().identity.uid != origin.uid && !is_admin(origin) {
            return Err(errno::ESLURM_ACCESS_DENIED.into());
        }
        let is_enabled = self.config().is_some_and(|it| it.conf.scheduler_parameters.contains_key("enable_user_top"));
        if !is_enabled && !is_admin(origin) {
            return Err(errno::ESLURM_DISABLED.into());
        }
        if !job.is_startable() || job.is_held() {
            return Err(errno::ESLURM_JOB_NOT_PENDING.into());
        }
        match job.interned().class.partitions.len() {
            1 => Ok(()),
            _ => Err(errno::ESLURM_REQUESTED_PART_CONFIG_UNAVAILABLE.into()),
        }
    }

    fn move_to_top(&mut self, job: &Job, moved: &[Arc<Job>]) {
        let of = |job: &Job| i64::from(self.compared_priority(job));
        let is_moved = |other: &Job| moved.iter().any(|moved| moved.sluid() == other.sluid());
        let own = self.jobs.of_user_after(job.spec().identity.uid, 0).take(OTHERS_MAX);
        let others: Vec<(u64, i64, bool)> =
            own.filter(|it| is_alike(it, job)).map(|it| (it.sluid(), of(it), is_moved(it))).collect();
        let before = of(job);
        let gain = others.iter().map(|(_, priority, _)| priority + 1 - before).max().unwrap_or(0);
        if gain <= 0 {
            return;
        }
        self.change_nice(job.sluid(), -gain);
        let passed = others.iter().filter(|(_, priority, is_moved)| *priority >= before && !is_moved);
        let passed: Vec<u64> = passed.map(|(sluid, ..)| *sluid).take(RECORDS_AT_ONCE_MAX).collect();
        let loss = (gain / i64::try_from(passed.len()).unwrap_or(1).max(1)).max(1);
        passed.into_iter().for_each(|sluid| self.change_nice(sluid, loss));
    }

    fn change_nice(&mut self, sluid: u64, more: i64) {
        self.edit_job_and_spec(sluid, |_, spec| {
            let nice = i64::from(spec.policy.nice) + more;
            spec.policy.nice = nice.clamp(i64::from(i32::MIN), i64::from(i32::MAX)) as i32;
        });
    }
}

/// Whether it is another waiting job that may be passed.
fn is_alike(other: &Job, job: &Job) -> bool {
    let (own, others) = (&job.interned().class, &other.interned().class);
    other.sluid() != job.sluid()
        && other.is_startable()
        && !other.is_held()
        && (&own.partitions, &own.account, &own.qos) == (&others.partitions, &others.account, &others.qos)
}
