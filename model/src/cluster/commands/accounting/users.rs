//! Adds and changes users, their associations and workload keys.

use std::collections::BTreeSet;

use muster_dialect::errno;
use muster_proto::durable::accounting_effect::Kind;
use muster_proto::durable::{
    AccountingEffect, AddUsers, AdminLevel, AssociationFilter, AssociationRow, AssociationSettings, ModifyUsers,
    RefusalCode, UserRow, WorkloadKeys,
};

use super::draft::{Draft, Purpose};
use super::settings::{name, sets_qos};
use crate::accounting::Group;
use crate::cluster::command_result::Refusal;

impl Draft<'_> {
    pub(super) fn add_users(&mut self, change: &AddUsers) -> Result<(), Refusal> {
        let accounts = change.accounts.iter().map(|account| name(account)).collect::<Result<Vec<_>, _>>()?;
        for account in &accounts {
            if self.accounting.association(account, "", "").is_none() {
                let why = format!("This account '{account}' doesn't exist.");
                return Err(Refusal::new(errno::ESLURM_INVALID_ACCOUNT, why));
            }
            self.require_coordinator(account)?;
        }
        if accounts.is_empty() {
            self.require_operator()?;
        }
        for user in &change.names {
            let user = name(user)?;
            let is_new = !self.accounting.users.contains_key(&user);
            self.add_user(&user, change, accounts.iter().min())?;
            for account in &accounts {
                self.add_associations(&user, account, change)?;
            }
            let default = Some(&change.default_account).filter(|account| !account.is_empty());
            let settings = ModifyUsers {
                default_account: default.cloned(),
                default_wckey: change.default_wckey.clone(),
                admin_level: change.admin_level,
                ..ModifyUsers::default()
            };
            // A coordinator chooses the defaults of a new user, but not the admin level.
            let admin_level = change.admin_level.filter(|level| *level != i32::from(AdminLevel::None));
            let of_new = ModifyUsers { admin_level, ..ModifyUsers::default() };
            self.check_rights(&user, if is_new { &of_new } else { &settings })?;
            self.set_user(&user, &settings)?;
        }
        Ok(())
    }

    /// Adds a user, and workload keys. The first account and the first key become the defaults.
    fn add_user(&mut self, user: &str, change: &AddUsers, account: Option<&String>) -> Result<(), Refusal> {
        let known = self.accounting.users.get(user);
        let mut row = known.map(|known| (**known).clone()).unwrap_or_default();
        if known.is_none() {
            row.name = user.to_owned();
            self.note_name(Kind::User, user)?;
        }
        if row.default_account.is_empty() {
            row.default_account = account.cloned().unwrap_or_default();
        }
        for key in &change.wckeys {
            let key = name(key)?;
            if row.default_wckey.is_empty() {
                row.default_wckey.clone_from(&key);
            }
            if !row.wckeys.contains(&key) {
                row.wckeys.push(key.clone());
                row.wckeys.sort();
                self.last_wckey += 1;
                row.wckey_ids.insert(key.clone(), self.last_wckey);
                let (kind, user) = (Kind::Wckey.into(), user.to_owned());
                self.note(AccountingEffect { kind, name: key, user, ..AccountingEffect::default() })?;
            }
        }
        self.accounting.put_user(row);
        Ok(())
    }

    fn add_associations(&mut self, user: &str, account: &str, change: &AddUsers) -> Result<(), Refusal> {
        let all = [String::new()];
        let partitions = if change.partitions.is_empty() { &all[..] } else { &change.partitions };
        let mut added = Vec::new();
        // The newest are listed first, and so in the order of the command.
        for partition in partitions.iter().rev() {
            if self.accounting.association(account, user, partition).is_some() {
                continue;
            }
            // As in Slurm, the partition may be one of the past or of the future.
            if !partition.is_empty() && self.cluster.partitions.get(partition).is_none() && name(partition).is_err() {
                return Err(errno::ESLURM_INVALID_PARTITION_NAME.into());
            }
            let association = self.mint_association();
            let mut row = AssociationRow {
                association,
                account: account.to_owned(),
                user: user.to_owned(),
                partition: partition.clone(),
                shares: 1,
                ..AssociationRow::default()
            };
            let settings = change.settings.clone().unwrap_or_default();
            self.set_association(&mut row, &settings)?;
            if !settings.any_default_qos {
                self.qos_to_check.insert(association);
            }
            self.accounting.put_association(row.clone());
            added.push(row);
        }
        added.iter().rev().try_for_each(|row| self.note_association(row))
    }

    /// Every user and association that is named counts as changed, also if it already was as it is to be.
    pub(super) fn modify_users(&mut self, change: &ModifyUsers) -> Result<(), Refusal> {
        let filter = change.filter.clone().unwrap_or_default();
        // An empty list means all users, and one slip must not make them all administrators.
        if self.purpose == Purpose::Plan && change.admin_level.is_some() && filter.users.is_empty() {
            return Err(Refusal::coded(errno::SLURM_ERROR, RefusalCode::AdminLevelWithoutNames, [""; 0]));
        }
        let of_user = ModifyUsers { filter: None, settings: None, reset_usage: false, ..change.clone() };
        if of_user != ModifyUsers::default() {
            let mut users = self.named_users(&filter)?;
            users.sort();
            for user in users {
                self.check_rights(&user, &of_user)?;
                self.set_user(&user, &of_user)?;
                self.note_name(Kind::User, &user)?;
            }
        }
        let settings = change.settings.clone().unwrap_or_default();
        if settings == AssociationSettings::default() && !change.reset_usage {
            return Ok(());
        }
        // Names may have changed above.
        let renamed = change.new_name.clone().filter(|_| filter.users.len() == 1);
        let filter = AssociationFilter { users: renamed.map_or(filter.users, |name| vec![name]), ..filter };
        let rows = self.user_associations(&filter)?;
        rows.iter().try_for_each(|row| self.require_coordinator(&row.account))?;
        let changed = rows.iter().map(|row| (row.association, row.clone())).collect();
        for mut row in rows {
            if change.reset_usage {
                self.resets.push(Group::Association(row.association));
            }
            if sets_qos(&settings) && !settings.any_default_qos {
                self.qos_to_check.insert(row.association);
            }
            self.set_association(&mut row, &settings)?;
            self.accounting.put_association(row);
        }
        self.note_associations(changed)
    }

    /// Users choose their own defaults. Everything else about a user is for operators.
    fn check_rights(&self, user: &str, change: &ModifyUsers) -> Result<(), Refusal> {
        let of_defaults = ModifyUsers {
            default_account: change.default_account.clone(),
            default_wckey: change.default_wckey.clone(),
            ..ModifyUsers::default()
        };
        let denied = |why: &str| Err(Refusal::new(errno::ESLURM_ACCESS_DENIED, why));
        match self.level() {
            AdminLevel::Administrator => Ok(()),
            _ if *change == ModifyUsers::default() => Ok(()),
            AdminLevel::None if self.origin.user_name != user => Err(errno::ESLURM_ACCESS_DENIED.into()),
            AdminLevel::None if *change != of_defaults => {
                denied("You can only change your own default account, default wckey nothing else")
            }
            _ if change.admin_level.is_some_and(|level| level != self.accounting.admin_level(user).into()) => {
                denied("You must be a super user to modify a users admin level")
            }
            _ => Ok(()),
        }
    }

    /// Changes the user itself.
    fn set_user(&mut self, user: &str, change: &ModifyUsers) -> Result<(), Refusal> {
        let Some(known) = self.accounting.users.get(user).cloned() else { return Ok(()) };
        let mut row = (*known).clone();
        if let Some(account) = &change.default_account {
            row.default_account = name(account)?;
            let is_member = self.accounting.members(&row.default_account).any(|member| member.row.user == user);
            self.check_default(is_member, "account", &row.default_account, user)?;
        }
        if let Some(key) = &change.default_wckey {
            row.default_wckey = if key.is_empty() { String::new() } else { name(key)? };
            let has_key = key.is_empty() || row.wckeys.contains(&row.default_wckey);
            self.check_default(has_key, "wckey", &row.default_wckey, user)?;
        }
        row.admin_level = change.admin_level.unwrap_or(row.admin_level);
        self.accounting.put_user(row);
        match &change.new_name {
            Some(new_name) => self.rename_user(user, &name(new_name)?),
            None => Ok(()),
        }
    }

    fn check_default(&self, has: bool, what: &str, default: &str, user: &str) -> Result<(), Refusal> {
        if has {
            return Ok(());
        }
        let why = format!(
            "Can't modify because these users aren't associated with new default {what} '{default}'...\n  U = {user} C = {}",
            self.cluster.meta.cluster_name
        );
        Err(Refusal::new(errno::ESLURM_INVALID_ACCOUNT, why))
    }

    /// Gives a user another name. The jobs keep the old one.
    fn rename_user(&mut self, user: &str, new_name: &str) -> Result<(), Refusal> {
        self.require_operator()?;
        if self.accounting.users.contains_key(new_name) {
            return Err(Refusal::new(errno::SLURM_ERROR, format!("the user '{new_name}' exists")));
        }
        let Some(row) = self.accounting.users.remove(user) else { return Ok(()) };
        self.accounting.put_user(UserRow { name: new_name.to_owned(), ..(*row).clone() });
        let filter = AssociationFilter { users: vec![user.to_owned()], ..AssociationFilter::default() };
        for row in self.user_associations(&filter)? {
            self.accounting.put_association(AssociationRow { user: new_name.to_owned(), ..row });
        }
        self.rename_coordinator(user, new_name);
        Ok(())
    }

    fn rename_coordinator(&mut self, user: &str, new_name: &str) {
        for account in self.accounting.accounts.clone().values() {
            if account.coordinators.iter().any(|name| name == user) {
                let mut row = (**account).clone();
                row.coordinators.retain(|name| name != user && name != new_name);
                row.coordinators.push(new_name.to_owned());
                self.accounting.put_account(row);
            }
        }
    }

    /// The known ones of these users; all, if none is named.
    pub(super) fn named_users(&self, filter: &AssociationFilter) -> Result<Vec<String>, Refusal> {
        if filter.users.is_empty() {
            return Ok(self.accounting.users.keys().cloned().collect());
        }
        let mut named = filter.users.iter().map(|user| name(user)).collect::<Result<Vec<_>, _>>()?;
        named.retain(|user| self.accounting.users.contains_key(user));
        Ok(named)
    }

    /// The associations of users that match.
    pub(super) fn user_associations(&self, filter: &AssociationFilter) -> Result<Vec<AssociationRow>, Refusal> {
        let lower = |names: &[String]| names.iter().map(|it| name(it)).collect::<Result<BTreeSet<_>, _>>();
        let (accounts, users) = (lower(&filter.accounts)?, lower(&filter.users)?);
        let partitions: BTreeSet<String> = filter.partitions.iter().cloned().collect();
        let is_meant = |names: &BTreeSet<String>, own: &String| names.is_empty() || names.contains(own);
        let of_users: Vec<_> = match users.is_empty() {
            true => self.accounting.associations.values().collect(),
            false => self.accounting.of_users(&users).collect(),
        };
        let rows = of_users.into_iter().map(|it| &it.row).filter(|row| {
            !row.user.is_empty() && is_meant(&accounts, &row.account) && is_meant(&partitions, &row.partition)
        });
        Ok(rows.cloned().collect())
    }

    pub(super) fn delete_wckeys(&mut self, change: &WorkloadKeys) -> Result<(), Refusal> {
        self.require_operator()?;
        let filter = AssociationFilter { users: change.users.clone(), ..AssociationFilter::default() };
        for user in self.named_users(&filter)? {
            let Some(known) = self.accounting.users.get(&user) else { continue };
            let mut row = (**known).clone();
            for key in &change.wckeys {
                let key = name(key)?;
                if row.wckeys.contains(&key) {
                    row.wckeys.retain(|known| *known != key);
                    row.wckey_ids.remove(&key);
                    if row.default_wckey == key {
                        row.default_wckey.clear();
                    }
                    let (kind, user) = (Kind::Wckey.into(), user.clone());
                    self.note(AccountingEffect { kind, name: key, user, ..AccountingEffect::default() })?;
                }
            }
            self.accounting.put_user(row);
        }
        Ok(())
    }
}
