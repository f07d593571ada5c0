//! Associations that a change of an account also concerns, because they inherit what it sets.

use std::cmp::Reverse;
use std::collections::BTreeMap;

use muster_proto::durable::{AssociationRow, AssociationSettings, LimitKind};

use super::draft::Draft;
use crate::accounting::is_of_group;
use crate::cluster::command_result::Refusal;

/// Settings that pass on to the members of an account, until one of them has its own.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) struct Legacy {
    /// Limits of jobs, times and priorities.
    numbers: Vec<LimitKind>,
    /// No member overrides it. That holds for limits of resources: members add their own ones, and inherit the others.
    reaches_all: bool,
    priority: bool,
    qos: bool,
    default_qos: bool,
}

impl Legacy {
    /// An account that moves comes under other limits of groups, which hold for everything below it.
    pub(super) fn of_move() -> Self {
        Self { reaches_all: true, ..Self::default() }
    }

    pub(super) fn of(settings: &AssociationSettings) -> Self {
        let passed_on = settings.limits.iter().filter(|limit| !is_of_group(limit.kind()));
        Self {
            reaches_all: passed_on.clone().any(|limit| !limit.tres.is_empty()),
            numbers: passed_on.filter(|limit| limit.tres.is_empty()).map(|limit| limit.kind()).collect(),
            priority: settings.priority.is_some(),
            qos: settings.qos.is_some(),
            default_qos: settings.default_qos.is_some(),
        }
    }

    /// Without what the member sets itself.
    fn after(&self, member: &AssociationRow) -> Self {
        let sets = |kind: &LimitKind| member.limits.iter().any(|limit| limit.kind() == *kind && limit.tres.is_empty());
        Self {
            numbers: self.numbers.iter().copied().filter(|kind| !sets(kind)).collect(),
            reaches_all: self.reaches_all,
            priority: self.priority && member.priority == 0,
            qos: self.qos && !member.qos.as_ref().is_some_and(|names| names.replace),
            default_qos: self.default_qos && member.default_qos.is_empty(),
        }
    }

    fn is_empty(&self) -> bool {
        self.numbers.is_empty() && !(self.reaches_all || self.priority || self.qos || self.default_qos)
    }
}

impl Draft<'_> {
    /// The users and accounts below an account for whom these settings of it hold.
    pub(super) fn heirs(&self, account: &str, legacy: Legacy) -> Vec<&AssociationRow> {
        let (mut heirs, mut next) = (Vec::new(), vec![(account.to_owned(), legacy)]);
        while let Some((account, legacy)) = next.pop() {
            if legacy.is_empty() {
                continue;
            }
            let users = self.accounting.members(&account).map(|it| &it.row).filter(|row| !row.user.is_empty());
            heirs.extend(users.filter(|row| !legacy.after(row).is_empty()));
            for below in self.accounting.accounts_below(&account) {
                let Some(own) = self.accounting.association(below, "", "") else { continue };
                let passed_on = legacy.after(&own.row);
                if !passed_on.is_empty() {
                    heirs.push(&own.row);
                }
                next.push((below.to_owned(), passed_on));
            }
        }
        heirs
    }

    /// Notes associations by id, each account before what is below it, the newest first. They are shown as they were.
    pub(super) fn note_associations(&mut self, rows: BTreeMap<u32, AssociationRow>) -> Result<(), Refusal> {
        let path = |id: &u32| {
            let own = self.accounting.associations.get(id);
            let lineage = own.into_iter().flat_map(|own| self.accounting.lineage(own));
            let mut path: Vec<Reverse<u32>> = lineage.map(|it| Reverse(it.row.association)).collect();
            path.reverse();
            path
        };
        let mut rows: Vec<_> = rows.into_iter().map(|(id, row)| (path(&id), row)).collect();
        rows.sort_by(|one, other| one.0.cmp(&other.0));
        rows.iter().try_for_each(|(_, row)| self.note_association(row))
    }
}
