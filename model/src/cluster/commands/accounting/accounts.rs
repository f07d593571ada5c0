//! Adds and changes accounts, and their coordinators.

use std::collections::BTreeMap;

use muster_dialect::errno;
use muster_proto::durable::accounting_effect::Kind;
use muster_proto::durable::{
    AccountRow, AccountingEffect, AddAccounts, AssociationRow, AssociationSettings, Coordinators, ModifyAccounts,
    RefusalCode,
};

use super::draft::{Draft, Purpose};
use super::heirs::Legacy;
use super::settings::{name, sets_qos};
use crate::accounting::{Group, ROOT};
use crate::cluster::command_result::Refusal;

/// Levels of accounts. A limit is checked on each of them.
const LEVELS_MAX: usize = 32;
/// Associations that a plan names beyond the effects of apply. Its answer must fit in one message.
const PLAN_ONLY_EFFECTS_MAX: usize = 30_000;

impl Draft<'_> {
    pub(super) fn add_accounts(&mut self, change: &AddAccounts) -> Result<(), Refusal> {
        let parent = if change.parent.is_empty() { ROOT.to_owned() } else { name(&change.parent)? };
        if self.accounting.association(&parent, "", "").is_none() {
            let cluster = &self.cluster.meta.cluster_name;
            let why = format!("error: No parent account '{parent}' on cluster '{cluster}'");
            return Err(Refusal::new(errno::ESLURM_INVALID_PARENT_ACCOUNT, why));
        }
        self.check_parent(&parent)?;
        self.require_coordinator(&parent)?;
        for account in &change.names {
            let account = name(account)?;
            if self.accounting.association(&account, "", "").is_some() {
                continue;
            }
            // An account that has lost its association keeps its settings.
            if !self.accounting.accounts.contains_key(&account) {
                let above = if parent == ROOT { &account } else { &parent };
                self.accounting.put_account(AccountRow {
                    description: self.text(change.description.as_ref().unwrap_or(&account))?,
                    organization: self.text(change.organization.as_ref().unwrap_or(above))?,
                    name: account.clone(),
                    coordinators: Vec::new(),
                });
                self.note_name(Kind::Account, &account)?;
            }
            let association = self.mint_association();
            let (parent, shares) = (parent.clone(), 1);
            let mut row = AssociationRow { association, account, parent, shares, ..AssociationRow::default() };
            self.set_association(&mut row, &change.settings.clone().unwrap_or_default())?;
            self.note_association(&row)?;
            self.accounting.put_association(row);
        }
        Ok(())
    }

    fn check_parent(&self, parent: &str) -> Result<(), Refusal> {
        let Some(own) = self.accounting.association(parent, "", "") else {
            let why = format!("Parent Account {parent} doesn't exist.");
            return Err(Refusal::new(errno::ESLURM_INVALID_PARENT_ACCOUNT, why));
        };
        if self.accounting.lineage(own).nth(LEVELS_MAX).is_some() {
            let why = format!("more than {LEVELS_MAX} levels of accounts");
            return Err(Refusal::new(errno::ESLURM_INVALID_PARENT_ACCOUNT, why));
        }
        Ok(())
    }

    /// Every account that is named counts as changed, also if it already was as it is to be.
    pub(super) fn modify_accounts(&mut self, change: &ModifyAccounts) -> Result<(), Refusal> {
        let mut accounts = self.named_accounts(&change.filter.clone().unwrap_or_default().accounts)?;
        accounts.sort();
        accounts.iter().try_for_each(|account| self.require_coordinator_above(account))?;
        for account in &accounts {
            self.modify_account(account, change)?;
        }
        let settings = change.settings.clone().unwrap_or_default();
        if change.parent.is_none() && !change.reset_usage && settings == AssociationSettings::default() {
            return Ok(());
        }
        let mut changed = BTreeMap::new();
        let mut indirect = BTreeMap::new();
        for account in accounts {
            let Some(own) = self.accounting.association(&account, "", "") else { continue };
            let (mut row, id, before) = (own.row.clone(), own.row.association, own.row.clone());
            if let Some(parent) = &change.parent {
                let parent = name(parent)?;
                self.check_not_below(&parent, &account)?;
                self.move_account(&mut row, &parent)?;
            }
            self.set_association(&mut row, &settings)?;
            self.accounting.put_association(row);
            if change.reset_usage {
                self.resets.push(Group::Association(id));
            }
            changed.insert(id, before);
            if sets_qos(&settings) && !settings.any_default_qos {
                self.qos_to_check.extend(self.accounting.members(&account).map(|it| it.row.association));
            }
            let users = self.heirs(&account, Legacy::of(&settings)).into_iter().filter(|row| !row.user.is_empty());
            changed.extend(users.map(|row| (row.association, row.clone())));
            if self.purpose == Purpose::Plan {
                let legacy = if change.parent.is_some() { Legacy::of_move() } else { Legacy::of(&settings) };
                indirect.extend(self.heirs(&account, legacy).into_iter().map(|row| (row.association, row.clone())));
            }
        }
        // Apply stores only the number of its effects. A plan is printed, so it also names the accounts that inherit a
        // change, and everything below an account that moves. As in Slurm, these lines have no parent.
        indirect.retain(|id, _| !changed.contains_key(id));
        for (id, row) in indirect.into_iter().take(PLAN_ONLY_EFFECTS_MAX - self.plan_only_effects) {
            changed.insert(id, AssociationRow { parent: String::new(), ..row });
            self.plan_only_effects += 1;
        }
        self.note_associations(changed)
    }

    fn modify_account(&mut self, account: &str, change: &ModifyAccounts) -> Result<(), Refusal> {
        let Some(known) = self.accounting.accounts.get(account) else { return Ok(()) };
        if change.description.is_none() && change.organization.is_none() {
            return Ok(());
        }
        let mut row = (**known).clone();
        if let Some(description) = &change.description {
            row.description = self.text(description)?;
        }
        if let Some(organization) = &change.organization {
            row.organization = self.text(organization)?;
        }
        self.accounting.put_account(row);
        self.note_name(Kind::Account, account)
    }

    fn check_not_below(&self, parent: &str, account: &str) -> Result<(), Refusal> {
        if self.accounting.is_within(parent, account) {
            let values = [parent, account, &self.cluster.meta.cluster_name];
            return Err(Refusal::coded(errno::ESLURM_INVALID_PARENT_ACCOUNT, RefusalCode::ParentIsChild, values));
        }
        Ok(())
    }

    fn move_account(&mut self, row: &mut AssociationRow, parent: &str) -> Result<(), Refusal> {
        self.check_parent(parent)?;
        self.require_coordinator(parent)?;
        if row.account == ROOT {
            return Err(Refusal::new(errno::ESLURM_INVALID_PARENT_ACCOUNT, "The root account has no parent."));
        }
        parent.clone_into(&mut row.parent);
        Ok(())
    }

    /// The known ones of these accounts; all, if none is named.
    pub(super) fn named_accounts(&self, names: &[String]) -> Result<Vec<String>, Refusal> {
        if names.is_empty() {
            return Ok(self.accounting.accounts.keys().cloned().collect());
        }
        let mut named = names.iter().map(|account| name(account)).collect::<Result<Vec<_>, _>>()?;
        named.retain(|account| self.accounting.accounts.contains_key(account));
        Ok(named)
    }

    /// Adds coordinators to accounts, or removes them.
    pub(super) fn change_coordinators(&mut self, change: &Coordinators, adds: bool) -> Result<(), Refusal> {
        for account in self.named_accounts(&change.accounts)? {
            self.require_coordinator(&account)?;
            let Some(known) = self.accounting.accounts.get(&account) else { continue };
            let mut row = (**known).clone();
            let all = if change.users.is_empty() && !adds { &row.coordinators.clone() } else { &change.users };
            for user in all {
                let user = name(user)?;
                if adds == row.coordinators.contains(&user) || !self.accounting.users.contains_key(&user) {
                    continue;
                }
                match adds {
                    true => row.coordinators.push(user.clone()),
                    false => row.coordinators.retain(|known| *known != user),
                }
                let (kind, account) = (Kind::Coordinator.into(), account.clone());
                self.note(AccountingEffect { kind, account, user, ..AccountingEffect::default() })?;
            }
            self.accounting.put_account(row);
        }
        Ok(())
    }
}
