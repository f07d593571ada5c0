//! The processes of `muster dev`: its daemons, the commands that it runs, and the end of all their descendants.
//! `muster inside` uses this module too.

use std::collections::BTreeMap;
use std::fs::{self, File};
use std::os::unix::net::UnixStream;
use std::path::{Path, PathBuf};
use std::process::Stdio;
use std::rc::Rc;
use std::time::{Duration, Instant};

use nix::sys::prctl::{set_child_subreaper, set_pdeathsig};
use nix::sys::signal::{Signal, kill};
use nix::sys::wait::waitpid;
use nix::unistd::{AccessFlags, Pid, access};
use tokio::process::Command;
use tokio::task::{AbortHandle, JoinSet};
use tokio::time::sleep;

use super::super::links::{failure_at, own_program};
use super::progress::Progress;
use crate::connect::os_error;

pub(in super::super) const POLL_INTERVAL: Duration = Duration::from_millis(50);
/// Time for a daemon to end after SIGTERM. Then it is killed.
const STOP_TIMEOUT: Duration = Duration::from_secs(10);
/// A command gives up on a controller that does not answer only after a longer time.
const LONG_WAIT: Duration = Duration::from_secs(20);
/// Packages install daemons in these folders, which the `PATH` of ordinary users lacks.
const DAEMON_FOLDERS: [&str; 2] = ["/usr/local/sbin", "/usr/sbin"];
/// Other variables are not passed on: `SLURM_CONF`, `SINFO_PARTITION` and the like are about another cluster.
const KEPT_VARIABLES: [&str; 3] = ["LD_LIBRARY_PATH", "PATH", "TZ"];

/// The paths of the daemons.
pub(in super::super) struct Programs {
    controller: PathBuf,
    noded: PathBuf,
}

/// Everything that runs for `muster dev`.
pub(in super::super) struct Processes {
    programs: Programs,
    /// It has `bin`, and the files of munged.
    root: PathBuf,
    /// That of the cluster for which daemons and commands are started now.
    folder: PathBuf,
    /// One task for each daemon. It ends with the daemon, and returns a message about that.
    daemons: JoinSet<String>,
    /// The latest process of each daemon, by the path of its log.
    started: BTreeMap<PathBuf, StartedDaemon>,
    /// Children from before this program was executed, such as `tee` in `muster dev > >(tee log)`.
    inherited: Vec<Pid>,
    /// What the start of the cluster waits for.
    pub(in super::super) progress: Rc<Progress>,
    /// Further variables for the daemons and commands.
    pub(in super::super) variables: Vec<(&'static str, String)>,
}

struct StartedDaemon {
    pid: Pid,
    /// This task reaps the process, so the pid is valid until the task has finished.
    task: AbortHandle,
}

impl Programs {
    pub(in super::super) fn find() -> Result<Self, String> {
        Ok(Self {
            controller: find("muster-controller", "muster-controller")?,
            noded: find("muster-noded", "muster-node")?,
        })
    }
}

impl Processes {
    /// Makes this process a subreaper: job steps survive their node daemon, and then become its children.
    pub(in super::super) fn new(programs: Programs, folder: &Path) -> Result<Self, String> {
        set_child_subreaper(true).map_err(|error| format!("cannot become a subreaper: {}", error.desc()))?;
        Ok(Self {
            programs,
            root: folder.to_owned(),
            folder: folder.to_owned(),
            daemons: JoinSet::new(),
            started: BTreeMap::new(),
            inherited: children(),
            progress: Rc::default(),
            variables: Vec::new(),
        })
    }

    /// The next daemons and commands are for the cluster in this folder.
    pub(super) fn turn_to(&mut self, folder: &Path) {
        folder.clone_into(&mut self.folder);
    }

    /// Returns when munged listens.
    pub(super) async fn start_munged(&mut self) -> Result<(), String> {
        let socket = self.folder.join("run/munge.sock");
        let mut command = self.command(&find_munged()?);
        // Without --force, munged refuses a socket that other users cannot reach.
        command.args(["--foreground", "--force", "--key-file=munge.key", "--socket"]).arg(&socket);
        command.args(["--pid-file=run/munged.pid", "--seed-file=run/munge.seed"]);
        self.start_daemon("munged", command)?;
        self.progress.waits_for("munged");
        while UnixStream::connect(&socket).is_err() {
            self.unless_a_daemon_ends(sleep(POLL_INTERVAL)).await?;
        }
        Ok(())
    }

    pub(in super::super) fn start_controller(&mut self, name: &str) -> Result<(), String> {
        let mut command = self.command(&self.programs.controller);
        command.args(["-D", "--name", name, "--pidfile", &format!("run/{name}.pid")]);
        self.start_daemon(name, command)
    }

    pub(in super::super) fn start_node(&mut self, name: &str) -> Result<(), String> {
        let mut command = self.command(&self.programs.noded);
        command.args(["-D", "-N", name]);
        self.start_daemon(name, command)
    }

    /// Ends this daemon if it runs. [`Self::next_exit`] does not report that.
    pub(super) async fn stop(&mut self, name: &str) {
        let Some(daemon) = self.started.remove(&self.log_of(name)) else { return };
        let deadline = Instant::now() + STOP_TIMEOUT;
        if !daemon.task.is_finished() {
            _ = kill(daemon.pid, Signal::SIGTERM);
        }
        while !daemon.task.is_finished() {
            if Instant::now() > deadline {
                _ = kill(daemon.pid, Signal::SIGKILL);
            }
            sleep(POLL_INTERVAL).await;
        }
    }

    /// Gives a starting daemon some time. Fails if it has ended.
    pub(super) async fn pause_for(&self, name: &str) -> Result<(), String> {
        sleep(POLL_INTERVAL).await;
        let log = self.log_of(name);
        if self.started.get(&log).is_none_or(|daemon| daemon.task.is_finished()) {
            return Err(format!("{name} has ended during its start: see {}", log.display()));
        }
        Ok(())
    }

    /// Runs `muster WORDS` on the cluster, and returns its output.
    pub(in super::super) async fn run(&mut self, words: &[&str]) -> Result<String, String> {
        let program = self.root.join("bin/muster");
        let output = self.command(&program).args(words).output();
        let output = self.unless_a_daemon_ends(output).await?.map_err(failure_at(&program))?;
        let (stdout, stderr) = (String::from_utf8_lossy(&output.stdout), String::from_utf8_lossy(&output.stderr));
        match output.status.success() {
            true => Ok(stdout.into_owned()),
            false => Err(format!("muster {} failed: {}", words.join(" "), (stderr + stdout).trim_end())),
        }
    }

    /// Like [`Self::run`], for a command that can be repeated. One that fails only after a long wait has met a slow daemon.
    pub(in super::super) async fn run_patiently(&mut self, words: &[&str]) -> Result<String, String> {
        loop {
            let began = Instant::now();
            let result = self.run(words).await;
            let has_ended = self.started.values().any(|daemon| daemon.task.is_finished());
            if result.is_ok() || has_ended || began.elapsed() < LONG_WAIT {
                return result;
            }
        }
    }

    /// Repeats `muster WORDS` until its output is the wanted one.
    pub(in super::super) async fn wait_for(
        &mut self,
        words: &[&str],
        is_wanted: fn(&str) -> bool,
    ) -> Result<(), String> {
        while !is_wanted(&self.run(words).await?) {
            sleep(POLL_INTERVAL).await;
        }
        Ok(())
    }

    /// Waits until a daemon ends, and says which one and how. `None`: no daemon is left.
    pub(in super::super) async fn next_exit(&mut self) -> Option<String> {
        loop {
            let (task, message) = self.daemons.join_next_with_id().await?.ok()?;
            if self.started.values().any(|daemon| daemon.task.id() == task) {
                return Some(message);
            }
        }
    }

    /// Kills all descendants, one generation in each round. Only children are signalled, because the pid of a child
    /// cannot be reused before it is reaped.
    pub(in super::super) fn kill_all(self) {
        loop {
            let mut killed = children();
            killed.retain(|pid| !self.inherited.contains(pid) && kill(*pid, Signal::SIGKILL).is_ok());
            if killed.is_empty() {
                return;
            }
            killed.into_iter().for_each(|pid| _ = waitpid(pid, None));
        }
    }

    fn start_daemon(&mut self, name: &str, mut command: Command) -> Result<(), String> {
        let path = self.log_of(name);
        let log = File::options().create(true).append(true).open(&path).map_err(failure_at(&path))?;
        command.stdout(log.try_clone().map_err(failure_at(&path))?).stderr(log);
        // SAFETY: prctl(2) is safe after a fork. It ends the daemon even if this process gets SIGKILL.
        unsafe { command.pre_exec(|| Ok(set_pdeathsig(Signal::SIGTERM)?)) };
        let mut child = command.spawn().map_err(failure_at(command.as_std().get_program().as_ref()))?;
        let pid = Pid::from_raw(child.id().expect("nothing has waited for the child").cast_signed());
        let name = name.to_owned();
        let key = path.clone();
        let task = self.daemons.spawn(async move {
            let status = child.wait().await.map_or_else(|error| os_error(&error), |status| status.to_string());
            format!("{name} has ended ({status}): see {}", path.display())
        });
        self.started.insert(key, StartedDaemon { pid, task });
        Ok(())
    }

    pub(super) fn log_of(&self, name: &str) -> PathBuf {
        self.folder.join(format!("log/{name}.log"))
    }

    /// The command has a process group of its own, so that Ctrl-C reaches only `muster dev`.
    fn command(&self, program: &Path) -> Command {
        let mut command = Command::new(program);
        command.env_clear().envs(KEPT_VARIABLES.iter().filter_map(|name| Some((name, std::env::var_os(name)?))));
        command.env("SLURM_CONF", self.folder.join("slurm.conf")).env("MUSTER_HOME", self.folder.join("home"));
        command.env("MUSTER_COMMANDS_DIR", self.root.join("bin"));
        command.envs(self.variables.iter().cloned());
        command.current_dir(&self.folder).stdin(Stdio::null()).process_group(0);
        command
    }

    async fn unless_a_daemon_ends<T>(&mut self, work: impl Future<Output = T>) -> Result<T, String> {
        tokio::select! {
            result = work => Ok(result),
            Some(ended) = self.next_exit() => Err(ended),
        }
    }
}

pub(super) fn find_munged() -> Result<PathBuf, String> {
    find("munged", "munge")
}

/// Looks beside this program, in `PATH`, and in [`DAEMON_FOLDERS`].
pub(in super::super) fn find(name: &str, package: &str) -> Result<PathBuf, String> {
    let (beside, path) = (own_program()?.with_file_name(name), std::env::var_os("PATH").unwrap_or_default());
    let folders = std::env::split_paths(&path).chain(DAEMON_FOLDERS.map(PathBuf::from));
    let mut files = std::iter::once(beside).chain(folders.filter_map(|dir| std::path::absolute(dir.join(name)).ok()));
    let found = files.find(|file| file.is_file() && access(file, AccessFlags::X_OK).is_ok());
    found.ok_or(format!("{name} is neither beside muster nor in PATH: install the package {package}"))
}

fn children() -> Vec<Pid> {
    let parent = format!("\nPPid:\t{}\n", std::process::id());
    let is_child = |pid: &Pid| {
        fs::read(format!("/proc/{pid}/status")).is_ok_and(|status| String::from_utf8_lossy(&status).contains(&parent))
    };
    let entries = fs::read_dir("/proc").into_iter().flatten().flatten();
    entries.filter_map(|entry| entry.file_name().to_str()?.parse().ok().map(Pid::from_raw)).filter(is_child).collect()
}
