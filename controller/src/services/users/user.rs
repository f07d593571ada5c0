//! A user, and what a name service can be asked.

use std::collections::BTreeSet;

use muster_channel::BoxFuture;
use muster_proto::wire::ClientUser;
use thiserror::Error;

use super::group_names::GroupNames;
use crate::request::Refusal;

/// A user as the name service knows them.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct User {
    /// User id.
    pub uid: u32,
    /// Login name.
    pub name: String,
    /// Primary group.
    pub gid: u32,
    /// Every group, the primary one among them.
    pub groups: Vec<Group>,
    /// Home directory.
    pub home: String,
    /// Login shell.
    pub shell: String,
}

/// A group of a user.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Group {
    /// Group id.
    pub gid: u32,
    /// Its name, if that comes with the user. Ask [`Users::group_names`].
    pub name: String,
}

impl User {
    /// The user that a credential or a token describes.
    pub(crate) fn described(uid: u32, user: ClientUser) -> Self {
        let ClientUser { name, gid, groups, home, shell } = user;
        let groups = groups.into_iter().map(|(gid, name)| Group { gid, name }).collect();
        Self { uid, name, gid, groups, home, shell }
    }

    /// Whether the user is in this group.
    pub(crate) fn is_in(&self, gid: u32) -> bool {
        self.groups.iter().any(|group| group.gid == gid)
    }
}

/// Why the name service gave no answer.
#[derive(Clone, Debug, Error, PartialEq, Eq)]
pub enum UsersError {
    /// It failed or was too slow. A retry may help.
    #[error("the name service does not answer: {0}")]
    Unavailable(String),
}

impl From<UsersError> for Refusal {
    fn from(why: UsersError) -> Self {
        Self::busy(why.to_string())
    }
}

/// A name service.
pub trait Users: Send + Sync + 'static {
    /// A valid credential has described this user. Only `use_client_ids` uses that.
    fn learn(&self, _uid: u32, _user: ClientUser) {}
    /// The next answer about this user does not come from a cache.
    fn forget(&self, _uid: u32) {}
    /// The user of this id; `None`: there is no such user.
    fn by_uid(&self, uid: u32) -> BoxFuture<'_, Result<Option<User>, UsersError>>;
    /// The user of this login name; `None`: there is no such user.
    fn by_name(&self, name: &str) -> BoxFuture<'_, Result<Option<User>, UsersError>>;
    /// The login name of this id, to be shown. `None`: there is no such user, or no answer.
    fn login_name(&self, uid: u32) -> BoxFuture<'_, Option<String>> {
        Box::pin(async move { Some(self.by_uid(uid).await.ok()??.name) })
    }
    /// Whether there is a group of this name.
    fn has_group(&self, name: &str) -> BoxFuture<'_, Result<bool, UsersError>>;
    /// Which of the `wanted` groups the user is in. For a job also the name of its group, and other names that are cheap.
    fn group_names<'a>(
        &'a self,
        user: &'a User,
        _wanted: &'a BTreeSet<String>,
        _job_gid: Option<u32>,
    ) -> BoxFuture<'a, GroupNames> {
        let names = GroupNames::of_user(user);
        Box::pin(async { names })
    }
    /// Whether it answers now. Cached answers do not count.
    fn check(&self) -> BoxFuture<'_, Result<(), UsersError>>;
}
