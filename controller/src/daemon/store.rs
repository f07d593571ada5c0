//! The store of this controller, while the controller does not run.
//!
//! May wait: it runs before the controller serves.

use std::fs;
use std::net::{TcpStream, ToSocketAddrs};
use std::path::Path;
use std::time::{Duration, SystemTime};

use anyhow::{Context, Result, bail};
use muster_controller::advertised_address;
use muster_raft_store::{SoleVoter, StoreKind};

use super::plan::Plan;

/// Longest wait for a controller to accept a connection.
const CONNECT: Duration = Duration::from_secs(1);

/// Fails if there is no store, so that none is created by accident.
pub(super) fn own_store(plan: &Plan) -> Result<StoreKind> {
    let dir = &plan.state_dir;
    let is_empty = fs::read_dir(dir).with_context(|| dir.display().to_string())?.next().is_none();
    if is_empty {
        bail!("{}: is empty", dir.display());
    }
    Ok(StoreKind::Disk(dir.clone()))
}

/// Addresses of other controllers that accept connections.
pub(super) fn running_controllers(plan: &Plan) -> Vec<String> {
    plan.controllers.iter().filter(|address| accepts_connections(address)).cloned().collect()
}

/// This needs no key, and also finds a controller that hangs.
pub(super) fn accepts_connections(address: &str) -> bool {
    let mut places = address.to_socket_addrs().into_iter().flatten();
    places.any(|place| TcpStream::connect_timeout(&place, CONNECT).is_ok())
}

/// The name and addresses of this controller, for a new replica in its store.
pub(super) fn sole_voter(plan: &Plan) -> SoleVoter {
    let host = plan.advertise.as_deref();
    SoleVoter {
        name: plan.name.clone(),
        address: advertised_address(host, &plan.replica_listen),
        client_address: advertised_address(host, &plan.listen),
        now_s: SystemTime::UNIX_EPOCH.elapsed().map_or(0, |since| since.as_secs()),
    }
}

/// Gives files that root created to SlurmUser.
pub(super) fn give_to_slurm_user(plan: &Plan) -> Result<()> {
    if !nix::unistd::geteuid().is_root() {
        return Ok(());
    }
    for entry in fs::read_dir(&plan.state_dir)? {
        give(plan, &entry?.path())?;
    }
    plan.prepare_state_dir()
}

/// The content of a directory comes first: a directory that already belongs to SlurmUser must not be entered. Links are not followed.
fn give(plan: &Plan, path: &Path) -> Result<()> {
    let at = || path.display().to_string();
    if fs::symlink_metadata(path).with_context(at)?.is_dir() {
        for entry in fs::read_dir(path).with_context(at)? {
            give(plan, &entry?.path())?;
        }
    }
    std::os::unix::fs::lchown(path, Some(plan.user.uid.as_raw()), Some(plan.user.gid.as_raw())).with_context(at)
}
