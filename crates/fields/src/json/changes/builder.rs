//! Collects the changes of one request, in an order in which each finds what it needs.

use std::collections::{BTreeMap, BTreeSet};

use muster_dialect::conf::Config;
use muster_dialect::errno;
use muster_proto::durable::AddUsers;
use muster_proto::durable::accounting_change::Change;
use muster_proto::durable::accounting_effect::Kind;

use super::record::Record;
use crate::accounts::Directory;
use crate::note::Problem;

/// Account, user and partition.
pub(super) type AssociationKey = [String; 3];

/// The accounts as they are, and the changes so far.
pub struct ChangeBuilder<'a> {
    pub(super) directory: &'a Directory,
    /// `AccountingStorageTRES`, in the order of the ids.
    pub(super) tres: Vec<String>,
    pub(super) changes: Vec<Change>,
    /// Associations that a user or an account names. They are added if they do not exist after `changes`.
    pub(super) references: BTreeSet<AssociationKey>,
    /// Changes that may name any record of the request: defaults, coordinators, and the QOS to preempt.
    pub(super) last: Vec<Change>,
    /// The records of the request so far.
    listed: BTreeSet<(Kind, String)>,
}

impl<'a> ChangeBuilder<'a> {
    pub fn new(directory: &'a Directory, config: &Config) -> Self {
        let tres = config.accounting_tres.iter().map(ToString::to_string).collect();
        Self {
            directory,
            tres,
            changes: Vec::new(),
            references: BTreeSet::new(),
            last: Vec::new(),
            listed: BTreeSet::new(),
        }
    }

    pub(super) fn finish(self) -> Vec<Change> {
        let mut missing: BTreeMap<_, Vec<String>> = BTreeMap::new();
        for key @ [account, user, partition] in &self.references {
            let exists = self.directory.association(account, user, partition).is_some();
            if !exists && !user.is_empty() && !self.is_listed(Kind::Association, &key.join(" ")) {
                missing.entry((account.clone(), partition.clone())).or_default().push(user.clone());
            }
        }
        let added = missing.into_iter().map(|((account, partition), names)| {
            Change::AddUsers(AddUsers {
                names,
                accounts: vec![account],
                partitions: vec![partition],
                ..AddUsers::default()
            })
        });
        self.changes.into_iter().chain(added).chain(self.last).collect()
    }

    /// A second record of one name is refused, because it would be compared with an outdated state.
    pub(super) fn list_once(&mut self, record: &Record<'_, '_>, kind: Kind, name: &str) -> Result<(), Problem> {
        let field = if kind == Kind::Association { "account" } else { "name" };
        let twice = || record.problem(field, errno::ESLURM_REST_INVALID_QUERY, "The request has this record twice");
        self.listed.insert((kind, name.to_owned())).then_some(()).ok_or_else(twice)
    }

    pub(super) fn is_listed(&self, kind: Kind, name: &str) -> bool {
        self.listed.contains(&(kind, name.to_owned()))
    }

    /// Refuses the name of any other cluster.
    pub(super) fn check_cluster(&self, record: &mut Record<'_, '_>, path: &str) -> Result<(), Problem> {
        let own = &self.directory.cluster;
        if record.names(path)?.iter().flatten().all(|name| name.eq_ignore_ascii_case(own)) {
            return Ok(());
        }
        Err(record.problem(
            path,
            errno::ESLURM_INVALID_CLUSTER_NAME,
            format!("Accounts belong to the one cluster {own}"),
        ))
    }
}

/// `wanted`, unless it is the present value.
pub(super) fn changed<T: PartialEq>(wanted: Option<T>, present: &T) -> Option<T> {
    wanted.filter(|wanted| wanted != present)
}

/// Whether two lists have the same names, in any order.
pub(super) fn is_same_set(a: &[String], b: &[String]) -> bool {
    BTreeSet::from_iter(a) == BTreeSet::from_iter(b)
}
