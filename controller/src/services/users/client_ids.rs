//! `AuthInfo=use_client_ids`: users that the controller's name service need not have.
//!
//! A uid is looked up in the recent credentials, then in the name service, then in the user's jobs. The jobs serve
//! requests from nodes that lack the user too, and crontabs under a new leader.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use muster_channel::BoxFuture;
use muster_proto::durable::Identity;
use muster_proto::wire::ClientUser;
use tokio::time::Instant;

use super::group_names::GroupNames;
use super::lookups::Answer;
use super::user::{Group, User, Users, UsersError};

/// Users that a controller remembers from credentials. The one that was silent for longest makes room.
const CLIENT_USERS_MAX: usize = 16_384;
/// What a credential says counts for so long. The user may have been removed since.
const REMEMBERED: Duration = Duration::from_secs(3600);

/// The identity in one of the jobs of a uid.
pub(crate) type JobIdentity = Box<dyn Fn(u32) -> Option<Identity> + Send + Sync>;

/// A name service, completed by what clients have proved.
pub(crate) struct ClientIds {
    name_service: Arc<dyn Users>,
    job_identity: JobIdentity,
    recent: Mutex<BTreeMap<u32, (Instant, User)>>,
}

impl ClientIds {
    pub(crate) fn new(name_service: Arc<dyn Users>, job_identity: JobIdentity) -> Self {
        Self { name_service, job_identity, recent: Mutex::default() }
    }

    fn recent(&self) -> MutexGuard<'_, BTreeMap<u32, (Instant, User)>> {
        self.recent.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn get(&self, uid: u32) -> Option<User> {
        self.recent().get(&uid).and_then(if_fresh).cloned()
    }

    fn find(&self, matches: impl Fn(&User) -> bool) -> Option<User> {
        self.recent().values().filter(|(_, user)| matches(user)).find_map(if_fresh).cloned()
    }
}

impl Users for ClientIds {
    fn learn(&self, uid: u32, user: ClientUser) {
        let mut recent = self.recent();
        recent.insert(uid, (Instant::now(), User::described(uid, user)));
        if recent.len() > CLIENT_USERS_MAX
            && let Some((&oldest, _)) = recent.iter().min_by_key(|(_, (at, _))| *at)
        {
            recent.remove(&oldest);
        }
    }

    fn by_uid(&self, uid: u32) -> BoxFuture<'_, Result<Option<User>, UsersError>> {
        Box::pin(async move {
            match self.get(uid) {
                Some(user) => Ok(Some(user)),
                None => or_known(self.name_service.by_uid(uid).await, || (self.job_identity)(uid).map(user_of)),
            }
        })
    }

    /// The name service comes first, so that no other host says who SlurmUser is.
    fn by_name(&self, name: &str) -> BoxFuture<'_, Result<Option<User>, UsersError>> {
        let name = name.to_owned();
        Box::pin(async move { or_known(self.name_service.by_name(&name).await, || self.find(|it| it.name == name)) })
    }

    fn login_name(&self, uid: u32) -> BoxFuture<'_, Option<String>> {
        Box::pin(async move {
            match self.get(uid) {
                Some(user) => Some(user.name),
                None => {
                    self.name_service.login_name(uid).await.or_else(|| Some(user_of((self.job_identity)(uid)?).name))
                }
            }
        })
    }

    fn has_group(&self, name: &str) -> BoxFuture<'_, Result<bool, UsersError>> {
        match self.find(|user| user.groups.iter().any(|group| group.name == name)) {
            Some(_) => Box::pin(async { Ok(true) }),
            None => self.name_service.has_group(name),
        }
    }

    fn group_names<'a>(
        &'a self,
        user: &'a User,
        wanted: &'a BTreeSet<String>,
        job_gid: Option<u32>,
    ) -> BoxFuture<'a, GroupNames> {
        Box::pin(async move {
            if self.get(user.uid).is_some() {
                return GroupNames::of_user(user);
            }
            match (self.name_service.by_uid(user.uid).await, (self.job_identity)(user.uid)) {
                (Ok(None) | Err(_), Some(identity)) => names_in(identity),
                _ => self.name_service.group_names(user, wanted, job_gid).await,
            }
        })
    }

    fn check(&self) -> BoxFuture<'_, Result<(), UsersError>> {
        self.name_service.check()
    }
}

/// `known` also replaces an error: with a source that does not run, each user that the others lack gives one.
fn or_known(answer: Answer<User>, known: impl FnOnce() -> Option<User>) -> Answer<User> {
    if matches!(answer, Ok(Some(_))) { answer } else { known().map_or(answer, |user| Ok(Some(user))) }
}

fn if_fresh((at, user): &(Instant, User)) -> Option<&User> {
    (at.elapsed() < REMEMBERED).then_some(user)
}

fn user_of(identity: Identity) -> User {
    let Identity { uid, gid, groups, user_name: name, home, shell, .. } = identity;
    User {
        uid,
        name,
        gid,
        groups: groups.into_iter().map(|gid| Group { gid, name: String::new() }).collect(),
        home,
        shell,
    }
}

/// A job does not record which of its further groups has which name. Rules ask only for the names.
fn names_in(identity: Identity) -> GroupNames {
    let mut names = GroupNames::default();
    [identity.group_name].into_iter().chain(identity.group_names).for_each(|name| names.add(identity.gid, name));
    names
}
