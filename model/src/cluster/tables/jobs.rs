//! All jobs in memory, with the queries that commands and listings need.

use std::collections::BTreeMap;
use std::ops::Bound;
use std::sync::Arc;

use muster_dialect::state::JobState;
use muster_proto::durable::TaskRange;

use crate::cluster::meter;
use crate::cluster::tables::dependents::Dependents;
use crate::cluster::tables::job::Job;
use crate::cluster::tables::job_index::JobIndex;
use crate::cluster::tables::specs::SpecTable;
use crate::resources::array;
use crate::resources::licenses::Licenses;

/// A record is a job, an array task with a record of its own, or an array with tasks that have not started. Records are
/// shared pointers, so a reader can copy what it needs and release the lock.
#[derive(Clone, Debug, Default)]
pub struct JobTable {
    pub(super) rows: BTreeMap<u64, Arc<Job>>,
    pub(super) specs: SpecTable,
    pub(super) index: JobIndex,
}

/// The indices of shared specs differ between processes, so they are not compared.
impl PartialEq for JobTable {
    fn eq(&self, other: &Self) -> bool {
        self.rows == other.rows && self.index == other.index
    }
}

impl JobTable {
    /// One record.
    pub fn get(&self, sluid: u64) -> Option<&Arc<Job>> {
        meter::look();
        self.rows.get(&sluid)
    }

    /// The id of a job for logs, as users know it.
    pub fn job_text(&self, sluid: u64) -> String {
        self.get(sluid).map_or_else(|| format!("sluid:{sluid}"), |job| job.row.job_text())
    }

    /// All records, by sluid.
    pub fn iter(&self) -> impl DoubleEndedIterator<Item = &Arc<Job>> {
        self.rows.values()
    }

    /// The number of records.
    pub fn len(&self) -> usize {
        self.rows.len()
    }

    /// Whether there are none.
    pub fn is_empty(&self) -> bool {
        self.rows.is_empty()
    }

    /// Records after `sluid`, by sluid, for readers that take a few at a time.
    pub fn after(&self, sluid: u64) -> impl Iterator<Item = &Arc<Job>> {
        self.rows.range((Bound::Excluded(sluid), Bound::Unbounded)).map(|(_, job)| job)
    }

    /// The record with this sluid or, if that is 0, the one that [`JobTable::by_job_id`] finds.
    pub fn find(&self, sluid: u64, job_id: u32, array_task: Option<u32>) -> Option<&Arc<Job>> {
        if sluid == 0 { self.by_job_id(job_id, array_task) } else { self.get(sluid) }
    }

    /// The record for `12`, or for task 3 of array 12. If the task has no record yet, that of the array.
    pub fn by_job_id(&self, job_id: u32, array_task: Option<u32>) -> Option<&Arc<Job>> {
        let whole = || self.rows.get(self.index.by_job_id.get(&job_id)?);
        let Some(task) = array_task else { return whole() };
        let waits = |job: &&Arc<Job>| job.is_array() && array::contains(&job.row.pending_tasks, task);
        self.index.tasks.get(&(job_id, task)).and_then(|sluid| self.rows.get(sluid)).or_else(|| whole().filter(waits))
    }

    /// Whether a record has this job id.
    pub(crate) fn has_job_id(&self, job_id: u32) -> bool {
        self.index.by_job_id.contains_key(&job_id)
    }

    pub(crate) fn uses_imex_channel(&self, channel: u32) -> bool {
        self.index.imex_channels.contains_key(&channel)
    }

    /// The number of job ids in use.
    pub(crate) fn job_id_count(&self) -> usize {
        self.index.by_job_id.len()
    }

    /// All records of an array, including its own.
    pub fn of_array(&self, array_job_id: u32) -> impl Iterator<Item = &Arc<Job>> {
        let sluids = self.index.arrays.get(&array_job_id).into_iter().flatten();
        sluids.filter_map(|sluid| self.get(*sluid))
    }

    /// The same, after `sluid`.
    pub fn of_array_after(&self, array_job_id: u32, sluid: u64) -> impl Iterator<Item = &Arc<Job>> {
        let sluids = self.index.arrays.get(&array_job_id).into_iter();
        let later = sluids.flat_map(move |sluids| sluids.range((Bound::Excluded(sluid), Bound::Unbounded)));
        later.filter_map(|sluid| self.rows.get(sluid))
    }

    pub(crate) fn has_array(&self, array_job_id: u32) -> bool {
        self.index.arrays.contains_key(&array_job_id)
    }

    /// Tasks from `first` to `last` that have records of their own: (task, sluid), ascending.
    pub(crate) fn tasks_between(&self, array: u32, first: u32, last: u32) -> impl Iterator<Item = (u32, u64)> {
        self.index.tasks.range((array, first)..=(array, last)).map(|((_, task), sluid)| (*task, *sluid))
    }

    /// Tasks in `ranges` that have records of their own: (task, sluid), ascending.
    pub(crate) fn tasks_within<'a>(
        &'a self,
        array: u32,
        ranges: &'a [TaskRange],
    ) -> impl Iterator<Item = (u32, u64)> + 'a {
        ranges.iter().flat_map(move |range| {
            let records = self.tasks_between(array, range.first, range.last.max(range.first));
            records.filter(move |(task, _)| array::contains(std::slice::from_ref(range), *task))
        })
    }

    /// The number of placed or running tasks, for the `%N` limit.
    pub fn running_of_array(&self, array_job_id: u32) -> u32 {
        self.index.array_running.get(&array_job_id).copied().unwrap_or(0)
    }

    /// Records of one user after `sluid`.
    pub fn of_user_after(&self, user: u32, sluid: u64) -> impl Iterator<Item = &Arc<Job>> {
        let sluids = self.index.by_user.get(&user).into_iter();
        let later = sluids.flat_map(move |sluids| sluids.range((Bound::Excluded(sluid), Bound::Unbounded)));
        later.filter_map(|sluid| self.rows.get(sluid))
    }

    /// The users who have records, in ascending order.
    pub fn users(&self) -> impl Iterator<Item = u32> {
        self.index.by_user.keys().copied()
    }

    /// How many records a user has.
    pub(crate) fn count_of_user(&self, user: u32) -> u64 {
        self.index.by_user.get(&user).map_or(0, |sluids| sluids.len() as u64)
    }

    /// Bytes of the user's records. Tasks of an array share theirs.
    pub(crate) fn bytes_of_user(&self, user: u32) -> u64 {
        self.index.bytes.get(&user).copied().unwrap_or(0)
    }

    /// The number of jobs that the user's jobs depend on, counted for each dependent job.
    pub(crate) fn terms_of_user(&self, user: u32) -> u64 {
        self.index.terms.get(&user).copied().unwrap_or(0)
    }

    /// Pending records that have no resources of an older attempt, by sluid. Includes held ones
    /// and those with open dependencies.
    pub fn startable(&self) -> impl Iterator<Item = &Arc<Job>> {
        self.index.startable.iter().filter_map(|sluid| self.rows.get(sluid))
    }

    /// Waiting records for which the scheduler has named nodes.
    pub fn planned(&self) -> impl Iterator<Item = &Arc<Job>> {
        self.index.planned.iter().filter_map(|sluid| self.rows.get(sluid))
    }

    /// Those of [`JobTable::startable`] that name alternatives, after the sluid `after`.
    pub(crate) fn undecided_after(&self, after: u64) -> impl Iterator<Item = &Arc<Job>> {
        self.index.undecided.range(after.saturating_add(1)..).filter_map(|sluid| self.rows.get(sluid))
    }

    /// The number of records in [`JobTable::startable`].
    pub fn startable_count(&self) -> usize {
        self.index.startable.len()
    }

    /// Records with a live attempt, by sluid.
    pub fn active(&self) -> impl Iterator<Item = &Arc<Job>> {
        self.index.active.iter().filter_map(|sluid| self.rows.get(sluid))
    }

    /// The active jobs that have asked for a quick restart, or have a `--hang-timeout`.
    pub fn watched(&self) -> impl Iterator<Item = &Arc<Job>> {
        self.index.watched.iter().filter_map(|sluid| self.get(*sluid))
    }

    /// The records of a user that were created up to `count` places before or after this one.
    pub(crate) fn of_user_around(&self, user: u32, sluid: u64, count: usize) -> impl Iterator<Item = &Arc<Job>> {
        let own = self.index.by_user.get(&user).into_iter();
        let near =
            own.flat_map(move |own| own.range(..sluid).rev().take(count).chain(own.range(sluid + 1..).take(count)));
        near.filter_map(|sluid| self.get(*sluid))
    }

    /// The same, after `sluid`.
    pub fn active_after(&self, sluid: u64) -> impl Iterator<Item = &Arc<Job>> {
        let later = self.index.active.range((Bound::Excluded(sluid), Bound::Unbounded));
        later.filter_map(|sluid| self.rows.get(sluid))
    }

    /// The number of records in [`JobTable::active`].
    pub fn active_count(&self) -> usize {
        self.index.active.len()
    }

    /// Jobs that name a reservation or run in it, and are not over.
    pub(crate) fn of_reservation(&self, name: &str) -> impl Iterator<Item = &Arc<Job>> {
        let sluids = self.index.reservations.get(name).into_iter().flatten();
        sluids.filter_map(|sluid| self.get(*sluid))
    }

    /// The jobs that run in a reservation and are not being ended.
    pub(crate) fn running_in<'a>(&'a self, reservation: &'a str) -> impl Iterator<Item = &'a Arc<Job>> {
        let runs = |job: &Arc<Job>| matches!(job.state(), JobState::Running | JobState::Suspended);
        self.of_reservation(reservation).filter(move |job| runs(job) && job.own_reservation() == Some(reservation))
    }

    /// Whether the state of a job's dependencies may change without an event: by time, or because a job with the same
    /// name ends.
    pub(crate) fn waits_without_events(&self, sluid: u64) -> bool {
        self.index.dependents.waiting(sluid).is_some_and(|waiting| !waiting.changing.is_empty())
    }

    /// (ms, sluid) of the next time limits (without grace) and deadlines, earliest first.
    pub(crate) fn due(&self) -> impl Iterator<Item = (u64, u64)> {
        self.index.due.iter().copied()
    }

    /// (since ms, sluid) of the suspended jobs that wait for their cores, ascending.
    pub(crate) fn awaiting_turn(&self) -> impl Iterator<Item = (u64, u64)> + '_ {
        self.index.turns.iter().copied()
    }

    /// (end ms, sluid) of records that are over, earliest first.
    pub(crate) fn ended(&self) -> impl Iterator<Item = (u64, u64)> {
        self.index.ended.iter().copied()
    }

    /// Licenses in use by live attempts.
    pub fn licenses_used(&self) -> &Licenses {
        &self.index.licenses
    }

    pub(crate) fn dependents(&self) -> &Dependents {
        &self.index.dependents
    }

    /// Whether an earlier job or array of the same user and name is not over.
    pub(crate) fn has_earlier_namesake(&self, job: &Job) -> bool {
        self.index.has_earlier_namesake(job)
    }
}
