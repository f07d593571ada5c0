//! The names of the users in a listing.

use std::collections::BTreeMap;

use futures::{StreamExt, stream};
use tokio::time::{Instant, timeout_at};

use super::lookups::LOOKUP;
use super::user::Users;

/// Look-ups of names for listings in progress at once.
pub(super) const NAMES_AT_ONCE_MAX: usize = 8;

/// A name for each uid. It is the number if there is none, or if the directory has taken too long for all of them.
pub(crate) async fn listed_names(users: &dyn Users, uids: Vec<u32>) -> BTreeMap<u32, String> {
    let mut names: BTreeMap<u32, String> = uids.iter().map(|uid| (*uid, uid.to_string())).collect();
    let deadline = Instant::now() + LOOKUP;
    let name_of = |uid: u32| async move { Some((uid, users.login_name(uid).await?)) };
    let mut found = stream::iter(uids).map(name_of).buffer_unordered(NAMES_AT_ONCE_MAX);
    while let Ok(Some(name)) = timeout_at(deadline, found.next()).await {
        names.extend(name);
    }
    names
}
