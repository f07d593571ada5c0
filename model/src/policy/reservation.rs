//! Reservations: who may use them, and what other jobs must leave to them.
//!
//! A reservation keeps nodes, cores, devices or licenses for its jobs. Jobs outside of it may use them only if their time limits
//! end before it begins. Its own jobs run on its nodes only, unless it has the flag FLEX or ANY_NODES.

use std::collections::BTreeMap;
use std::ops::Range;
use std::sync::Arc;

use muster_proto::durable::{AccessList, ReservationFlag, ReservationRow, ReservedDevices};

use crate::accounting::Accounting;
use crate::config::Partition;
use crate::inventory::Inventory;
use crate::policy::partition::time_limit_s;
use crate::resources::licenses::{Licenses, parse};
use crate::resources::{GresKind, JobClass};

/// One reservation.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Reservation {
    /// The stored row.
    pub row: ReservationRow,
    /// Licenses that it keeps.
    pub licenses: Licenses,
}

impl Reservation {
    /// From its row.
    pub fn new(row: ReservationRow) -> Self {
        Self { licenses: parse(&row.licenses).unwrap_or_default(), row }
    }

    /// Whether it has a flag.
    pub fn has(&self, flag: ReservationFlag) -> bool {
        has_flag(&self.row, flag)
    }

    /// When it holds, ms. TIME_FLOAT: as seen at `now_ms`.
    pub fn window(&self, now_ms: u64) -> Range<u64> {
        window(&self.row, now_ms)
    }

    /// Whether it holds now.
    pub fn is_active(&self, now_ms: u64) -> bool {
        self.window(now_ms).contains(&now_ms)
    }

    /// Whether its jobs run only on its nodes, and only while it holds.
    pub fn confines(&self) -> bool {
        !self.has(ReservationFlag::Flex) && !self.has(ReservationFlag::AnyNodes)
    }

    /// Whether its jobs may start now.
    pub fn is_open(&self, now_ms: u64) -> bool {
        self.has(ReservationFlag::Flex) || self.is_active(now_ms)
    }

    /// Cores that it has on a node; `u32::MAX`: the whole node; `None`: it does not have the node.
    pub fn cores_on(&self, node: u32) -> Option<u32> {
        // At a site with many reservations, most lie wholly before or after a given node.
        if node < self.row.nodes.first()?.node || self.row.nodes.last()?.node < node {
            return None;
        }
        let at = self.row.nodes.binary_search_by_key(&node, |part| part.node).ok()?;
        Some(if self.row.nodes[at].cores == 0 { u32::MAX } else { self.row.nodes[at].cores })
    }

    /// The devices that it has on a node. It has all others too if it has the whole node.
    pub fn devices_on(&self, node: u32) -> impl Iterator<Item = (GresKind, u32)> {
        let all = &self.row.devices;
        let from = all.partition_point(|it| it.node < node);
        let counted = |it: &ReservedDevices| (GresKind { name: it.name.clone(), kind: it.r#type.clone() }, it.count);
        all[from..].iter().take_while(move |it| it.node == node).map(counted)
    }

    /// How many devices of a kind it has on a node; `u32::MAX`: the whole node.
    pub fn count_on(&self, node: u32, kind: &GresKind) -> Option<u32> {
        let whole = self.cores_on(node).filter(|cores| *cores == u32::MAX);
        whole.or_else(|| self.devices_on(node).find(|(of, _)| of == kind).map(|(_, count)| count))
    }

    /// Whether jobs of this class may use it. Those of root and `SlurmUser` always may.
    pub fn admits(&self, class: &JobClass, accounting: &Accounting, inventory: &Inventory) -> bool {
        is_of_administrator(class, inventory) || self.lists(class, accounting)
    }

    /// Whether the owner of such jobs may use it now, and could not after this change.
    pub(crate) fn shuts_out(
        &self,
        after: &Self,
        class: &JobClass,
        accounting: &Accounting,
        inventory: &Inventory,
    ) -> bool {
        !is_of_administrator(class, inventory)
            && self.admits_owner(class, accounting)
            && !after.admits_owner(class, accounting)
    }

    /// Whether a job that starts at `now_ms` has the time for it. The end of a reservation ends its jobs, so a magnetic one
    /// draws only a job whose time limit ends before that.
    pub fn has_time_for(&self, class: &JobClass, rules: &Partition, now_ms: u64) -> bool {
        let longest_ms = u64::from(time_limit_s(class, rules).max(class.time_max_s)) * 1_000;
        !class.reservation.is_empty()
            || self.has(ReservationFlag::Flex)
            || now_ms.saturating_add(longest_ms) <= self.window(now_ms).end
    }

    /// Their owner, their QOS and each of their partitions must match.
    fn lists(&self, class: &JobClass, accounting: &Accounting) -> bool {
        self.admits_owner(class, accounting)
            && lets_in(self.row.qos.as_ref(), &class.qos)
            && class.partitions.iter().all(|name| lets_in(self.row.allowed_partitions.as_ref(), name))
    }

    /// Whether it is made for the owner of such jobs. One that names only QOS or partitions is made for nobody.
    pub fn is_for(&self, class: &JobClass, accounting: &Accounting) -> bool {
        names_owners(&self.row) && self.admits_owner(class, accounting)
    }

    /// Users or groups, and accounts, must match. An account stands for those below it too.
    fn admits_owner(&self, class: &JobClass, accounting: &Accounting) -> bool {
        let row = &self.row;
        let is_user = row.users.iter().any(|user| user.uid == class.user);
        let is_member = row.groups.iter().any(|group| class.groups.contains(group));
        let has_account =
            row.accounts.iter().any(|name| *name == class.account || accounting.is_within(&class.account, name));
        (row.users.is_empty() || is_user != row.excludes_users)
            && (row.groups.is_empty() || is_member)
            && (row.accounts.is_empty() || has_account != row.excludes_accounts)
    }

    /// Whether it keeps its part of a node from jobs of `other`, which has the node too; `None`: from all others.
    pub fn keeps_out(&self, other: Option<&Self>) -> bool {
        other.is_none_or(|other| self.rank() > other.rank())
    }

    /// Of two that have the same node, the higher one gets it. Equal ones share it.
    fn rank(&self) -> u8 {
        match () {
            () if self.has(ReservationFlag::Maint) => 2,
            () if self.has(ReservationFlag::Overlap) => 1,
            () => 0,
        }
    }
}

fn is_of_administrator(class: &JobClass, inventory: &Inventory) -> bool {
    class.user == 0 || class.user_name == inventory.slurm_user
}

/// Whether a reservation names users, groups or accounts.
pub fn names_owners(row: &ReservationRow) -> bool {
    !(row.users.is_empty() && row.groups.is_empty() && row.accounts.is_empty())
}

fn lets_in(list: Option<&AccessList>, name: &str) -> bool {
    list.is_none_or(|list| list.names.iter().any(|it| it == name) != list.excludes)
}

/// Flags that repeat a reservation.
pub const REPEATING: [ReservationFlag; 5] = [
    ReservationFlag::Hourly,
    ReservationFlag::Daily,
    ReservationFlag::Weekday,
    ReservationFlag::Weekend,
    ReservationFlag::Weekly,
];

/// How a reservation repeats; `None`: it happens once.
pub fn repetition(row: &ReservationRow) -> Option<ReservationFlag> {
    REPEATING.into_iter().find(|flag| has_flag(row, *flag))
}

/// Whether a row has a flag.
pub fn has_flag(row: &ReservationRow, flag: ReservationFlag) -> bool {
    row.flags.contains(&flag.into())
}

/// See [`Reservation::window`].
pub fn window(row: &ReservationRow, now_ms: u64) -> Range<u64> {
    if !has_flag(row, ReservationFlag::TimeFloat) {
        return row.start_ms..row.end_ms;
    }
    let start_ms = now_ms.saturating_add(row.start_ms);
    start_ms..if row.end_ms == 0 { start_ms.saturating_add(row.length_ms) } else { row.end_ms }
}

/// All reservations, by name.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Reservations(pub BTreeMap<String, Arc<Reservation>>);

impl Reservations {
    /// By name.
    pub fn iter(&self) -> impl Iterator<Item = &Arc<Reservation>> {
        self.0.values()
    }

    /// One reservation.
    pub fn get(&self, name: &str) -> Option<&Arc<Reservation>> {
        self.0.get(name)
    }

    /// One reservation by its id.
    pub fn by_id(&self, id: u32) -> Option<&Arc<Reservation>> {
        self.iter().find(|reservation| reservation.row.id == id)
    }

    /// What jobs of this class may use, in the order in which it is tried: the reservations that they name, else
    /// magnetic ones and then none.
    pub fn choices(
        &self,
        class: &JobClass,
        accounting: &Accounting,
        inventory: &Inventory,
    ) -> Vec<Option<&Arc<Reservation>>> {
        let admits = |reservation: &&Arc<Reservation>| reservation.admits(class, accounting, inventory);
        if !class.reservation.is_empty() {
            let named = class.reservation.split(',').filter_map(|name| self.get(name));
            return named.filter(admits).map(Some).collect();
        }
        let magnetic = self.iter().filter(|reservation| reservation.has(ReservationFlag::Magnetic)).filter(admits);
        magnetic.map(Some).chain([None]).collect()
    }
}

impl Reservations {
    /// The reservations of both that the other one does not share.
    pub(crate) fn changed_since<'a>(&'a self, old: &'a Self) -> impl Iterator<Item = &'a Arc<Reservation>> {
        let only_in = |own: &'a Self, other: &'a Self| {
            own.iter().filter(|it| other.get(&it.row.name).is_none_or(|same| !Arc::ptr_eq(it, same)))
        };
        only_in(self, old).chain(only_in(old, self))
    }

    /// Whether jobs that wait may use the same reservations in `other`, in the same way.
    pub fn admits_as(&self, other: &Self) -> bool {
        fn access(it: &Reservation) -> impl PartialEq {
            let row = &it.row;
            let who = (row.users.clone(), row.excludes_users, row.groups.clone());
            let lists = (row.qos.clone(), row.allowed_partitions.clone());
            (row.id, who, lists, row.accounts.clone(), row.excludes_accounts, it.confines(), is_magnetic(it))
        }
        fn is_magnetic(it: &Reservation) -> bool {
            it.has(ReservationFlag::Magnetic)
        }
        let as_in = |it: &Arc<Reservation>, other: &Self| match other.get(&it.row.name) {
            Some(same) => access(it) == access(same),
            None => !is_magnetic(it),
        };
        self.iter().all(|it| as_in(it, other)) && other.iter().all(|it| as_in(it, self))
    }
}

#[cfg(test)]
pub(crate) mod tests {
    use muster_proto::durable::{ReservationUser, ReservedNode};

    use super::*;

    pub(crate) fn reservation(id: u32, cores: u32, flags: &[ReservationFlag]) -> Reservation {
        Reservation::new(ReservationRow {
            id,
            name: format!("r{id}"),
            start_ms: 100_000,
            end_ms: 200_000,
            nodes: vec![ReservedNode { node: 1, cores }],
            flags: flags.iter().map(|flag| (*flag).into()).collect(),
            ..ReservationRow::default()
        })
    }

    #[test]
    fn users_and_accounts_must_both_match_and_a_minus_excludes() {
        let user = |uid| ReservationUser { uid, name: String::new() };
        let class = |user, account: &str| JobClass { user, account: account.into(), ..JobClass::default() };
        let admits = |it: &Reservation, class: &JobClass| it.lists(class, &Accounting::default());
        let mut one = reservation(1, 0, &[]);
        one.row.users = vec![user(7)];
        one.row.accounts = vec!["pa".into()];
        assert!(admits(&one, &class(7, "pa")) && !admits(&one, &class(0, "")));
        assert!(!admits(&one, &class(7, "pb")) && !admits(&one, &class(8, "pa")));
        one.row.excludes_users = true;
        assert!(!admits(&one, &class(7, "pa")) && admits(&one, &class(8, "pa")));
        one.row.groups = vec!["bio".into()];
        assert!(!admits(&one, &class(8, "pa")));
        assert!(admits(&one, &JobClass { groups: vec!["bio".into()], ..class(8, "pa") }));
    }

    #[test]
    fn a_floating_reservation_stays_ahead() {
        let mut floating = reservation(1, 0, &[ReservationFlag::TimeFloat]);
        (floating.row.start_ms, floating.row.end_ms, floating.row.length_ms) = (60_000, 0, 600_000);
        assert_eq!(floating.window(5_000_000), 5_060_000..5_660_000);
        floating.row.end_ms = 5_100_000;
        assert_eq!(floating.window(5_000_000), 5_060_000..5_100_000);
    }
}
