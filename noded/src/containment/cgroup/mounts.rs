//! Chooses a hierarchy for each controller: version 2 where that has it, else version 1.
//!
//! So a hybrid host kills, freezes and filters devices by version 2. It limits and counts by version 1, where exporters
//! look. Groups are made at the top of version 1, in a scope of systemd, or below the daemon's own.

use std::io;
use std::path::{Path, PathBuf};

use muster_dialect::conf::Config;
use tracing::warn;

use super::{CPU, CPUACCT, DELEGATED, delegation, files, service};
use crate::step_protocol::confinement::Hierarchy;

/// The hierarchies for all `needed` controllers, and for those of `welcome` that the host has.
/// `scope`: the name of the jobs' group in version 2.
pub(crate) fn find(
    config: &Config,
    node: &str,
    scope: &str,
    needed: &[&str],
    welcome: &[&str],
) -> io::Result<Vec<Hierarchy>> {
    let conf = &config.cgroup;
    let (mount, own) = (Path::new(&conf.mountpoint), std::fs::read_to_string("/proc/self/cgroup")?);
    let allows = |plugin| conf.plugin == "autodetect" || conf.plugin == plugin;
    let unified = if allows("cgroup/v2") { unified_base(config, node, scope, &own)? } else { None };
    let is_only_unified = mount.join("cgroup.controllers").exists();
    if let Some(base) = &unified
        && conf.enable_controllers
        && is_only_unified
    {
        delegation::enable_above(mount, base, needed);
        delegation::enable_above(mount, base, &conf.extra_controllers);
    }
    let mut found: Vec<Hierarchy> = Vec::new();
    for controller in needed.iter().chain(welcome) {
        let in_legacy = legacy_base(mount, &own, controller).filter(|_| allows("cgroup/v1"));
        let is_for_tools = *controller == CPUACCT && in_legacy.is_some();
        let in_unified = unified.clone().filter(|base| offers(base, controller) && !is_for_tools);
        let is_unified = in_unified.is_some();
        match in_unified.or(in_legacy) {
            Some(base) => add(&mut found, &base, is_unified, controller),
            None if needed.contains(controller) => {
                let (mount, plugin) = (&conf.mountpoint, &conf.plugin);
                return Err(io::Error::other(format!("no {controller} controller in {mount} (CgroupPlugin={plugin})")));
            }
            None => {}
        }
    }
    // Muster sets no limit with it. Without it, some exporters report no processor time.
    if let Some(base) = &unified
        && delegation::is_own_scope(base)
        && offers(base, CPU)
    {
        add(&mut found, base, true, CPU);
    }
    for controller in conf.extra_controllers.iter().copied() {
        match &unified {
            _ if found.iter().any(|hierarchy| hierarchy.has(controller)) => {}
            Some(base) if is_only_unified && offers(base, controller) => add(&mut found, base, true, controller),
            _ => warn!("EnableExtraControllers: cgroup v2 does not offer {controller} to this daemon"),
        }
    }
    found.iter().try_for_each(delegation::take_over)?;
    Ok(found)
}

/// Only root may write to the top.
fn legacy_base(mount: &Path, own: &str, controller: &str) -> Option<PathBuf> {
    let group = own_group(mount, own, controller)?;
    if rustix::process::geteuid().is_root() { mount.join(controller).canonicalize().ok() } else { Some(group) }
}

fn unified_base(config: &Config, node: &str, scope: &str, own: &str) -> io::Result<Option<PathBuf>> {
    let mount = Path::new(&config.cgroup.mountpoint);
    if !mount.join("cgroup.controllers").exists() {
        let hybrid = mount.join("unified");
        let is_of_service = hybrid.exists() && service::unit().is_some();
        let scope = is_of_service.then(|| delegation::scope(config, &delegation::unit(node), &hybrid).ok().flatten());
        return Ok(scope.flatten().or_else(|| own_group(&hybrid, own, "")));
    }
    Ok(delegation::scope(config, scope, mount)?.or_else(|| own_group(mount, own, "").map(delegation::without_leaf)))
}

fn offers(base: &Path, controller: &str) -> bool {
    !DELEGATED.contains(&controller)
        || files::read(base, "cgroup.controllers").split(' ').any(|name| name == controller)
}

/// The group of this process. `own` has lines `ID:CONTROLLERS:PATH`; version 2 has the empty controller.
fn own_group(mount: &Path, own: &str, controller: &str) -> Option<PathBuf> {
    let mut lines = own.lines().filter_map(|line| line.split_once(':')?.1.split_once(':'));
    let (_, path) = lines.find(|(names, _)| names.split(',').any(|name| name == controller))?;
    // Controllers that are mounted together have links to one directory.
    let root = mount.join(controller).canonicalize().ok()?;
    // A container may have only its own group mounted.
    [root.join(path.trim_start_matches('/')), root].into_iter().find(|group| group.join("cgroup.procs").exists())
}

fn add(found: &mut Vec<Hierarchy>, base: &Path, is_unified: bool, controller: &str) {
    let base = base.to_string_lossy().into_owned();
    match found.iter_mut().find(|hierarchy| hierarchy.base == base) {
        Some(hierarchy) => hierarchy.controllers.push(controller.to_owned()),
        None => found.push(Hierarchy { base, is_unified, controllers: vec![controller.to_owned()] }),
    }
}

#[cfg(test)]
mod tests {
    use muster_dialect::conf::{Stored, parse};

    use super::*;

    /// What the daemon enables in a made-up hierarchy of version 2.
    fn enabled(line: &str) -> String {
        let mount = tempfile::tempdir().unwrap();
        for (file, text) in [("controllers", "memory io misc"), ("procs", ""), ("subtree_control", "")] {
            std::fs::write(mount.path().join(format!("cgroup.{file}")), text).unwrap();
        }
        let cgroup = format!("IgnoreSystemd=yes\nCgroupMountpoint={}\n{line}\n", mount.path().display());
        let texts = [("slurm.conf".into(), "ClusterName=c\nSlurmctldHost=a\n".into()), ("cgroup.conf".into(), cgroup)];
        let config = parse(&Stored(&texts), "slurm.conf").config.unwrap();
        find(&config, "n1", "scope", &["memory"], &[]).unwrap();
        files::read(mount.path(), "cgroup.subtree_control")
    }

    #[test]
    fn extra_controllers_are_enabled_as_far_as_the_host_has_them() {
        if !files::read(Path::new("/proc/self"), "cgroup").contains("0::") {
            return println!("not tried: extra controllers: no cgroup v2");
        }
        assert_eq!(enabled(""), "+memory");
        assert_eq!(enabled("EnableExtraControllers=io,rdma,odd"), "+memory +io");
        assert_eq!(enabled("EnableExtraControllers=all"), "+memory +io +misc");
    }
}
