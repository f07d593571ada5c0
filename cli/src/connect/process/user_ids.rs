//! The ids of many users. A look-up in `/etc/passwd` reads the file from its start, so thousands of them take seconds.

use std::collections::{BTreeMap, BTreeSet};
use std::ffi::CStr;
use std::sync::Mutex;

use nix::libc;

use super::identity::user_id;

/// Up to this many names are looked up one by one.
const SINGLE_LOOKUPS_MAX: usize = 100;
/// Entries of the user database that are read for each name. A directory may have far more users than the cluster.
const ENTRIES_FOR_EACH_NAME_MAX: usize = 4;

/// As [`user_id`], without the names that no user has.
pub(crate) fn user_ids<'a>(names: impl IntoIterator<Item = &'a String>) -> BTreeMap<&'a str, u32> {
    let names: BTreeSet<&str> = names.into_iter().map(String::as_str).collect();
    let is_many = names.len() > SINGLE_LOOKUPS_MAX;
    let listed = if is_many { first_entries(names.len() * ENTRIES_FOR_EACH_NAME_MAX) } else { BTreeMap::new() };
    // Many directories answer for a name, and list no users.
    let id = |name: &str| name.parse().ok().or(listed.get(name).copied()).or_else(|| user_id(name).ok());
    names.into_iter().filter_map(|name| Some((name, id(name)?))).collect()
}

/// Of two entries with one name, the first counts, as in a look-up.
fn first_entries(count: usize) -> BTreeMap<String, u32> {
    static POSITION: Mutex<()> = Mutex::new(());
    let _only_reader = POSITION.lock();
    let mut ids = BTreeMap::new();
    // SAFETY: only this function uses the library's position in the database, under the lock. An entry and its name are valid
    // until the next call.
    unsafe {
        libc::setpwent();
        for entry in std::iter::from_fn(|| libc::getpwent().as_ref()).take(count) {
            ids.entry(CStr::from_ptr(entry.pw_name).to_string_lossy().into_owned()).or_insert(entry.pw_uid);
        }
        libc::endpwent();
    }
    ids
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn many_names_get_the_ids_of_single_lookups() {
        let known = ["root", "nobody", "4711"].map(String::from);
        let names: Vec<String> = (0..SINGLE_LOOKUPS_MAX).map(|n| format!("no such user {n}")).chain(known).collect();
        let singly: BTreeMap<_, _> = names.iter().filter_map(|name| Some((&name[..], user_id(name).ok()?))).collect();
        assert_eq!(user_ids(&names), singly);
        assert_eq!(first_entries(1).len(), 1);
    }
}
