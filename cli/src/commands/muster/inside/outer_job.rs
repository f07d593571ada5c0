//! What the outer system's `scontrol` says about the job in which `muster inside` runs.

use std::cell::Cell;
use std::collections::{BTreeMap, BTreeSet};
use std::process::Stdio;
use std::time::Duration;

use muster_dialect::{hostlist, time};
use tokio::sync::mpsc::UnboundedSender;
use tokio::time::{sleep, timeout};

use super::super::links::failure_at;
use super::environment::outer_command;
use super::lost_nodes::Departure;
use crate::connect::own_name;

/// Long times are counted in these steps. A suspension of the outer job then counts as one step.
pub(super) const TICK: Duration = Duration::from_secs(1);
/// The time between two questions for the job's nodes and time limit.
const POLL_INTERVAL: Duration = Duration::from_secs(30);
/// Time for the answer to the last such question.
const LAST_ANSWER_WITHIN: Duration = Duration::from_secs(3);
/// Longer than the failover of a Slurm with default settings, for which its `scontrol` waits.
const ANSWER_WITHIN: Duration = Duration::from_secs(300);
/// The cluster can do without the list of the user's accounts.
const ACCOUNTS_WITHIN: Duration = Duration::from_secs(3);
/// The cluster ends so many seconds before the time limit, or a quarter of a short limit before it.
const MARGIN_S: u64 = 30;

pub(super) struct OuterJob {
    pub(super) id: u32,
    pub(super) partition: Option<String>,
    /// That of the job comes first. The user's others follow, as far as the outer system names them.
    pub(super) accounts: Vec<String>,
    pub(super) licenses: Option<String>,
    /// By the names of the nodes.
    pub(super) shares: BTreeMap<String, Share>,
    time_left: Cell<Option<Duration>>,
    is_suspended: Cell<bool>,
}

/// What the job has on one node.
#[derive(Clone, Default)]
pub(super) struct Share {
    /// 0: the outer system does not count memory.
    pub(super) memory_mib: u64,
    pub(super) gpus: usize,
    /// `None` also if the GPUs have several types.
    pub(super) gpu_type: Option<String>,
    pub(super) address: Option<String>,
    pub(super) features: Option<String>,
    pub(super) tmp_disk_mib: Option<String>,
}

impl OuterJob {
    /// `None`: this process runs outside a job.
    pub(super) async fn find() -> Result<Option<Self>, String> {
        let id = std::env::var("SLURM_JOB_ID").unwrap_or_default();
        if id.is_empty() {
            return Ok(None);
        }
        // Each task would start a cluster on the same CPUs and GPUs.
        if std::env::var("SLURM_PROCID").is_ok_and(|task| task != "0") {
            return Err("only task 0 starts the private cluster: call muster inside once, without srun".to_owned());
        }
        let mut job = Self::read(id.parse().map_err(|_| format!("SLURM_JOB_ID={id} is not the id of a job"))?).await?;
        let names = hostlist::fold_sorted(&Vec::from_iter(job.shares.keys()));
        // PrivateData can hide the nodes. They then have no features, and their host names serve as addresses.
        for line in scontrol(&["-o", "show", "node", &names]).await.unwrap_or_default().lines() {
            if let Some(share) = field(line, "NodeName").and_then(|name| job.shares.get_mut(&name)) {
                share.address = field(line, "NodeAddr");
                share.features = field(line, "ActiveFeatures");
                share.tmp_disk_mib = field(line, "TmpDisk");
            }
        }
        if !job.accounts.is_empty() {
            let user = format!("user={}", own_name());
            let listed = ask("sacctmgr", &["-nP", "show", "assoc", &user, "format=account"], ACCOUNTS_WITHIN).await;
            let others = BTreeSet::from_iter(listed.unwrap_or_default().lines().map(str::to_owned));
            let own = job.accounts[0].clone();
            job.accounts.extend(others.into_iter().filter(|account| *account != own));
        }
        Ok(Some(job))
    }

    /// The time until the cluster has to end. `None`: the job has no limit.
    pub(super) fn time_left(&self) -> Option<Duration> {
        self.time_left.get()
    }

    /// What the outer system has said last.
    pub(super) fn is_suspended(&self) -> bool {
        self.is_suspended.get()
    }

    /// Whether the outer system says that the job of this process still has the node.
    pub(super) async fn has_node(node: &str) -> bool {
        let Ok(id) = std::env::var("SLURM_JOB_ID").unwrap_or_default().parse() else { return false };
        Self::read(id).await.is_ok_and(|job| job.shares.contains_key(node))
    }

    /// Returns shortly before the time limit. Until then, it sends the name of each node that the job loses.
    pub(super) async fn watch(&self, departures: UnboundedSender<(String, Departure)>) {
        tokio::select! {
            () = self.count_down() => {}
            () = self.poll(departures) => {}
        }
    }

    async fn count_down(&self) {
        while self.time_left() != Some(Duration::ZERO) {
            sleep(TICK).await;
            self.time_left.set(self.time_left().map(|left| left.saturating_sub(TICK)));
        }
    }

    async fn poll(&self, departures: UnboundedSender<(String, Departure)>) {
        let mut nodes: Vec<&String> = self.shares.keys().collect();
        loop {
            // The limit may have been raised, so the last question comes just before the end.
            let before_end = self.time_left().map(|left| left.saturating_sub(LAST_ANSWER_WITHIN).max(TICK));
            sleep(before_end.map_or(POLL_INTERVAL, |time| time.min(POLL_INTERVAL))).await;
            // An outer controller that does not answer changes nothing.
            let Ok(Ok(now)) = timeout(POLL_INTERVAL, Self::read(self.id)).await else {
                continue;
            };
            self.time_left.set(now.time_left());
            self.is_suspended.set(now.is_suspended());
            for node in nodes.extract_if(.., |node| !now.shares.contains_key(node.as_str())) {
                _ = departures.send((node.clone(), Departure::LeftJob));
            }
        }
    }

    async fn read(id: u32) -> Result<Self, String> {
        let text = scontrol(&["-d", "show", "job", &id.to_string()]).await?;
        Self::parse(id, &text).ok_or(format!("scontrol shows no nodes for job {id}, which SLURM_JOB_ID names"))
    }

    fn parse(id: u32, text: &str) -> Option<Self> {
        // The id of an array or of a heterogeneous job shows several records. The first line has the name, a free text.
        let record = text.split("\n\n").find(|record| record.trim_start().starts_with(&format!("JobId={id} ")))?;
        let (_, record) = record.trim_start().split_once('\n')?;
        let mut shares = BTreeMap::new();
        for node in hostlist::parse(&field(record, "NodeList")?).ok()? {
            shares.insert(node, Share::default());
        }
        for line in record.lines().filter(|line| line.trim_start().starts_with("Nodes=") && line.contains(" CPU_IDs="))
        {
            for node in hostlist::parse(&field(line, "Nodes")?).ok()? {
                shares.entry(node).and_modify(|share| *share = Share::parse(line));
            }
        }
        let seconds = |key: &str| time::parse_seconds(&field(record, key)?).ok()?;
        let usable_s = seconds("TimeLimit").map(|limit| limit - MARGIN_S.min(limit / 4));
        let left_s = usable_s.map(|usable| usable.saturating_sub(seconds("RunTime").unwrap_or(0)));
        Some(Self {
            id,
            partition: field(record, "Partition"),
            accounts: Vec::from_iter(field(record, "Account")),
            licenses: field(record, "LicensesAlloc").or_else(|| field(record, "Licenses")),
            shares,
            time_left: Cell::new(left_s.map(Duration::from_secs)),
            is_suspended: Cell::new(field(record, "JobState").is_some_and(|state| state == "SUSPENDED")),
        })
    }
}

impl Share {
    /// Reads a line such as `Nodes=n1 CPU_IDs=0-1 Mem=1000 GRES=gpu:a100:2(IDX:0,3)`.
    fn parse(line: &str) -> Self {
        let memory_mib = field(line, "Mem").and_then(|text| text.parse().ok()).unwrap_or(0);
        let mut share = Self { memory_mib, ..Self::default() };
        for gpu in
            field(line, "GRES").unwrap_or_default().split([',', '(']).filter_map(|gres| gres.strip_prefix("gpu:"))
        {
            let (kind, count) = gpu.rsplit_once(':').map_or((None, gpu), |(kind, count)| (Some(kind), count));
            let Ok(count @ 1..) = count.parse::<usize>() else { continue };
            share.gpu_type = if share.gpus == 0 { kind.map(str::to_owned) } else { None };
            share.gpus += count;
        }
        share
    }
}

async fn scontrol(words: &[&str]) -> Result<String, String> {
    ask("scontrol", words, ANSWER_WITHIN).await
}

async fn ask(program: &str, words: &[&str], limit: Duration) -> Result<String, String> {
    let line = format!("{program} {}", words.join(" "));
    let output = outer_command(program).args(words).stdin(Stdio::null()).kill_on_drop(true).output();
    let Ok(output) = timeout(limit, output).await else {
        return Err(format!("{line} has not answered in {} seconds", limit.as_secs()));
    };
    let output = output.map_err(failure_at(program.as_ref()))?;
    if !output.status.success() {
        return Err(format!("{line} failed: {}", String::from_utf8_lossy(&output.stderr).trim_end()));
    }
    Ok(String::from_utf8_lossy(&output.stdout).into_owned())
}

/// The value of the first `KEY=VALUE`, unless it is empty.
fn field(text: &str, key: &str) -> Option<String> {
    match text.split_whitespace().find_map(|word| word.strip_prefix(key)?.strip_prefix('='))? {
        "" | "(null)" => None,
        value => Some(value.to_owned()),
    }
}
