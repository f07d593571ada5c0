//! Which accounts are below which. In Muster's own views, an account includes its sub-accounts.

use std::collections::BTreeMap;

use muster_proto::wire::{AccountPlace, ReportUsage};

/// The accounts as they are now, and the removed ones at their last place, as far as the caller may see their usage.
#[derive(Default)]
pub struct AccountTree {
    parents: BTreeMap<String, String>,
}

impl AccountTree {
    /// Asks for the report of an empty period, which has only the accounts.
    pub fn question() -> ReportUsage {
        ReportUsage::default()
    }

    /// Takes the accounts of a usage report.
    pub fn of(accounts: &[AccountPlace]) -> Self {
        let below_root = accounts.iter().filter(|it| !it.parent.is_empty());
        Self { parents: below_root.map(|it| (it.name.clone(), it.parent.clone())).collect() }
    }

    /// The account, its parent, and so on up to the root. An unknown account has no parent.
    pub fn lineage<'a>(&'a self, account: &'a str) -> impl Iterator<Item = &'a str> {
        std::iter::successors(Some(account), move |it| self.parents.get(*it).map(String::as_str))
    }

    /// The named accounts, and all accounts below them.
    pub fn with_sub_accounts(&self, names: &[String]) -> Vec<String> {
        let below = self.parents.keys().filter(|it| !names.contains(it) && self.is_within(it, names));
        names.iter().chain(below).cloned().collect()
    }

    /// Whether the account is one of `names`, or below one of them.
    pub fn is_within(&self, account: &str, names: &[String]) -> bool {
        self.lineage(account).any(|above| names.iter().any(|name| name == above))
    }
}
