//! Runs a program of the site as this controller's user, or the program of a user's trigger as that user.

use std::io;
use std::path::{Path, PathBuf};
use std::process::Stdio;
use std::time::Duration;

use muster_channel::BoxFuture;
pub(super) use muster_channel::outside::PATH;
use muster_channel::outside::{self, Lane};
use muster_dialect::conf::Config;
use nix::sys::signal::{Signal, killpg};
use nix::unistd::{Gid, Pid, Uid, setgid, setgroups, setsid, setuid};
use tokio::process::{Child, Command};
use tokio::time::{Instant, timeout};

use super::interpreter::{Interpreter, WorkerProcess};
use super::users::User;

/// Longest value of a variable, bytes. The kernel refuses 128 KiB with the name.
const VALUE_BYTES_MAX: usize = 127 * 1024;

/// A file system that takes longer to start a program, or to list a directory of programs, hangs.
pub(super) const START_MAX: Duration = Duration::from_secs(10);
/// Threads for one kind of program. Three paths can hang before a fourth has to wait.
const THREADS_MAX: usize = 16;

/// What a program is for. Each kind has its own threads, so that one which hangs does not delay the others.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum ProgramKind {
    /// `PrologSlurmctld`
    Prolog,
    /// `EpilogSlurmctld`
    Epilog,
    /// `SuspendProgram`
    Suspend,
    /// `ResumeProgram`
    Resume,
    /// `ResumeFailProgram`
    ResumeFail,
    /// `RebootProgram`, with `reboot_from_controller`.
    Reboot,
    /// A program of `strigger`.
    Trigger,
    /// `MailProg`
    Mail,
    /// `JobCompLoc`
    Feed,
    /// An agent of fence.conf.
    FenceAgent,
    /// `ResvProlog`
    ReservationProlog,
    /// `ResvEpilog`
    ReservationEpilog,
    /// `SlurmctldPrimaryOnProg`
    PrimaryOn,
    /// `SlurmctldPrimaryOffProg`
    PrimaryOff,
}

impl ProgramKind {
    /// The programs that only tell the site of an event. No job waits for them.
    pub(crate) const OF_EVENTS: [Self; 4] =
        [Self::ReservationProlog, Self::ReservationEpilog, Self::PrimaryOn, Self::PrimaryOff];

    /// The path of one of [`Self::OF_EVENTS`].
    pub(crate) fn path_in(self, config: &Config) -> Option<String> {
        config.setting(self.key()).map(ToString::to_string).filter(|path| !path.is_empty())
    }

    /// Where an operator finds the program's path.
    pub(crate) const fn key(self) -> &'static str {
        match self {
            Self::Prolog => "PrologSlurmctld",
            Self::Epilog => "EpilogSlurmctld",
            Self::Suspend => "SuspendProgram",
            Self::Resume => "ResumeProgram",
            Self::ResumeFail => "ResumeFailProgram",
            Self::Reboot => "RebootProgram",
            Self::Trigger => "strigger",
            Self::Mail => "MailProg",
            Self::Feed => "JobCompLoc",
            Self::FenceAgent => "Agent of fence.conf",
            Self::ReservationProlog => "ResvProlog",
            Self::ReservationEpilog => "ResvEpilog",
            Self::PrimaryOn => "SlurmctldPrimaryOnProg",
            Self::PrimaryOff => "SlurmctldPrimaryOffProg",
        }
    }

    pub(super) fn lane(self) -> &'static Lane {
        macro_rules! lane_of {
            ($kind:ident) => {{
                static LANE: Lane = Lane::new(ProgramKind::$kind.key(), THREADS_MAX);
                &LANE
            }};
        }
        match self {
            Self::Prolog => lane_of!(Prolog),
            Self::Epilog => lane_of!(Epilog),
            Self::Suspend => lane_of!(Suspend),
            Self::Resume => lane_of!(Resume),
            Self::ResumeFail => lane_of!(ResumeFail),
            Self::Reboot => lane_of!(Reboot),
            Self::Trigger => lane_of!(Trigger),
            Self::Mail => lane_of!(Mail),
            Self::Feed => lane_of!(Feed),
            Self::FenceAgent => lane_of!(FenceAgent),
            Self::ReservationProlog => lane_of!(ReservationProlog),
            Self::ReservationEpilog => lane_of!(ReservationEpilog),
            Self::PrimaryOn => lane_of!(PrimaryOn),
            Self::PrimaryOff => lane_of!(PrimaryOff),
        }
    }
}

/// The path of `RebootProgram`, if controllers run it.
pub(crate) fn reboot_program(config: &Config) -> Option<&str> {
    let line = config.reboot_program.as_ref()?;
    line.split_whitespace().next().filter(|_| config.slurmctld_parameters.contains_key("reboot_from_controller"))
}

/// Why a run has not succeeded. The text names the program.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum ProgramError {
    /// It is missing, may not be run, or its file system hangs. That is a fault of this controller's host.
    #[error("{0}")]
    NotStarted(String),
    /// It has failed, or was too slow.
    #[error("{0}")]
    Failed(String),
}

/// One run of a program of the site.
#[derive(Clone, Copy, Debug)]
pub struct ProgramCall<'a> {
    /// What it is for.
    pub kind: ProgramKind,
    /// Its path.
    pub program: &'a Path,
    /// Without its name.
    pub arguments: &'a [String],
    /// Its whole environment.
    pub variables: &'a [(String, String)],
    /// Its longest run, with its start.
    pub limit: Duration,
    /// `None`: it runs as this controller's user.
    pub user: Option<&'a User>,
}

/// Runs prologs, epilogs, and the programs of triggers and of power saving.
pub trait Programs: Send + Sync + 'static {
    /// The program ends when the future is dropped.
    fn run<'a>(&'a self, call: ProgramCall<'a>) -> BoxFuture<'a, Result<(), ProgramError>>;

    /// The programs that a path with or without a `*` names, in their order.
    fn matching<'a>(&'a self, kind: ProgramKind, pattern: &'a str)
    -> BoxFuture<'a, Result<Vec<PathBuf>, ProgramError>>;

    /// Starts a worker for a Lua script.
    fn interpreter(&self) -> BoxFuture<'_, io::Result<Box<dyn Interpreter>>>;

    /// Whether time is virtual. No thread may then be started for the programs' files.
    fn is_simulated(&self) -> bool {
        false
    }
}

/// Runs them as processes.
#[derive(Clone, Copy, Debug, Default)]
pub struct Processes;

impl Programs for Processes {
    fn run<'a>(&'a self, call: ProgramCall<'a>) -> BoxFuture<'a, Result<(), ProgramError>> {
        Box::pin(run(call))
    }

    fn matching<'a>(
        &'a self,
        kind: ProgramKind,
        pattern: &'a str,
    ) -> BoxFuture<'a, Result<Vec<PathBuf>, ProgramError>> {
        Box::pin(async move {
            let owned = pattern.to_owned();
            if !outside::is_pattern(pattern) {
                return Ok(vec![owned.into()]);
            }
            let lane = kind.lane();
            match lane.io(pattern, START_MAX, move || outside::matching(&owned)).await {
                Ok(paths) => Ok(paths),
                Err(why) if why.kind() == io::ErrorKind::NotFound => Ok(Vec::new()),
                Err(why) => Err(ProgramError::NotStarted(format!("{pattern}: {why}"))),
            }
        })
    }

    fn interpreter(&self) -> BoxFuture<'_, io::Result<Box<dyn Interpreter>>> {
        Box::pin(async { Ok(Box::new(WorkerProcess::start().await?) as Box<dyn Interpreter>) })
    }
}

/// Runs it with only the call's variables. Its process group is killed after the limit, or when the future is dropped.
pub(super) async fn run(call: ProgramCall<'_>) -> Result<(), ProgramError> {
    let ProgramCall { kind, program, arguments, variables, limit, user } = call;
    let text = |why: &dyn std::fmt::Display| format!("{}: {why}", program.display());
    let failed = |why: &dyn std::fmt::Display| ProgramError::Failed(text(why));
    let began = Instant::now();
    let mut command = Command::new(program);
    command.args(arguments).env_clear().env("PATH", PATH).current_dir("/");
    for (name, value) in variables {
        // A text of a job must not keep the program from starting.
        command.env(name, if value.len() > VALUE_BYTES_MAX || value.contains('\0') { "" } else { value });
    }
    command.stdin(Stdio::null()).stdout(Stdio::null()).stderr(Stdio::null());
    if let Some(user) = user {
        run_as(&mut command, user);
    } else {
        command.process_group(0);
    }
    let mut child = kind.lane().start(command, limit.min(START_MAX)).await.map_err(|why| match why.kind() {
        // These come from the call, so another try or another host would not help.
        io::ErrorKind::ArgumentListTooLong | io::ErrorKind::InvalidInput => failed(&why),
        _ => ProgramError::NotStarted(text(&why)),
    })?;
    let limit = limit.saturating_sub(began.elapsed());
    let mut group = Group::of(&child);
    let status = timeout(limit, child.wait()).await.map_err(|_| failed(&"too slow"))?.map_err(|why| failed(&why))?;
    // Mail programs deliver in the background.
    group.0.take();
    if status.success() { Ok(()) } else { Err(failed(&status)) }
}

/// The program gets only the ids of the user. Its own session keeps it from this controller's terminal.
fn run_as(command: &mut Command, user: &User) {
    let uid = Uid::from_raw(user.uid);
    let gid = Gid::from_raw(user.gid);
    let groups: Vec<Gid> = user.groups.iter().map(|group| Gid::from_raw(group.gid)).collect();
    let change_user = move || -> io::Result<()> {
        setsid()?;
        setgroups(&groups)?;
        setgid(gid)?;
        Ok(setuid(uid)?)
    };
    // SAFETY: between fork and exec, the closure makes only system calls, and allocates nothing.
    unsafe { command.pre_exec(change_user) };
}

/// Kills the process group of a program when it is dropped.
pub(super) struct Group(Option<Pid>);

impl Group {
    pub(super) fn of(child: &Child) -> Self {
        Self(child.id().and_then(|id| i32::try_from(id).ok()).map(Pid::from_raw))
    }
}

impl Drop for Group {
    fn drop(&mut self) {
        if let Some(group) = self.0 {
            // An error means that no process is left.
            let _ = killpg(group, Signal::SIGKILL);
        }
    }
}
