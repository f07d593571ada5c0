//! What users and accounts were given, against what they used.

use std::collections::BTreeMap;
use std::ops::Range;

use bytes::Bytes;
use muster_proto::wire::ListHistory;
use schemars::JsonSchema;
use serde::Serialize;

use super::allocated::Allocated;
use super::efficiency::{profile, used_cpu_ms};
use super::measured::{is_cpu_time_complete, used_mem_bytes};
use super::report_scope::ReportScope;
use crate::records::{Job, RunSink};

const ROOT: &str = "root";
pub(super) const MS_IN_HOUR: f64 = 3_600_000.0;

/// The runs that have ended in a period. The most idle GPU hours come first, and then the most idle CPU hours.
#[derive(Serialize, JsonSchema)]
pub struct Waste {
    /// The beginning of the period.
    pub since_ms: u64,
    /// Its end.
    pub until_ms: u64,
    /// One row for each user.
    pub users: Vec<WasteRow>,
    /// One row for each account, with the accounts below it. The root has one if it was named or has runs of its own.
    pub accounts: Vec<WasteRow>,
}

/// Use that was not measured counts as neither used nor idle. Null means that nothing was measured.
#[derive(Default, Serialize, JsonSchema)]
pub struct WasteRow {
    /// The user or the account.
    pub name: String,
    /// Each attempt of a job, task or component is one run.
    pub runs: u64,
    /// Allocated.
    pub gpu_hours: f64,
    /// The part of `gpu_hours` whose load was measured.
    pub measured_gpu_hours: f64,
    /// The part of that in which the GPUs ran no kernel.
    pub idle_gpu_hours: Option<f64>,
    /// Allocated.
    pub cpu_hours: f64,
    /// The part of `cpu_hours` in which no task ran.
    pub idle_cpu_hours: Option<f64>,
    /// Allocated.
    pub mem_gib_hours: f64,
    /// The part of `mem_gib_hours` above the measured peak of each run.
    pub unused_mem_gib_hours: Option<f64>,
    /// The job with the most idle GPU hours, or else with the most idle CPU hours.
    pub worst_job: String,
    #[serde(skip)]
    worst_hours: (f64, f64),
    /// Of equally bad jobs, the one that was submitted first counts.
    #[serde(skip)]
    worst_place: (u64, u32, Option<u32>),
}

/// Adds up the runs of a [`Waste`]. A run counts with its whole length, in the period in which it has ended.
pub struct WasteSums {
    scope: ReportScope,
    users: BTreeMap<String, WasteRow>,
    accounts: BTreeMap<String, WasteRow>,
    has_root_run: bool,
}

impl WasteSums {
    /// The accounts above the named ones get no row, because it would lack their other jobs.
    pub fn new(scope: ReportScope) -> Self {
        Self { scope, users: BTreeMap::new(), accounts: BTreeMap::new(), has_root_run: false }
    }

    /// The question whose answer it takes.
    pub fn question(&self) -> ListHistory {
        ListHistory { in_detail: true, ..self.scope.question() }
    }

    pub fn finish(mut self) -> Waste {
        let ReportScope { tree, named, period_ms } = self.scope;
        if !named.is_empty() {
            self.accounts.retain(|account, _| tree.is_within(account, &named));
        } else if !self.has_root_run {
            self.accounts.remove(ROOT);
        }
        let Range { start: since_ms, end: until_ms } = period_ms;
        Waste { since_ms, until_ms, users: worst_first(self.users), accounts: worst_first(self.accounts) }
    }
}

impl RunSink for WasteSums {
    fn add(&mut self, job: Job, _: Bytes) {
        let has_ended_then = job.row.end_ms != 0 && self.scope.period_ms.contains(&job.row.end_ms);
        if !job.is_placed() || !has_ended_then || !self.scope.has_account_of(&job) {
            return;
        }
        self.users.entry(job.spec.identity.user_name.clone()).or_default().add(&job);
        for account in self.scope.tree.lineage(&job.spec.policy.account) {
            self.accounts.entry(account.to_owned()).or_default().add(&job);
        }
        self.has_root_run |= job.spec.policy.account == ROOT;
    }
}

impl WasteRow {
    fn add(&mut self, job: &Job) {
        let hours = job.info.run_ms as f64 / MS_IN_HOUR;
        let allocated = Allocated::of(job, job.info.run_ms);
        let cpu_hours = allocated.cpu_ms as f64 / MS_IN_HOUR;
        let mem_gib_hours = allocated.mem_mib_ms as f64 / 1_024.0 / MS_IN_HOUR;
        let measured = profile(job).map(|it| it.total()).filter(|it| it.gpu_measured_ms != 0);
        let idle_gpu_hours = measured.map(|it| it.gpu_measured_ms.saturating_sub(it.gpu_busy_ms) as f64 / MS_IN_HOUR);
        // The share of a node that has not reported is unknown, and not idle.
        let (cpu_ms, mem_bytes) =
            if is_cpu_time_complete(job) { (used_cpu_ms(job), used_mem_bytes(job)) } else { (None, None) };
        let idle_cpu_hours = cpu_ms.map(|ms| (cpu_hours - ms as f64 / MS_IN_HOUR).max(0.0));
        let unused_gib_hours =
            mem_bytes.map(|bytes| (mem_gib_hours - hours * bytes as f64 / f64::from(1 << 30)).max(0.0));
        self.runs += 1;
        self.gpu_hours += allocated.gpu_ms as f64 / MS_IN_HOUR;
        self.measured_gpu_hours += measured.map_or(0.0, |it| it.gpu_measured_ms as f64 / MS_IN_HOUR);
        self.cpu_hours += cpu_hours;
        self.mem_gib_hours += mem_gib_hours;
        add_known(&mut self.idle_gpu_hours, idle_gpu_hours);
        add_known(&mut self.idle_cpu_hours, idle_cpu_hours);
        add_known(&mut self.unused_mem_gib_hours, unused_gib_hours);
        let idle_hours = (idle_gpu_hours.unwrap_or(0.0), idle_cpu_hours.unwrap_or(0.0));
        let place = (job.row.submit_ms, job.row.job_id, job.row.array_task);
        if idle_hours > self.worst_hours || (idle_hours == self.worst_hours && place < self.worst_place) {
            self.worst_hours = idle_hours;
            self.worst_place = place;
            self.worst_job = job.id();
        }
    }
}

fn add_known(sum: &mut Option<f64>, more: Option<f64>) {
    if let Some(more) = more {
        *sum.get_or_insert(0.0) += more;
    }
}

fn worst_first(rows: BTreeMap<String, WasteRow>) -> Vec<WasteRow> {
    let mut rows: Vec<WasteRow> = rows.into_iter().map(|(name, row)| WasteRow { name, ..row }).collect();
    let more = |one: Option<f64>, other: Option<f64>| other.unwrap_or(0.0).total_cmp(&one.unwrap_or(0.0));
    rows.sort_by(|a, b| more(a.idle_gpu_hours, b.idle_gpu_hours).then(more(a.idle_cpu_hours, b.idle_cpu_hours)));
    rows
}

#[cfg(test)]
mod tests {
    use muster_dialect::state::JobState;
    use muster_proto::durable::{Profile, ProfileInterval};
    use muster_proto::wire::AccountPlace;

    use super::super::AccountTree;
    use super::super::testing::{add_step, ended};
    use super::*;

    fn waste(jobs: impl IntoIterator<Item = Job>, tree: AccountTree, named: &[String]) -> Waste {
        let mut sums = WasteSums::new(ReportScope { tree, named: named.to_vec(), period_ms: 0..u64::MAX });
        jobs.into_iter().for_each(|job| sums.add(job, Bytes::new()));
        sums.finish()
    }

    #[test]
    fn the_first_of_equally_bad_jobs_is_the_worst_in_any_order() {
        for ids in [[1, 2], [2, 1]] {
            let job = |id| {
                ended(JobState::Completed, |job| {
                    job.row.job_id = id;
                    job.info.run_ms = 3_600_000;
                    add_step(job, 3_600, 1);
                })
            };
            assert_eq!(waste(ids.map(job), AccountTree::default(), &[]).users[0].worst_job, "1");
        }
    }

    #[test]
    fn an_account_may_have_any_number_of_sub_accounts() {
        let place = |number| AccountPlace { name: format!("project{number}"), parent: "faculty".to_owned() };
        let tree = AccountTree::of(&Vec::from_iter((0..20_000).map(place)));
        let mut sums = WasteSums::new(ReportScope { tree, named: vec!["faculty".to_owned()], period_ms: 0..u64::MAX });
        assert_eq!(sums.question().accounts, [""; 0]);
        for account in ["project7", "other"] {
            sums.add(ended(JobState::Completed, |job| job.spec.policy.account = account.to_owned()), Bytes::new());
        }
        assert_eq!(sums.finish().users[0].runs, 1);
    }

    #[test]
    fn an_account_includes_its_sub_accounts() {
        let place = |(name, parent): (&str, &str)| AccountPlace { name: name.to_owned(), parent: parent.to_owned() };
        let places = [("root", ""), ("bio", "root"), ("physics", "root"), ("lattice", "physics"), ("qcd", "lattice")];
        let runs = |named: &[String]| {
            let tree = AccountTree::of(&places.map(place));
            let accounts = ["bio", "deleted", "physics", "qcd"].map(String::from).into_iter();
            let jobs = accounts.map(|it| ended(JobState::Completed, |job| job.spec.policy.account.clone_from(&it)));
            let rows = waste(jobs, tree, named).accounts;
            rows.iter().map(|it| format!("{} {}", it.name, it.runs)).collect::<Vec<_>>()
        };
        assert_eq!(runs(&[]), ["bio 1", "deleted 1", "lattice 1", "physics 2", "qcd 1"]);
        assert_eq!(runs(&["physics".to_owned(), "qcd".to_owned()]), ["lattice 1", "physics 2", "qcd 1"]);
        assert_eq!(runs(&["lattice".to_owned()]), ["lattice 1", "qcd 1"]);
        assert_eq!(runs(&["deleted".to_owned()]), ["deleted 1"]);
    }

    #[test]
    fn idle_gpus_come_first_and_unknown_use_is_no_waste() {
        let of = |user: &str, change: fn(&mut Job)| {
            ended(JobState::Completed, |job| {
                job.spec.identity.user_name = user.to_owned();
                job.info.run_ms = 3_600_000;
                change(job);
            })
        };
        let jobs = [
            of("alice", |_| {}),
            of("bob", |job| _ = add_step(job, 3_600, 1)),
            of("carol", |job| {
                let hour = ProfileInterval { gpu_measured_ms: 3_600_000, gpu_busy_ms: 900_000, ..Default::default() };
                job.row.attempts[0].profile = Some(Box::new(Profile { intervals: vec![hour], ..Profile::of_node() }));
            }),
            of("dave", |job| job.row.end_ms = 0),
        ];
        let waste = waste(jobs, AccountTree::default(), &[]);
        let rows: Vec<_> = waste.users.iter().map(|it| (&it.name[..], it.idle_gpu_hours, it.idle_cpu_hours)).collect();
        assert_eq!(rows, [("carol", Some(0.75), None), ("bob", None, Some(3.0)), ("alice", None, None)]);
    }
}
