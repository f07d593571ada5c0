//! Which limits hold for an owner, and for which groups.
//!
//! For each limit and resource, the first of these that sets it decides, also if a later one is stricter: the QOS of the
//! partition, the job's QOS (the other way round with `OverPartQOS`), the user's association, the accounts above it. A
//! `Grp` limit of an account counts all jobs below it, and every account has its own.

use muster_dialect::qos::QosFlag;
use muster_dialect::tres::TresName;
use muster_proto::durable::LimitKind as Kind;

use crate::accounting::{Association, Group, Limits, Owner, Qos, is_of_group, scaled};
use crate::policy::limit::LimitCheck;
use crate::policy::limit_reason::Level;

/// Which limits of a kind are meant.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Part {
    /// The kind has no resources.
    Number,
    /// Only that of nodes.
    Nodes,
    /// All except that of nodes.
    Others,
}

/// Limits in the order in which they are checked.
pub(super) type Steps = [(Kind, Part)];

/// One limit that holds.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct LimitInForce<'a> {
    pub(super) level: Level,
    pub(super) kind: Kind,
    pub(super) resource: Option<&'a TresName>,
    /// Whose jobs are counted.
    pub(crate) group: Group,
    /// With `LimitFactor` and `Relative` applied. Times are in seconds.
    pub(crate) limit: u64,
}

impl<'a> LimitCheck<'a> {
    /// Those of each QOS, then those of associations. None if limits are not enforced.
    pub(super) fn in_force(&self, owner: &Owner, of_qos: &Steps, of_associations: &Steps) -> Vec<LimitInForce<'a>> {
        let mut found = Vec::new();
        if self.enforce.limits {
            for qos in owner.qos(self.accounting).filter(|qos| !qos.limits.is_empty()) {
                self.add_of_qos(owner, qos, of_qos, &mut found);
            }
            self.add_of_associations(owner, of_associations, &mut found);
        }
        found.iter_mut().filter(|it| is_time(it.kind)).for_each(|it| it.limit = it.limit.saturating_mul(60));
        found
    }

    fn add_of_qos(&self, owner: &Owner, qos: &'a Qos, steps: &Steps, found: &mut Vec<LimitInForce<'a>>) {
        for &(kind, part) in steps {
            for (resource, limit) in limits_of(&qos.limits, kind, part) {
                if !is_set(found, kind, resource) {
                    let limit = match resource {
                        Some(name) if qos.has(QosFlag::Relative) => {
                            self.total(owner, qos, name).saturating_mul(limit.min(100)) / 100
                        }
                        _ => limit,
                    };
                    let group = self.group_of(owner, qos, kind);
                    found.push(LimitInForce { level: Level::Qos, kind, resource, group, limit });
                }
            }
        }
    }

    fn add_of_associations(&self, owner: &Owner, steps: &Steps, found: &mut Vec<LimitInForce<'a>>) {
        if !steps.iter().any(|(kind, _)| self.accounting.has_association_limit(*kind)) {
            return;
        }
        let Some(own) = owner.association(self.accounting) else { return };
        let lineage = self.accounting.lineage(own).filter(|it| !it.limits.is_empty());
        let (lineage, of_qos): (Vec<&Association>, _) = (lineage.map(|it| &**it).collect(), found.len());
        let factor = owner.qos(self.accounting).find_map(|qos| qos.row.limit_factor);
        for (&(kind, part), &association) in steps.iter().flat_map(|step| lineage.iter().map(move |it| (step, it))) {
            // Slurm 22.05.8 applies the factor to these two only.
            let factor = factor.filter(|_| matches!(kind, Kind::GrpTres | Kind::MaxTresPerJob));
            let (counted, before) = if is_of_group(kind) { (association, of_qos) } else { (&**own, found.len()) };
            let group = Group::Association(counted.row.association);
            for (resource, limit) in limits_of(&association.limits, kind, part) {
                if !is_set(&found[..before], kind, resource) {
                    let limit = factor.map_or(limit, |factor| scaled(limit, factor));
                    found.push(LimitInForce { level: Level::Association, kind, resource, group, limit });
                }
            }
        }
    }

    /// 100 % for a QOS with the flag `Relative`.
    fn total(&self, owner: &Owner, qos: &Qos, name: &TresName) -> u64 {
        let partition = self.inventory.partitions.get(&owner.partition).filter(|it| it.rules.qos == qos.row.name);
        partition.map_or(&self.inventory.total, |it| &it.total).amount(name)
    }

    fn group_of(&self, owner: &Owner, qos: &Qos, kind: Kind) -> Group {
        let id = qos.row.qos;
        match kind {
            Kind::MaxJobs
            | Kind::MaxJobsAccrue
            | Kind::MaxSubmitJobs
            | Kind::MaxTresPerUser
            | Kind::MaxTresRunMinsPerUser => Group::QosUser(id, owner.uid),
            Kind::MaxJobsPerAccount
            | Kind::MaxJobsAccruePerAccount
            | Kind::MaxSubmitJobsPerAccount
            | Kind::MaxTresPerAccount
            | Kind::MaxTresRunMinsPerAccount => {
                let account = self.accounting.association(&owner.account, "", "");
                Group::QosAccount(id, account.map_or(0, |it| it.row.association))
            }
            _ => Group::Qos(id),
        }
    }
}

fn is_set(found: &[LimitInForce], kind: Kind, resource: Option<&TresName>) -> bool {
    found.iter().any(|it| it.kind == kind && it.resource == resource)
}

/// Limits of these kinds are set in minutes.
pub(crate) fn is_time(kind: Kind) -> bool {
    matches!(
        kind,
        Kind::GrpTresMins
            | Kind::GrpTresRunMins
            | Kind::GrpWall
            | Kind::MaxTresMinsPerJob
            | Kind::MaxTresRunMinsPerAccount
            | Kind::MaxTresRunMinsPerUser
            | Kind::MaxWallPerJob
    )
}

fn limits_of(limits: &Limits, kind: Kind, part: Part) -> impl Iterator<Item = (Option<&TresName>, u64)> {
    let number = limits.number(kind).filter(|_| part == Part::Number).map(|limit| (None, limit));
    let tres = limits.tres(kind).filter(move |(name, _)| match part {
        Part::Number => false,
        Part::Nodes => **name == TresName::Node,
        Part::Others => **name != TresName::Node,
    });
    number.into_iter().chain(tres.map(|(name, limit)| (Some(name), limit)))
}
