//! Finds associations by hashes of their names. A listing does that several times for each job, and numbers compare faster
//! than names.
//!
//! Different names may have one hash, so the caller compares the names of what it gets. Nothing may depend on the order.

use std::collections::BTreeSet;
use std::hash::{BuildHasher, BuildHasherDefault, DefaultHasher, Hash};
use std::sync::Arc;

use muster_proto::durable::AssociationRow;

/// The hash of the user, that of the account and partition, and the id. Copies share it until one of them changes.
#[derive(Clone, Debug, Default, PartialEq)]
pub(super) struct AssociationIndex(Arc<BTreeSet<Entry>>);

type Entry = (u32, u32, u32);

impl AssociationIndex {
    pub(super) fn add(&mut self, row: &AssociationRow) {
        Arc::make_mut(&mut self.0).insert(entry(row));
    }

    pub(super) fn remove(&mut self, row: &AssociationRow) {
        Arc::make_mut(&mut self.0).remove(&entry(row));
    }

    /// Ids, among them that of the association with these names.
    pub(super) fn at(&self, account: &str, user: &str, partition: &str) -> impl Iterator<Item = u32> + use<'_> {
        let (user, rest) = (hash(user), hash((account, partition)));
        self.0.range((user, rest, 0)..).take_while(move |it| (it.0, it.1) == (user, rest)).map(|it| it.2)
    }

    /// Ids, among them those of all associations of the user.
    pub(super) fn of_user(&self, user: &str) -> impl Iterator<Item = u32> + use<'_> {
        let user = hash(user);
        self.0.range((user, 0, 0)..).take_while(move |it| it.0 == user).map(|it| it.2)
    }
}

fn entry(row: &AssociationRow) -> Entry {
    (hash(&row.user), hash((&row.account, &row.partition)), row.association)
}

fn hash(names: impl Hash) -> u32 {
    BuildHasherDefault::<DefaultHasher>::new().hash_one(names) as u32
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use super::*;
    use crate::accounting::Accounting;

    #[test]
    fn users_with_one_hash_keep_their_own_associations() {
        let mut known = BTreeMap::new();
        let mut names = (0..).map(|number: u32| format!("u{number}"));
        let users = names.find_map(|name| Some([known.insert(hash(&name), name.clone())?, name])).unwrap();
        let mut accounting = Accounting::default();
        let row = |id: u32| AssociationRow {
            association: id,
            account: "a".into(),
            user: users[id as usize].clone(),
            ..AssociationRow::default()
        };
        let found = |all: &Accounting, user: &String| {
            let of_user = Vec::from_iter(all.of_users(&[user.clone()].into()).map(|it| it.row.association));
            (all.association("a", user, "").map(|it| it.row.association), of_user)
        };
        accounting.put_association(row(0));
        accounting.put_association(row(1));
        assert_eq!(users.each_ref().map(|user| found(&accounting, user)), [(Some(0), vec![0]), (Some(1), vec![1])]);
        accounting.remove_association(0);
        assert_eq!(users.each_ref().map(|user| found(&accounting, user)), [(None, vec![]), (Some(1), vec![1])]);
    }
}
