//! The accounts of the cluster, in the order in which Slurm lists them.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use muster_proto::durable::{AccountRow, AssociationRow, QosRow, ResourceRow, UserRow};
use muster_proto::wire::{AccountingList, AssociationInfo};

/// The account above all others.
pub const ROOT: &str = "root";

/// Everything that the caller may see.
pub struct Directory {
    pub cluster: Arc<str>,
    pub accounts: BTreeMap<String, Arc<AccountRow>>,
    pub users: BTreeMap<String, Arc<UserRow>>,
    /// By id, which is the order of their creation.
    pub qos: BTreeMap<u32, Arc<QosRow>>,
    /// Licenses of servers.
    pub resources: Vec<ResourceRow>,
    /// Accounts that exist, and have no place in the tree.
    pub without_association: BTreeSet<String>,
    associations: Vec<Member>,
    /// Indexes of `associations`, by account: its own one first.
    of_account: BTreeMap<String, Vec<usize>>,
    /// Accounts below an account, by their own association.
    below: BTreeMap<String, Vec<usize>>,
}

/// An association.
#[derive(Debug, Clone, Default)]
pub struct Member {
    /// Its own settings.
    pub row: AssociationRow,
    /// With what it inherits.
    pub in_force: AssociationRow,
    pub deleted: bool,
}

impl Directory {
    pub fn new(list: AccountingList) -> Self {
        let associations: Vec<Member> = list.associations.into_iter().map(Member::from).collect();
        let mut directory = Self {
            cluster: list.cluster.into(),
            accounts: list.accounts.into_iter().map(|row| (row.name.clone(), Arc::new(row))).collect(),
            users: list.users.into_iter().map(|row| (row.name.clone(), Arc::new(row))).collect(),
            qos: list.qos.into_iter().map(|row| (row.qos, Arc::new(row))).collect(),
            resources: list.resources,
            without_association: list.accounts_without_association.into_iter().collect(),
            of_account: BTreeMap::new(),
            below: BTreeMap::new(),
            associations,
        };
        for (at, Member { row, .. }) in directory.associations.iter().enumerate() {
            directory.of_account.entry(row.account.clone()).or_default().push(at);
            if row.user.is_empty() {
                directory.below.entry(row.parent.clone()).or_default().push(at);
            }
        }
        directory
    }

    /// As it is when all users and accounts were deleted.
    pub fn without_accounts(self) -> Self {
        let is_root = |info: &Member| info.row.account == ROOT && matches!(&info.row.user[..], "" | ROOT);
        let associations = self.associations.into_iter().filter(is_root);
        let info = |it: Member| AssociationInfo { row: Some(it.row), in_force: Some(it.in_force), deleted: it.deleted };
        let named = |name: &str| name == ROOT;
        Self::new(AccountingList {
            resources: self.resources.clone(),
            uses: Vec::new(),
            has_other_clusters: false,
            accounts_without_association: Vec::new(),
            accounts: self.accounts.values().filter(|row| named(&row.name)).map(|row| (**row).clone()).collect(),
            users: self.users.values().filter(|row| named(&row.name)).map(|row| (**row).clone()).collect(),
            associations: associations.map(info).collect(),
            qos: self.qos.values().map(|row| (**row).clone()).collect(),
            cluster: self.cluster.to_string(),
        })
    }

    /// All associations from the root down, each account before what is below it.
    pub fn associations(&self) -> Vec<Member> {
        let mut found = Vec::new();
        let is_top = |member: &&Member| {
            member.row.user.is_empty() && !self.of_account.contains_key(&member.row.parent)
                || !member.row.user.is_empty() && self.own(&member.row.account).is_none()
        };
        let mut tops: Vec<&Member> = self.associations.iter().filter(is_top).collect();
        sort(&mut tops);
        tops.into_iter().for_each(|top| self.walk(top, &mut found));
        found
    }

    fn walk(&self, member: &Member, found: &mut Vec<Member>) {
        found.push(member.clone());
        if member.row.user.is_empty() {
            self.members(&member.row.account).into_iter().for_each(|it| self.walk(it, found));
        }
    }

    /// Users of an account, and accounts directly below it.
    pub fn members(&self, account: &str) -> Vec<&Member> {
        let at = |map: &BTreeMap<String, Vec<usize>>| map.get(account).cloned().unwrap_or_default();
        let users = at(&self.of_account).into_iter().map(|at| &self.associations[at]);
        let accounts = at(&self.below).into_iter().map(|at| &self.associations[at]);
        let mut members: Vec<&Member> = users.filter(|it| !it.row.user.is_empty()).chain(accounts).collect();
        sort(&mut members);
        members
    }

    /// Without `user`: that of the account itself.
    pub fn association(&self, account: &str, user: &str, partition: &str) -> Option<&Member> {
        let mut own = self.of_account.get(account)?.iter().map(|at| &self.associations[*at]);
        own.find(|it| it.row.user == user && it.row.partition == partition)
    }

    /// Whether the account exists and has an association, so that users and accounts can be added to it.
    pub fn is_in_tree(&self, account: &str) -> bool {
        self.accounts.contains_key(account) && !self.without_association.contains(account)
    }

    /// Whether it joins a user with that user's default account.
    pub fn is_default(&self, row: &AssociationRow) -> bool {
        self.users.get(&row.user).is_some_and(|user| user.default_account == row.account)
    }

    /// The association of an account itself.
    pub fn own(&self, account: &str) -> Option<&Member> {
        self.association(account, "", "")
    }

    /// The way from the root to an association: `/physics/lattice/0-alice/debug/`.
    pub fn lineage(&self, row: &AssociationRow) -> String {
        let above = std::iter::successors(Some(&row.account), |account| Some(&self.own(account)?.row.parent));
        let mut parts: Vec<String> = above.take_while(|account| *account != ROOT).cloned().collect();
        parts.reverse();
        parts.extend((!row.user.is_empty()).then(|| format!("0-{}", row.user)));
        parts.extend((!row.partition.is_empty()).then(|| row.partition.clone()));
        parts.iter().fold("/".to_owned(), |way, part| way + part + "/")
    }

    /// Whether `account` is `above`, or below it.
    pub fn is_within(&self, account: &str, above: &str) -> bool {
        account == above || self.own(account).is_some_and(|own| self.is_within_parent(&own.row.parent, above))
    }

    fn is_within_parent(&self, parent: &str, above: &str) -> bool {
        !parent.is_empty() && self.is_within(parent, above)
    }

    /// Users that coordinate the account, or one above it. By name.
    pub fn coordinators(&self, account: &str) -> Vec<String> {
        let above = std::iter::successors(Some(account), |account| Some(&*self.own(account)?.row.parent));
        let above = above.filter_map(|account| self.accounts.get(account));
        let mut names: Vec<String> = above.flat_map(|row| row.coordinators.iter().cloned()).collect();
        names.sort();
        names.dedup();
        names
    }

    /// Accounts that the user coordinates, with those below them.
    pub fn coordinated(&self, user: &str) -> Vec<String> {
        let named: Vec<&Arc<AccountRow>> =
            self.accounts.values().filter(|row| row.coordinators.iter().any(|name| name == user)).collect();
        let is_below = |account: &&String| named.iter().any(|row| self.is_within(account, &row.name));
        self.accounts.keys().filter(is_below).cloned().collect()
    }

    pub fn qos_named(&self, name: &str) -> Option<&Arc<QosRow>> {
        self.qos.values().find(|row| row.name == name)
    }

    /// The name of a QOS that is given by its name or its id.
    pub fn qos_name(&self, text: &str) -> String {
        let by_id = text.parse().ok().and_then(|id| self.qos.get(&id));
        self.qos_named(text).or(by_id).map_or(text, |row| &row.name).to_owned()
    }
}

impl From<AssociationInfo> for Member {
    fn from(info: AssociationInfo) -> Self {
        Self { row: info.row.unwrap_or_default(), in_force: info.in_force.unwrap_or_default(), deleted: info.deleted }
    }
}

/// Users by name and partition, then accounts by name.
fn sort(members: &mut [&Member]) {
    members.sort_by_key(|it| (it.row.user.is_empty(), &it.row.user, &it.row.account, &it.row.partition));
}

#[cfg(test)]
mod tests {
    use super::*;

    fn directory(rows: &[(&str, &str, &str)]) -> Directory {
        let row = |(id, (account, user, parent)): (u32, &(&str, &str, &str))| AssociationInfo {
            row: Some(AssociationRow {
                association: id,
                account: (*account).to_owned(),
                user: (*user).to_owned(),
                parent: (*parent).to_owned(),
                ..AssociationRow::default()
            }),
            ..AssociationInfo::default()
        };
        Directory::new(AccountingList { associations: (1..).zip(rows).map(row).collect(), ..AccountingList::default() })
    }

    #[test]
    fn accounts_come_before_what_is_below_them() {
        let site = directory(&[
            ("root", "", ""),
            ("root", "root", ""),
            ("b", "", "root"),
            ("a", "", "root"),
            ("c", "", "a"),
            ("a", "zoe", ""),
            ("a", "amy", ""),
        ]);
        let names: Vec<_> =
            site.associations().iter().map(|it| format!("{}/{}", it.row.account, it.row.user)).collect();
        assert_eq!(names, ["root/", "root/root", "a/", "a/amy", "a/zoe", "c/", "b/"]);
        assert!(site.is_within("c", "a") && site.is_within("c", "root") && !site.is_within("b", "a"));
    }
}
