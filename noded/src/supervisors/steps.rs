//! The interface between the node agent and processes: supervisors, prologs, epilogs, and proof
//! that no process of a job is left.

use std::io;
use std::path::PathBuf;

use bytes::Bytes;
use muster_channel::{BoxFuture, BoxStream};
use muster_dialect::conf::HealthCheck;
use muster_model::agent::{AttemptKey, FoundStep, Input, StepKey};
use muster_proto::durable::{EndCause, GpuHealth, Measure, RecordFeatures};
use muster_proto::wire::{
    BroadcastDone, BroadcastStart, FilePart, LaunchStep, PidInfo, PrepareAttempt, ReadFilePart, Trouble,
};
use tokio::sync::{mpsc, watch};

use super::Probes;
use crate::file_reading::not_read;
use crate::host::Load;
use crate::job_user::JobUser;
use crate::step_protocol::messages::Quiet;

/// Where results go: `PrologEnded`, `StepStarted`, `StepExited`, `ContainmentEmpty`, `EpilogEnded`.
pub type News = mpsc::Sender<Input>;

/// Work that reads or writes the spool.
pub type SpoolWork = Box<dyn FnOnce() + Send>;

/// How to end a step.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Ending {
    /// Named in the notice to the user.
    pub cause: EndCause,
    /// Seconds between SIGTERM and SIGKILL.
    pub kill_wait_s: u32,
    /// The whole attempt ends: only the first node of a step writes the notice.
    pub whole: bool,
    /// SIGKILL right after the notice.
    pub at_once: bool,
}

/// The steps of a node. Calls return at once, and those for one step are carried out in order. Results are sent as [`News`].
pub trait Steps: Send + Sync + 'static {
    /// Has to be called first, and once. Returns all steps that may have begun. Later results go to `news`.
    fn open(&self, news: News) -> BoxFuture<'_, Vec<FoundStep>>;
    /// Has to be called last. Returns when the work of [`use_spool`](Self::use_spool) is done, and no supervisor is half started.
    fn close(&self) -> BoxFuture<'_, ()> {
        Box::pin(async {})
    }
    /// Runs `work` where it may wait for the spool, in the order of the calls. Simulated nodes have their spool in memory.
    fn use_spool(&self, work: SpoolWork) {
        work();
    }
    /// Whether work of [`use_spool`](Self::use_spool) has waited for some seconds.
    fn is_spool_hanging(&self) -> bool {
        false
    }

    /// The last end of the node's lease that [`keep_lease`](Self::keep_lease) was called with in this boot; 0 if it was not called.
    fn lease_until_ms(&self) -> u64;
    /// Sets the instant of the boot-time clock at which supervisors end their steps by themselves, whether or not this daemon lives.
    /// A later call moves it, unless the instant has passed. [`NO_END`](muster_model::agent::NO_END) means never. This holds for
    /// supervisors that were started after the first call.
    fn keep_lease(&self, until_ms: u64);
    /// Says whether the cluster relies on the lease. If it does not, steps that outlive it are no reason for a reset.
    fn set_lease_relied_on(&self, _is_relied_on: bool) {}
    /// Lets these steps run until this instant, also if they were frozen at the end of the lease. Result: `ThawFailed`.
    fn thaw(&self, _steps: &[StepKey], _until_ms: u64) {}
    /// Keeps a step from ending because its srun has not come back, for the next 30 seconds.
    fn await_srun(&self, _step: StepKey) {}
    /// Starts a supervisor. Results: `StepStarted`, `StepExited`.
    fn start(&self, step: StepKey, launch: LaunchStep);
    /// Starts the supervisor of an extern step, which has no task until it is ended.
    fn start_extern(&self, step: StepKey, prepare: PrepareAttempt);
    /// Signals the tasks of a step.
    fn signal(&self, step: StepKey, signal: u32, batch_only: bool);
    /// Shows a line to the user of a step.
    fn notify(&self, _step: StepKey, _text: String) {}
    /// Gives a step the reason that it shows when it is ended. Simulated steps have no output.
    fn set_end_reason(&self, _step: StepKey, _reason: String) {}
    /// Stops all processes of a step, or lets them continue.
    fn suspend(&self, step: StepKey, suspended: bool);
    /// Lowers the memory limit of the step's job. Simulated nodes have none.
    fn lower_memory(&self, _step: StepKey, _mem_mib: u64) {}
    /// Sends the notice, SIGCONT and SIGTERM now, and SIGKILL after `kill_wait_s`.
    fn end(&self, step: StepKey, how: Ending);
    /// Sends SIGKILL to everything of the step.
    fn kill(&self, step: StepKey);
    /// Runs the prolog. Result: `PrologEnded`.
    fn prolog(&self, attempt: AttemptKey, prepare: PrepareAttempt);
    /// Runs the epilog. Result: `EpilogEnded`.
    fn epilog(&self, attempt: AttemptKey, prepare: PrepareAttempt);
    /// Runs `RebootProgram`. Simulated nodes have none.
    fn reboot(&self, _features: String) {}
    /// Has the programs of helpers.conf activate these features, and report all. Simulated nodes have none.
    fn run_helpers(&self, _activate: Vec<String>) -> BoxFuture<'_, RecordFeatures> {
        Box::pin(async { RecordFeatures::default() })
    }
    /// When `HealthCheckProgram` runs, and the configured CPUs of the node. `None` for simulated nodes.
    fn health_check(&self) -> Option<(HealthCheck, u32)> {
        None
    }
    /// Runs `HealthCheckProgram`, and returns when it has ended.
    fn check_health(&self) -> BoxFuture<'_, ()> {
        Box::pin(async {})
    }
    /// Kills what is left of the attempt. Result: `ContainmentEmpty`, only once nothing is left.
    fn verify_empty(&self, attempt: AttemptKey);
    /// The exit of a step is in the journal, so the step needs no files any more.
    fn on_exit_recorded(&self, _step: StepKey) {}
    /// Removes the files of an attempt.
    fn clean(&self, attempt: AttemptKey);
    /// Connects to the step's supervisor. The stream carries the frames of [`step_protocol`](crate::step_protocol).
    fn attach(&self, step: StepKey) -> BoxFuture<'_, io::Result<BoxStream>>;
    /// The processes of a step.
    fn pids(&self, step: StepKey, job_id: u32) -> BoxFuture<'_, Vec<PidInfo>>;
    /// What the tasks of a step have used until now.
    fn measure(&self, _step: StepKey) -> BoxFuture<'_, Vec<Measure>> {
        Box::pin(async { Vec::new() })
    }
    /// For how long a step with a `--hang-timeout` has made no progress. `None`: that is not known.
    fn quiet_time(&self, _step: StepKey) -> BoxFuture<'_, Option<Quiet>> {
        Box::pin(async { None })
    }

    /// The means to sample what jobs use. A simulated node has none.
    fn probes(&self) -> Option<Probes> {
        None
    }

    /// Reads a part of a file as the user that the request names.
    fn read_file(&self, _request: ReadFilePart) -> BoxFuture<'_, FilePart> {
        Box::pin(async { not_read("this node has no files") })
    }

    /// What is noticed about the node's GPUs, from now on.
    fn gpu_health(&self) -> Option<watch::Receiver<GpuHealth>> {
        None
    }

    /// Notes what the leader says about this node. One that is drained or failing releases its GPUs after its last job.
    fn set_drained(&self, _is_drained: bool) {}

    /// Writes a file as the user.
    fn broadcast(
        &self,
        user: JobUser,
        start: BroadcastStart,
        data: mpsc::Receiver<Bytes>,
    ) -> BoxFuture<'_, BroadcastDone>;
    /// How busy the host is.
    fn load(&self) -> Load;
    /// Whether a step could be started now.
    ///
    /// # Errors
    /// The reason, as text for an administrator.
    fn check(&self) -> BoxFuture<'_, Result<(), String>> {
        Box::pin(async { Ok(()) })
    }

    /// A drain reason, once a step was killed so long after the end of the lease that its job may have run twice.
    fn late_kill(&self) -> Option<String> {
        None
    }

    /// What hangs outside this daemon. Simulated nodes have nothing there.
    fn troubles(&self) -> Vec<Trouble> {
        Vec::new()
    }

    /// The installed program, from which supervisors are started. `None` if steps are no processes.
    fn program(&self) -> Option<PathBuf> {
        None
    }
}
