//! What follows the name of a report: `start=2026-12-01 users=alice group`.

use muster_dialect::hostlist;
use muster_dialect::jobid::JobSpec;

use super::kind::{ReportKind, means};
use crate::connect::group_id;
use crate::listing::{QueryError, words};

/// See the module. Empty lists match everything.
#[derive(Debug, Default, PartialEq)]
pub(super) struct Conditions {
    /// Empty: the cluster of this host.
    pub(super) clusters: Vec<String>,
    pub(super) is_of_all_clusters: bool,
    pub(super) accounts: Vec<String>,
    pub(super) users: Vec<String>,
    pub(super) wckeys: Vec<String>,
    pub(super) qos: Vec<String>,
    /// Of reservations.
    pub(super) names: Vec<String>,
    pub(super) ids: Vec<String>,
    /// Of reservations or jobs.
    pub(super) nodes: Vec<String>,
    pub(super) partitions: Vec<String>,
    pub(super) jobs: Vec<JobSpec>,
    /// `GID=`.
    pub(super) groups: Vec<u32>,
    /// `PrintJobCount`: the report has numbers of jobs in place of their time.
    pub(super) counts_jobs: bool,
    pub(super) start: Option<String>,
    pub(super) end: Option<String>,
    pub(super) format: Option<String>,
    /// Accounts are indented.
    pub(super) is_tree: bool,
    /// One line for all accounts of a user.
    pub(super) is_grouped: bool,
    /// A line for each account, without those below it.
    pub(super) is_flat: bool,
    /// A line for each account directly below those that were asked for.
    pub(super) are_parents: bool,
    pub(super) top_count: Option<usize>,
    /// The least CPUs of each column but the first.
    pub(super) grouping: Option<Vec<u32>>,
    /// `Grouping=individual`: a column for each size of job. The sizes are filled in when the usage is known.
    pub(super) individual_sizes: Option<Vec<u32>>,
    /// Words that mean nothing.
    pub(super) unknown: Vec<String>,
}

impl Conditions {
    pub(super) fn read(kind: ReportKind, given: &[String]) -> Result<Self, QueryError> {
        let mut found = Self::default();
        for word in given {
            match word.split_once('=') {
                Some((name, value)) => found.set(kind, word, name, value)?,
                None => found.flag(kind, word),
            }
        }
        Ok(found)
    }

    /// Whether the report needs more of a job than the sums have.
    pub(super) fn needs_jobs(&self) -> bool {
        self.counts_jobs
            || !self.partitions.is_empty()
            || !self.jobs.is_empty()
            || !self.nodes.is_empty()
            || !self.groups.is_empty()
    }

    fn set(&mut self, kind: ReportKind, word: &str, name: &str, value: &str) -> Result<(), QueryError> {
        let is = |known: &str, least: usize| means(name, known, least);
        let lower = || words(&value.to_lowercase());
        match () {
            () if is("accounts", 2) => self.accounts = lower(),
            () if is("clusters", 1) => self.clusters = words(value),
            () if is("end", 1) => self.end = Some(value.to_owned()),
            () if is("format", 1) => self.format = Some(value.to_owned()),
            () if is("start", 1) => self.start = Some(value.to_owned()),
            () if is("users", 1) => self.users = words(value),
            () if is("wckeys", 1) => self.wckeys = words(value),
            () if is("qos", 1) => self.qos = lower(),
            () if is("names", 2) && kind == ReportKind::Reservations => self.names = words(value),
            () if is("ids", 1) && kind == ReportKind::Reservations => self.ids = words(value),
            () if is("nodes", 2) && (kind == ReportKind::Reservations || kind.is_of_sizes()) => {
                self.nodes =
                    hostlist::parse(value).map_err(|_| QueryError::Value(format!("Invalid node name {value}")))?;
            }
            () if is("topcount", 2) => self.top_count = Some(number(word, value)? as usize),
            () if is("partitions", 2) && kind.is_of_sizes() => self.partitions = words(value),
            () if is("jobs", 1) && kind.is_of_sizes() => self.jobs = job_ids(value)?,
            () if is("gid", 2) && kind.is_of_sizes() => self.groups = group_ids(value)?,
            () if is("grouping", 3) && kind.is_of_sizes() && means(value, "individual", 1) => {
                self.individual_sizes = Some(Vec::new());
            }
            () if is("grouping", 3) && kind.is_of_sizes() => {
                self.grouping = Some(words(value).iter().map(|size| number(word, size)).collect::<Result<_, _>>()?);
            }
            () => self.unknown.push(format!(" Unknown condition: {word}\nUse keyword set to modify value")),
        }
        Ok(())
    }

    fn flag(&mut self, kind: ReportKind, word: &str) {
        match () {
            () if means(word, "all_clusters", 2) => self.is_of_all_clusters = true,
            () if means(word, "tree", 4) => self.is_tree = true,
            () if means(word, "flatview", 2) => self.is_flat = true,
            () if means(word, "acctasparent", 3) => self.are_parents = true,
            () if means(word, "group", 5) => self.is_grouped = true,
            () if means(word, "printjobcount", 2) && kind.is_of_sizes() => self.counts_jobs = true,
            // Slurm takes other words for clusters.
            () => self.clusters.push(word.to_owned()),
        }
    }
}

fn job_ids(list: &str) -> Result<Vec<JobSpec>, QueryError> {
    JobSpec::parse_list(list).map_err(|_| QueryError::Value(format!("Invalid job id {list}")))
}

fn group_ids(list: &str) -> Result<Vec<u32>, QueryError> {
    let id = |word: &String| group_id(word).ok_or_else(|| QueryError::Value(format!("Invalid group id: {word}")));
    words(list).iter().map(id).collect()
}

fn number(word: &str, value: &str) -> Result<u32, QueryError> {
    value.parse().map_err(|_| QueryError::Value(format!("Invalid number: {word}")))
}

/// Whether a list is empty or has the name.
pub(super) fn is_wanted(names: &[String], name: &str) -> bool {
    names.is_empty() || names.iter().any(|wanted| wanted == name)
}
