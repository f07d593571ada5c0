//! The name service of this host (NSS). Look-ups run on threads of their own, because LDAP and others may hang.

use std::collections::BTreeMap;
use std::ffi::CString;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use muster_channel::BoxFuture;
use nix::unistd::{self, Gid, Uid};
use tokio::sync::{OnceCell, Semaphore};
use tokio::time::{Instant, timeout};

use super::user::{Group, User, Users, UsersError};

/// Longest wait for one look-up.
const LOOKUP: Duration = Duration::from_secs(5);
/// Look-ups in progress at once. A hanging directory must not use up the threads of everything else.
const LOOKUPS_AT_ONCE_MAX: usize = 16;
/// An unassigned uid: looking it up queries every source in nsswitch.conf.
const UNUSED_UID: u32 = 0x7fff_fff0;
/// How long an answer is cached.
const FRESH: Duration = Duration::from_secs(60);
/// Answers in the cache.
const CACHED_MAX: usize = 32_768;

/// Asks the C library.
#[derive(Debug)]
pub struct NameService {
    known: Mutex<BTreeMap<Key, (Instant, Answer)>>,
    room: Arc<Semaphore>,
    /// Whether [`Users::check`] ever succeeded.
    answered: AtomicBool,
}

/// Empty while the look-up runs. Requests that arrive meanwhile wait for it.
type Answer = Arc<OnceCell<Option<User>>>;

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Key {
    Uid(u32),
    Name(String),
}

impl Default for NameService {
    fn default() -> Self {
        let room = Arc::new(Semaphore::new(LOOKUPS_AT_ONCE_MAX));
        Self { known: Mutex::default(), room, answered: AtomicBool::new(false) }
    }
}

impl Users for NameService {
    fn by_uid(&self, uid: u32) -> BoxFuture<'_, Result<Option<User>, UsersError>> {
        Box::pin(self.find(Key::Uid(uid), look_up))
    }

    fn by_name(&self, name: &str) -> BoxFuture<'_, Result<Option<User>, UsersError>> {
        Box::pin(self.find(Key::Name(name.to_owned()), look_up))
    }

    fn has_group(&self, name: &str) -> BoxFuture<'_, Result<bool, UsersError>> {
        let name = name.to_owned();
        Box::pin(self.ask(move || Ok(unistd::Group::from_name(&name)?.is_some())))
    }

    fn check(&self) -> BoxFuture<'_, Result<(), UsersError>> {
        Box::pin(async {
            let answered = self.ask(|| look_up(&Key::Uid(UNUSED_UID))).await.map(drop);
            match &answered {
                Ok(()) => self.answered.store(true, Ordering::Relaxed),
                // A source of nsswitch.conf that has never answered: users are found without it.
                Err(_) if !self.answered.load(Ordering::Relaxed) => return Ok(()),
                Err(_) => {}
            }
            answered
        })
    }
}

impl NameService {
    async fn find(&self, key: Key, look_up: fn(&Key) -> nix::Result<Option<User>>) -> Result<Option<User>, UsersError> {
        let answer = self.cached(&key);
        // After a failure the next request asks again, so the wait needs a limit of its own.
        let found = timeout(LOOKUP, answer.get_or_try_init(|| self.ask(move || look_up(&key)))).await;
        found.map_err(|_| too_slow())?.cloned()
    }

    /// Asks now. A look-up that hangs keeps its place after the time-out, because it still uses a thread.
    async fn ask<T: Send + 'static>(
        &self,
        question: impl FnOnce() -> nix::Result<T> + Send + 'static,
    ) -> Result<T, UsersError> {
        let room = self.room.clone();
        let work = async {
            let place = room.acquire_owned().await;
            let work = move || {
                let _place = place;
                question()
            };
            tokio::task::spawn_blocking(work).await
        };
        match timeout(LOOKUP, work).await {
            Err(_) => Err(too_slow()),
            Ok(Err(_)) => Err(UsersError::Unavailable("its thread ended".into())),
            Ok(Ok(Err(why))) => Err(UsersError::Unavailable(why.to_string())),
            Ok(Ok(Ok(found))) => Ok(found),
        }
    }

    /// The entry of the cache, or a new one.
    fn cached(&self, key: &Key) -> Answer {
        let mut known = self.known.lock().expect("no holder of this lock panics");
        if let Some((_, answer)) = known.get(key).filter(|(at, _)| at.elapsed() < FRESH) {
            return answer.clone();
        }
        if known.len() >= CACHED_MAX {
            known.retain(|_, (at, _)| at.elapsed() < FRESH);
        }
        let answer = Answer::default();
        if known.len() < CACHED_MAX {
            known.insert(key.clone(), (Instant::now(), answer.clone()));
        }
        answer
    }
}

fn too_slow() -> UsersError {
    UsersError::Unavailable(format!("no answer within {} s", LOOKUP.as_secs()))
}

fn look_up(key: &Key) -> nix::Result<Option<User>> {
    let found = match key {
        Key::Uid(uid) => unistd::User::from_uid(Uid::from_raw(*uid))?,
        Key::Name(name) => unistd::User::from_name(name)?,
    };
    found.map(with_groups).transpose()
}

fn with_groups(user: unistd::User) -> nix::Result<User> {
    let name = CString::new(user.name.clone()).map_err(|_| nix::Error::EINVAL)?;
    let gids = unistd::getgrouplist(&name, user.gid)?;
    Ok(User {
        uid: user.uid.as_raw(),
        name: user.name,
        gid: user.gid.as_raw(),
        groups: gids.into_iter().map(group).collect(),
        home: user.dir.to_string_lossy().into_owned(),
        shell: user.shell.to_string_lossy().into_owned(),
    })
}

fn group(gid: Gid) -> Group {
    // A group without a name is still a group.
    let name = unistd::Group::from_gid(gid).ok().flatten().map(|group| group.name).unwrap_or_default();
    Group { gid: gid.as_raw(), name }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn requests_that_arrive_together_share_one_look_up() {
        static ASKED: AtomicBool = AtomicBool::new(false);
        let once = |_: &Key| if ASKED.swap(true, Ordering::Relaxed) { Err(nix::Error::EIO) } else { Ok(None) };
        let users = NameService::default();
        let answers = futures::future::join_all((0..8).map(|_| users.find(Key::Uid(7), once))).await;
        assert_eq!(answers, vec![Ok(None); 8]);
    }

    #[tokio::test]
    async fn a_failure_is_not_cached() {
        let users = NameService::default();
        assert!(users.find(Key::Uid(7), |_| Err(nix::Error::EIO)).await.is_err());
        assert_eq!(users.find(Key::Uid(7), |_| Ok(None)).await, Ok(None));
    }

    #[tokio::test]
    async fn root_is_found_by_uid_and_by_name_and_a_stranger_is_not() {
        let users = NameService::default();
        let root = users.by_uid(0).await.unwrap().unwrap();
        assert_eq!((root.name.as_str(), root.gid), ("root", 0));
        assert_eq!(root.group_name(0), Some("root"));
        assert_eq!(users.by_name("root").await.unwrap(), Some(root));
        assert_eq!(users.by_name("no-such-user-at-all").await.unwrap(), None);
    }
}
