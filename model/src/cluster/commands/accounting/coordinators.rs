//! What a coordinator may not set: the limits and the QOS that an operator has given an account bind its coordinators too.

use std::sync::Arc;

use muster_dialect::errno;
use muster_proto::durable::{AdminLevel, AssociationRow, AssociationSettings, Limit, LimitKind};

use super::draft::Draft;
use crate::accounting::{Association, is_of_group};
use crate::cluster::command_result::Refusal;

impl Draft<'_> {
    /// `row` is the association with these settings. As in Slurm, a new association may have any limits.
    pub(super) fn check_coordinator(
        &self,
        row: &AssociationRow,
        settings: &AssociationSettings,
    ) -> Result<(), Refusal> {
        if self.level() >= AdminLevel::Operator {
            return Ok(());
        }
        let mut given = settings.qos.iter().flat_map(|change| &change.add);
        if !given.all(|qos| self.is_within_reach(row, qos)) {
            return Err(errno::ESLURM_ACCESS_DENIED.into());
        }
        let Some(before) = self.accounting.associations.get(&row.association) else { return Ok(()) };
        if self.raises_a_limit(before, row) || self.raises_priority(before, row) {
            return Err(errno::ESLURM_COORD_NO_INCREASE_JOB_LIMIT.into());
        }
        Ok(())
    }

    /// Whether the association has the QOS already, or an account above it has, which the coordinator manages.
    fn is_within_reach(&self, row: &AssociationRow, qos: &str) -> bool {
        let accounting = &self.accounting;
        let own = accounting.associations.get(&row.association);
        let account = if row.user.is_empty() { &row.parent } else { &row.account };
        let above = accounting.association(account, "", "").into_iter().flat_map(|it| accounting.lineage(it));
        let managed = above.filter(|it| accounting.is_coordinator(&self.origin.user_name, &it.row.account));
        own.into_iter().chain(managed).any(|it| accounting.allows_qos(it, qos))
    }

    /// Whether a limit of the association would be higher than it is. As in Slurm, one that it does not inherit may be removed.
    fn raises_a_limit(&self, before: &Arc<Association>, row: &AssociationRow) -> bool {
        let inherited = |limit: &Limit| {
            let mut above = self.accounting.lineage(before).skip(1).filter(|_| !is_of_group(limit.kind()));
            above.find_map(|it| value_in(&it.row, limit))
        };
        let is_raised = |limit: &Limit| {
            let in_force = |row| value_in(row, limit).or_else(|| inherited(limit));
            in_force(row).zip(in_force(&before.row)).is_some_and(|(new, old)| new > old)
        };
        let limits = row.limits.iter().chain(&before.row.limits);
        limits.filter(|limit| limit.kind() != LimitKind::MinPrioThreshold).any(is_raised)
    }

    /// An association without a priority has 0, and inherits one.
    fn raises_priority(&self, before: &Arc<Association>, row: &AssociationRow) -> bool {
        let present = self.accounting.lineage(before).map(|it| it.row.priority).find(|priority| *priority != 0);
        present.is_some_and(|present| row.priority > present)
    }
}

/// The value that the row has for a limit of the same kind and resource.
fn value_in(row: &AssociationRow, limit: &Limit) -> Option<u64> {
    row.limits.iter().find(|own| own.kind == limit.kind && own.tres == limit.tres).map(|own| own.value)
}
