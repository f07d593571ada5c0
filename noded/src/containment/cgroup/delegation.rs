//! Gets a group of version 2 that this node may divide (<https://systemd.io/CGROUP_DELEGATION>).
//!
//! Under systemd that is a scope of its own. The daemon's service would not do: systemd cannot start a process in a group
//! that is divided, so the daemon could not be restarted while jobs run.

use std::io;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

use muster_dialect::conf::Config;
use tracing::warn;

use super::{files, service};
use crate::containment::search::Search;
use crate::host::shortage::is_shortage;
use crate::step_protocol::confinement::Hierarchy;

/// A group that enables controllers for inner groups may have no process itself. They move into this one.
const LEAF: &str = "muster_system";
/// Its name in the scope of the jobs. Exporters take every other group there for a job.
const LEAF_BESIDE_JOBS: &str = "system";
/// The end of the name of that scope.
const SCOPE_OF_JOBS: &str = "slurmstepd.scope";
/// The name of the process that stays in the scope, because systemd removes a scope without processes.
const KEEPER: &str = "muster-scope";
/// Leaves a shell behind that is named `$0`. It reads from a pipe that only it could write to.
/// It has no `$$`, which newer versions of systemd-run expand.
const KEEPER_SCRIPT: &str =
    r#"printf %s "$0" >/proc/self/comm; exec >/dev/null 2>&1; : | read -r _ <>/proc/self/fd/0 &"#;
/// Rounds of moving processes out of a group. They may fork meanwhile.
const MOVE_ROUNDS_MAX: usize = 10;

/// Jobs stop before these units at a shutdown, so they still have their file systems and their users.
const NEEDED_UNITS: &str =
    "network.target network-online.target nss-user-lookup.target remote-fs.target autofs.service";
/// The least time between SIGTERM and SIGKILL at a shutdown, seconds. It is the default of systemd.
const STOP_S_MIN: u32 = 90;

/// What the configuration says about a new scope.
#[derive(Clone, Debug, Default)]
pub(super) struct ScopeOptions {
    slice: String,
    stop_s: u32,
}

impl ScopeOptions {
    pub(super) fn of(config: &Config) -> Self {
        Self { slice: config.cgroup.slice.clone(), stop_s: config.kill_wait_s.max(STOP_S_MIN) }
    }
}

/// The scope `unit` in the hierarchy at `root`. It is made if it does not exist. `None` where systemd is not to be asked.
pub(super) fn scope(config: &Config, unit: &str, root: &Path) -> io::Result<Option<PathBuf>> {
    let conf = &config.cgroup;
    if conf.ignore_systemd || !Path::new("/run/systemd/system").exists() || !rustix::process::geteuid().is_root() {
        return Ok(None);
    }
    let group = root.join(slice_path(&conf.slice)).join(unit);
    match keep(&group, &ScopeOptions::of(config)) {
        Ok(()) => Ok(Some(group)),
        Err(e) if conf.ignore_systemd_on_failure => {
            warn!("systemd did not make {unit}, so jobs run in the cgroup of this daemon: {e}");
            Ok(None)
        }
        Err(e) if is_shortage(&e) => Err(e),
        Err(e) => Err(io::Error::other(format!("systemd did not make {unit}: {e}"))),
    }
}

/// The scope of the node's supervisors. The limit on the processes of jobs does not reach it.
pub(super) fn unit(node: &str) -> String {
    format!("muster-{node}.scope")
}

/// Whether the group is a scope of supervisors or of jobs, and not the one in which this daemon was started.
pub(super) fn is_own_scope(group: &Path) -> bool {
    let name = group.file_name().unwrap_or_default().to_string_lossy();
    name.ends_with(SCOPE_OF_JOBS) || (name.starts_with("muster-") && name.ends_with(".scope"))
}

/// The group for the processes of `group`.
pub(super) fn leaf(group: &Path) -> PathBuf {
    group.join(if group.to_string_lossy().ends_with(SCOPE_OF_JOBS) { LEAF_BESIDE_JOBS } else { LEAF })
}

/// Whether the scope exists, and stays when its last step ends.
pub(super) fn has_keeper(scope: &Path) -> bool {
    let search = Search::default();
    let groups = [scope.join(LEAF), scope.join(LEAF_BESIDE_JOBS), scope.to_owned()];
    let mut pids = groups.into_iter().flat_map(|group| files::pids(&search, &group));
    pids.any(|pid| search.read(pid).is_some_and(|process| process.name == KEEPER)) || search.failure().is_some()
}

/// Makes the scope if it is missing, and gives it a keeper if it has none.
pub(super) fn keep(scope: &Path, options: &ScopeOptions) -> io::Result<()> {
    let unit = &scope.file_name().unwrap_or_default().to_string_lossy();
    // systemd may remove a scope without a keeper at any moment.
    if has_keeper(scope) || (scope.exists() && start_keeper(scope).is_ok()) {
        Ok(())
    } else {
        start_scope(unit, options)
    }
}

fn start_keeper(scope: &Path) -> io::Result<()> {
    let leaf = leaf(scope);
    files::make(&leaf)?;
    let script = format!("echo $$ >\"$1\" || exit; {KEEPER_SCRIPT}");
    run(Command::new("sh").args(["-c", &script, KEEPER]).arg(leaf.join("cgroup.procs")))
}

fn start_scope(unit: &str, options: &ScopeOptions) -> io::Result<()> {
    let mut command = Command::new("systemd-run");
    command.args(["--scope", "--quiet", "--collect", "--unit", unit, "--slice", &options.slice]);
    // Jobs leave a tenth of the host's processes to the system.
    let tasks = if unit.ends_with(SCOPE_OF_JOBS) { "90%" } else { "infinity" };
    command.args(["--property=Delegate=yes", &format!("--property=TasksMax={tasks}")]);
    command.arg(format!("--property=After={NEEDED_UNITS}"));
    command.arg(format!("--property=TimeoutStopSec={}", options.stop_s));
    // At a shutdown the daemon stops first. Otherwise it would report the killed jobs as failed by their own fault.
    command.args(service::unit().map(|daemon| format!("--property=Before={daemon}")));
    run(command.args(["sh", "-c", KEEPER_SCRIPT, KEEPER]))
}

fn run(command: &mut Command) -> io::Result<()> {
    let output = command.current_dir("/").stdin(Stdio::null()).output()?;
    if output.status.success() { Ok(()) } else { Err(io::Error::other(String::from_utf8_lossy(&output.stderr).trim())) }
}

/// `a-b.slice` is `a.slice/a-b.slice`: systemd.slice(5).
fn slice_path(slice: &str) -> PathBuf {
    slice.match_indices('-').map(|(at, _)| format!("{}.slice", &slice[..at])).chain([slice.to_owned()]).collect()
}

/// The group of this process before [`take_over`] moved it.
pub(super) fn without_leaf(mut group: PathBuf) -> PathBuf {
    if group.ends_with(LEAF) {
        group.pop();
    }
    group
}

/// `EnableControllers`: passes controllers from `root` down to `base`. Before version 244, systemd does not know `cpuset`.
pub(super) fn enable_above(root: &Path, base: &Path, controllers: &[&str]) {
    let above: Vec<&Path> = base.ancestors().skip(1).take_while(|group| group.starts_with(root)).collect();
    for controller in controllers.iter().filter(|name| super::DELEGATED.contains(name)) {
        let enable = |group: &&Path| files::write(group, "cgroup.subtree_control", format!("+{controller}"));
        if let Err(e) = above.iter().rev().try_for_each(enable) {
            warn!("EnableControllers: cannot enable {controller}: {e}");
        }
    }
}

/// Makes the controllers available inside the base.
pub(super) fn take_over(hierarchy: &Hierarchy) -> io::Result<()> {
    let base = Path::new(&hierarchy.base);
    // The root of the host has no type, and may have processes.
    if base.join("cgroup.type").exists() && super::DELEGATED.iter().any(|name| hierarchy.has(name)) {
        let leaf = leaf(base);
        files::make(&leaf)?;
        for pid in (0..MOVE_ROUNDS_MAX).flat_map(|_| files::pids(&Search::default(), base)) {
            // It may have ended. If it stays, the controllers cannot be enabled.
            let _ = files::write(&leaf, "cgroup.procs", pid);
        }
    }
    hierarchy.enable_below(base)
}
