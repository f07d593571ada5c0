//! The user, the host and the directory of this process.

use muster_dialect::raw;
use nix::unistd::{Group, Uid, User};
use thiserror::Error;

/// The facts about this process that are part of every job.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Here {
    /// Real user id.
    pub uid: u32,
    /// Real group id.
    pub gid: u32,
    /// Host name, up to the first dot.
    pub host: String,
    /// Session id.
    pub sid: u32,
    /// Process id.
    pub pid: u32,
    /// Current directory; empty: it was deleted.
    pub directory: String,
    /// `SLURM_UMASK`, or umask(2).
    pub umask: u32,
    /// nice(2) value.
    pub nice: i32,
    /// The command line, words quoted by blanks only, as Slurm keeps it.
    pub line: String,
}

impl Here {
    /// Looks around. `line` is the whole command line.
    #[must_use]
    pub(crate) fn look(line: &[String]) -> Self {
        let mask = rustix::process::umask(rustix::fs::Mode::empty());
        rustix::process::umask(mask);
        let chosen = std::env::var("SLURM_UMASK").ok().and_then(|text| u32::from_str_radix(&text, 8).ok());
        // 0 where the session's leader is outside this pid namespace: a number the kernel gives, rustix' Pid cannot
        // hold.
        let sid = nix::unistd::getsid(None).map_or(0, nix::unistd::Pid::as_raw);
        Self {
            uid: rustix::process::getuid().as_raw(),
            gid: rustix::process::getgid().as_raw(),
            host: short_host(&rustix::system::uname().nodename().to_string_lossy()),
            sid: u32::try_from(sid).unwrap_or(0),
            pid: std::process::id(),
            directory: directory(),
            umask: chosen.map_or(mask.bits(), |chosen| chosen & 0o777),
            nice: rustix::process::getpriority_process(None).unwrap_or(0),
            line: line.join(" "),
        }
    }
}

/// `$PWD` if it is the current directory, to keep links as the user sees them. Otherwise the path from the kernel.
fn directory() -> String {
    use std::os::unix::fs::MetadataExt;
    let same = |a: &std::path::Path| {
        let (a, b) = (std::fs::metadata(a).ok()?, std::fs::metadata(".").ok()?);
        Some(a.dev() == b.dev() && a.ino() == b.ino())
    };
    let named = std::env::var_os("PWD").map(std::path::PathBuf::from).filter(|path| path.is_absolute());
    let named = named.filter(|path| same(path) == Some(true));
    let path = named.or_else(|| std::env::current_dir().ok());
    path.map(raw::text_of).unwrap_or_default()
}

fn short_host(name: &str) -> String {
    name.split('.').next().unwrap_or_default().to_owned()
}

/// Not a user of this host.
#[derive(Debug, Error, PartialEq, Eq)]
#[error("no such user")]
pub(crate) struct UserError;

/// A user's id by name or number.
///
/// # Errors
/// When the name service knows no such name. A number is taken as it is.
pub(crate) fn user_id(text: &str) -> Result<u32, UserError> {
    if let Ok(id) = text.parse::<u32>() {
        return Ok(id);
    }
    let found = User::from_name(text).ok().flatten();
    found.map(|user| Uid::as_raw(user.uid)).ok_or(UserError)
}

/// A group's id by name or number; `None`: the name service knows no such name.
pub(crate) fn group_id(text: &str) -> Option<u32> {
    text.parse().ok().or_else(|| muster_channel::group_id(text).ok()?)
}

/// The name of the user who runs this process; its number if the name service knows none.
pub(crate) fn own_name() -> String {
    user_name(Uid::current().as_raw())
}

/// The same of any user.
pub(crate) fn user_name(uid: u32) -> String {
    User::from_uid(Uid::from_raw(uid)).ok().flatten().map_or_else(|| uid.to_string(), |user| user.name)
}

/// The name of this process's group, or its number.
pub(crate) fn own_group_name() -> String {
    let gid = nix::unistd::getgid();
    Group::from_gid(gid).ok().flatten().map_or_else(|| gid.to_string(), |group| group.name)
}

/// The first part of the comment in the user's entry, which is mostly the person's name.
pub(crate) fn proper_name(user: &str) -> String {
    let found = User::from_name(user).ok().flatten();
    let comment = found.map(|user| user.gecos.to_string_lossy().into_owned()).unwrap_or_default();
    comment.split(',').next().unwrap_or_default().to_owned()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn users_are_found_by_name_and_number() {
        assert_eq!(user_id("root"), Ok(0));
        assert_eq!(user_id("4711"), Ok(4711));
        assert_eq!(user_id("no such user"), Err(UserError));
    }

    #[test]
    fn hosts_are_short() {
        assert_eq!(short_host("login1.site.example"), "login1");
    }
}
