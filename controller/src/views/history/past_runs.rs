//! Runs of jobs that are over, from the history on disk.
//!
//! Only the part that the narrowest filter of a query names is read. So a listing of one job takes as long with a
//! million finished jobs as with a hundred.

use std::collections::BTreeSet;

use muster_model::cluster::{HistoryFilter, Job, KeyRange, Table, history_key, index_filters};
use muster_proto::durable::JobRow;
use muster_proto::wire::ListHistory;
use muster_raft_store::{FoundRows, KeyAndValue};

use super::preview::Preview;
use super::search::Search;
use crate::purge::Disk;
use crate::request::{Refusal, Visibility, damaged_row, decode_row};
use crate::state::PART_RECORDS;

/// The rows of the history: those on disk, or those of a test.
pub(super) trait StoredRuns: Sync {
    /// As [`muster_raft_store::Replica::find_rows`].
    fn find(&self, range: &KeyRange, limit: usize, is_wanted: &dyn Fn(&[u8]) -> bool) -> Result<FoundRows, Refusal>;
    /// The runs with these keys, which are in ascending order.
    fn runs(&self, keys: &[&[u8]]) -> Result<Vec<Option<Vec<u8>>>, Refusal>;
}

/// Reads each run that a request may mean once, in the order of the keys. Other runs come too.
pub(super) struct PastRuns<'a> {
    request: &'a ListHistory,
    filters: BTreeSet<HistoryFilter<'a>>,
    /// What is left to read, the last range first.
    ranges: Vec<(HistoryFilter<'a>, KeyRange)>,
    search: Search,
}

impl<'a> PastRuns<'a> {
    /// Begins at `key`.
    pub(super) fn from_key(visibility: &'a Visibility, request: &'a ListHistory, key: &[u8]) -> Self {
        let filters = narrowest(visibility, request);
        let mut ranges = Vec::new();
        for filter in &filters {
            ranges.extend(from_key(*filter, filter.ranges(request.start_ms, request.end_ms), key));
        }
        ranges.sort_unstable_by(|(_, one), (_, other)| other.from.cmp(&one.from));
        Self { request, filters, ranges, search: Search::default() }
    }

    /// The key at which the next read begins. `None`: all runs were read.
    pub(super) fn next_key(&self) -> Option<&[u8]> {
        self.ranges.last().map(|(_, range)| &range.from[..])
    }

    /// The next few runs, each with the key under which it was found. There may be none although more follow.
    pub(super) fn read(&mut self, stored: &impl StoredRuns, preview: &Preview) -> Result<Vec<(Vec<u8>, Job)>, Refusal> {
        let Some((filter, range)) = self.ranges.pop() else { return Ok(Vec::new()) };
        let is_index = range.table != Table::History;
        let find = |range: &KeyRange| stored.find(range, PART_RECORDS, &|value| is_index || preview.passes(value));
        let found = if is_index { find(&range)? } else { self.search.read(&range, &find)? };
        if let Some(next) = found.next {
            self.continue_at(next, filter, range);
        }
        let rows = if is_index { indexed_runs(stored, found.rows, preview)? } else { found.rows };
        let mut runs = Vec::with_capacity(rows.len());
        for (key, value) in rows {
            let row: JobRow = decode_row(Table::History, history_key(&key), &value)?;
            // Several filters may lead to one run. It comes with the first of them.
            if index_filters(&row).any(|other| other < filter && self.filters.contains(&other)) {
                continue;
            }
            let job = Job::of(row).ok_or_else(|| damaged_row(Table::History, history_key(&key)))?;
            runs.push((key, job));
        }
        Ok(runs)
    }

    fn continue_at(&mut self, next: Vec<u8>, filter: HistoryFilter<'a>, range: KeyRange) {
        // This job has many runs. Those outside of the period are not read.
        if matches!(filter, HistoryFilter::Job(_)) {
            let of_period = filter.ranges_by_class(self.request.start_ms, self.request.end_ms);
            self.ranges.retain(|(other, _)| *other != filter);
            self.ranges.extend(from_key(filter, of_period, &next).rev());
        } else {
            self.ranges.push((filter, KeyRange { from: next, ..range }));
        }
    }
}

/// The parts of the ranges from `key` on.
fn from_key<'a>(
    filter: HistoryFilter<'a>,
    ranges: Vec<KeyRange>,
    key: &[u8],
) -> impl DoubleEndedIterator<Item = (HistoryFilter<'a>, KeyRange)> {
    let parts = ranges.into_iter().map(|range| KeyRange { from: range.from.max(key.to_vec()), ..range });
    parts.filter(|range| range.from < range.to).map(move |range| (filter, range))
}

impl StoredRuns for Disk<'_> {
    fn find(&self, range: &KeyRange, limit: usize, is_wanted: &dyn Fn(&[u8]) -> bool) -> Result<FoundRows, Refusal> {
        self.find_rows(range, limit, is_wanted)
    }

    fn runs(&self, keys: &[&[u8]]) -> Result<Vec<Option<Vec<u8>>>, Refusal> {
        self.rows_with_keys(Table::History, keys)
    }
}

/// Gives each key of one range of the index the value of its run. A purge may have taken the run since its index was read.
fn indexed_runs(
    stored: &impl StoredRuns,
    index: Vec<KeyAndValue>,
    preview: &Preview,
) -> Result<Vec<KeyAndValue>, Refusal> {
    let runs = stored.runs(&Vec::from_iter(index.iter().map(|(key, _)| history_key(key))))?;
    let found = index.into_iter().zip(runs).filter_map(|((key, _), run)| Some((key, run?)));
    Ok(found.filter(|(_, run)| preview.passes(run)).collect())
}

/// Filters of one kind that find all runs that the request means.
fn narrowest<'a>(visibility: &'a Visibility, request: &'a ListHistory) -> BTreeSet<HistoryFilter<'a>> {
    let ListHistory { targets, users, accounts, .. } = request;
    // The history has no index by sluid.
    let by_id = !targets.is_empty() && targets.iter().all(|target| target.sluid == 0);
    match visibility {
        _ if by_id => targets.iter().map(|target| HistoryFilter::Job(target.job_id)).collect(),
        Visibility::Own(viewer) => {
            let coordinated = viewer.accounts.iter().map(|name| HistoryFilter::Account(name));
            coordinated.chain([HistoryFilter::User(viewer.uid)]).collect()
        }
        Visibility::All if !users.is_empty() => users.iter().map(|uid| HistoryFilter::User(*uid)).collect(),
        Visibility::All if !accounts.is_empty() => accounts.iter().map(|name| HistoryFilter::Account(name)).collect(),
        Visibility::All => [HistoryFilter::All].into(),
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;
    use std::sync::atomic::AtomicUsize;
    use std::sync::atomic::Ordering::Relaxed;

    use muster_model::cluster::history_rows;
    use muster_proto::durable::{Identity, JobSpec, JobTarget, Policy, Request, TaskRange};
    use proptest::prelude::*;

    use super::super::wanted::is_wanted;
    use super::*;
    use crate::request::Viewer;

    const ACCOUNTS: [&str; 4] = ["", "phys", "physics", "x"];
    const HOUR_MS: u64 = 3_600_000;

    /// The tables of the history, and how many of their rows were read.
    struct Store {
        rows: BTreeMap<(Table, Vec<u8>), Vec<u8>>,
        read: AtomicUsize,
    }

    impl Store {
        fn of(jobs: &[JobRow]) -> Self {
            let rows = jobs.iter().flat_map(|job| history_rows(job.clone(), 1));
            let rows = rows.map(|row| ((row.table, row.key), row.value.expect("history is only ever added to")));
            Self { rows: rows.collect(), read: AtomicUsize::new(0) }
        }

        /// The SLUIDs of the jobs that are listed, in ascending order. Each read begins anew, as a page does.
        fn list(&self, visibility: &Visibility, request: &ListHistory) -> Result<Vec<u64>, Refusal> {
            let (mut listed, mut next) = (Vec::new(), Some(Vec::new()));
            while let Some(key) = next {
                let mut runs = PastRuns::from_key(visibility, request, &key);
                let found = runs.read(self, &Preview::new(request, None, &Default::default()))?;
                let wanted = found.iter().filter(|(_, job)| is_listed(visibility, request, job));
                listed.extend(wanted.map(|(_, job)| job.sluid()));
                next = runs.next_key().map(Vec::from);
            }
            listed.sort_unstable();
            Ok(listed)
        }
    }

    impl StoredRuns for Store {
        /// Looks at three rows at most, so that most ranges take several reads.
        fn find(&self, range: &KeyRange, _: usize, is_wanted: &dyn Fn(&[u8]) -> bool) -> Result<FoundRows, Refusal> {
            let mut rows = self.rows.range((range.table, range.from.clone())..(range.table, range.to.clone()));
            let searched = rows.by_ref().take(3).inspect(|_| _ = self.read.fetch_add(1, Relaxed));
            let found = searched.filter(|(_, value)| is_wanted(value));
            let found = found.map(|((_, key), value)| (key.clone(), value.clone())).collect();
            Ok(FoundRows { rows: found, next: rows.next().map(|((_, key), _)| key.clone()) })
        }

        fn runs(&self, keys: &[&[u8]]) -> Result<Vec<Option<Vec<u8>>>, Refusal> {
            assert!(keys.is_sorted());
            self.read.fetch_add(keys.len(), Relaxed);
            Ok(keys.iter().map(|key| self.rows.get(&(Table::History, key.to_vec())).cloned()).collect())
        }
    }

    fn is_listed(visibility: &Visibility, request: &ListHistory, job: &Job) -> bool {
        is_wanted(request, job) && visibility.shows(job)
    }

    /// As many short times as long ones, up to 35 years.
    fn ms() -> impl Strategy<Value = u64> {
        (0..=40u32, any::<u64>()).prop_map(|(bits, random)| random % (1 << bits))
    }

    fn job() -> impl Strategy<Value = JobRow> {
        let ids = (1..9u32, proptest::option::of((1..9u32, 0..4u32)));
        (ids, 0..3u32, 0..ACCOUNTS.len(), ms(), ms()).prop_map(|((job_id, task), user, account, submit_ms, life_ms)| {
            let account = ACCOUNTS[account].to_owned();
            let spec = JobSpec {
                request: Request::default(),
                identity: Identity { uid: user, ..Identity::default() },
                policy: Policy { account, ..Policy::default() },
                ..JobSpec::default()
            };
            JobRow {
                job_id,
                array_job_id: task.map_or(0, |(array, _)| array),
                array_task: task.map(|(_, task)| task),
                submit_ms,
                end_ms: submit_ms + life_ms + 1,
                spec: Some(Box::new(spec)),
                ..JobRow::default()
            }
        })
    }

    fn jobs() -> impl Strategy<Value = Vec<JobRow>> {
        proptest::collection::vec(job(), 0..50)
            .prop_map(|jobs| (1..).zip(jobs).map(|(sluid, job)| JobRow { sluid, ..job }).collect())
    }

    fn target() -> impl Strategy<Value = JobTarget> {
        let tasks = vec![TaskRange { first: 1, last: 2, step: 1 }];
        prop_oneof![
            4 => (1..9u32).prop_map(|job_id| JobTarget { job_id, ..JobTarget::default() }),
            2 => (1..9u32).prop_map(move |job_id| JobTarget { job_id, tasks: tasks.clone(), ..JobTarget::default() }),
            1 => (1..50u64).prop_map(|sluid| JobTarget { sluid, ..JobTarget::default() }),
        ]
    }

    fn request() -> impl Strategy<Value = ListHistory> {
        let some = |most| 0..=most;
        let targets = some(2usize).prop_flat_map(|count| proptest::collection::vec(target(), count));
        let users = some(2usize).prop_flat_map(|count| proptest::collection::vec(0..3u32, count));
        let accounts = proptest::sample::subsequence(ACCOUNTS.map(str::to_owned).to_vec(), 0..3);
        let period = (ms(), prop_oneof![Just(0), ms()]);
        let all = (targets, users, accounts, period);
        all.prop_map(|(targets, users, accounts, (start_ms, end_ms))| ListHistory {
            targets,
            users,
            accounts,
            start_ms,
            end_ms,
            ..ListHistory::default()
        })
    }

    proptest! {
        #![proptest_config(ProptestConfig { cases: 1_000, failure_persistence: None, ..ProptestConfig::default() })]

        #[test]
        fn each_query_lists_once_what_a_look_at_every_finished_job_finds(jobs in jobs(), request in request(), own: bool) {
            let coordinator = Viewer { uid: 1, accounts: ["phys".to_owned()].into(), ..Viewer::default() };
            let visibility = &if own { Visibility::Own(coordinator) } else { Visibility::All };
            let wanted = jobs.iter().filter(|job| is_listed(visibility, &request, &Job::of((*job).clone()).unwrap()));
            let wanted: Vec<u64> = wanted.map(|job| job.sluid).collect();
            prop_assert_eq!(Store::of(&jobs).list(visibility, &request), Ok(wanted));
        }
    }

    /// Jobs of one user, an hour long each, of which one ends each minute.
    fn hourly(first_uid: u64, count: u64, user: u32, submit_ms: u64) -> Vec<JobRow> {
        let account = format!("of {user}");
        let spec = JobSpec {
            request: Request::default(),
            identity: Identity { uid: user, ..Identity::default() },
            policy: Policy { account, ..Policy::default() },
            ..JobSpec::default()
        };
        let job = |number| {
            let submit_ms = submit_ms + number * 60_000;
            let (sluid, job_id) = (first_uid + number, (first_uid + number) as u32);
            let spec = Some(Box::new(spec.clone()));
            JobRow { sluid, job_id, submit_ms, end_ms: submit_ms + HOUR_MS, spec, ..JobRow::default() }
        };
        (0..count).map(job).collect()
    }

    #[test]
    fn a_damaged_run_is_an_error_and_a_purged_one_is_not() {
        let by_name = ListHistory { names: vec!["x".to_owned()], ..ListHistory::default() };
        let by_user = ListHistory { users: vec![1001], ..ListHistory::default() };
        for (stored, is_error) in [(Some(vec![0xff]), true), (Some(Vec::new()), true), (None, false)] {
            let mut store = Store::of(&hourly(1, 3, 1001, 0));
            let key = store.rows.keys().find(|(table, _)| *table == Table::History).unwrap().clone();
            store.rows.remove(&key);
            store.rows.extend(stored.clone().map(|value| (key, value)));
            for request in [&by_name, &by_user] {
                assert_eq!(store.list(&Visibility::All, request).is_err(), is_error, "{stored:?}, {request:?}");
            }
        }
    }

    #[test]
    fn a_period_of_a_job_with_very_many_runs_does_not_read_the_others() {
        let runs: Vec<JobRow> = hourly(1, 5_000, 1001, 0).into_iter().map(|run| JobRow { job_id: 1, ..run }).collect();
        let targets = vec![JobTarget { job_id: 1, ..JobTarget::default() }];
        let (start_ms, end_ms) = (40 * HOUR_MS, 40 * HOUR_MS);
        let request = ListHistory { targets, start_ms, end_ms, ..ListHistory::default() };
        let store = Store::of(&runs);
        assert_eq!(store.list(&Visibility::All, &request).unwrap().len(), 61);
        assert!(store.read.load(Relaxed) < 200, "{}", store.read.load(Relaxed));
    }

    #[test]
    fn a_query_reads_no_more_when_others_have_finished_thousands_of_jobs() {
        let few = hourly(1, 10, 1001, 0);
        let many = [few.clone(), hourly(100, 5_000, 1002, 10 * HOUR_MS)].concat();
        let target = JobTarget { job_id: 3, ..JobTarget::default() };
        let queries = [
            (1, ListHistory { targets: vec![target], ..ListHistory::default() }),
            (10, ListHistory { users: vec![1001], ..ListHistory::default() }),
            (10, ListHistory { accounts: vec!["of 1001".to_owned()], ..ListHistory::default() }),
            (10, ListHistory { end_ms: 2 * HOUR_MS, ..ListHistory::default() }),
        ];
        for (listed, query) in queries {
            let [few, many] = [&few, &many].map(|jobs| {
                let store = Store::of(jobs);
                (store.list(&Visibility::All, &query).unwrap().len(), store.read.load(Relaxed))
            });
            assert!(few == many && few.0 == listed && few.1 <= 2 * listed, "{query:?}: {few:?}, {many:?}");
        }
    }
}
