//! `/run/muster/CLUSTER/DAEMON`: the socket of one daemon, and the credentials that it has accepted.

use std::fs::{self, Permissions};
use std::io::{self, ErrorKind};
use std::os::unix::fs::{PermissionsExt, lchown};
use std::path::{Path, PathBuf};

use sha2::{Digest, Sha256};

use crate::home::inside_folder;

const RUN: &str = "/run/muster";

/// The folder of one daemon.
#[derive(Clone, Debug)]
pub struct RunFolder(pub(super) PathBuf);

impl RunFolder {
    /// Commands ask the daemons of a host in the order of their `kind`. The name is hashed, because the path of a
    /// socket has at most 107 bytes.
    pub fn of(cluster: &str, kind: &str, name: &str) -> Self {
        let hash = Sha256::digest(name);
        Self(of_cluster(cluster).join(format!("{kind}-{:08x}", u32::from_be_bytes(std::array::from_fn(|at| hash[at])))))
    }

    /// Makes it. A daemon that will give up root names its later user as `owner`.
    ///
    /// # Errors
    /// The text says what to do.
    pub fn make(&self, owner: Option<u32>) -> Result<(), String> {
        let made = make_public(&self.0).and_then(|()| lchown(&self.0, owner, None));
        made.map_err(|why| format!("{}: {why}. Start as root, or give {RUN} to this user", self.0.display()))
    }

    pub(super) fn socket(&self) -> PathBuf {
        self.0.join("socket")
    }
}

pub(super) fn of_cluster(cluster: &str) -> PathBuf {
    match inside_folder() {
        // A daemon signs for everybody who can reach its socket. Only the owner can enter this folder.
        Some(folder) => folder.join("run"),
        None => Path::new(RUN).join(cluster),
    }
}

/// The sockets below the folder of a cluster, also those of daemons that have ended.
pub(super) fn sockets_in(folder: &Path) -> Vec<PathBuf> {
    let daemons = fs::read_dir(folder).into_iter().flatten().flatten();
    let mut sockets: Vec<_> = daemons.map(|entry| RunFolder(entry.path()).socket()).collect();
    sockets.sort();
    sockets
}

/// Users must reach the socket, whatever the umask is.
fn make_public(folder: &Path) -> io::Result<()> {
    folder.parent().filter(|parent| !parent.exists()).map_or(Ok(()), make_public)?;
    match fs::create_dir(folder) {
        Err(why) if why.kind() == ErrorKind::AlreadyExists => Ok(()),
        made => made.and_then(|()| fs::set_permissions(folder, Permissions::from_mode(0o755))),
    }
}
