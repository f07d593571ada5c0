//! Which classes of jobs an administrative change concerns. The scheduler finds the places of only these again.

use std::collections::BTreeSet;
use std::sync::Arc;

use muster_proto::durable::ReservationFlag;

use crate::accounting::{AccountPriorities, Accounting};
use crate::inventory::InventoryDifference;
use crate::policy::reservation::{Reservation, Reservations};
use crate::resources::JobClass;

/// See the module.
#[derive(Debug, Default, PartialEq)]
pub(super) struct Difference {
    pub(super) inventory: InventoryDifference,
    /// It concerns every class.
    pub(super) is_general: bool,
    reservations: bool,
    /// These are new or gone, or have another priority or place in the tree.
    qos: BTreeSet<String>,
    accounts: BTreeSet<String>,
    users: BTreeSet<String>,
}

impl Difference {
    pub(super) fn add_reservations(&mut self, new: &Arc<Reservations>, old: &Arc<Reservations>) {
        if Arc::ptr_eq(new, old) {
            return;
        }
        let is_magnetic = |it: &Arc<Reservation>| it.has(ReservationFlag::Magnetic);
        self.reservations = true;
        self.is_general |= new.changed_since(old).any(is_magnetic) && !new.admits_as(old);
    }

    pub(super) fn add_accounts(&mut self, new: &AccountPriorities, old: &AccountPriorities) {
        self.is_general |= (new.qos_max, new.association_max) != (old.qos_max, old.association_max);
        let (new, old) = (&new.accounting, &old.accounting);
        let qos = new.qos.changes(&old.qos).into_iter().filter(|row| row.alters(|it| it.row.priority));
        self.qos.extend(qos.map(|row| row.key.clone()));
        let associations = new.associations.changes(&old.associations);
        let altered = associations.iter().filter(|row| row.alters(|it| (it.place(), it.row.priority)));
        for row in altered.flat_map(|row| row.rows()).map(|it| &it.row) {
            match row.user.is_empty() {
                true => self.accounts.insert(row.account.clone()),
                false => self.users.insert(row.user.clone()),
            };
        }
    }

    pub(super) fn is_empty(&self) -> bool {
        *self == Self::default()
    }

    /// Whether jobs of the class may have other places or priorities now.
    pub(super) fn concerns(&self, class: &JobClass, accounting: &Accounting) -> bool {
        let (request, inventory) = (&class.request, &self.inventory);
        let chooses_nodes = || !request.features.is_empty() || !request.options().extra_constraint.is_empty();
        self.is_general
            || inventory.nodes
            || inventory.ranks
            || (inventory.features && chooses_nodes())
            || class.partitions.iter().any(|name| inventory.partitions.contains(name))
            || (self.reservations && !class.reservation.is_empty())
            || self.qos.contains(&class.qos)
            || self.users.contains(&class.user_name)
            || self.concerns_account(&class.account, accounting)
    }

    fn concerns_account(&self, account: &str, accounting: &Accounting) -> bool {
        if self.accounts.is_empty() {
            return false;
        }
        let mut lineage = accounting.association(account, "", "").into_iter().flat_map(|own| accounting.lineage(own));
        self.accounts.contains(account) || lineage.any(|it| self.accounts.contains(&it.row.account))
    }
}
