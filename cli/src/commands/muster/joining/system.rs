//! Slurm or Muster, as far as the move of a node needs it. Both have the same commands.

use std::ffi::OsString;
use std::io;
use std::path::{Path, PathBuf};
use std::process::Stdio;
use std::time::Duration;

use muster_channel::{Home, SITE_CONF};
use muster_dialect::hostlist;
use muster_proto::import::LEFT_TO_SLURM;
use tokio::process::Command;
use tokio::time::timeout;

use super::super::import::nodes::{LEFT_TO_MUSTER, SILENT, first_reason};
use crate::commands::diversions::{DIVERTED, USUAL, is_musters};
use crate::connect::{block_on, os_error};

/// Longer than the commands of both systems wait for a controller.
pub(super) const ANSWER_WITHIN: Duration = Duration::from_secs(120);

pub(super) struct System {
    name: &'static str,
    /// With this reason, it leaves a node to the other system.
    reason: &'static str,
    /// The folder of its commands. `None`: this program has them.
    folder: Option<PathBuf>,
    conf: Option<OsString>,
    /// For each command.
    timeout: Duration,
}

/// A node that gets no further jobs from a system.
pub(super) struct Drained {
    /// The reason of a broken node.
    pub(super) fault: Option<String>,
    /// The jobs that the system still has there. A job is listed until its epilog has ended.
    pub(super) jobs: Vec<String>,
}

/// What a system says about a node.
pub(super) enum Service {
    /// The node is in service, or is only silent.
    In,
    /// The node is left to the other system.
    Left,
    /// It is out of service for this reason.
    Broken(String),
}

/// Why a command of one of the two systems gave no result. `line` names the system and the command.
#[derive(Debug, thiserror::Error)]
pub(super) enum CommandError {
    #[error("Slurm's scontrol is not in PATH")]
    NoSlurm,
    #[error("{}: {}", program.display(), os_error(cause))]
    NotStarted { program: PathBuf, cause: io::Error },
    #[error("{line} has not answered")]
    NoAnswer { line: String },
    #[error("{line} failed: {stderr}")]
    Failed { line: String, stderr: String },
}

impl From<CommandError> for String {
    fn from(error: CommandError) -> Self {
        error.to_string()
    }
}

impl System {
    pub(super) fn muster() -> Self {
        let conf = Some(Home::of_host().conf_copy().into());
        Self { name: "Muster", reason: LEFT_TO_SLURM, folder: None, conf, timeout: ANSWER_WITHIN }
    }

    pub(super) fn slurm() -> Result<Self, CommandError> {
        let path = std::env::var_os("PATH").unwrap_or_default();
        let mut folders =
            [PathBuf::from(DIVERTED)].into_iter().chain(std::env::split_paths(&path)).chain([USUAL.into()]);
        let is_slurms = |scontrol: PathBuf| scontrol.is_file() && !is_musters(&scontrol);
        let folder = folders.find(|folder| is_slurms(folder.join("scontrol"))).ok_or(CommandError::NoSlurm)?;
        let conf = std::env::var_os("SLURM_CONF").filter(|path| Path::new(path) != Home::of_host().conf_copy());
        let conf = conf.or_else(|| renamed_conf().map(Into::into));
        Ok(Self { name: "Slurm", reason: LEFT_TO_MUSTER, folder: Some(folder), conf, timeout: ANSWER_WITHIN })
    }

    pub(super) fn with_timeout(self, timeout: Duration) -> Self {
        Self { timeout, ..self }
    }

    /// Drains the node for a move. A broken node keeps its reason, which the other system has yet to learn.
    pub(super) fn drain_for_move(&self, node: &str) -> Result<Drained, CommandError> {
        let fault = match self.service_of(node)? {
            Service::In => {
                self.leave(node)?;
                None
            }
            Service::Left => None,
            Service::Broken(reason) => Some(reason),
        };
        let listed = self.run(&["squeue", "--all", "--noheader", "--nodelist", node, "--format", "%i"])?;
        Ok(Drained { fault, jobs: listed.lines().map(str::to_owned).collect() })
    }

    /// Takes the node from the other system. A broken node stays out of service.
    pub(super) fn take(&self, node: &str, fault: Option<&str>) -> Result<(), CommandError> {
        match (fault, self.service_of(node)?) {
            (Some(reason), _) => self.drain(node, reason),
            (None, Service::Left) => self.resume(node),
            (None, Service::In | Service::Broken(_)) => Ok(()),
        }
    }

    pub(super) fn service_of(&self, node: &str) -> Result<Service, CommandError> {
        let listed = self.run(&["sinfo", "--all", "--noheader", "--Node", "--nodes", node, "--format", "%T %E"])?;
        let (state, reason) = listed.lines().next().and_then(|line| line.split_once(' ')).unwrap_or_default();
        let is_out = ["drain", "down", "fail", "inval"].iter().any(|word| state.starts_with(word));
        Ok(match first_reason(reason) {
            reason if reason == self.reason => Service::Left,
            reason if is_out && reason != SILENT => Service::Broken(reason.to_owned()),
            _ => Service::In,
        })
    }

    /// Gives the node no further jobs, so that the other system can take it.
    pub(super) fn leave(&self, node: &str) -> Result<(), CommandError> {
        self.drain(node, self.reason)
    }

    fn drain(&self, node: &str, reason: &str) -> Result<(), CommandError> {
        self.run(&["scontrol", "update", &format!("NodeName={node}"), "State=DRAIN", &format!("Reason={reason}")])
            .map(drop)
    }

    fn resume(&self, node: &str) -> Result<(), CommandError> {
        self.run(&["scontrol", "update", &format!("NodeName={node}"), "State=RESUME"]).map(drop)
    }

    /// Whether it would call its `SuspendProgram` for the node, as Slurm does for a drained one too.
    pub(super) fn may_switch_off(&self, node: &str) -> Result<bool, CommandError> {
        let config = self.run(&["scontrol", "show", "config"])?;
        let setting = |key: &str| {
            let value = config.lines().find_map(|line| line.strip_prefix(key)?.trim_start().strip_prefix('='))?;
            Some(value.trim()).filter(|value| !["", "(null)"].contains(value))
        };
        // The names before a count, as in `n[1-4]:2`, are not all excluded.
        let certain = setting("SuspendExcNodes").and_then(|list| list.rsplit(':').next()).unwrap_or_default();
        let is_excluded = hostlist::parse(certain).is_ok_and(|names| names.iter().any(|name| name == node));
        Ok(setting("SuspendProgram").is_some() && !is_excluded)
    }

    fn run(&self, words: &[&str]) -> Result<String, CommandError> {
        let program: PathBuf =
            self.folder.as_ref().map_or_else(|| "/proc/self/exe".into(), |folder| folder.join(words[0]));
        let mut command = Command::new(program);
        // Variables such as SQUEUE_USERS would hide jobs.
        command.arg0(words[0]).args(&words[1..]).env_clear();
        command.envs(self.conf.iter().map(|path| ("SLURM_CONF", path)));
        for name in ["LD_LIBRARY_PATH", "MUSTER_HOME", "SLURM_CONF_SERVER"] {
            command.envs(std::env::var_os(name).map(|value| (name, value)));
        }
        output_of(command, format!("{}'s {}", self.name, words.join(" ")), self.timeout)
    }
}

/// The standard output of a command that succeeds in time. `line` names it in errors.
pub(super) fn output_of(mut command: Command, line: String, limit: Duration) -> Result<String, CommandError> {
    command.stdin(Stdio::null()).kill_on_drop(true);
    let Ok(output) = block_on(async { timeout(limit, command.output()).await }) else {
        return Err(CommandError::NoAnswer { line });
    };
    let output =
        output.map_err(|cause| CommandError::NotStarted { program: command.as_std().get_program().into(), cause })?;
    if !output.status.success() {
        let stderr = String::from_utf8_lossy(&output.stderr).trim_end().to_owned();
        return Err(CommandError::Failed { line, stderr });
    }
    Ok(String::from_utf8_lossy(&output.stdout).into_owned())
}

/// Slurm's file, if it was renamed by hand when the node moved.
pub(super) fn renamed_conf() -> Option<PathBuf> {
    Some(PathBuf::from(format!("{SITE_CONF}.old"))).filter(|path| path.exists() && !Path::new(SITE_CONF).exists())
}
