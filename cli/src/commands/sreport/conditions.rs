//! What follows the name of a report: `start=2026-12-01 users=alice group`.

use muster_dialect::hostlist;

use super::kind::{ReportKind, means};
use crate::listing::{QueryError, words};

/// Conditions that jobs have, but not the sums of their usage.
const OF_JOBS: [&str; 6] = ["gid", "jobs", "names", "nodes", "partitions", "printjobcount"];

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
    pub(super) nodes: Vec<String>,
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
    /// Words that mean nothing.
    pub(super) unknown: Vec<String>,
}

impl Conditions {
    pub(super) fn read(kind: ReportKind, given: &[String]) -> Result<Self, QueryError> {
        let mut found = Self::default();
        for word in given {
            match word.split_once('=') {
                Some((name, value)) => found.set(kind, word, name, value)?,
                None => found.flag(word)?,
            }
        }
        Ok(found)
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
            () if is("nodes", 2) && kind == ReportKind::Reservations => {
                self.nodes =
                    hostlist::parse(value).map_err(|_| QueryError::Value(format!("Invalid node name {value}")))?;
            }
            () if is("topcount", 2) => self.top_count = Some(number(word, value)? as usize),
            () if is("grouping", 3) && kind.is_of_sizes() => {
                self.grouping = Some(words(value).iter().map(|size| number(word, size)).collect::<Result<_, _>>()?);
            }
            () => self.refuse(name, word)?,
        }
        Ok(())
    }

    fn flag(&mut self, word: &str) -> Result<(), QueryError> {
        match () {
            () if means(word, "all_clusters", 2) => self.is_of_all_clusters = true,
            () if means(word, "tree", 4) => self.is_tree = true,
            () if means(word, "flatview", 2) => self.is_flat = true,
            () if means(word, "acctasparent", 3) => self.are_parents = true,
            () if means(word, "group", 5) => self.is_grouped = true,
            () if OF_JOBS.contains(&&*word.to_lowercase()) => self.refuse(word, word)?,
            // Slurm takes other words for clusters.
            () => self.clusters.push(word.to_owned()),
        }
        Ok(())
    }

    fn refuse(&mut self, name: &str, word: &str) -> Result<(), QueryError> {
        if OF_JOBS.iter().any(|known| means(name, known, 3)) {
            return Err(QueryError::Value(format!("{name}: not supported by this version")));
        }
        self.unknown.push(format!(" Unknown condition: {word}\nUse keyword set to modify value"));
        Ok(())
    }
}

fn number(word: &str, value: &str) -> Result<u32, QueryError> {
    value.parse().map_err(|_| QueryError::Value(format!("Invalid number: {word}")))
}

/// Whether a list is empty or has the name.
pub(super) fn is_wanted(names: &[String], name: &str) -> bool {
    names.is_empty() || names.iter().any(|wanted| wanted == name)
}
