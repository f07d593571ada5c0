//! Indexes of job records. Derived, never stored, and updated by a single function.

use std::collections::{BTreeMap, BTreeSet};

use muster_proto::durable::Attempt;

use crate::cluster::tables::buffers::BufferDuty;
use crate::cluster::tables::dependents::Dependents;
use crate::cluster::tables::job::{Job, node_is_over};
use crate::resources::licenses::Licenses;

/// Indexes to find records without a scan.
#[derive(Clone, Debug, Default, PartialEq)]
pub(crate) struct JobIndex {
    /// Slurm's job id to sluid.
    pub(crate) by_job_id: BTreeMap<u32, u64>,
    /// Job id of an array to the SLUIDs of its records.
    pub(crate) arrays: BTreeMap<u32, BTreeSet<u64>>,
    /// (array's job id, task) to the sluid of the task's own record.
    pub(crate) tasks: BTreeMap<(u32, u32), u64>,
    pub(crate) array_running: BTreeMap<u32, u32>,
    pub(crate) by_user: BTreeMap<u32, BTreeSet<u64>>,
    pub(crate) startable: BTreeSet<u64>,
    /// Those of `startable` for which the scheduler has named nodes.
    pub(crate) planned: BTreeSet<u64>,
    /// Those of `startable` that name alternatives.
    pub(crate) undecided: BTreeSet<u64>,
    pub(crate) active: BTreeSet<u64>,
    /// The jobs of `active` whose nodes or progress the leader watches closely.
    pub(crate) watched: BTreeSet<u64>,
    /// Records that have a burst buffer, or wait for one.
    pub(crate) buffers: BTreeSet<(BufferDuty, u64)>,
    /// (end ms, sluid) of records that are over.
    pub(crate) ended: BTreeSet<(u64, u64)>,
    /// (ms, sluid): the next time limit (without grace) or deadline, or the time at which an
    /// `srun` without a step is given up.
    pub(crate) due: BTreeSet<(u64, u64)>,
    /// (since ms, sluid) of suspended jobs that wait for their cores.
    pub(crate) turns: BTreeSet<(u64, u64)>,
    /// Licenses of live attempts.
    pub(crate) licenses: Licenses,
    /// The IMEX channels that are in use, each with the number of its jobs.
    pub(crate) imex_channels: BTreeMap<u32, u32>,
    pub(crate) dependents: Dependents,
    /// (user, hash of the name, sluid of the job or array): the number of its records that are not over. For `singleton`.
    names: BTreeMap<(u32, u64, u64), u32>,
    /// Bytes of each user's records. Tasks of an array share theirs.
    pub(crate) bytes: BTreeMap<u32, u64>,
    /// The number of jobs that each user's jobs depend on.
    pub(crate) terms: BTreeMap<u32, u64>,
    /// SLUIDs of the jobs that name each reservation or run in it, and are not over.
    pub(crate) reservations: BTreeMap<String, BTreeSet<u64>>,
}

/// The index entries of one record.
#[derive(Clone, Debug, Default, PartialEq)]
pub(crate) struct IndexKeys {
    job_id: Option<u32>,
    array: Option<u32>,
    task: Option<(u32, u32)>,
    array_runs: bool,
    user: Option<u32>,
    startable: bool,
    planned: bool,
    undecided: bool,
    active: bool,
    watched: bool,
    buffer: Option<BufferDuty>,
    ended_ms: Option<u64>,
    due_ms: Option<u64>,
    turn_ms: Option<u64>,
    name: Option<(u32, u64, u64)>,
    bytes: u64,
    terms: u64,
    licenses: Licenses,
    reservations: BTreeSet<String>,
    imex_channels: BTreeSet<u32>,
    /// (attempt, node) on which the job has resources.
    pub(crate) taken: Vec<(u32, u32)>,
}

impl IndexKeys {
    pub(crate) fn of(job: &Job) -> Self {
        let row = &job.row;
        let live = job.live_attempt();
        let startable = job.is_startable();
        Self {
            job_id: Some(row.job_id),
            array: Some(row.array_job_id).filter(|&id| id != 0),
            task: row.array_task.map(|task| (row.array_job_id, task)),
            array_runs: row.array_task.is_some() && live.is_some_and(|attempt| attempt.end_ms == 0),
            user: Some(job.spec().identity.uid),
            startable,
            planned: startable && !row.estimated_nodes.is_empty(),
            undecided: startable && job.spec().alternatives.is_some(),
            active: live.is_some(),
            watched: job.is_watched(),
            buffer: job.buffer_duty(),
            ended_ms: job.is_over().then_some(row.end_ms),
            due_ms: due_ms(job),
            turn_ms: job.awaits_turn_since_ms(),
            name: (!job.frees_dependents()).then(|| name(job)),
            bytes: if row.array_sluid == 0 || row.array_sluid == row.sluid { job.interned().bytes } else { 0 },
            terms: job.spec().dependency.as_ref().map_or(0, |dependency| dependency.terms.len() as u64),
            licenses: job.held_licenses(),
            reservations: reservations(job),
            imex_channels: live.map(imex_channels).unwrap_or_default(),
            taken: live.map_or_else(Vec::new, |attempt| {
                let taken = attempt.nodes.iter().filter(|node| !node_is_over(node));
                taken.map(|node| (attempt.number, node.node)).collect()
            }),
        }
    }
}

fn imex_channels(attempt: &Attempt) -> BTreeSet<u32> {
    let mut channels = BTreeSet::new();
    for part in &attempt.nodes {
        if part.imex_channel != 0 && !node_is_over(part) {
            channels.insert(part.imex_channel);
        }
    }
    channels
}

fn reservations(job: &Job) -> BTreeSet<String> {
    if job.is_over() {
        return BTreeSet::new();
    }
    let own = job.spec().policy.reservation.split(',').chain(job.own_reservation());
    own.filter(|name| !name.is_empty()).map(str::to_owned).collect()
}

/// When a waiting job gives up `--switches`.
pub(crate) fn switch_wait_ends_ms(job: &Job) -> Option<u64> {
    let options = job.request().placement_options.as_ref().filter(|options| options.waits_for_switches)?;
    let since_ms = job.row.eligible_ms;
    (job.is_startable() && since_ms != 0).then(|| since_ms.saturating_add(u64::from(options.switch_wait_s) * 1_000))
}

fn due_ms(job: &Job) -> Option<u64> {
    let deadline = job.deadline_ends_ms();
    let running = job.live_attempt().filter(|attempt| attempt.end_ms == 0 && attempt.preempt_end_ms != 0);
    let preempted = running.map(|attempt| attempt.preempt_end_ms);
    let limit = job.next_mark().map(|mark| mark.at_ms).or_else(|| job.limit_ends_ms());
    [
        limit,
        deadline,
        job.stepless_ends_ms(),
        preempted,
        job.leaves_ms(),
        job.awaits_epilog_until_ms(),
        switch_wait_ends_ms(job),
    ]
    .into_iter()
    .flatten()
    .min()
}

/// All records of an array have the sluid of the array, because its tasks do not wait for each other. Nor do components.
fn name(job: &Job) -> (u32, u64, u64) {
    let whole = if job.row.array_sluid == 0 { job.components().start } else { job.row.array_sluid };
    (job.spec().identity.uid, job.interned().name_hash, whole)
}

impl JobIndex {
    pub(crate) fn add(&mut self, sluid: u64, keys: &IndexKeys) {
        if let Some(job_id) = keys.job_id {
            self.by_job_id.insert(job_id, sluid);
        }
        if let Some(array) = keys.array {
            self.arrays.entry(array).or_default().insert(sluid);
            if keys.array_runs {
                *self.array_running.entry(array).or_default() += 1;
            }
        }
        if let Some(user) = keys.user {
            self.by_user.entry(user).or_default().insert(sluid);
        }
        if keys.startable {
            self.startable.insert(sluid);
        }
        if keys.planned {
            self.planned.insert(sluid);
        }
        self.undecided.extend(keys.undecided.then_some(sluid));
        if keys.active {
            self.active.insert(sluid);
        }
        if keys.watched {
            self.watched.insert(sluid);
        }
        self.buffers.extend(keys.buffer.map(|duty| (duty, sluid)));
        self.ended.extend(keys.ended_ms.map(|at| (at, sluid)));
        self.turns.extend(keys.turn_ms.map(|at| (at, sluid)));
        self.due.extend(keys.due_ms.map(|at| (at, sluid)));
        for (name, count) in &keys.licenses {
            *self.licenses.entry(name.clone()).or_default() += count;
        }
        for name in &keys.reservations {
            self.reservations.entry(name.clone()).or_default().insert(sluid);
        }
        for channel in &keys.imex_channels {
            *self.imex_channels.entry(*channel).or_default() += 1;
        }
        self.tasks.extend(keys.task.map(|task| (task, sluid)));
        if let Some(name) = keys.name {
            *self.names.entry(name).or_default() += 1;
        }
        if let Some(user) = keys.user.filter(|_| keys.bytes != 0) {
            *self.bytes.entry(user).or_default() += keys.bytes;
        }
        if let Some(user) = keys.user.filter(|_| keys.terms != 0) {
            *self.terms.entry(user).or_default() += keys.terms;
        }
    }

    pub(crate) fn remove(&mut self, sluid: u64, keys: &IndexKeys) {
        if keys.planned {
            self.planned.remove(&sluid);
        }
        if let Some(job_id) = keys.job_id.filter(|job_id| self.by_job_id.get(job_id) == Some(&sluid)) {
            self.by_job_id.remove(&job_id);
        }
        if let Some(array) = keys.array {
            take_out(&mut self.arrays, array, sluid);
            if keys.array_runs {
                take_off(&mut self.array_running, array, 1);
            }
        }
        if let Some(user) = keys.user {
            take_out(&mut self.by_user, user, sluid);
        }
        self.startable.remove(&sluid);
        self.undecided.remove(&sluid);
        self.active.remove(&sluid);
        self.watched.remove(&sluid);
        if let Some(duty) = keys.buffer {
            self.buffers.remove(&(duty, sluid));
        }
        if let Some(at) = keys.ended_ms {
            self.ended.remove(&(at, sluid));
        }
        if let Some(at) = keys.turn_ms {
            self.turns.remove(&(at, sluid));
        }
        if let Some(at) = keys.due_ms {
            self.due.remove(&(at, sluid));
        }
        for (name, count) in &keys.licenses {
            if let Some(used) = self.licenses.get_mut(name) {
                *used -= count;
            }
        }
        self.licenses.retain(|_, used| *used != 0);
        for name in &keys.reservations {
            take_out(&mut self.reservations, name.clone(), sluid);
        }
        for channel in &keys.imex_channels {
            take_off(&mut self.imex_channels, *channel, 1);
        }
        if let Some(task) = keys.task {
            self.tasks.remove(&task);
        }
        if let Some(name) = keys.name {
            take_off(&mut self.names, name, 1);
        }
        if let Some(user) = keys.user {
            take_off(&mut self.bytes, user, keys.bytes);
            take_off(&mut self.terms, user, keys.terms);
        }
    }

    /// Whether an earlier job or array of the same user and name is not over.
    pub(crate) fn has_earlier_namesake(&self, job: &Job) -> bool {
        let (user, hash, whole) = name(job);
        self.names.range((user, hash, 0)..(user, hash, whole)).next().is_some()
    }
}

/// Removes an entry that becomes zero, for the same reason as [`take_out`].
pub(crate) fn take_off<K: Ord, N: Copy + Default + PartialEq + std::ops::SubAssign>(
    map: &mut BTreeMap<K, N>,
    key: K,
    less: N,
) {
    if let Some(count) = map.get_mut(&key) {
        *count -= less;
        if *count == N::default() {
            map.remove(&key);
        }
    }
}

/// Removes an empty set, so that indexes are equal when they are rebuilt after a restart.
pub(crate) fn take_out<K: Ord>(map: &mut BTreeMap<K, BTreeSet<u64>>, key: K, sluid: u64) {
    if let Some(set) = map.get_mut(&key) {
        set.remove(&sluid);
        if set.is_empty() {
            map.remove(&key);
        }
    }
}
