//! Associations with their shares and usage, as `sshare` lists them.

use std::collections::BTreeMap;
use std::sync::Arc;

use muster_dialect::tres::TresName;
use muster_model::accounting::{
    AccountPriorities, Accounting, Association, FairShare, Formula, Group, INFINITE, PARENT, ROOT, Usages,
};
use muster_model::inventory::Inventory;
use muster_model::resources::Tres;
use muster_proto::durable::{AssociationRow, LimitKind};
use muster_proto::wire::{ListShares, ShareInfo};

use crate::context::ReplicaContext;
use crate::request::Visibility;

/// Accounts with their users, each account after the one above it. `PrivateData=usage` leaves a user only its own
/// associations, and the accounts that it coordinates.
pub(crate) fn shares(member: &ReplicaContext, visibility: &Visibility, request: &ListShares) -> Vec<ShareInfo> {
    let now_s = member.now_ms() / 1_000;
    let (priorities, usages, loads) =
        member.local.read(|cluster| (cluster.priorities(), cluster.usages.clone(), cluster.loads.clone()));
    let accounts = &*priorities.accounts;
    let running = loads.remaining_usage(&accounts.accounting, now_s);
    let view = ShareView {
        accounts,
        inventory: &priorities.inventory,
        usages: &usages,
        running: &running,
        request,
        visibility,
    };
    let mut shown = Vec::new();
    view.list(ROOT, 0, &mut shown);
    shown
}

struct ShareView<'a> {
    accounts: &'a AccountPriorities,
    inventory: &'a Inventory,
    usages: &'a Usages,
    /// What running jobs may still use, by association.
    running: &'a BTreeMap<u32, Tres>,
    request: &'a ListShares,
    visibility: &'a Visibility,
}

impl ShareView<'_> {
    /// Adds an account and everything below it. `depth`: the accounts above it that are shown.
    fn list(&self, account: &str, depth: u32, shown: &mut Vec<ShareInfo>) {
        let accounting: &Accounting = &self.accounts.accounting;
        let mut inside = depth;
        // The account itself comes first: its user is empty.
        for association in accounting.members(account).filter(|it| self.shows(&it.row)) {
            let is_account = association.row.user.is_empty();
            shown.push(self.info(association, if is_account { depth } else { inside }));
            inside += u32::from(is_account);
        }
        for below in accounting.accounts_below(account) {
            self.list(below, inside, shown);
        }
    }

    fn shows(&self, row: &AssociationRow) -> bool {
        let is_meant = |names: &[String], name: &String| names.is_empty() || names.contains(name);
        let is_user_meant =
            if row.user.is_empty() { !self.request.only_users } else { is_meant(&self.request.users, &row.user) };
        is_user_meant
            && is_meant(&self.request.accounts, &row.account)
            && self.visibility.shows_member(&row.account, &row.user)
    }

    fn info(&self, association: &Arc<Association>, depth: u32) -> ShareInfo {
        let (row, id) = (&association.row, association.row.association);
        let usage = self.usages.get(Group::Association(id));
        let is_root = row.account == ROOT && row.user.is_empty();
        let limits = association.limits.tres(LimitKind::GrpTresMins).map(|(name, limit)| format!("{name}={limit}"));
        let running = self.running.get(&id).cloned().unwrap_or_default();
        ShareInfo {
            association: id,
            account: row.account.clone(),
            user: row.user.clone(),
            partition: row.partition.clone(),
            depth,
            shares: row.shares,
            raw_usage: usage.tres.billing,
            norm_usage: usage.counted.filter(|_| !is_root).map(|_| self.fair_share(id).norm_usage),
            limit_minutes: limits.collect::<Vec<_>>().join(","),
            used_minutes: self.minutes(&usage.tres),
            running_minutes: self.minutes(&running),
            ..self.factors(row, is_root)
        }
    }

    fn fair_share(&self, id: u32) -> FairShare {
        self.accounts.fair_shares.get(&id).copied().unwrap_or_default()
    }

    /// The fields that priorities depend on. With the fair tree only users have a factor.
    fn factors(&self, row: &AssociationRow, is_root: bool) -> ShareInfo {
        let Some(rules) = &self.inventory.priority else {
            let fair_share = (!row.user.is_empty()).then_some(0);
            return ShareInfo { fair_share, level: (row.shares != PARENT).then_some(0), ..ShareInfo::default() };
        };
        let it = self.fair_share(row.association);
        let level = |level: u128| if level == INFINITE { u64::MAX } else { level.min(u128::from(u64::MAX - 1)) as u64 };
        let of_tree = rules.formula == Formula::Tree;
        ShareInfo {
            norm_shares: Some(it.norm_shares),
            effective_usage: it.effective_usage,
            fair_share: (!row.user.is_empty() || !of_tree).then_some(it.factor),
            level: match of_tree {
                true => it.level.filter(|_| !is_root).map(level),
                false => (row.shares != PARENT).then_some(0),
            },
            ..ShareInfo::default()
        }
    }

    /// All tracked resources, also those of which there is nothing.
    fn minutes(&self, seconds: &Tres) -> String {
        let amount = |name: &TresName| format!("{name}={}", seconds.amount(name) / 60);
        self.inventory.tracked_tres.iter().map(amount).collect::<Vec<_>>().join(",")
    }
}
