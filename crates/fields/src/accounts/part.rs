//! The part of the accounts that has all records which conditions can take, so that a controller need not send the rest.
//!
//! The conditions are still applied to the answer. `None` stands for everything.

use std::collections::BTreeSet;

use muster_proto::wire::AccountingPart;
use serde_json::Value as Json;

use super::ROOT;
use super::conditions::{Conditions, Key};
use super::select::narrows_associations;

/// A body with more values than this is compared with all accounts.
const BODY_VALUES_MAX: usize = 10_000;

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

/// For the body of a REST request that changes records. Any value in it may be the name of a user or an account.
pub fn of_body(body: &Json) -> Option<AccountingPart> {
    let (mut names, mut next) = (BTreeSet::from([ROOT.to_owned()]), vec![body]);
    for _ in 0..BODY_VALUES_MAX {
        match next.pop() {
            Some(Json::Array(items)) => next.extend(items),
            Some(Json::Object(members)) => next.extend(members.values()),
            Some(Json::String(text)) => names.extend((!text.is_empty()).then(|| text.clone())),
            Some(value @ (Json::Number(_) | Json::Bool(_))) => _ = names.insert(value.to_string()),
            Some(Json::Null) => {}
            None => {
                let users = Vec::from_iter(names);
                return Some(AccountingPart { accounts: users.clone(), users, with_members: false });
            }
        }
    }
    None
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

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn a_body_names_all_its_values_unless_they_are_very_many() {
        let body = json!({"users": [{"name": "Amy", "old_name": 7, "default": {"account": "lab", "wckey": ""}}]});
        let part = of_body(&body).unwrap();
        assert_eq!([part.users, part.accounts], [["7", "Amy", "lab", "root"]; 2]);
        assert_eq!(of_body(&json!(vec!["amy"; BODY_VALUES_MAX])), None);
    }
}
