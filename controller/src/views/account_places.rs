//! The tree of accounts in reports of usage. A removed account stays below its last parent, so that past sums stay.
//!
//! Usage is stored by the name of its account. So an account that is moved, or removed and added again elsewhere, takes
//! its past usage along.

use std::collections::{BTreeMap, BTreeSet};

use muster_model::accounting::{Accounting, ROOT};
use muster_proto::durable::{AssociationRow, RecordRow, Series, record_row::About};
use muster_proto::wire::AccountPlace;

use super::records::selected;
use crate::context::ReplicaContext;
use crate::request::Visibility;

/// The present and the removed accounts. Each is below the root, so a walk upwards always ends.
pub(super) struct AccountPlaces {
    /// Each account is followed by those below it, in the order of their names.
    in_order: Vec<AccountPlace>,
    parents: BTreeMap<String, String>,
}

impl AccountPlaces {
    pub(super) fn read(member: &ReplicaContext, accounting: &Accounting) -> Self {
        let removed = selected(member, Series::Deletions, removed_account);
        let present = accounting.associations.values().filter_map(|it| name_and_parent(&it.row));
        Self::new(removed.chain(present))
    }

    /// Takes pairs of a name and its parent. The last pair of a name counts.
    fn new(pairs: impl Iterator<Item = (String, String)>) -> Self {
        let mut last_parents = BTreeMap::new();
        last_parents.extend(pairs);
        let mut children: BTreeMap<String, Vec<String>> = BTreeMap::new();
        for (name, parent) in last_parents {
            children.entry(parent).or_default().push(name);
        }
        let mut places = Self { in_order: Vec::new(), parents: BTreeMap::new() };
        let mut next = vec![AccountPlace { name: ROOT.to_owned(), parent: String::new() }];
        while let Some(place) = next.pop() {
            for name in children.remove(&place.name).unwrap_or_default().into_iter().rev() {
                places.parents.insert(name.clone(), place.name.clone());
                next.push(AccountPlace { name, parent: place.name.clone() });
            }
            places.in_order.push(place);
        }
        places
    }

    /// Whether the caller may see the usage of this user in this account. A coordinator sees the removed accounts below
    /// the coordinated ones too.
    pub(super) fn shows(&self, visibility: &Visibility, account: &str, user: &str) -> bool {
        self.lineage(account).any(|above| visibility.shows_member(above, user))
    }

    pub(super) fn all(self) -> Vec<AccountPlace> {
        self.in_order
    }

    /// Returns the root, the accounts for which `is_wanted` holds, and the accounts above these.
    pub(super) fn leading_to(&self, is_wanted: impl Fn(&str) -> bool) -> Vec<AccountPlace> {
        let mut names = BTreeSet::from([ROOT]);
        for place in self.in_order.iter().filter(|it| is_wanted(&it.name)) {
            names.extend(self.lineage(&place.name));
        }
        self.in_order.iter().filter(|it| names.contains(it.name.as_str())).cloned().collect()
    }

    fn lineage<'a>(&'a self, account: &'a str) -> impl Iterator<Item = &'a str> {
        std::iter::successors(Some(account), |it| self.parents.get(*it).map(String::as_str))
    }
}

/// What the caller may see of past jobs. A coordinator keeps those of the removed accounts below the coordinated ones.
pub(super) fn with_removed_accounts(member: &ReplicaContext, visibility: &Visibility) -> Visibility {
    let Some(viewer) = visibility.viewer().filter(|it| !it.accounts.is_empty()) else { return visibility.clone() };
    let places = AccountPlaces::read(member, &member.local.read(|cluster| cluster.accounting.clone()));
    let shown = places.parents.keys().filter(|account| places.shows(visibility, account, ""));
    let mut viewer = viewer.clone();
    viewer.accounts.extend(shown.cloned());
    Visibility::Own(viewer)
}

fn removed_account(record: &RecordRow) -> Option<(String, String)> {
    let Some(About::DeletedAssociation(row)) = &record.about else { return None };
    name_and_parent(row)
}

/// Returns `None` for the association of a user.
fn name_and_parent(row: &AssociationRow) -> Option<(String, String)> {
    if row.user.is_empty() { Some((row.account.clone(), row.parent.clone())) } else { None }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn listed(pairs: &[(&str, &str)]) -> Vec<String> {
        let places = AccountPlaces::new(pairs.iter().map(|(name, parent)| ((*name).to_owned(), (*parent).to_owned())));
        places.all().into_iter().map(|it| format!("{}/{}", it.parent, it.name)).collect()
    }

    #[test]
    fn an_account_follows_its_last_parent() {
        let pairs = [("lab", "physics"), ("physics", "root"), ("root", ""), ("lab", "arts"), ("arts", "root")];
        assert_eq!(listed(&pairs), ["/root", "root/arts", "arts/lab", "root/physics"]);
    }

    /// Only the newest records of deletions are kept, and a command would never leave a circle of parents.
    #[test]
    fn accounts_without_a_path_to_the_root_are_left_out() {
        assert_eq!(listed(&[("lab", "forgotten"), ("one", "other"), ("other", "one")]), ["/root"]);
    }
}
