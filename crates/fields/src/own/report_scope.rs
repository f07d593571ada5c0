//! Which runs a report counts: those of some accounts that have ended in a period.

use std::ops::Range;

use muster_proto::wire::ListHistory;

use super::account_tree::AccountTree;
use crate::records::Job;

/// A question names at most so many accounts. With more, it asks for the jobs of all, and the others are left out here.
const ASKED_ACCOUNTS_MAX: usize = 1_000;

/// See the module.
pub struct ReportScope {
    pub tree: AccountTree,
    /// The accounts whose jobs count, with those below them. Empty means all.
    pub named: Vec<String>,
    pub period_ms: Range<u64>,
}

impl ReportScope {
    /// Asks for all runs that count, and for the runs that follow them.
    pub(super) fn question(&self) -> ListHistory {
        let accounts = self.tree.with_sub_accounts(&self.named);
        ListHistory {
            accounts: if accounts.len() > ASKED_ACCOUNTS_MAX { Vec::new() } else { accounts },
            start_ms: self.period_ms.start,
            end_ms: self.period_ms.end,
            duplicates: true,
            ..ListHistory::default()
        }
    }

    pub(super) fn has_account_of(&self, job: &Job) -> bool {
        self.named.is_empty() || self.tree.is_within(&job.spec.policy.account, &self.named)
    }
}
