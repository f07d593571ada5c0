//! Deletes accounts and users. Refused while they have jobs.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use muster_dialect::errno;
use muster_proto::durable::accounting_effect::Kind;
use muster_proto::durable::{AssociationFilter, AssociationRow, UserRow};

use super::draft::Draft;
use super::settings::LINES_SHOWN;
use crate::accounting::{Owner, ROOT};
use crate::cluster::budget::Budget;
use crate::cluster::command_result::Refusal;
use crate::cluster::tables::job::Job;
use crate::cluster::tables::loads::owner_of;

impl Draft<'_> {
    /// Deletes accounts, with all associations below them. The users and the accounts below stay.
    pub(super) fn delete_accounts(&mut self, filter: &AssociationFilter) -> Result<(), Refusal> {
        let named = if filter.accounts.is_empty() { Vec::new() } else { self.named_accounts(&filter.accounts)? };
        if !named.is_empty() {
            self.require_operator()?;
        }
        if named.iter().any(|account| account == ROOT) {
            let why = "You are not allowed to remove the root account.\n Use remove cluster instead.";
            return Err(Refusal::new(errno::SLURM_ERROR, why));
        }
        self.check_default_accounts(&named, &BTreeSet::new())?;
        let all = self.accounting.with_accounts_below(named.iter().map(String::as_str));
        self.check_default_accounts(&all, &all)?;
        let meant: BTreeSet<String> = named.iter().filter(|_| !filter.keeps_accounts).cloned().collect();
        let mut next: Vec<String> = named.into_iter().rev().collect();
        while let Some(account) = next.pop() {
            next.extend(self.accounting.accounts_below(&account).map(str::to_owned));
            let members: Vec<AssociationRow> = self.accounting.members(&account).map(|it| it.row.clone()).collect();
            self.delete_associations(&members)?;
            if meant.contains(&account) && self.accounting.accounts.remove(&account).is_some() {
                self.note_name(Kind::Account, &account)?;
            }
        }
        Ok(())
    }

    /// Refuses to take away the default account of a user who has other accounts too, apart from those in `ignored`.
    fn check_default_accounts<'a>(
        &self,
        accounts: impl IntoIterator<Item = &'a String>,
        ignored: &BTreeSet<String>,
    ) -> Result<(), Refusal> {
        let members = accounts.into_iter().flat_map(|account| self.accounting.members(account)).map(|it| &it.row);
        let all = self.accounting.associations.values().map(|it| &it.row);
        let others = all.filter(|row| !self.is_default(row) && !ignored.contains(&row.account));
        let have_others: BTreeSet<&String> = others.map(|row| &row.user).collect();
        let advice = "Please either remove the accounts listed above from list and resubmit,\n or change these users' \
                      default accounts to remove the account(s).";
        self.refuse_defaults(members.filter(|row| self.is_default(row) && have_others.contains(&row.user)), advice)
    }

    /// The same for associations that are deleted by their users.
    fn check_default_associations(&self, rows: &[AssociationRow]) -> Result<(), Refusal> {
        let ids: BTreeSet<u32> = rows.iter().map(|row| row.association).collect();
        let staying =
            self.accounting.associations.values().map(|it| &it.row).filter(|it| !ids.contains(&it.association));
        // For each user who stays: whether the default account stays too.
        let mut keeps_default: BTreeMap<&str, bool> = BTreeMap::new();
        staying.for_each(|row| *keeps_default.entry(&row.user).or_default() |= self.is_default(row));
        let lost =
            rows.iter().filter(|row| self.is_default(row) && keeps_default.get(row.user.as_str()) == Some(&false));
        let advice = "You must change the default account of these users or remove the users completely from the affected \
                      clusters to allow these changes.";
        self.refuse_defaults(lost, advice)
    }

    fn is_default(&self, row: &AssociationRow) -> bool {
        self.accounting.users.get(&row.user).is_some_and(|user| user.default_account == row.account)
    }

    fn refuse_defaults<'a>(&self, rows: impl Iterator<Item = &'a AssociationRow>, advice: &str) -> Result<(), Refusal> {
        let cluster = &self.cluster.meta.cluster_name;
        let line = |row: &AssociationRow| format!("  C = {cluster:<15} A = {:<10} U = {:<9}\n", row.account, row.user);
        let lines: String = rows.take(LINES_SHOWN).map(line).collect();
        if lines.is_empty() {
            return Ok(());
        }
        let error = errno::ESLURM_NO_REMOVE_DEFAULT_ACCOUNT;
        Err(Refusal::new(error, format!("Error with request: {}\n{lines} {advice}\n Changes Discarded", error.text())))
    }

    /// Deletes users, or only their associations with some accounts or partitions. Who has none left then is deleted too.
    pub(super) fn delete_users(&mut self, filter: &AssociationFilter) -> Result<(), Refusal> {
        if filter == &AssociationFilter::default() {
            return Err(Refusal::new(errno::SLURM_ERROR, "No conditions given to remove, not executing."));
        }
        let rows = self.user_associations(filter)?;
        rows.iter().try_for_each(|row| self.require_coordinator(&row.account))?;
        self.check_default_associations(&rows)?;
        self.delete_associations(&rows)?;
        let is_whole = filter.accounts.is_empty() && filter.partitions.is_empty();
        let named = if is_whole { self.named_users(filter)? } else { Vec::new() };
        if named.iter().any(|user| !rows.iter().any(|row| row.user == *user)) {
            self.require_operator()?;
        }
        let of_rows: BTreeSet<String> = rows.into_iter().map(|row| row.user).chain(named).collect();
        for user in of_rows {
            let has_more = self.accounting.associations.values().any(|association| association.row.user == user);
            if !has_more {
                self.delete_user(&user)?;
            }
        }
        Ok(())
    }

    fn delete_associations(&mut self, rows: &[AssociationRow]) -> Result<(), Refusal> {
        self.check_jobs(rows)?;
        for row in rows {
            self.accounting.remove_association(row.association);
            self.note_association(row)?;
        }
        rows.iter().filter(|row| !row.user.is_empty()).for_each(|row| self.forget_default_account(row));
        Ok(())
    }

    /// A user who has left his default account has none, until he gets another account.
    fn forget_default_account(&mut self, row: &AssociationRow) {
        let Some(known) = self.accounting.users.get(&row.user).cloned() else { return };
        let is_member = self.accounting.members(&row.account).any(|member| member.row.user == row.user);
        if known.default_account == row.account && !is_member {
            self.accounting.put_user(UserRow { default_account: String::new(), ..(*known).clone() });
        }
    }

    fn delete_user(&mut self, user: &str) -> Result<(), Refusal> {
        if self.accounting.users.remove(user).is_none() {
            return Ok(());
        }
        for account in self.accounting.accounts.clone().values() {
            if account.coordinators.iter().any(|name| name == user) {
                let mut row = (**account).clone();
                row.coordinators.retain(|name| name != user);
                self.accounting.put_account(row);
            }
        }
        self.note_name(Kind::User, user)
    }

    /// Jobs need their association until they are over. The counts of their owners say whether there are any.
    fn check_jobs(&self, rows: &[AssociationRow]) -> Result<(), Refusal> {
        let ids: BTreeSet<u32> = rows.iter().map(|row| row.association).collect();
        let accounts: BTreeSet<&str> = rows.iter().map(|row| row.account.as_str()).collect();
        let is_meant = |owner: &Owner| {
            let own = || owner.association(&self.accounting).or(self.accounting.association(&owner.account, "", ""));
            accounts.contains(owner.account.as_str()) && own().is_some_and(|it| ids.contains(&it.row.association))
        };
        let Some(jobs) = self.some_jobs(is_meant) else { return Ok(()) };
        let cluster = &self.cluster.meta.cluster_name;
        let line = |job: &Arc<Job>| {
            let (id, account, user) = (job.row.job_id, &job.spec().policy.account, &job.spec().identity.user_name);
            format!("\n  JobID = {id:<10} C = {cluster:<10} A = {account:<10} U = {user:<9}")
        };
        let lines: String = jobs.into_iter().map(line).collect();
        let error = errno::ESLURM_JOBS_RUNNING_ON_ASSOC;
        Err(Refusal::new(error, format!("Error with request: {}{lines}", error.text())))
    }

    /// The first jobs of these owners that have not ended, as far as the budget finds them. `None`: they have no such job.
    pub(super) fn some_jobs(&self, is_meant: impl Fn(&Owner) -> bool) -> Option<Vec<&Arc<Job>>> {
        let users: BTreeSet<u32> = self.cluster.loads.owners().filter(|it| is_meant(it)).map(|it| it.uid).collect();
        if users.is_empty() {
            return None;
        }
        let mut budget = Budget::default();
        let jobs = users.iter().flat_map(|uid| self.cluster.jobs.of_user_after(*uid, 0)).take_while(|_| budget.look());
        let jobs = jobs.filter(|job| !job.state().is_finished() && is_meant(&owner_of(job)));
        Some(jobs.take(LINES_SHOWN).collect())
    }
}
