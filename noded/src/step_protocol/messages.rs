//! The messages on a supervisor's socket, and the content of launch and exit files.
//!
//! These formats are durable, and two versions exchange them while the node daemon is upgraded under running steps: only add
//! fields. `golden.tsv` holds the bytes.

use muster_proto::durable::{EndCause, Exec, GresFound, JobSpec, Measure, StepExit, StepSpec, TaskOptions};
use muster_proto::wire::{AttachStep, FromTasks, LaunchStep, PidInfo, PrepareAttempt, ToTasks};

use super::confinement::{Cgroups, Confinement};

/// As wait(2) shows a process that exited with code 1.
pub const EXIT_CODE_1: u32 = 0x0100;

/// Begins the error of a void exit whose tasks may have run beside the next attempt of their job.
pub(crate) const KILLED_LATE: &str = "Outlived its lease";

/// The launch file: everything that a supervisor needs to know.
#[derive(Clone, PartialEq, prost::Message)]
pub struct Launch {
    /// The job's sluid.
    #[prost(uint64, tag = "1")]
    pub sluid: u64,
    /// The attempt.
    #[prost(uint32, tag = "2")]
    pub attempt: u32,
    /// The step.
    #[prost(uint32, tag = "3")]
    pub step: u32,
    /// The program and its environment. The extern step has none.
    #[prost(message, optional, boxed, tag = "4")]
    pub order: Option<Box<LaunchStep>>,
    /// The job, for the extern step.
    #[prost(message, optional, boxed, tag = "5")]
    pub prepare: Option<Box<PrepareAttempt>>,
    /// `NodeName`.
    #[prost(string, tag = "6")]
    pub node_name: String,
    /// Absolute path of the spool.
    #[prost(string, tag = "7")]
    pub spool: String,
    /// `SLURM_CONF` for tasks.
    #[prost(string, tag = "8")]
    pub slurm_conf: String,
    /// All devices of the node, also the removed ones. A name may occur twice.
    #[prost(message, repeated, tag = "240")]
    pub gres: Vec<GresFound>,
    /// The device files of the host's GPUs, as the vendor's runtime counts them. Empty: not known.
    #[prost(string, repeated, tag = "15600")]
    pub gpu_order: Vec<String>,
    /// Whether jobs have to request the GPUs of this node.
    #[prost(bool, tag = "15601")]
    pub counts_gpus: bool,
    /// `TaskProlog`.
    #[prost(string, tag = "9")]
    pub task_prolog: String,
    /// `TaskEpilog`.
    #[prost(string, tag = "10")]
    pub task_epilog: String,
    /// Milliseconds that srun has to attach, and to come back.
    #[prost(uint64, tag = "11")]
    pub attach_wait_ms: u64,
    /// See `attach_wait_ms`.
    #[prost(uint64, tag = "12")]
    pub resume_wait_ms: u64,
    /// `UnkillableStepTimeout`, seconds.
    #[prost(uint32, tag = "13")]
    pub unkillable_s: u32,
    /// Host name of the kernel, for `%N` in file names and for messages.
    #[prost(string, tag = "14")]
    pub host_name: String,
    /// The part of the marker variable that all tasks of this spool share.
    #[prost(string, tag = "15")]
    pub mark: String,
    /// End of the node's lease at launch, by the boot-time clock, ms. Renewals come through `lease_page`. 0: the node has no lease.
    #[prost(uint64, tag = "16")]
    pub lease_until_ms: u64,
    /// Seconds between two samples of running tasks; 0: no samples.
    #[prost(uint32, tag = "20")]
    pub sample_s: u32,
    /// That of the extern step has only cgroups, for logins, and the setting for X11.
    #[prost(message, optional, boxed, tag = "200")]
    pub confinement: Option<Box<Confinement>>,
    /// `PlugStackConfig`, absolute.
    #[prost(string, tag = "8200")]
    pub plugstack: String,
    /// `PluginDir`.
    #[prost(string, tag = "8201")]
    pub plugin_directories: String,
    /// The path by which children enter the job's mount namespace. Empty: it has none, or the supervisor is in it.
    #[prost(string, tag = "910")]
    pub namespace: String,
    /// `EntireStepInNS`.
    #[prost(bool, tag = "911")]
    pub supervises_in_namespace: bool,
}

impl Launch {
    /// Slurm's id of the job; 0 for the extern step.
    pub fn job_id(&self) -> u32 {
        self.order.as_ref().and_then(|order| order.facts.as_ref()).map_or(0, |facts| facts.job_id)
    }

    /// Those of the step's attempt.
    pub fn facts(&self) -> Option<&muster_proto::wire::AttemptFacts> {
        self.order.as_ref().map_or_else(|| self.prepare.as_ref()?.facts.as_ref(), |order| order.facts.as_ref())
    }

    /// Those of the step, if it has any.
    pub fn cgroups(&self) -> Option<&Cgroups> {
        self.confinement.as_ref()?.cgroups.as_ref()
    }

    /// Those of the step. The container and the time between samples are the job's, unless the step has its own.
    pub fn task_options(&self) -> TaskOptions {
        let Some(order) = &self.order else { return TaskOptions::default() };
        let of = |exec: Option<&Exec>| *exec.and_then(|exec| exec.task_options.clone()).unwrap_or_default();
        let (job, step) = (of(order.job.as_ref().map(|it| &it.exec)), of(order.spec.as_ref().map(|it| &it.exec)));
        let container = if step.container.is_empty() { job.container } else { step.container };
        let cpu_frequency = if step.cpu_frequency.is_empty() { job.cpu_frequency } else { step.cpu_frequency };
        TaskOptions { container, cpu_frequency, sample_s: step.sample_s.or(job.sample_s), ..step }
    }

    /// What the step was created with. The extern step has none.
    pub fn spec(&self) -> Option<&StepSpec> {
        self.order.as_ref()?.spec.as_ref()
    }

    /// The user of the job.
    pub fn user(&self) -> Option<u32> {
        self.job().map(|job| job.identity.uid)
    }

    /// What the job was submitted with.
    pub fn job(&self) -> Option<&JobSpec> {
        let of_order = self.order.as_ref().and_then(|order| order.job.as_ref());
        of_order.or_else(|| self.prepare.as_ref()?.spec.as_ref())
    }
}

/// From node daemon to supervisor.
#[derive(Clone, PartialEq, prost::Message)]
pub struct ToStep {
    /// The content.
    #[prost(oneof = "to_step::Body", tags = "1, 2, 3, 4, 5, 6, 7, 8, 200, 220, 460, 11000, 12600, 12650, 14000")]
    pub body: Option<to_step::Body>,
}

/// Kinds of [`ToStep`].
pub mod to_step {
    use super::{AttachStep, ToTasks};

    /// Contents of `ToStep`.
    #[derive(Clone, PartialEq, prost::Oneof)]
    pub enum Body {
        /// First frame of the daemon's own connection: the supervisor answers with `Started` and `Exited`.
        #[prost(bool, tag = "1")]
        Watch(bool),
        /// Signal the tasks.
        #[prost(message, tag = "2")]
        Signal(super::Signal),
        /// Show this line to the user.
        #[prost(string, tag = "220")]
        Notify(String),
        /// End the step: CONT and TERM now, KILL later.
        #[prost(message, tag = "3")]
        End(super::End),
        /// Send KILL to everything now.
        #[prost(bool, tag = "4")]
        Kill(bool),
        /// First frame of a connection of srun.
        #[prost(message, tag = "5")]
        Attach(AttachStep),
        /// Later frames of srun.
        #[prost(message, tag = "6")]
        Tasks(ToTasks),
        /// Ask for the processes of the step.
        #[prost(bool, tag = "7")]
        ListPids(bool),
        /// Ask for a new sample of what the tasks have used.
        #[prost(bool, tag = "200")]
        Measure(bool),
        /// Stop all processes, or let them continue.
        #[prost(bool, tag = "8")]
        Suspend(bool),
        /// Make this process of a login a part of the extern step. 0: only ask whether that is possible.
        #[prost(uint32, tag = "460")]
        Adopt(u32),
        /// Ask for how long the step has made no progress.
        #[prost(bool, tag = "11000")]
        AskQuiet(bool),
        /// srun may be cut off or frozen, so the time for its return begins again.
        #[prost(bool, tag = "12600")]
        AwaitSrun(bool),
        /// The job has less memory from now on.
        #[prost(message, tag = "12650")]
        LowerMemory(super::LowerMemory),
        /// Show this reason if the step is ended.
        #[prost(string, tag = "14000")]
        EndReason(String),
    }
}

/// The new memory limits of a job.
#[derive(Clone, Copy, PartialEq, Eq, Hash, prost::Message)]
pub struct LowerMemory {
    /// For a step that has `OverMemoryKill`.
    #[prost(uint64, tag = "1")]
    pub sampled_limit_bytes: u64,
    /// For the cgroup of the job, without swap.
    #[prost(uint64, optional, tag = "2")]
    pub memory_bytes: Option<u64>,
    /// In addition to `memory_bytes`.
    #[prost(uint64, optional, tag = "3")]
    pub swap_bytes: Option<u64>,
}

/// A signal for tasks.
#[derive(Clone, Copy, PartialEq, Eq, Hash, prost::Message)]
pub struct Signal {
    /// Its number.
    #[prost(uint32, tag = "1")]
    pub signal: u32,
    /// Only to the process of the batch script.
    #[prost(bool, tag = "2")]
    pub batch_only: bool,
}

/// How to end a step.
#[derive(Clone, Copy, PartialEq, Eq, Hash, prost::Message)]
pub struct End {
    /// `EndCause`.
    #[prost(int32, tag = "1")]
    pub cause: i32,
    /// Seconds between TERM and KILL.
    #[prost(uint32, tag = "2")]
    pub kill_wait_s: u32,
    /// The whole attempt ends.
    #[prost(bool, tag = "3")]
    pub whole: bool,
    /// KILL without TERM before.
    #[prost(bool, tag = "4")]
    pub at_once: bool,
}

impl End {
    /// Whether the node gives the run up by itself, as at the end of its lease. The step's status then says nothing about the job.
    pub(crate) fn is_failure_of_node(&self) -> bool {
        self.at_once && self.cause == EndCause::NodeFail as i32
    }
}

/// From supervisor to node daemon.
#[derive(Clone, PartialEq, prost::Message)]
pub struct FromStep {
    /// The content.
    #[prost(oneof = "from_step::Body", tags = "1, 2, 3, 4, 460, 11000, 12600")]
    pub body: Option<from_step::Body>,
}

/// Kinds of [`FromStep`].
pub mod from_step {
    use super::{FromTasks, StepExit};

    /// Contents of `FromStep`.
    #[derive(Clone, PartialEq, prost::Oneof)]
    pub enum Body {
        /// The tasks were started.
        #[prost(bool, tag = "1")]
        Started(bool),
        /// The step ended, and this is in its exit file. If no task was run, the disk may have refused that file.
        #[prost(message, tag = "2")]
        Exited(StepExit),
        /// A frame for srun.
        #[prost(message, tag = "3")]
        Tasks(FromTasks),
        /// The answer to `ListPids` and `Measure`.
        #[prost(message, tag = "4")]
        Pids(super::Pids),
        /// The answer to `Adopt`: why it is refused; empty: it is done.
        #[prost(string, tag = "460")]
        Adopted(String),
        /// A supervisor of 0.6.0 sends this in place of `Quiet`, if its two times are equal.
        #[prost(uint64, tag = "11000")]
        QuietMs(u64),
        /// The answer to `AskQuiet`.
        #[prost(message, tag = "12600")]
        Quiet(super::Quiet),
    }
}

/// For how long a step has made no progress.
#[derive(Clone, Copy, PartialEq, Eq, prost::Message)]
pub struct Quiet {
    /// The time since any sign of life.
    #[prost(uint64, tag = "1")]
    pub since_activity_ms: u64,
    /// The time since a sign that cannot come from a monitor. It is never the shorter one.
    #[prost(uint64, tag = "2")]
    pub since_progress_ms: u64,
}

impl Quiet {
    /// A time without any sign of life, which followed progress.
    #[must_use]
    pub fn of(quiet_ms: u64) -> Self {
        Self { since_activity_ms: quiet_ms, since_progress_ms: quiet_ms }
    }
}

/// Processes of a step.
#[derive(Clone, PartialEq, prost::Message)]
pub struct Pids {
    /// Tasks have their numbers.
    #[prost(message, repeated, tag = "1")]
    pub pids: Vec<PidInfo>,
    /// Only in the answer to `Measure`.
    #[prost(message, repeated, tag = "200")]
    pub measures: Vec<Measure>,
    /// Only in the answer to `Measure`.
    #[prost(message, optional, tag = "11000")]
    pub load: Option<StepLoad>,
}

/// What all processes of a step use.
#[derive(Clone, Copy, PartialEq, prost::Message)]
pub struct StepLoad {
    /// Processor time since the start of the step.
    #[prost(uint64, tag = "1")]
    pub cpu_ms: u64,
    /// Memory at this moment.
    #[prost(uint64, tag = "2")]
    pub resident_bytes: u64,
}
