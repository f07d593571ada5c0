//! The part of the accounts that has all records which conditions can take, so that a controller need not send the rest.
//!
//! The conditions are still applied to the answer. `None` stands for everything.

use muster_proto::wire::AccountingPart;

use super::conditions::{Conditions, Key};
use super::select::narrows_associations;

/// How the part follows from the conditions.
pub type PartOf = fn(&Conditions) -> Option<AccountingPart>;

pub fn of_users(conditions: &Conditions) -> Option<AccountingPart> {
    // A user may coordinate any account.
    users(conditions, Key::Names).filter(|_| !conditions.has(Key::WithCoordinators))
}

pub fn of_accounts(conditions: &Conditions) -> Option<AccountingPart> {
    let with_members =
        conditions.has(Key::WithAssociations) || conditions.has(Key::Clusters) || narrows_associations(conditions);
    Some(AccountingPart { with_members, ..accounts(conditions, Key::Names)? })
}

pub fn of_associations(conditions: &Conditions) -> Option<AccountingPart> {
    users(conditions, Key::Users).or_else(|| accounts(conditions, Key::Accounts))
}

pub fn of_wckeys(conditions: &Conditions) -> Option<AccountingPart> {
    users(conditions, Key::Users)
}

/// Every part has all QOS and licenses.
pub fn of_qos(_: &Conditions) -> Option<AccountingPart> {
    Some(AccountingPart::default())
}

fn users(conditions: &Conditions, key: Key) -> Option<AccountingPart> {
    Some(AccountingPart { users: names(conditions, key)?, ..AccountingPart::default() })
}

fn accounts(conditions: &Conditions, key: Key) -> Option<AccountingPart> {
    Some(AccountingPart { accounts: names(conditions, key)?, with_members: true, ..AccountingPart::default() })
}

/// The empty name takes the associations without a user.
fn names(conditions: &Conditions, key: Key) -> Option<Vec<String>> {
    let names = conditions.of(key);
    (!names.is_empty() && !names.iter().any(String::is_empty)).then(|| names.to_vec())
}
