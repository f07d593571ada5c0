//! Who a job is counted for.

use std::sync::Arc;

use muster_dialect::qos::QosFlag;

use crate::accounting::{Accounting, Association, Qos};
use crate::resources::JobClass;

/// Whose job it is, and where it runs. Jobs with the same owner count for the same groups.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub struct Owner {
    /// The user's uid.
    pub uid: u32,
    /// The user's name.
    pub user: String,
    /// Its account.
    pub account: String,
    /// Its QOS.
    pub qos: String,
    /// Its partition.
    pub partition: String,
}

/// Jobs that a limit counts together.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Group {
    /// An association, with everything below it.
    Association(u32),
    /// All jobs of a QOS.
    Qos(u32),
    /// Jobs of a QOS and one user, by uid.
    QosUser(u32, u32),
    /// Jobs of a QOS and one account, by the account's association.
    QosAccount(u32, u32),
}

impl Accounting {
    /// The QOS of a job and that of its partition. The first one decides where both have a setting.
    pub(crate) fn qos_in_force<'a>(
        &'a self,
        qos: &str,
        partition: &str,
    ) -> impl Iterator<Item = &'a Arc<Qos>> + use<'a> {
        let partition = self.partition_qos.get(partition).and_then(|name| self.qos.get(name));
        let own = self.qos.get(qos);
        let own_first = own.is_some_and(|qos| qos.has(QosFlag::OverPartQOS));
        let (first, second) = if own_first { (own, partition) } else { (partition, own) };
        first.into_iter().chain(second.filter(|qos| first.is_none_or(|first| !Arc::ptr_eq(first, qos))))
    }
}

impl Owner {
    /// Of the jobs of a class, in one of its partitions.
    pub fn of(class: &JobClass, partition: &str) -> Self {
        Self {
            uid: class.user,
            user: class.user_name.clone(),
            account: class.account.clone(),
            qos: class.qos.clone(),
            partition: partition.to_owned(),
        }
    }

    /// The QOS whose limits hold, the first one first.
    pub fn qos<'a>(&self, accounting: &'a Accounting) -> impl Iterator<Item = &'a Arc<Qos>> + use<'a> {
        accounting.qos_in_force(&self.qos, &self.partition)
    }

    /// The association of its jobs.
    pub fn association<'a>(&self, accounting: &'a Accounting) -> Option<&'a Arc<Association>> {
        accounting.association_of(&self.user, &self.account, &self.partition)
    }

    /// Everything that its jobs count for.
    pub fn groups(&self, accounting: &Accounting) -> Vec<Group> {
        let account = accounting.association(&self.account, "", "").map_or(0, |it| it.row.association);
        let lineage = self.association(accounting).into_iter().flat_map(|own| accounting.lineage(own));
        let of_qos = |qos: &Arc<Qos>| {
            let id = qos.row.qos;
            [Group::Qos(id), Group::QosUser(id, self.uid), Group::QosAccount(id, account)]
        };
        let lineage = lineage.map(|association| Group::Association(association.row.association));
        lineage.chain(self.qos(accounting).flat_map(of_qos)).collect()
    }
}
