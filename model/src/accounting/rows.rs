//! The rows, and how they belong together.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use muster_dialect::qos::QosFlag;
use muster_proto::durable::{
    AccountRow, AdminLevel, AssociationRow, LimitKind, NameChanges, QosRow, ResourceRow, UserRow,
};

use crate::accounting::association_index::AssociationIndex;
use crate::accounting::limits::Limits;
use crate::accounting::{Group, RowMap};

/// The account above all others, and its user.
pub const ROOT: &str = "root";
/// The QOS that every site has.
pub const NORMAL_QOS: &str = "normal";

/// An association, with its limits in a form that is quick to check.
#[derive(Clone, Debug, PartialEq)]
pub struct Association {
    /// As stored.
    pub row: AssociationRow,
    /// Those that it sets itself.
    pub limits: Limits,
}

impl Association {
    /// Where it is in the tree: account, user, partition and parent.
    pub(crate) fn place(&self) -> [&str; 4] {
        [&self.row.account, &self.row.user, &self.row.partition, &self.row.parent]
    }
}

/// A QOS, with its limits in a form that is quick to check.
#[derive(Clone, Debug, PartialEq)]
pub struct Qos {
    /// As stored.
    pub row: QosRow,
    /// Its limits.
    pub limits: Limits,
    flags: Vec<QosFlag>,
}

impl Qos {
    /// Whether it has a flag.
    pub fn has(&self, flag: QosFlag) -> bool {
        self.flags.contains(&flag)
    }
}

/// An association of an account: (user, partition, id). User and partition may be empty.
type Member = (String, String, u32);

/// See the module. A command changes a copy, which then takes the place of the original.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Accounting {
    /// By name.
    pub accounts: RowMap<String, AccountRow>,
    /// By name.
    pub users: RowMap<String, UserRow>,
    /// By id.
    pub associations: RowMap<u32, Association>,
    /// By name.
    pub qos: RowMap<String, Qos>,
    /// Licenses of servers, by `name@server`.
    pub resources: RowMap<String, ResourceRow>,
    /// The QOS of each partition that has one, by partition. From the configuration, never stored.
    pub partition_qos: BTreeMap<String, String>,
    /// By account, sorted. Copies share those that do not change.
    members: Arc<BTreeMap<String, Arc<Vec<Member>>>>,
    index: AssociationIndex,
    /// Associations whose past usage is limited.
    metered: BTreeSet<u32>,
    /// The number of limits of each kind that associations set.
    kinds: BTreeMap<LimitKind, u32>,
    /// The number of associations with each priority.
    priorities: BTreeMap<u32, u32>,
    /// Accounts directly below an account.
    below: Arc<BTreeMap<String, BTreeSet<String>>>,
}

impl Accounting {
    /// Adds or replaces an account.
    pub(crate) fn put_account(&mut self, row: AccountRow) {
        self.accounts.insert(row.name.clone(), row);
    }

    /// Adds or replaces a user.
    pub(crate) fn put_user(&mut self, row: UserRow) {
        self.users.insert(row.name.clone(), row);
    }

    /// Adds or replaces a QOS.
    pub(crate) fn put_qos(&mut self, row: QosRow) {
        let flags = row.flags.iter().filter_map(|flag| QosFlag::parse(flag)).collect();
        self.qos.insert(row.name.clone(), Qos { limits: Limits::of(&row.limits), flags, row });
    }

    /// Adds or replaces an association.
    pub(crate) fn put_association(&mut self, row: AssociationRow) {
        let new = Association { limits: Limits::of(&row.limits), row };
        let id = new.row.association;
        let old = self.associations.get(&id).cloned();
        old.iter().for_each(|old| self.forget_settings(old));
        if old.as_ref().is_none_or(|old| old.place() != new.place()) {
            old.iter().for_each(|old| self.take_from_tree(&old.row));
            self.add_to_tree(&new.row);
        }
        new.row.limits.iter().for_each(|limit| *self.kinds.entry(limit.kind()).or_default() += 1);
        *self.priorities.entry(new.row.priority).or_default() += 1;
        if is_metered(&new.limits) {
            self.metered.insert(id);
        }
        self.associations.insert(id, new);
    }

    pub(crate) fn remove_association(&mut self, id: u32) {
        let Some(association) = self.associations.remove(&id) else { return };
        self.forget_settings(&association);
        self.take_from_tree(&association.row);
    }

    fn forget_settings(&mut self, association: &Association) {
        self.metered.remove(&association.row.association);
        association.row.limits.iter().for_each(|limit| *self.kinds.entry(limit.kind()).or_default() -= 1);
        self.kinds.retain(|_, count| *count != 0);
        *self.priorities.entry(association.row.priority).or_default() -= 1;
        self.priorities.retain(|_, count| *count != 0);
    }

    fn add_to_tree(&mut self, row: &AssociationRow) {
        self.index.add(row);
        let members = Arc::make_mut(Arc::make_mut(&mut self.members).entry(row.account.clone()).or_default());
        match position(members, &row.user, &row.partition) {
            Ok(at) => members[at].2 = row.association,
            Err(at) => members.insert(at, (row.user.clone(), row.partition.clone(), row.association)),
        }
        if row.user.is_empty() && !row.parent.is_empty() {
            Arc::make_mut(&mut self.below).entry(row.parent.clone()).or_default().insert(row.account.clone());
        }
    }

    fn take_from_tree(&mut self, row: &AssociationRow) {
        self.index.remove(row);
        let all = Arc::make_mut(&mut self.members);
        if let Some(members) = all.get_mut(&row.account) {
            Arc::make_mut(members).retain(|(.., member)| *member != row.association);
            if members.is_empty() {
                all.remove(&row.account);
            }
        }
        if row.user.is_empty() {
            let below = Arc::make_mut(&mut self.below);
            if below.get_mut(&row.parent).is_some_and(|accounts| accounts.remove(&row.account) && accounts.is_empty()) {
                below.remove(&row.parent);
            }
        }
    }

    /// Whether any association has a limit of this kind.
    pub(crate) fn has_association_limit(&self, kind: LimitKind) -> bool {
        self.kinds.contains_key(&kind)
    }

    /// The highest priority of an association.
    pub(crate) fn association_priority_max(&self) -> u32 {
        self.priorities.last_key_value().map_or(0, |(priority, _)| *priority)
    }

    /// One association. `user` and `partition` may be empty.
    pub fn association(&self, account: &str, user: &str, partition: &str) -> Option<&Arc<Association>> {
        let mut found = self.index.at(account, user, partition).filter_map(|id| self.associations.get(&id));
        found.find(|it| it.place()[..3] == [account, user, partition])
    }

    /// The associations of these users, by id.
    pub(crate) fn of_users(&self, users: &BTreeSet<String>) -> impl Iterator<Item = &Arc<Association>> {
        let ids: BTreeSet<u32> = users.iter().flat_map(|user| self.index.of_user(user)).collect();
        ids.into_iter().filter_map(|id| self.associations.get(&id)).filter(|it| users.contains(&it.row.user))
    }

    /// The association of a job: that for its partition, else that for all.
    pub fn association_of(&self, user: &str, account: &str, partition: &str) -> Option<&Arc<Association>> {
        self.association(account, user, partition).or_else(|| self.association(account, user, ""))
    }

    /// The associations of an account: its own, then those of its users, by name.
    pub fn members(&self, account: &str) -> impl Iterator<Item = &Arc<Association>> {
        let members = self.members.get(account).into_iter().flat_map(|members| members.iter());
        members.filter_map(|(.., id)| self.associations.get(id))
    }

    /// The accounts directly below this one, by name.
    pub fn accounts_below(&self, account: &str) -> impl Iterator<Item = &str> {
        self.below.get(account).into_iter().flatten().map(String::as_str)
    }

    /// The association, and those above it up to the root.
    pub fn lineage<'a>(&'a self, association: &'a Arc<Association>) -> impl Iterator<Item = &'a Arc<Association>> {
        std::iter::successors(Some(association), |it| self.above(it))
    }

    fn above(&self, association: &Association) -> Option<&Arc<Association>> {
        let row = &association.row;
        let account = if row.user.is_empty() { &row.parent } else { &row.account };
        if account.is_empty() { None } else { self.association(account, "", "") }
    }

    /// Whether `account` is `above` itself, or below it.
    pub fn is_within(&self, account: &str, above: &str) -> bool {
        let own = self.association(account, "", "");
        own.is_some_and(|own| self.lineage(own).any(|it| it.row.account == above))
    }

    /// The QOS that jobs of the association may have, in the order of their creation.
    pub fn allowed_qos(&self, association: &Arc<Association>) -> Vec<&Arc<Qos>> {
        let added = self.lineage(association).filter_map(|it| it.row.qos.as_ref()).flat_map(|change| &change.add);
        let names = added.map(String::as_str).chain([NORMAL_QOS]).filter(|name| self.allows_qos(association, name));
        let mut allowed: Vec<&Arc<Qos>> = names.filter_map(|name| self.qos.get(name)).collect();
        allowed.sort_by_key(|qos| qos.row.qos);
        allowed.dedup_by_key(|qos| qos.row.qos);
        allowed
    }

    /// Whether jobs of the association may have this QOS. The nearest association that says anything about it decides.
    pub fn allows_qos(&self, association: &Arc<Association>, qos: &str) -> bool {
        let decision = |change: &NameChanges| match () {
            () if change.remove.iter().any(|name| name == qos) => Some(false),
            () if change.add.iter().any(|name| name == qos) => Some(true),
            () => change.replace.then_some(false),
        };
        self.lineage(association).find_map(|it| decision(it.row.qos.as_ref()?)).unwrap_or(qos == NORMAL_QOS)
    }

    /// The QOS of jobs that name none; `None`: no account has set one.
    pub fn default_qos<'a>(&'a self, association: &'a Arc<Association>) -> Option<&'a str> {
        self.lineage(association).map(|it| it.row.default_qos.as_str()).find(|name| !name.is_empty())
    }

    /// The QOS of an association that has only one. It is the default if there is no other.
    pub fn only_qos(&self, association: &Arc<Association>) -> Option<&str> {
        let [only] = self.allowed_qos(association)[..] else { return None };
        Some(&only.row.name)
    }

    /// The rights of a user. Root is not asked for.
    pub fn admin_level(&self, user: &str) -> AdminLevel {
        self.users.get(user).map_or(AdminLevel::None, |row| row.admin_level())
    }

    /// The groups whose past usage is limited.
    pub fn metered(&self) -> impl Iterator<Item = Group> {
        let qos = self.qos.values().filter(|it| is_metered(&it.limits)).map(|it| Group::Qos(it.row.qos));
        self.metered.iter().copied().map(Group::Association).chain(qos)
    }

    /// Whether the user coordinates any account.
    pub fn is_any_coordinator(&self, user: &str) -> bool {
        self.accounts.values().any(|row| row.coordinators.iter().any(|name| name == user))
    }

    /// The accounts that the user coordinates, with those below them.
    pub fn coordinated(&self, user: &str) -> BTreeSet<String> {
        let named = self.accounts.values().filter(|row| row.coordinators.iter().any(|name| name == user));
        self.with_accounts_below(named.map(|row| row.name.as_str()))
    }

    /// These accounts, and all below them.
    pub(crate) fn with_accounts_below<'a>(&'a self, accounts: impl Iterator<Item = &'a str>) -> BTreeSet<String> {
        let (mut next, mut found) = (Vec::from_iter(accounts), BTreeSet::new());
        while let Some(account) = next.pop() {
            if found.insert(account.to_owned()) {
                next.extend(self.accounts_below(account));
            }
        }
        found
    }

    /// Whether the user coordinates the account, or one above it.
    pub fn is_coordinator(&self, user: &str, account: &str) -> bool {
        let is_named = |account: &str| {
            self.accounts.get(account).is_some_and(|row| row.coordinators.iter().any(|name| name == user))
        };
        let own = self.association(account, "", "");
        own.is_some_and(|own| self.lineage(own).any(|it| is_named(&it.row.account)))
    }
}

/// Carries out a change of names.
pub(crate) fn apply_names(names: &mut BTreeSet<String>, change: &NameChanges) {
    if change.replace {
        names.clear();
    }
    names.extend(change.add.iter().cloned());
    change.remove.iter().for_each(|name| _ = names.remove(name));
}

fn is_metered(limits: &Limits) -> bool {
    limits.number(LimitKind::GrpWall).is_some() || limits.tres(LimitKind::GrpTresMins).next().is_some()
}

fn position(members: &[Member], user: &str, partition: &str) -> Result<usize, usize> {
    members.binary_search_by(|member| (member.0.as_str(), member.1.as_str()).cmp(&(user, partition)))
}
