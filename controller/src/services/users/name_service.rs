//! The name service of this host (NSS). Look-ups run on threads of their own, because LDAP and others may hang.
//!
//! The ids of a user's groups cost one look-up. Each name costs another one, for which a directory fetches all members of the
//! group. So membership is decided by id, and only the groups that a rule names are waited for.
//!
//! May wait: its look-ups run on the threads of `lookups.rs`.

use std::collections::BTreeSet;
use std::ffi::CString;
use std::io;
use std::sync::Mutex;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use futures::future::join_all;
use muster_channel::{BoxFuture, group_id, group_name};
use nix::unistd::{self, Uid};
use tokio::time::{Instant, timeout};

use super::group_names::GroupNames;
use super::listed_names::NAMES_AT_ONCE_MAX;
use super::lookups::{Answer, FRESH, LOOKUP, Lookups, Threads, too_slow};
use super::user::{Group, User, Users, UsersError};

/// Look-ups of users in progress at once, and as many of the groups that requests wait for.
const LOOKUPS_AT_ONCE_MAX: usize = 16;
/// Health checks in progress at once, and as many look-ups of groups that no rule names.
const SIDE_LOOKUPS_AT_ONCE_MAX: usize = 4;
/// Requests wait for the look-up of a group until it has run for so long.
const GROUP_LOOKUP: Duration = Duration::from_secs(2);
/// Longest wait for the names of all groups of a user that no rule names.
const OTHER_GROUPS: Duration = Duration::from_millis(500);
/// An unassigned uid: looking it up queries every source in nsswitch.conf.
const UNUSED_UID: u32 = 0x7fff_fff0;

/// Asks the C library.
#[derive(Debug)]
pub struct NameService {
    users: Lookups<Key, User>,
    /// For listings: without the groups.
    logins: Lookups<u32, String>,
    gids: Lookups<String, u32>,
    names: Lookups<u32, String>,
    for_users: Threads,
    for_listings: Threads,
    for_groups: Threads,
    for_other_groups: Threads,
    for_checks: Threads,
    /// When [`OTHER_GROUPS`] was last too short.
    slow_at: Mutex<Option<Instant>>,
    /// Whether [`Users::check`] ever succeeded.
    answered: AtomicBool,
}

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Key {
    Uid(u32),
    Name(String),
}

impl Default for NameService {
    fn default() -> Self {
        Self {
            users: Lookups::new(look_up),
            logins: Lookups::new(|uid| Ok(unistd::User::from_uid(Uid::from_raw(*uid))?.map(|user| user.name))),
            gids: Lookups::new(|name| group_id(name)),
            names: Lookups::new(|gid| group_name(*gid)),
            for_users: Threads::new(LOOKUPS_AT_ONCE_MAX),
            for_listings: Threads::new(NAMES_AT_ONCE_MAX),
            for_groups: Threads::new(LOOKUPS_AT_ONCE_MAX),
            for_other_groups: Threads::new(SIDE_LOOKUPS_AT_ONCE_MAX),
            for_checks: Threads::new(SIDE_LOOKUPS_AT_ONCE_MAX),
            slow_at: Mutex::default(),
            answered: AtomicBool::new(false),
        }
    }
}

impl Users for NameService {
    fn forget(&self, uid: u32) {
        self.users.forget(&Key::Uid(uid));
    }

    fn by_uid(&self, uid: u32) -> BoxFuture<'_, Answer<User>> {
        Box::pin(self.user(Key::Uid(uid)))
    }

    fn by_name(&self, name: &str) -> BoxFuture<'_, Answer<User>> {
        Box::pin(self.user(Key::Name(name.to_owned())))
    }

    /// Users rarely get another name, so an older answer serves.
    fn login_name(&self, uid: u32) -> BoxFuture<'_, Option<String>> {
        Box::pin(async move {
            match self.logins.last_answer(&uid).flatten() {
                Some(name) => Some(name),
                None => self.logins.find(&uid, &self.for_listings, |began| began + LOOKUP).await.ok()?,
            }
        })
    }

    fn has_group(&self, name: &str) -> BoxFuture<'_, Result<bool, UsersError>> {
        let name = name.to_owned();
        // The operator may just have created it.
        self.gids.forget_absence(&name);
        Box::pin(
            async move { Ok(self.gids.find(&name, &self.for_groups, |_| Instant::now() + LOOKUP).await?.is_some()) },
        )
    }

    fn group_names<'a>(
        &'a self,
        user: &'a User,
        wanted: &'a BTreeSet<String>,
        job_gid: Option<u32>,
    ) -> BoxFuture<'a, GroupNames> {
        Box::pin(async move {
            let gids = join_all(wanted.iter().map(|name| self.gid_of(name)));
            let (gids, mut names) = tokio::join!(gids, self.names_for_job(user, job_gid));
            for (name, gid) in wanted.iter().zip(gids) {
                match gid {
                    Ok(Some(gid)) if user.is_in(gid) => names.add(gid, name.clone()),
                    Ok(_) => {}
                    Err(why) => names.add_unknown(name.clone(), why),
                }
            }
            names
        })
    }

    fn check(&self) -> BoxFuture<'_, Result<(), UsersError>> {
        Box::pin(async {
            let asked = timeout(LOOKUP, self.for_checks.run(|| look_up(&Key::Uid(UNUSED_UID)))).await;
            let answered = asked.unwrap_or_else(|_| Err(too_slow())).map(drop);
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
    async fn user(&self, key: Key) -> Answer<User> {
        self.users.find(&key, &self.for_users, |_| Instant::now() + LOOKUP).await
    }

    /// Groups rarely get another id or name, so an older answer is better than none.
    async fn gid_of(&self, name: &String) -> Answer<u32> {
        let found = self.gids.find(name, &self.for_groups, |began| began + GROUP_LOOKUP).await;
        found.or_else(|why| self.gids.last_answer(name).ok_or(why))
    }

    async fn name_of(&self, gid: u32) -> Answer<String> {
        let found = self.names.find(&gid, &self.for_groups, |began| began + GROUP_LOOKUP).await;
        found.or_else(|why| self.names.last_answer(&gid).ok_or(why))
    }

    async fn names_for_job(&self, user: &User, job_gid: Option<u32>) -> GroupNames {
        let mut names = GroupNames::default();
        let Some(gid) = job_gid else { return names };
        if user.is_in(gid) {
            // This name is only shown. A number is what `ls` shows too.
            let name = self.name_of(gid).await.unwrap_or_else(|_| Some(gid.to_string()));
            names.add(gid, name.unwrap_or_default());
        }
        let others = || user.groups.iter().map(|group| group.gid).filter(|other| *other != gid);
        self.ask_while_fast(others()).await;
        for gid in others() {
            names.add(gid, self.names.last_answer(&gid).flatten().unwrap_or_default());
        }
        names
    }

    /// A rule that is made while a job waits may name any group of its user. A slow directory is spared these questions.
    async fn ask_while_fast(&self, gids: impl Iterator<Item = u32>) {
        let slow_at = || self.slow_at.lock().expect("no holder of this lock panics");
        if slow_at().is_some_and(|at| at.elapsed() < FRESH) {
            return;
        }
        let deadline = Instant::now() + OTHER_GROUPS;
        for gid in gids {
            let found = self.names.find(&gid, &self.for_other_groups, |_| deadline).await;
            if found.is_err() && Instant::now() >= deadline {
                *slow_at() = Some(Instant::now());
                return;
            }
        }
    }
}

fn look_up(key: &Key) -> io::Result<Option<User>> {
    let found = match key {
        Key::Uid(uid) => unistd::User::from_uid(Uid::from_raw(*uid))?,
        Key::Name(name) => unistd::User::from_name(name)?,
    };
    found.map(with_groups).transpose()
}

fn with_groups(user: unistd::User) -> io::Result<User> {
    let gids = unistd::getgrouplist(&CString::new(user.name.clone())?, user.gid)?;
    Ok(User {
        uid: user.uid.as_raw(),
        name: user.name,
        gid: user.gid.as_raw(),
        groups: gids.into_iter().map(|gid| Group { gid: gid.as_raw(), name: String::new() }).collect(),
        home: user.dir.to_string_lossy().into_owned(),
        shell: user.shell.to_string_lossy().into_owned(),
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn root_is_found_by_uid_and_by_name_and_a_stranger_is_not() {
        let users = NameService::default();
        let root = users.by_uid(0).await.unwrap().unwrap();
        assert_eq!((root.name.as_str(), root.gid), ("root", 0));
        assert_eq!(users.group_names(&root, &BTreeSet::new(), Some(0)).await.of(0), Some("root"));
        assert_eq!(users.by_name("root").await.unwrap(), Some(root));
        assert_eq!(users.by_name("no-such-user-at-all").await.unwrap(), None);
    }

    #[tokio::test]
    async fn a_job_has_the_names_of_groups_that_no_rule_names_and_a_number_for_a_failed_one() {
        let names =
            Lookups::new(|gid| if *gid == 0 { Err(io::Error::other("down")) } else { Ok(Some(format!("g{gid}"))) });
        let users = NameService { names, ..NameService::default() };
        let groups = [0, 7, 8].map(|gid| Group { gid, name: String::new() }).to_vec();
        let user = User { groups, ..users.by_uid(0).await.unwrap().unwrap() };
        assert_eq!(users.group_names(&user, &BTreeSet::new(), Some(0)).await.all(), ["0", "g7", "g8"]);
    }

    #[tokio::test]
    async fn the_health_check_does_not_wait_behind_users() {
        let users = NameService { for_users: Threads::new(0), for_groups: Threads::new(0), ..NameService::default() };
        users.answered.store(true, Ordering::Relaxed);
        assert_eq!(users.check().await, Ok(()));
    }
}
