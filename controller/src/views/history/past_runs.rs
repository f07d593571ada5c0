//! Runs of jobs that are over, from the history on disk.
//!
//! Only the part that the narrowest filter of a query names is read. So a listing of one job takes as long with a
//! million finished jobs as with a hundred.

use muster_dialect::errno;
use muster_model::cluster::{HistoryFilter, Job, Table, history_key};
use muster_proto::wire::ListHistory;
use muster_raft_store::KeyAndValue;

use crate::request::{Refusal, Visibility, damaged_row, decode_row};

/// Rows of the history that are read for one answer.
const ROWS_MAX: usize = 1_000_000;
/// Rows read at once.
const CHUNK_ROWS: usize = 1_000;

/// Calls `take` with each run that `request` may mean, and the size of its row. A run may come twice, and others
/// come too.
///
/// `rows` reads the rows of a table from the first key on and before the second, at most so many. `row` reads one row of
/// the history.
pub(super) async fn past_runs(
    rows: impl Fn(Table, &[u8], &[u8], usize) -> Result<Vec<KeyAndValue>, Refusal>,
    row: impl Fn(&[u8]) -> Result<Option<Vec<u8>>, Refusal>,
    visibility: &Visibility,
    request: &ListHistory,
    mut take: impl FnMut(Job, usize) -> Result<(), Refusal>,
) -> Result<(), Refusal> {
    let mut left = ROWS_MAX;
    let filters = narrowest(visibility, request).into_iter();
    for range in filters.flat_map(|filter| filter.ranges(request.start_ms, request.end_ms)) {
        let mut next = Some(range.from);
        while let Some(from) = next {
            let found = rows(range.table, &from, &range.to, CHUNK_ROWS)?;
            left = left.checked_sub(found.len()).ok_or_else(|| Refusal::slurm(errno::ESLURM_RESULT_TOO_LARGE))?;
            next = found.last().filter(|_| found.len() == CHUNK_ROWS).map(|(last, _)| [&last[..], &[0]].concat());
            for (key, value) in found {
                let (key, value) = match range.table {
                    Table::History => (&key[..], Some(value)),
                    _ => (history_key(&key), row(history_key(&key))?),
                };
                // A purge may have taken the run since its index was read.
                let Some(value) = value else { continue };
                let job = Job::of(decode_row(Table::History, key, &value)?);
                take(job.ok_or_else(|| damaged_row(Table::History, key))?, value.len())?;
            }
            tokio::task::yield_now().await;
        }
    }
    Ok(())
}

/// Filters of one kind that find all runs that the request means.
fn narrowest<'a>(visibility: &'a Visibility, request: &'a ListHistory) -> Vec<HistoryFilter<'a>> {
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
        Visibility::All => vec![HistoryFilter::All],
    }
}

#[cfg(test)]
mod tests {
    use std::cell::Cell;
    use std::collections::{BTreeMap, BTreeSet};

    use muster_model::cluster::history_rows;
    use muster_proto::durable::{Identity, JobRow, JobSpec, JobTarget, Policy, Request, TaskRange};
    use proptest::prelude::*;

    use super::super::history::is_wanted;
    use super::*;
    use crate::request::Viewer;

    const ACCOUNTS: [&str; 4] = ["", "phys", "physics", "x"];
    const HOUR_MS: u64 = 3_600_000;

    /// The tables of the history, and how many of their rows were read.
    struct Store {
        rows: BTreeMap<(Table, Vec<u8>), Vec<u8>>,
        read: Cell<usize>,
    }

    impl Store {
        fn of(jobs: &[JobRow]) -> Self {
            let rows = jobs.iter().flat_map(|job| history_rows(job.clone(), 1));
            let rows = rows.map(|row| ((row.table, row.key), row.value.expect("history is only ever added to")));
            Self { rows: rows.collect(), read: Cell::new(0) }
        }

        fn rows(&self, table: Table, from: &[u8], to: &[u8], limit: usize) -> Vec<KeyAndValue> {
            let rows = self.rows.range((table, from.to_vec())..);
            let rows = rows.take_while(|((of, key), _)| *of == table && &key[..] < to).take(limit);
            let rows: Vec<_> = rows.map(|((_, key), value)| (key.clone(), value.clone())).collect();
            self.read.set(self.read.get() + rows.len());
            rows
        }

        /// The SLUIDs of the jobs that are listed.
        fn list(&self, visibility: &Visibility, request: &ListHistory) -> BTreeSet<u64> {
            let mut listed = BTreeSet::new();
            let take = |job: Job, _| {
                listed.extend(Some(job.sluid()).filter(|_| is_listed(visibility, request, &job)));
                Ok(())
            };
            let rows = |table, from: &[u8], to: &[u8], limit| Ok(self.rows(table, from, to, limit));
            let row = |key: &[u8]| Ok(self.rows(Table::History, key, &[key, &[0]].concat(), 1).pop().map(|row| row.1));
            let runtime = tokio::runtime::Builder::new_current_thread().build().unwrap();
            runtime.block_on(past_runs(rows, row, visibility, request, take)).unwrap();
            listed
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
        (targets, users, accounts, period).prop_map(|(targets, users, accounts, (start_ms, end_ms))| ListHistory {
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
        fn each_query_lists_what_a_look_at_every_finished_job_finds(jobs in jobs(), request in request(), own: bool) {
            let coordinator = Viewer { uid: 1, accounts: ["phys".to_owned()].into(), ..Viewer::default() };
            let visibility = &if own { Visibility::Own(coordinator) } else { Visibility::All };
            let wanted = jobs.iter().filter(|job| is_listed(visibility, &request, &Job::of((*job).clone()).unwrap()));
            let wanted: BTreeSet<u64> = wanted.map(|job| job.sluid).collect();
            prop_assert_eq!(Store::of(&jobs).list(visibility, &request), wanted);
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

    #[tokio::test]
    async fn a_damaged_run_is_an_error() {
        let store = Store::of(&hourly(1, 3, 1001, 0));
        let rows = |table, from: &[u8], to: &[u8], limit| Ok(store.rows(table, from, to, limit));
        let request = ListHistory { users: vec![1001], ..ListHistory::default() };
        for (stored, is_error) in [(Some(vec![0xff]), true), (Some(Vec::new()), true), (None, false)] {
            let listed = past_runs(rows, |_| Ok(stored.clone()), &Visibility::All, &request, |_, _| Ok(())).await;
            assert_eq!(listed.is_err(), is_error, "{stored:?}");
        }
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
                (store.list(&Visibility::All, &query).len(), store.read.get())
            });
            assert!(few == many && few.0 == listed && few.1 <= 2 * listed, "{query:?}: {few:?}, {many:?}");
        }
    }
}
