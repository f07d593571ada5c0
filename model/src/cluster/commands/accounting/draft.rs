//! A copy of the accounts that a command changes.

use std::collections::BTreeSet;

use muster_dialect::errno;
use muster_proto::durable::accounting_change::Change;
use muster_proto::durable::accounting_effect::Kind;
use muster_proto::durable::{
    AccountingChange, AccountingEffect, AdminLevel, Answer, AssociationRow, ChangeAccounting, Origin, PastJob,
    job_amendment::Field,
};

use crate::accounting::{Accounting, Group};
use crate::cluster::bounds;
use crate::cluster::command_result::{CommandResult, Refusal, done, is_admin};
use crate::cluster::tables::changes::Event;
use crate::cluster::tables::cluster::Cluster;

/// Accounts, users, associations and QOS that one command may change. `sacctmgr load` sends several commands.
pub const EFFECTS_MAX: usize = 10_000;

/// What a draft is made for.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Purpose {
    Apply,
    /// Nothing of a plan is stored. So it can refuse more and name more than apply does.
    Plan,
}

/// See the module.
pub(super) struct Draft<'a> {
    pub(super) cluster: &'a Cluster,
    pub(super) origin: &'a Origin,
    pub(super) accounting: Accounting,
    pub(super) next_association: u32,
    pub(super) next_qos: u32,
    pub(super) last_wckey: u32,
    pub(super) amendments: Vec<(PastJob, Field)>,
    pub(super) effects: Vec<AccountingEffect>,
    /// Whose past usage is forgotten.
    pub(super) resets: Vec<Group>,
    pub(super) purpose: Purpose,
    /// The effects that only a plan has. They do not count towards [`EFFECTS_MAX`].
    pub(super) plan_only_effects: usize,
    /// The associations that must be allowed their default QOS after the command.
    pub(super) qos_to_check: BTreeSet<u32>,
}

impl Cluster {
    pub(crate) fn change_accounting(&mut self, origin: &Origin, command: &ChangeAccounting) -> CommandResult {
        let draft = Draft::of(self, origin, command, Purpose::Apply)?;
        let (records, count, now_ms) = (draft.records(), draft.effects.len(), self.now_ms());
        let Draft { accounting, next_association, next_qos, last_wckey, resets, amendments, .. } = draft;
        (self.meta.next_association, self.meta.next_qos, self.meta.last_wckey) =
            (next_association, next_qos, last_wckey);
        records.into_iter().for_each(|(series, about)| _ = self.add_record(series, about, now_ms, now_ms));
        amendments.iter().for_each(|(job, field)| self.write_amendment(*job, field));
        // New accounts make the scheduler compute priorities again.
        if !command.changes.iter().all(|it| matches!(it.change, Some(Change::ModifyJobs(_)))) {
            self.replace_accounting(accounting);
        }
        resets.into_iter().for_each(|group| self.reset_usage(group));
        self.events.push(Event::ScheduleAgain);
        Ok(Answer { count: count as u32, ..done() })
    }

    /// What the command would do now, or why it would be refused.
    pub fn plan_accounting(
        &self,
        origin: &Origin,
        command: &ChangeAccounting,
    ) -> Result<Vec<AccountingEffect>, Answer> {
        Draft::of(self, origin, command, Purpose::Plan).map(|draft| draft.effects).map_err(Answer::from)
    }
}

impl<'a> Draft<'a> {
    fn of(
        cluster: &'a Cluster,
        origin: &'a Origin,
        command: &ChangeAccounting,
        purpose: Purpose,
    ) -> Result<Self, Refusal> {
        bounds::check(bounds::ACCOUNTING, command)?;
        // Other users change their own defaults, which is one change. More of them would only cost time.
        let manages =
            level(cluster, origin) != AdminLevel::None || cluster.accounting.is_any_coordinator(&origin.user_name);
        if !manages && command.changes.len() > 1 {
            return Err(errno::ESLURM_ACCESS_DENIED.into());
        }
        let mut draft = Draft {
            accounting: (*cluster.accounting).clone(),
            next_association: cluster.meta.next_association,
            next_qos: cluster.meta.next_qos,
            last_wckey: cluster.meta.last_wckey,
            amendments: Vec::new(),
            effects: Vec::new(),
            resets: Vec::new(),
            purpose,
            plan_only_effects: 0,
            qos_to_check: BTreeSet::new(),
            cluster,
            origin,
        };
        command.changes.iter().try_for_each(|change| draft.carry_out(change))?;
        let associations = &draft.accounting.associations;
        draft.check_default_qos(draft.qos_to_check.iter().filter_map(|id| associations.get(id)))?;
        Ok(draft)
    }

    fn carry_out(&mut self, change: &AccountingChange) -> Result<(), Refusal> {
        match &change.change {
            None => Err(errno::ESLURM_NOT_SUPPORTED.into()),
            Some(Change::AddAccounts(change)) => self.add_accounts(change),
            Some(Change::AddUsers(change)) => self.add_users(change),
            Some(Change::AddQos(change)) => self.add_qos(change),
            Some(Change::ModifyAccounts(change)) => self.modify_accounts(change),
            Some(Change::ModifyUsers(change)) => self.modify_users(change),
            Some(Change::ModifyQos(change)) => self.modify_qos(change),
            Some(Change::DeleteAccounts(filter)) => self.delete_accounts(filter),
            Some(Change::DeleteUsers(filter)) => self.delete_users(filter),
            Some(Change::DeleteQos(names)) => self.delete_qos(names),
            Some(Change::AddCoordinators(change)) => self.change_coordinators(change, true),
            Some(Change::DeleteCoordinators(change)) => self.change_coordinators(change, false),
            Some(Change::DeleteWckeys(change)) => self.delete_wckeys(change),
            Some(Change::ModifyJobs(change)) => self.modify_jobs(change),
            Some(Change::ChangeResources(change)) => self.change_resources(change),
        }
    }

    /// Notes what was changed.
    pub(super) fn note(&mut self, effect: AccountingEffect) -> Result<(), Refusal> {
        if self.effects.len() == EFFECTS_MAX + self.plan_only_effects {
            let why = format!("more than {EFFECTS_MAX} changes at once: name fewer accounts or users");
            return Err(Refusal::new(errno::ESLURM_NOT_SUPPORTED, why));
        }
        self.effects.push(effect);
        Ok(())
    }

    pub(super) fn note_name(&mut self, kind: Kind, name: &str) -> Result<(), Refusal> {
        self.note(AccountingEffect { kind: kind.into(), name: name.to_owned(), ..AccountingEffect::default() })
    }

    pub(super) fn note_association(&mut self, row: &AssociationRow) -> Result<(), Refusal> {
        self.note(AccountingEffect {
            kind: Kind::Association.into(),
            account: row.account.clone(),
            user: row.user.clone(),
            partition: row.partition.clone(),
            parent: row.parent.clone(),
            ..AccountingEffect::default()
        })
    }

    /// The rights of the user who asks.
    pub(super) fn level(&self) -> AdminLevel {
        level(self.cluster, self.origin)
    }

    /// For licenses and QOS.
    pub(super) fn require_administrator(&self) -> Result<(), Refusal> {
        if self.level() >= AdminLevel::Administrator { Ok(()) } else { Err(errno::ESLURM_ACCESS_DENIED.into()) }
    }

    /// For what concerns the whole site.
    pub(super) fn require_operator(&self) -> Result<(), Refusal> {
        if self.level() >= AdminLevel::Operator { Ok(()) } else { Err(errno::ESLURM_ACCESS_DENIED.into()) }
    }

    /// For an account, its users, and everything below it. The rights are those before the command.
    pub(super) fn require_coordinator(&self, account: &str) -> Result<(), Refusal> {
        let accounting = &self.cluster.accounting;
        match accounting.is_coordinator(&self.origin.user_name, account) {
            true => Ok(()),
            false => self.require_operator(),
        }
    }

    /// For the account itself: the coordinators of the accounts above it set its limits.
    pub(super) fn require_coordinator_above(&self, account: &str) -> Result<(), Refusal> {
        match self.cluster.accounting.association(account, "", "") {
            Some(own) if !own.row.parent.is_empty() => self.require_coordinator(&own.row.parent),
            _ => self.require_operator(),
        }
    }

    pub(super) fn mint_association(&mut self) -> u32 {
        self.next_association += 1;
        self.next_association - 1
    }
}

fn level(cluster: &Cluster, origin: &Origin) -> AdminLevel {
    if is_admin(origin) { AdminLevel::Administrator } else { cluster.accounting.admin_level(&origin.user_name) }
}
