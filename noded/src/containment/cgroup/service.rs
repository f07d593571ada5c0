//! Takes supervisors out of the daemon's service. With the default `KillMode`, systemd kills all processes of a service
//! when it restarts the daemon.
//!
//! They move into the node's scope, but only in the hierarchies in which systemd tracks processes. The controllers of
//! version 1 are not affected.

use std::ffi::OsString;
use std::io;
use std::path::{Path, PathBuf};

use muster_dialect::conf::Config;

use super::{delegation, files};

/// Names the groups that a new supervisor enters. The daemon may start a program of another version, and that ignores
/// a variable which it does not know.
const GROUPS: &str = "MUSTER_SUPERVISOR_CGROUPS";
/// Where systemd tracks processes, below the mount point: version 2, hybrid, and version 1.
const TRACKING: [&str; 3] = ["", "unified", "systemd"];

/// The unit, if this daemon is the process of a system service.
pub(super) fn unit() -> Option<String> {
    let is_child_of_init = rustix::process::getppid().is_some_and(|parent| parent.is_init());
    unit_in(&std::fs::read_to_string("/proc/self/cgroup").ok()?).filter(|_| is_child_of_init)
}

fn unit_in(own: &str) -> Option<String> {
    let tracked = own.lines().filter(|line| line.starts_with("0::") || line.contains(":name=systemd:"));
    tracked.filter_map(|line| line.rsplit('/').next()).find(|name| name.ends_with(".service")).map(str::to_owned)
}

/// Makes the groups for supervisors, and returns the variable that names them. `None` if they may stay where they are.
pub(crate) fn prepare(config: &Config, node: &str) -> io::Result<Option<(OsString, OsString)>> {
    if unit().is_none() {
        return Ok(None);
    }
    let roots = TRACKING.map(|name| Path::new(&config.cgroup.mountpoint).join(name));
    let mut groups: Vec<PathBuf> = Vec::new();
    for root in roots.iter().filter(|root| root.join("cgroup.procs").exists()) {
        let Some(scope) = delegation::scope(config, &delegation::unit(node), root)? else { return Ok(None) };
        let leaf = delegation::leaf(&scope);
        files::make(&leaf)?;
        groups.push(leaf);
    }
    Ok(Some((GROUPS.into(), std::env::join_paths(groups).map_err(io::Error::other)?)))
}

/// Moves this process, a new supervisor, into the groups that its daemon has prepared. If that fails, the step runs in
/// the daemon's service.
pub(crate) fn leave() {
    let groups = std::env::var_os(GROUPS).unwrap_or_default();
    for group in std::env::split_paths(&groups).filter(|group| group.is_absolute()) {
        let _ = files::write(&group, "cgroup.procs", std::process::id());
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_service_is_found_in_each_layout_of_cgroups() {
        assert_eq!(unit_in("0::/system.slice/noded.service\n").as_deref(), Some("noded.service"));
        let version_1 = "3:memory:/\n1:name=systemd:/system.slice/noded.service\n0::/\n";
        assert_eq!(unit_in(version_1).as_deref(), Some("noded.service"));
        assert_eq!(unit_in("3:memory:/a.service\n0::/user.slice/user@0.service/app.slice/shell.scope\n"), None);
    }
}
