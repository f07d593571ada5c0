//! `assoc_list` of `slurm.reservations`: the associations that a reservation names, such as `,2,7,`.

use std::collections::BTreeMap;

use muster_model::accounting::Accounting;
use muster_proto::durable::{AssociationRow, ReservationRow};

pub(super) struct ReservedAssociations<'a> {
    accounting: &'a Accounting,
    /// The associations of each user that a reservation names. One pass finds them for all reservations.
    by_user: BTreeMap<&'a str, Vec<&'a AssociationRow>>,
}

impl<'a> ReservedAssociations<'a> {
    pub(super) fn new(accounting: &'a Accounting, reservations: impl Iterator<Item = &'a ReservationRow>) -> Self {
        let users = reservations.flat_map(|row| &row.users);
        let mut by_user = BTreeMap::from_iter(users.map(|user| (user.name.as_str(), Vec::new())));
        for association in accounting.associations.values() {
            if let Some(rows) = by_user.get_mut(association.row.user.as_str()) {
                rows.push(&association.row);
            }
        }
        Self { accounting, by_user }
    }

    /// An excluded association has a minus sign. The text is empty if there is no association.
    pub(super) fn list(&self, row: &ReservationRow) -> String {
        let of_users = row.users.iter().filter_map(|user| self.by_user.get(user.name.as_str())).flatten();
        let of_accounts = row.accounts.iter().filter_map(|name| self.accounting.association(name, "", ""));
        let item = |id: u32, excludes: bool| if excludes { format!("-{id}") } else { id.to_string() };
        let mut items = Vec::new();
        if row.users.is_empty() || row.accounts.is_empty() || row.excludes_users || row.excludes_accounts {
            items.extend(of_users.map(|it| item(it.association, row.excludes_users)));
            items.extend(of_accounts.map(|it| item(it.row.association, row.excludes_accounts)));
        } else {
            let of_both = of_users.filter(|it| row.accounts.contains(&it.account));
            items.extend(of_both.map(|it| item(it.association, false)));
        }
        if items.is_empty() { String::new() } else { format!(",{},", items.join(",")) }
    }
}
