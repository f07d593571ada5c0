//! The user of a job, and how a process becomes that user.

use muster_proto::durable::JobSpec;
use nix::errno::Errno;
use nix::unistd::{Gid, Uid, getgroups, setegid, seteuid, setgid, setgroups, setuid};
use rustix::thread::{CapabilitySet, CapabilitySets, set_capabilities};

/// Ids as the leader resolved them.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct JobUser {
    /// User id.
    pub uid: u32,
    /// Group id.
    pub gid: u32,
    /// Supplementary groups.
    pub groups: Vec<u32>,
}

impl JobUser {
    pub(crate) fn of(job: &JobSpec) -> Self {
        Self { uid: job.identity.uid, gid: job.identity.gid, groups: job.identity.groups.clone() }
    }

    /// Gives up the rights of this process for those of the user. There is no way back.
    ///
    /// # Errors
    /// This process is not root, and belongs to another user.
    pub(crate) fn take_identity(&self) -> nix::Result<()> {
        if !Uid::effective().is_root() {
            let is_same = Uid::effective().as_raw() == self.uid;
            return if is_same { drop_capabilities() } else { Err(Errno::EPERM) };
        }
        setgroups(&self.gids())?;
        setgid(Gid::from_raw(self.gid))?;
        setuid(Uid::from_raw(self.uid))?;
        if self.uid == 0 { Ok(()) } else { drop_capabilities() }
    }

    /// Runs `work` with the user's effective ids and groups. The real ids stay, so the user cannot signal this process.
    pub(crate) fn as_effective<T>(&self, work: impl FnOnce() -> T) -> std::io::Result<T> {
        let (uid, gid, groups) = (Uid::effective(), Gid::effective(), getgroups()?);
        if !uid.is_root() {
            return Ok(work());
        }
        let taken =
            setgroups(&self.gids()).and_then(|()| setegid(self.gid.into())).and_then(|()| seteuid(self.uid.into()));
        let result = taken.map(|()| work());
        seteuid(uid)?;
        setegid(gid)?;
        setgroups(&groups)?;
        Ok(result?)
    }

    pub(crate) fn gids(&self) -> Vec<Gid> {
        let others = self.groups.iter().filter(|gid| **gid != self.gid);
        std::iter::once(&self.gid).chain(others).map(|gid| Gid::from_raw(*gid)).collect()
    }
}

/// setuid(2) keeps the inheritable capabilities, and a daemon without root may have ambient ones. These go with the rest.
fn drop_capabilities() -> nix::Result<()> {
    let none = CapabilitySet::empty();
    let sets = CapabilitySets { effective: none, permitted: none, inheritable: none };
    set_capabilities(None, sets).map_err(|e| Errno::from_raw(e.raw_os_error()))
}
