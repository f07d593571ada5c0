//! A user, and what a name service can be asked.

use muster_channel::BoxFuture;
use muster_proto::durable::Identity;
use thiserror::Error;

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
    /// Its name; empty where the name service has none.
    pub name: String,
}

impl User {
    /// For a job that runs with the group `gid`.
    pub(crate) fn identity(&self, gid: u32) -> Identity {
        Identity {
            uid: self.uid,
            gid,
            groups: self.groups.iter().map(|group| group.gid).collect(),
            user_name: self.name.clone(),
            group_name: self.group_name(gid).unwrap_or_default().to_owned(),
            // For `AllowGroups`. Apply checks it, and cannot ask a name service.
            group_names: self.group_names().into_iter().filter(|name| !name.is_empty()).collect(),
            home: self.home.clone(),
            shell: self.shell.clone(),
        }
    }

    /// The names of all groups.
    pub(crate) fn group_names(&self) -> Vec<String> {
        self.groups.iter().map(|group| group.name.clone()).collect()
    }

    /// The name of the group, if the user is in it.
    pub fn group_name(&self, gid: u32) -> Option<&str> {
        self.groups.iter().find(|group| group.gid == gid).map(|group| group.name.as_str())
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
    /// The user of this id; `None`: there is no such user.
    fn by_uid(&self, uid: u32) -> BoxFuture<'_, Result<Option<User>, UsersError>>;
    /// The user of this login name; `None`: there is no such user.
    fn by_name(&self, name: &str) -> BoxFuture<'_, Result<Option<User>, UsersError>>;
    /// Whether there is a group of this name.
    fn has_group(&self, name: &str) -> BoxFuture<'_, Result<bool, UsersError>>;
    /// Whether it answers now. Cached answers do not count.
    fn check(&self) -> BoxFuture<'_, Result<(), UsersError>>;
}
