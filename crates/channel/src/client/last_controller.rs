//! The controller that gave this user the last answer on this host. Commands ask it first, so that they usually need one connection and
//! one credential, whichever controller leads (docs/internals/clients.md#finding-the-leader).
//!
//! It is the target of a symbolic link in `/dev/shm`. That file system is in memory, so it cannot hang. A link is read without being
//! opened, and is made also under `ulimit -f 0`.
//!
//! May wait: only commands use it.

use std::os::unix::fs::symlink;
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicUsize, Ordering};

use rustix::fs::{Mode, OFlags, fstat, open, readlinkat};

const FOLDER: &str = "/dev/shm";

/// See the module.
pub(super) struct LastController {
    link: PathBuf,
    /// Its place among the configured controllers.
    position: AtomicUsize,
}

impl LastController {
    /// `controllers`: the `host:port` of each one. The first one tells clusters apart.
    pub(super) fn of_user(controllers: &[String]) -> Self {
        Self::in_folder(Path::new(FOLDER), rustix::process::geteuid().as_raw(), controllers)
    }

    fn in_folder(folder: &Path, uid: u32, controllers: &[String]) -> Self {
        let first = controllers.first().map_or("", String::as_str).replace('/', "_");
        let link = folder.join(format!(".muster-{uid}-{first}"));
        let address = own_target(&link, uid);
        let position = controllers.iter().position(|it| Some(it) == address.as_ref());
        Self { link, position: position.unwrap_or(0).into() }
    }

    /// 0 if none is known.
    pub(super) fn position(&self) -> usize {
        self.position.load(Ordering::Relaxed)
    }

    /// The controller at `address` has answered. The first of `controllers` needs no link.
    pub(super) fn remember(&self, address: &str, controllers: &[String]) {
        let Some(position) = controllers.iter().position(|it| it == address) else { return };
        if self.position.swap(position, Ordering::Relaxed) == position {
            return;
        }
        // Without the link, the next command only needs one more connection.
        let _ = std::fs::remove_file(&self.link);
        if position != 0 {
            let _ = symlink(address, &self.link);
        }
    }
}

/// `None`: there is no such link, or another user has made it.
fn own_target(link: &Path, uid: u32) -> Option<String> {
    let found = open(link, OFlags::PATH | OFlags::NOFOLLOW | OFlags::CLOEXEC, Mode::empty()).ok()?;
    if fstat(&found).ok()?.st_uid != uid {
        return None;
    }
    readlinkat(&found, "", Vec::new()).ok()?.into_string().ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn controllers() -> [String; 3] {
        ["a:1", "b:1", "c:1"].map(str::to_owned)
    }

    fn read(folder: &Path, uid: u32) -> LastController {
        LastController::in_folder(folder, uid, &controllers())
    }

    #[test]
    fn the_next_command_begins_where_the_last_one_was_answered() {
        let (folder, uid) = (tempfile::tempdir().unwrap(), rustix::process::geteuid().as_raw());
        for (answered, position, links) in [("c:1", 2, 1), ("b:1", 1, 1), ("elsewhere:1", 1, 1), ("a:1", 0, 0)] {
            read(folder.path(), uid).remember(answered, &controllers());
            assert_eq!(read(folder.path(), uid).position(), position, "{answered}");
            assert_eq!(folder.path().read_dir().unwrap().count(), links, "{answered}");
        }
    }

    #[test]
    fn only_an_own_link_to_a_configured_controller_counts() {
        let (folder, uid) = (tempfile::tempdir().unwrap(), rustix::process::geteuid().as_raw());
        symlink("c:1", read(folder.path(), uid + 1).link).unwrap();
        assert_eq!(read(folder.path(), uid + 1).position(), 0, "another user has made it");

        let link = read(folder.path(), uid).link;
        symlink("elsewhere:1", &link).unwrap();
        assert_eq!(read(folder.path(), uid).position(), 0);

        std::fs::remove_file(&link).unwrap();
        nix::unistd::mkfifo(&link, nix::sys::stat::Mode::S_IRWXU).unwrap();
        assert_eq!(read(folder.path(), uid).position(), 0, "a pipe is not waited for");
        read(folder.path(), uid).remember("b:1", &controllers());
        assert_eq!(read(folder.path(), uid).position(), 1);
    }
}
