//! Which jobs get a burst buffer next, and which functions of `burst_buffer.lua` should be running.

use std::cmp::Reverse;
use std::collections::BTreeMap;
use std::sync::Arc;

use crate::cluster::tables::buffers::{BufferDuty, PoolSpace, sum_by_pool};
use crate::cluster::tables::cluster::Cluster;
use crate::cluster::tables::job::Job;
use crate::policy::{BufferWait, Readiness};

/// Waiting jobs of one user that have a burst buffer. A large array does not stage all its tasks in at once.
pub const STAGED_AHEAD_MAX: u32 = 32;
/// Jobs whose stage-in one command begins.
pub(crate) const STAGE_INS_MAX: usize = 100;
/// The oldest jobs that are ready for a stage-in, among which the priority decides.
const STAGE_IN_CANDIDATES_MAX: usize = 10_000;

impl Cluster {
    /// For `BeginStageIn`, by priority. A job that waits for space keeps later ones out of its pool, unless it can never fit.
    pub fn next_stage_ins(&self, sizes: &PoolSpace, now_ms: u64) -> Vec<u64> {
        let (mut free, mut ahead, mut next) = (self.free_space(sizes), StagedAhead::default(), Vec::new());
        self.jobs.buffers().filter(|(job, _)| job.is_startable() && !job.is_held()).for_each(|(job, _)| ahead.add(job));
        for job in self.stage_in_queue(&ahead, now_ms) {
            let needed = self.needed_space(job);
            for _ in 0..job.pending_task_count().max(1) {
                if next.len() == STAGE_INS_MAX || !ahead.has_room(self, job) || !fits(&needed, sizes) {
                    break;
                }
                if !take_space(&mut free, &needed) {
                    free.retain(|pool, _| !needed.contains_key(pool));
                    break;
                }
                ahead.add(job);
                next.push(job.sluid());
            }
        }
        next
    }

    /// After a restore, a job that seems to wait may run already, so its buffer is left alone.
    pub fn buffer_calls(&self) -> impl Iterator<Item = &Arc<Job>> {
        self.jobs.with_buffer_duty(BufferDuty::Call).filter(|job| !(job.is_startable() && self.is_in_doubt(job)))
    }

    /// Whether it waits only for a buffer. The components of a job get theirs together, so two jobs cannot block each other.
    pub(crate) fn may_stage_in(&self, job: &Job, now_ms: u64) -> bool {
        let is_ready = |it: &Arc<Job>| {
            let readiness = Readiness { buffer: BufferWait::None, ..self.readiness(it) };
            let has_old_buffer = it.row.has_buffer() && it.buffer_wait() == BufferWait::Space;
            it.is_startable() && !has_old_buffer && readiness.check(now_ms).is_ok()
        };
        self.lacking_buffers(job).next().is_some_and(|first| first.sluid() == job.sluid())
            && self.jobs.components(job).all(is_ready)
    }

    /// The components that need a buffer and have none.
    pub(crate) fn lacking_buffers<'a>(&'a self, job: &'a Job) -> impl Iterator<Item = &'a Arc<Job>> {
        self.jobs.components(job).filter(|it| it.buffer_duty() == Some(BufferDuty::FindSpace))
    }

    pub(crate) fn needed_space(&self, job: &Job) -> PoolSpace {
        let requests = self.lacking_buffers(job).filter_map(|it| it.spec().burst_buffer.as_ref());
        sum_by_pool(requests.map(|request| (request.pool.as_str(), request.size)))
    }

    pub(crate) fn free_space(&self, sizes: &PoolSpace) -> PoolSpace {
        let used = self.jobs.used_space();
        sizes.iter().map(|(pool, size)| (pool.clone(), size.saturating_sub(*used.get(pool).unwrap_or(&0)))).collect()
    }

    /// A job that a limit of its account holds back takes no space.
    fn stage_in_queue(&self, ahead: &StagedAhead, now_ms: u64) -> Vec<&Arc<Job>> {
        let (accounts, mut by_class) = (self.account_state(), BTreeMap::new());
        let mut is_limited = |job: &Job| {
            let has_limit = || self.limit_reason(&job.interned().class).is_some();
            accounts.may_wait_for_limit(job) && *by_class.entry(job.interned().class_number).or_insert_with(has_limit)
        };
        let waiting = self.jobs.with_buffer_duty(BufferDuty::FindSpace);
        let ready =
            waiting.filter(|job| ahead.has_room(self, job) && self.may_stage_in(job, now_ms) && !is_limited(job));
        let mut queue = Vec::from_iter(ready.take(STAGE_IN_CANDIDATES_MAX));
        queue.sort_by_cached_key(|job| Reverse(job.priority(accounts.priorities(), now_ms)));
        queue
    }
}

/// Takes all that is needed, or nothing.
pub(crate) fn take_space(free: &mut PoolSpace, needed: &PoolSpace) -> bool {
    let has_space = fits(needed, free);
    if has_space {
        free.iter_mut().for_each(|(pool, size)| *size -= needed.get(pool).unwrap_or(&0));
    }
    has_space
}

fn fits(needed: &PoolSpace, space: &PoolSpace) -> bool {
    needed.iter().all(|(pool, size)| space.get(pool).is_some_and(|has| size <= has))
}

/// Counts the waiting jobs that have a buffer.
#[derive(Default)]
struct StagedAhead {
    by_user: BTreeMap<u32, u32>,
    by_array: BTreeMap<u32, u32>,
}

impl StagedAhead {
    fn add(&mut self, job: &Job) {
        *self.by_user.entry(job.spec().identity.uid).or_default() += 1;
        *self.by_array.entry(job.row.array_job_id).or_default() += 1;
    }

    fn has_room(&self, cluster: &Cluster, job: &Job) -> bool {
        let count = |counts: &BTreeMap<u32, u32>, key| counts.get(&key).copied().unwrap_or(0);
        let has_begun = job.is_het() && cluster.jobs.components(job).any(|it| it.row.has_buffer());
        (has_begun || count(&self.by_user, job.spec().identity.uid) < STAGED_AHEAD_MAX)
            && count(&self.by_array, job.row.array_job_id) < cluster.readiness(job).array_room
    }
}
