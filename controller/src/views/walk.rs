//! Reads many records without delaying apply: in parts, each under a short lock.
//!
//! If a listing has one part, it shows the state of one instant. Otherwise each record is as it was at some instant
//! during the read, and all of them are newer than the commit index. A task that gets a record of its own during that
//! time is shown once, in either record.

use std::collections::BTreeMap;
use std::sync::Arc;

use muster_model::cluster::{Cluster, Job};
use muster_model::resources::array;
use muster_proto::durable::JobTarget;
use tokio::task::yield_now;

use super::target;
use crate::context::ReplicaContext;
use crate::request::{Viewer, Visibility};
use crate::state::PART_RECORDS;

/// Targets that are looked up under one lock. Each means one record, or a few.
const TARGETS_AT_ONCE: usize = 64;

/// The records meant by `targets` and `users` that `visibility` shows, by sluid.
pub(super) async fn records(
    member: &ReplicaContext,
    visibility: &Visibility,
    targets: &[JobTarget],
    users: &[u32],
) -> Vec<Arc<Job>> {
    let Some(users) = visible_users(visibility, users) else { return Vec::new() };
    let mut found = match (targets, users) {
        ([], []) => walk(member, |cluster, after| part(cluster.jobs.after(after))).await,
        ([], [user]) => of_user(member, *user).await,
        ([], users) => {
            let mut found = BTreeMap::new();
            for user in users {
                found.extend(of_user(member, *user).await.into_iter().map(|job| (job.sluid(), job)));
            }
            found.into_values().collect()
        }
        (targets, users) => {
            let mut found = of_targets(member, visibility, targets).await;
            found.retain(|job| users.is_empty() || users.contains(&job.spec().identity.uid));
            found
        }
    };
    found.retain(|job| visibility.shows(job));
    found.into_iter().map(Job::into_listed).collect()
}

/// Some records of a walk that its caller continues.
pub(super) struct Part {
    pub(super) jobs: Vec<Arc<Job>>,
    /// The SLUID after which the next part begins. `None`: this is the last one.
    pub(super) next_after: Option<u64>,
}

/// The next records after the SLUID `after`. They include those of [`records`], and the caller leaves out the others. A task may
/// come in one part as waiting in its array, and in a later one by itself.
pub(super) async fn part_after(
    member: &ReplicaContext,
    visibility: &Visibility,
    targets: &[JobTarget],
    users: &[u32],
    after: u64,
) -> Part {
    if !targets.is_empty() {
        let mut jobs = records(member, visibility, targets, users).await;
        jobs.retain(|job| job.sluid() > after);
        return Part { jobs, next_after: None };
    }
    let jobs = match visible_users(visibility, users) {
        None => Vec::new(),
        Some([user]) => member.local.take(|cluster| part(cluster.jobs.of_user_after(*user, after))),
        Some(_) => member.local.take(|cluster| part(cluster.jobs.after(after))),
    };
    let next_after = jobs.get(PART_RECORDS - 1).map(|job| job.sluid());
    Part { jobs: jobs.into_iter().map(Job::into_listed).collect(), next_after }
}

/// `users`, or only the caller if the jobs of all others are hidden. `None`: all of `users` are hidden.
fn visible_users<'a>(visibility: &'a Visibility, users: &'a [u32]) -> Option<&'a [u32]> {
    match visibility.viewer().filter(|viewer| viewer.accounts.is_empty()) {
        Some(Viewer { uid, .. }) if users.is_empty() || users.contains(uid) => Some(std::slice::from_ref(uid)),
        Some(_) => None,
        None => Some(users),
    }
}

/// The records that have resources on any node.
pub(super) async fn active(member: &ReplicaContext) -> Vec<Arc<Job>> {
    walk(member, |cluster, after| part(cluster.jobs.active_after(after))).await
}

async fn of_user(member: &ReplicaContext, user: u32) -> Vec<Arc<Job>> {
    walk(member, |cluster, after| part(cluster.jobs.of_user_after(user, after))).await
}

/// Single records are looked up in groups. Arrays are walked.
async fn of_targets(member: &ReplicaContext, visibility: &Visibility, targets: &[JobTarget]) -> Vec<Arc<Job>> {
    let mut found = BTreeMap::new();
    for some in targets.chunks(TARGETS_AT_ONCE) {
        let (ones, arrays): (Vec<_>, Vec<_>) = member.local.read(|cluster| target::split(cluster, visibility, some));
        found.extend(ones.into_iter().map(|job: Arc<Job>| (job.sluid(), job)));
        for target in arrays {
            let all = walk(member, |cluster, after| part(cluster.jobs.of_array_after(target.job_id, after))).await;
            let meant = all.into_iter().filter(|job| target::means(target, &job.row));
            found.extend(meant.map(|job| (job.sluid(), job)));
        }
        yield_now().await;
    }
    found.into_values().collect()
}

fn part<'a>(jobs: impl Iterator<Item = &'a Arc<Job>>) -> Vec<Arc<Job>> {
    jobs.take(PART_RECORDS).cloned().collect()
}

async fn walk(member: &ReplicaContext, part: impl Fn(&Cluster, u64) -> Vec<Arc<Job>>) -> Vec<Arc<Job>> {
    let mut all: Vec<Arc<Job>> = Vec::new();
    loop {
        let last = all.last().map_or(0, |job| job.sluid());
        let next = member.local.take(|cluster| part(cluster, last));
        let is_last = next.len() < PART_RECORDS;
        all.extend(next);
        if is_last {
            break;
        }
        yield_now().await;
    }
    if all.len() > PART_RECORDS {
        settle_arrays(member, &mut all, part).await;
    }
    all
}

/// When a task leaves its array's record, its new record comes after all others. So arrays and new records are read again together,
/// some arrays at a time. A task that is still pending in the array's record as shown is not shown by itself.
async fn settle_arrays(
    member: &ReplicaContext,
    all: &mut Vec<Arc<Job>>,
    part: impl Fn(&Cluster, u64) -> Vec<Arc<Job>>,
) {
    let arrays: Vec<usize> = (0..all.len()).filter(|at| all[*at].is_array()).collect();
    let mut shown: BTreeMap<u32, Arc<Job>> = BTreeMap::new();
    let mut last = all.last().map_or(0, |job| job.sluid());
    let mut rest = arrays.chunks(PART_RECORDS);
    loop {
        let some = rest.next().unwrap_or_default();
        let (now, newer) = member.local.read(|cluster| {
            let now: Vec<_> = some.iter().map(|at| cluster.jobs.get(all[*at].sluid()).cloned()).collect();
            (now, part(cluster, last))
        });
        for (at, now) in some.iter().zip(now) {
            // A record that is gone by now stays as it was.
            if let Some(now) = now {
                all[*at] = now;
            }
            shown.insert(all[*at].row.array_job_id, all[*at].clone());
        }
        let is_last = some.len() < PART_RECORDS && newer.len() < PART_RECORDS;
        last = newer.last().map_or(last, |job| job.sluid());
        all.extend(newer.into_iter().filter(|job| !is_pending_in(&shown, job)));
        if is_last {
            return;
        }
        yield_now().await;
    }
}

fn is_pending_in(shown: &BTreeMap<u32, Arc<Job>>, job: &Job) -> bool {
    let array = shown.get(&job.row.array_job_id);
    array.is_some_and(|it| job.row.array_task.is_some_and(|task| array::contains(&it.row.pending_tasks, task)))
}
