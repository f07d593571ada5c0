//! A private cluster of real processes in a temporary directory. Everything ends when this value is dropped.

use std::collections::BTreeMap;
use std::fs;
use std::os::unix::fs::PermissionsExt;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::time::Instant;

use tempfile::TempDir;

use crate::daemon::{Daemon, PATIENCE};
use crate::places::{self, Mount};

const COMMANDS: [&str; 7] = ["sbatch", "srun", "squeue", "sinfo", "scontrol", "scancel", "sacct"];

/// See the module.
pub(crate) struct Site {
    // The first field, so that daemons end before their directories are deleted.
    daemons: BTreeMap<String, Daemon>,
    mounts: Vec<Mount>,
    dir: TempDir,
}

/// Repeats a query until it is true, for facts that the cluster does not announce.
pub(crate) fn eventually(what: &str, mut is_so: impl FnMut() -> bool) {
    let began = Instant::now();
    while !is_so() {
        assert!(began.elapsed() < PATIENCE, "not within {PATIENCE:?}: {what}");
        std::thread::sleep(std::time::Duration::from_millis(50));
    }
}

impl Site {
    /// A new cluster with `auth/none`.
    pub(crate) fn start(controllers: usize, nodes: usize) -> Self {
        let mut site = Self::empty();
        site.configure("slurm.conf", controllers, "spool", NO_AUTH);
        site.configure("impostor.conf", controllers, "impostor", NO_AUTH);
        site.bring_up(controllers, nodes);
        site
    }

    /// Only directories and commands. Nothing is configured or running.
    pub(crate) fn empty() -> Self {
        let dir = tempfile::tempdir().expect("a temporary directory");
        // SlurmUser and users need access.
        fs::set_permissions(dir.path(), fs::Permissions::from_mode(0o755)).expect("it is ours");
        for folder in ["bin", "state", "spool", "log"] {
            fs::create_dir(dir.path().join(folder)).expect("the temporary directory is ours");
        }
        let site = Self { daemons: BTreeMap::new(), mounts: Vec::new(), dir };
        site.link(&places::programs());
        site
    }

    /// Starts the daemons in slurm.conf, founds the cluster, and waits until it is complete.
    pub(crate) fn bring_up(&mut self, controllers: usize, nodes: usize) {
        for number in 1..=controllers {
            self.start_controller(&format!("c{number}"));
        }
        self.found(controllers);
        for number in 1..=nodes {
            self.start_node(&format!("n{number}"));
        }
        let idle =
            |site: &Self| site.run("sinfo", &["-h", "-N", "-o", "%t"]).lines().filter(|it| *it == "idle").count();
        eventually("every node is idle", || nodes == 0 || idle(self) == nodes);
    }

    /// Runs `muster init`, and waits until `controllers` vote.
    pub(crate) fn found(&self, controllers: usize) {
        let leads = || self.try_run("muster", &["status"]).is_ok();
        eventually("the cluster is founded", || self.try_run("muster", &["init", "--force"]).is_ok() || leads());
        eventually("every controller votes", || self.voters() == controllers);
    }

    /// A path in the site's directory.
    pub(crate) fn path(&self, name: &str) -> PathBuf {
        self.dir.path().join(name)
    }

    /// Writes a file in the site's directory.
    pub(crate) fn write(&self, name: &str, text: &str) {
        fs::write(self.path(name), text).expect("the temporary directory is ours");
    }

    /// Mounts a new file system at `folder`; `None`: not permitted.
    pub(crate) fn mount(&mut self, folder: &str, size: &str) -> Option<()> {
        self.mounts.push(Mount::of_size(&self.path(folder), size)?);
        Some(())
    }

    /// Enlarges the file system that was mounted last.
    pub(crate) fn grow(&self, size: &str) {
        self.mounts.last().expect("one was mounted").grow(size);
    }

    pub(crate) fn daemon(&mut self, name: &str) -> &mut Daemon {
        self.daemons.get_mut(name).unwrap_or_else(|| panic!("{name} was not started"))
    }

    pub(crate) fn start_controller(&mut self, name: &str) {
        self.start_controller_with(name, &[]);
    }

    pub(crate) fn start_controller_with(&mut self, name: &str, flags: &[&str]) {
        let mut command = self.command("muster-controller");
        command.args(["-D", "--name", name, "--pidfile"]).arg(self.path(&format!("log/{name}.pid"))).args(flags);
        self.spawn(name, command);
    }

    pub(crate) fn start_node(&mut self, name: &str) {
        self.start_node_with(name, &[]);
    }

    pub(crate) fn start_node_with(&mut self, name: &str, flags: &[&str]) {
        self.start_node_as(name, name, flags);
    }

    /// Starts a node daemon under a name that another one of the site already has.
    pub(crate) fn start_node_as(&mut self, daemon: &str, node: &str, flags: &[&str]) {
        let mut command = self.command("muster-noded");
        command.args(["-D", "-N", node]).args(flags);
        self.spawn(daemon, command);
    }

    /// Starts a node daemon with its own spool, and so with its own key.
    pub(crate) fn start_impostor(&mut self, name: &str) {
        let mut command = self.command("muster-noded");
        command.args(["-D", "-N", name, "-f"]).arg(self.path("impostor.conf"));
        self.spawn("impostor", command);
    }

    /// Starts any program, which ends with the site.
    pub(crate) fn spawn(&mut self, name: &str, command: Command) {
        self.daemons.insert(name.to_owned(), Daemon::start(command));
    }

    /// SIGKILL.
    pub(crate) fn kill(&mut self, name: &str) {
        self.daemons.remove(name).unwrap_or_else(|| panic!("{name} was not started")).kill();
    }

    /// Sends SIGTERM, and waits for the end.
    pub(crate) fn stop(&mut self, name: &str) {
        let process = nix::unistd::Pid::from_raw(self.daemon(name).child.id() as i32);
        nix::sys::signal::kill(process, nix::sys::signal::Signal::SIGTERM).expect("it is ours");
        assert!(self.daemon(name).ends().success(), "{}", self.daemon(name).said());
        self.daemons.remove(name);
    }

    /// The current leader.
    pub(crate) fn leader(&self) -> String {
        let mut found = String::new();
        eventually("somebody leads", || {
            let status = self.try_run("muster", &["status"]).unwrap_or_default();
            let leading = status.lines().find(|line| line.contains("leader"));
            let name = leading.and_then(|line| line.split_whitespace().find(|word| self.daemons.contains_key(*word)));
            found = name.unwrap_or_default().to_owned();
            !found.is_empty()
        });
        found
    }

    /// Runs a command that must succeed. Returns its standard output.
    pub(crate) fn run(&self, program: &str, arguments: &[&str]) -> String {
        self.try_run(program, arguments).unwrap_or_else(|said| panic!("{program} {arguments:?}: {said}"))
    }

    /// Returns the standard output of a successful command, or else its standard error.
    pub(crate) fn try_run(&self, program: &str, arguments: &[&str]) -> Result<String, String> {
        finish(self.command(program).args(arguments))
    }

    /// Runs a command that must fail. Returns its standard error.
    pub(crate) fn fails(&self, program: &str, arguments: &[&str]) -> String {
        self.try_run(program, arguments).expect_err("it must fail")
    }

    pub(crate) fn voters(&self) -> usize {
        let status = self.try_run("muster", &["status", "--json"]).unwrap_or_default();
        let votes = |line: &&str| line.contains(r#""role": "leader""#) || line.contains(r#""role": "follower""#);
        status.lines().filter(votes).count()
    }

    /// A program of the site or the machine, with the site's environment.
    pub(crate) fn command(&self, program: &str) -> Command {
        let own = self.path("bin").join(program);
        let mut command = Command::new(if own.exists() { own } else { program.into() });
        let path = std::env::var("PATH").unwrap_or_default();
        command.env("PATH", format!("{}:{path}", self.path("bin").display()));
        command.env("SLURM_CONF", self.path("slurm.conf")).current_dir(self.dir.path()).stdin(Stdio::null());
        command
    }

    fn link(&self, programs: &Path) {
        let link = |name: &str, target: &str| {
            let made = std::os::unix::fs::symlink(programs.join(target), self.path("bin").join(name));
            made.expect("the temporary directory is ours");
        };
        places::PROGRAMS.iter().for_each(|program| link(program, program));
        COMMANDS.iter().for_each(|command| link(command, "muster"));
    }

    /// Writes slurm.conf with `controllers` on loopback, one node, and the lines in `more`.
    pub(crate) fn configure(&self, name: &str, controllers: usize, spool: &str, more: &str) {
        // The impostor uses the same controllers, but another port of its own.
        let known = fs::read_to_string(self.path("slurm.conf")).unwrap_or_default();
        let of_controllers = known.lines().find_map(|line| line.strip_prefix("SlurmctldPort=")?.parse().ok());
        let port: u16 = of_controllers.unwrap_or_else(|| places::free_ports(controllers));
        let (replica_port, node_port, dir) = (port + 1, places::free_ports(1), self.dir.path().display());
        let hosts: String =
            (1..=controllers).map(|number| format!("SlurmctldHost=c{number}(127.0.0.{number})\n")).collect();
        let user = if more.contains("SlurmUser=") {
            String::new()
        } else {
            let user = own_user();
            format!("SlurmUser={user}\nSlurmdUser={user}\n")
        };
        let text = format!(
            "ClusterName=proc\n{hosts}{user}{more}TLSType=tls/none\nSlurmctldPort={port}\n\
             SlurmctldParameters=muster_replica_port={replica_port}\n\
             StateSaveLocation={dir}/state\nSlurmdSpoolDir={dir}/{spool}/%n\nSlurmdPidFile={dir}/log/{spool}-%n.pid\n\
             SelectType=select/cons_tres\nSelectTypeParameters=CR_Core\nProctrackType=proctrack/linuxproc\n\
             TaskPlugin=task/none\nMpiDefault=none\nReturnToService=2\nMinJobAge=3600\n\
             SlurmdParameters=config_overrides\n\
             NodeName=n1 NodeAddr=127.0.0.1 Port={node_port} CPUs=4 State=UNKNOWN\n\
             PartitionName=debug Nodes=n1 Default=YES MaxTime=INFINITE State=UP\n"
        );
        self.write(name, &text);
    }
}

/// Any client may claim any uid.
const NO_AUTH: &str = "AuthType=auth/none\nCredType=cred/none\n";

/// Returns the standard output of a successful command, or else its standard error.
pub(crate) fn finish(command: &mut Command) -> Result<String, String> {
    let output = command.output().unwrap_or_else(|why| panic!("{command:?}: {why}"));
    let said = String::from_utf8_lossy(&output.stderr).into_owned();
    if output.status.success() { Ok(String::from_utf8_lossy(&output.stdout).into_owned()) } else { Err(said) }
}

/// The name of the user who runs this test.
pub(crate) fn own_user() -> String {
    let user = nix::unistd::User::from_uid(nix::unistd::geteuid()).ok().flatten();
    user.map_or_else(|| "root".to_owned(), |user| user.name)
}

impl Drop for Site {
    fn drop(&mut self) {
        // Steps survive their node daemon, so they are ended first.
        if self.daemons.contains_key("n1") {
            let _ = self.try_run("timeout", &["20", "scancel", "--me"]);
        }
    }
}
