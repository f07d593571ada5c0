//! What is in use of each limit, for `scontrol show assoc_mgr`.

use std::collections::BTreeMap;

use muster_dialect::tres::TresName;
use muster_proto::durable::{AssociationRow, Limit, LimitKind};
use muster_proto::wire::LimitUse;

use super::{Accounting, Group, Loads, Usages};

/// The parts of the state that limits are compared with.
pub struct InUse<'a> {
    pub accounting: &'a Accounting,
    pub loads: &'a Loads,
    pub usages: &'a Usages,
    /// The resources that are listed.
    pub tres: &'a [TresName],
    /// Seconds since the epoch.
    pub now_s: u64,
}

impl InUse<'_> {
    /// Of each of these associations and of each group of a QOS, if it has jobs or usage.
    pub fn list<'r>(&self, associations: impl Iterator<Item = &'r AssociationRow>) -> Vec<LimitUse> {
        let of_group = |(group, names): (Group, LimitUse)| LimitUse {
            used: self.used(group),
            raw_usage: self.usages.get(group).tres.billing,
            ..names
        };
        self.groups(associations).into_iter().map(of_group).filter(|it| !it.used.is_empty()).collect()
    }

    fn groups<'r>(&self, associations: impl Iterator<Item = &'r AssociationRow>) -> BTreeMap<Group, LimitUse> {
        let mut groups = BTreeMap::new();
        for row in associations {
            let (association, account, user) = (row.association, row.account.clone(), row.user.clone());
            groups.insert(
                Group::Association(association),
                LimitUse { association, account, user, ..LimitUse::default() },
            );
        }
        let of_qos = |name: &str| LimitUse { qos: name.to_owned(), ..LimitUse::default() };
        groups.extend(self.accounting.qos.values().map(|qos| (Group::Qos(qos.row.qos), of_qos(&qos.row.name))));
        for owner in self.loads.owners() {
            let account = self.accounting.association(&owner.account, "", "").map_or(0, |it| it.row.association);
            for qos in owner.qos(self.accounting).map(|qos| &qos.row) {
                let of_user = LimitUse { user: owner.user.clone(), uid: owner.uid, ..of_qos(&qos.name) };
                groups.insert(Group::QosUser(qos.qos, owner.uid), of_user);
                let of_account = LimitUse { account: owner.account.clone(), ..of_qos(&qos.name) };
                groups.insert(Group::QosAccount(qos.qos, account), of_account);
            }
        }
        groups
    }

    fn used(&self, group: Group) -> Vec<Limit> {
        let (load, usage) = (self.loads.get(group), self.usages.get(group));
        let numbers = [
            (LimitKind::GrpJobs, load.jobs),
            (LimitKind::GrpJobsAccrue, load.accruing),
            (LimitKind::GrpSubmitJobs, load.submitted),
            (LimitKind::GrpWall, usage.wall_s),
        ];
        let mut used = Vec::from(numbers.map(|(kind, value)| Limit { kind: kind.into(), tres: String::new(), value }));
        used.retain(|it| it.value != 0);
        let remaining = load.remaining(self.now_s);
        for name in self.tres {
            let amounts = [
                (LimitKind::GrpTres, if *name == TresName::Node { load.nodes() } else { load.tres.amount(name) }),
                (LimitKind::GrpTresMins, usage.tres.amount(name) / 60),
                (LimitKind::GrpTresRunMins, remaining.amount(name) / 60),
            ];
            let amounts = amounts.into_iter().filter(|(_, value)| *value != 0);
            used.extend(amounts.map(|(kind, value)| Limit { kind: kind.into(), tres: name.to_string(), value }));
        }
        used
    }
}
