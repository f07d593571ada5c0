//! Who loses access or a right with feature level 14.
//!
//! It asks the controllers only what all releases answer, so it repeats the new rules for the answers.

use std::collections::{BTreeMap, BTreeSet};

use muster_dialect::conf::{AccountingEnforce, AccountingStorage};
use muster_dialect::qos::QosFlag;
use muster_dialect::state::JobState;
use muster_fields::accounts::Directory;
use muster_fields::records::Job;
use muster_proto::durable::AdminLevel;
use muster_proto::wire::{ListAccounting, ListJobs, PartitionInfo, reply, request};

use crate::connect::{Reach, Refusal, unexpected};
use crate::request::new_config::{in_force, parse_version};

/// The feature level that brings these rules.
const LEVEL: u32 = 14;
/// A line names so many jobs, and counts the others.
const JOBS_NAMED_MAX: usize = 100;

/// A sentence for each loss. `level` is the one in force.
pub(super) async fn losses(reach: &Reach, level: u32) -> Result<Vec<String>, Refusal> {
    if level >= LEVEL {
        return Ok(Vec::new());
    }
    let version = parse_version(&in_force(reach).await?);
    let Some(config) = version.readable().filter(|config| config.accounting_storage == AccountingStorage::Slurmdbd)
    else {
        return Ok(Vec::new());
    };
    let directory = match reach.client.call(request::Body::ListAccounting(ListAccounting::default())).await {
        Ok(reply::Body::Accounting(list)) => Directory::new(list),
        other => return Err(Refusal::of(&other.err().unwrap_or_else(unexpected), "the accounts")),
    };
    let mut losses = Losses::new(&directory, &reach.client.partitions().await?);
    let question = ListJobs { only_unfinished: true, ..ListJobs::default() };
    let packed = reach.client.packed_jobs(question, &reach.cluster).await?;
    let mut failure = None;
    for job in packed.jobs(&mut failure).filter(|job| job.status().base == JobState::Pending) {
        losses.add(&job, config.accounting_enforce);
    }
    match failure {
        Some(failure) => Err(failure.into()),
        None => Ok(losses.sentences()),
    }
}

struct Losses<'a> {
    directory: &'a Directory,
    /// By partition: the accounts that it will deny.
    accounts: BTreeMap<String, BTreeSet<String>>,
    /// By partition: the waiting jobs of these accounts.
    denied_jobs: BTreeMap<String, Vec<String>>,
    /// By QOS: the waiting jobs whose association lacks it.
    jobs_without_qos: BTreeMap<String, Vec<String>>,
    /// The waiting jobs whose user is no member of their account.
    jobs_without_association: Vec<String>,
}

impl<'a> Losses<'a> {
    fn new(directory: &'a Directory, partitions: &[PartitionInfo]) -> Self {
        let mut accounts: BTreeMap<_, _> =
            partitions.iter().map(|it| (it.name.clone(), newly_denied(directory, it))).collect();
        accounts.retain(|_, denied| !denied.is_empty());
        Self {
            directory,
            accounts,
            denied_jobs: BTreeMap::new(),
            jobs_without_qos: BTreeMap::new(),
            jobs_without_association: Vec::new(),
        }
    }

    fn add(&mut self, job: &Job, enforce: AccountingEnforce) {
        let policy = &job.spec.policy;
        let partitions = || policy.partitions.split(',');
        for partition in partitions() {
            if self.accounts.get(partition).is_some_and(|denied| denied.contains(&policy.account)) {
                self.denied_jobs.entry(partition.to_owned()).or_default().push(job.id());
            }
        }
        let association = |partition| {
            let of = |partition| self.directory.association(&policy.account, &job.spec.identity.user_name, partition);
            of(partition).or_else(|| of(""))
        };
        let lacks_qos = |partition| {
            association(partition).is_some_and(|own| !own.in_force.qos.iter().any(|it| it.add.contains(&policy.qos)))
        };
        if enforce.associations && partitions().all(|partition| association(partition).is_none()) {
            self.jobs_without_association.push(job.id());
        } else if enforce.qos && !policy.qos.is_empty() && partitions().all(lacks_qos) {
            self.jobs_without_qos.entry(policy.qos.clone()).or_default().push(job.id());
        }
    }

    fn sentences(&self) -> Vec<String> {
        let mut sentences = Vec::new();
        for (partition, accounts) in &self.accounts {
            let accounts = Vec::from_iter(accounts.iter().map(String::as_str)).join(",");
            sentences.push(format!("DenyAccounts of partition {partition} will also deny these accounts: {accounts}"));
            if let Some(jobs) = self.denied_jobs.get(partition) {
                sentences.push(format!("These waiting jobs will not start in partition {partition}: {}", listed(jobs)));
            }
        }
        for (qos, jobs) in &self.jobs_without_qos {
            let jobs = listed(jobs);
            sentences
                .push(format!("These waiting jobs will not start, because their users lack the QOS {qos}: {jobs}"));
        }
        if !self.jobs_without_association.is_empty() {
            let jobs = listed(&self.jobs_without_association);
            sentences
                .push(format!("These waiting jobs will not start, because their users lack their accounts: {jobs}"));
        }
        let relative =
            self.directory.qos.values().filter(|qos| qos.flags.iter().any(|it| it == QosFlag::Relative.text()));
        let relative = Vec::from_iter(relative.map(|qos| qos.name.as_str())).join(",");
        if !relative.is_empty() {
            sentences.push(format!(
                "The limits of minutes of these QOS will be percentages too, which can end running jobs. \
                 If a partition has one of them, no job may name it: {relative}"
            ));
        }
        let operators = self.directory.users.values().filter(|user| user.admin_level() == AdminLevel::Operator);
        let operators = Vec::from_iter(operators.map(|user| user.name.as_str())).join(",");
        if !operators.is_empty() {
            sentences.push(format!("These Operators will no longer add, change or delete a QOS: {operators}"));
        }
        let coordinators = self.directory.accounts.values().flat_map(|account| &account.coordinators);
        let coordinators = Vec::from_iter(BTreeSet::from_iter(coordinators.map(String::as_str))).join(",");
        if !coordinators.is_empty() {
            sentences.push(format!("These coordinators will no longer raise a limit, or give a QOS that their accounts lack: {coordinators}"));
        }
        sentences
    }
}

/// The accounts that may use the partition today, although they are below a denied one.
fn newly_denied(directory: &Directory, partition: &PartitionInfo) -> BTreeSet<String> {
    let list = |key: &str| partition.keys.get(key).map(|text| text.to_lowercase()).unwrap_or_default();
    let (allowed, denied) = (list("AllowAccounts"), list("DenyAccounts"));
    let names = |list: &str, account: &str| list.split(',').any(|name| name == account);
    // Beside `AllowAccounts`, `DenyAccounts` will not count.
    let is_allowed = |account: &str| allowed == "all" && !names(&denied, account);
    let is_below = |account: &str| denied.split(',').any(|above| directory.is_within(account, above));
    directory.accounts.keys().filter(|account| is_allowed(account) && is_below(account)).cloned().collect()
}

pub(super) fn listed(jobs: &[String]) -> String {
    match jobs.split_at_checked(JOBS_NAMED_MAX) {
        Some((named, others)) if !others.is_empty() => format!("{} and {} more", named.join(","), others.len()),
        _ => jobs.join(","),
    }
}
