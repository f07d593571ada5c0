//! Who may use a reservation: changes of its lists of users, groups, accounts, QOS and partitions.

use muster_dialect::errno;
use muster_proto::durable::{
    AccessList, NameListChange, PutReservation, ReservationRow, ReservationUser, name_list_change::How,
};

use crate::cluster::command_result::Refusal;
use crate::policy::reservation::names_owners;

/// Users, groups and accounts of a reservation.
pub(super) trait Names {
    /// Applies the changes.
    fn change_names(&mut self, command: &PutReservation) -> Result<(), Refusal>;
    /// `alice_3`: the name of a reservation that was given none.
    fn name_from_holder(&self) -> String;
}

impl Names for ReservationRow {
    fn change_names(&mut self, command: &PutReservation) -> Result<(), Refusal> {
        if let Some(change) = &command.users {
            if change.uids.len() != change.names.len() {
                return Err(errno::ESLURM_USER_ID_MISSING.into());
            }
            let named = change.names.iter().zip(&change.uids);
            let users = named.map(|(name, uid)| ReservationUser { name: name.clone(), uid: *uid }).collect();
            self.excludes_users = changed(&mut self.users, self.excludes_users, change, users)?;
        }
        if let Some(change) = &command.groups
            && changed(&mut self.groups, false, change, change.names.clone())?
        {
            // Slurm has no groups that are denied access.
            return Err(errno::ESLURM_GROUP_ID_MISSING.into());
        }
        if let Some(change) = &command.accounts {
            let names = change.names.clone();
            self.excludes_accounts = changed(&mut self.accounts, self.excludes_accounts, change, names)?;
        }
        change_list(&mut self.qos, command.qos.as_ref(), str::to_lowercase)?;
        change_list(&mut self.allowed_partitions, command.allowed_partitions.as_ref(), str::to_owned)?;
        if !self.users.is_empty() && !self.groups.is_empty() {
            return Err(errno::ESLURM_RESERVATION_USER_GROUP.into());
        }
        let all_may = !names_owners(self) && self.qos.is_none() && self.allowed_partitions.is_none();
        if all_may { Err(errno::ESLURM_RESERVATION_EMPTY.into()) } else { Ok(()) }
    }

    fn name_from_holder(&self) -> String {
        let users = self.users.iter().map(|user| &user.name);
        let first = users.chain(&self.accounts).chain(&self.groups).next();
        format!("{}_{}", first.map_or("resv", String::as_str), self.id)
    }
}

/// `spelt`: a name as it is stored.
fn change_list(
    list: &mut Option<AccessList>,
    change: Option<&NameListChange>,
    spelt: fn(&str) -> String,
) -> Result<(), Refusal> {
    let Some(change) = change else { return Ok(()) };
    let AccessList { mut names, excludes } = list.take().unwrap_or_default();
    let excludes = changed(&mut names, excludes, change, change.names.iter().map(|name| spelt(name)).collect())?;
    *list = (!names.is_empty()).then_some(AccessList { names, excludes });
    Ok(())
}

/// Changes a list, and returns whether it now has those that are excluded. Names cannot be allowed and excluded in one list.
fn changed<T: PartialEq>(
    list: &mut Vec<T>,
    excludes: bool,
    change: &NameListChange,
    names: Vec<T>,
) -> Result<bool, Refusal> {
    // `-=` removes allowed names. Where there are none, it excludes the others.
    let removes = change.how() == How::Remove && !list.is_empty() && !excludes;
    let wanted = change.excluded || (change.how() == How::Remove && !removes);
    if change.how() == How::Set || list.is_empty() {
        *list = names;
        return Ok(wanted && !list.is_empty());
    }
    if removes {
        if !names.iter().all(|name| list.contains(name)) {
            return Err(errno::ESLURM_RESERVATION_INVALID.into());
        }
        list.retain(|name| !names.contains(name));
    } else if wanted == excludes {
        names.into_iter().for_each(|name| {
            if !list.contains(&name) {
                list.push(name);
            }
        });
    } else if excludes {
        // Who is allowed explicitly is not excluded any more.
        list.retain(|name| !names.contains(name));
    } else {
        return Err(errno::ESLURM_RESERVATION_INVALID.into());
    }
    Ok(excludes && !list.is_empty())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn names_are_added_removed_and_excluded() {
        let change = |list: &[&str], excludes, how: How, names: &[&str], excluded| {
            let mut list: Vec<String> = list.iter().map(ToString::to_string).collect();
            let names: Vec<String> = names.iter().map(ToString::to_string).collect();
            let change =
                NameListChange { how: how.into(), names: names.clone(), excluded, ..NameListChange::default() };
            changed(&mut list, excludes, &change, names).ok().map(|excludes| (list.join(","), excludes))
        };
        let is = |names: &str, excludes| Some((names.to_owned(), excludes));
        assert_eq!(change(&["a"], false, How::Add, &["b", "a"], false), is("a,b", false));
        assert_eq!(change(&["a", "b"], false, How::Remove, &["a"], false), is("b", false));
        assert_eq!(change(&["a"], false, How::Remove, &["c"], false), None);
        assert_eq!(change(&["a"], false, How::Set, &["b"], true), is("b", true));
        assert_eq!(change(&[], false, How::Remove, &["b"], false), is("b", true));
        assert_eq!(change(&["a"], true, How::Remove, &["b"], false), is("a,b", true));
        assert_eq!(change(&["a", "b"], true, How::Add, &["a"], false), is("b", true));
        assert_eq!(change(&["a"], false, How::Add, &["b"], true), None);
        assert_eq!(change(&["a"], false, How::Set, &[], false), is("", false));
    }
}
