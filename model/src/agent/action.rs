//! What the node daemon has to do.

use muster_proto::durable::{EndCause, Witness};
use muster_proto::wire;

use super::{AttemptKey, Record, StepKey};

/// One action. Actions after a `Journal` wait until the journal is on disk.
#[derive(Debug, Clone, PartialEq)]
pub enum Action {
    /// Append this record to the journal, and sync it.
    Journal(Box<Record>),
    /// Run the prolog, then report `PrologEnded`.
    RunProlog {
        /// For which attempt.
        attempt: AttemptKey,
        /// The order that prepared the attempt, for the prolog's environment.
        prepare: Box<wire::PrepareAttempt>,
    },
    /// Start a supervisor, then report `StepStarted` and `StepExited`. Given only once for each step.
    StartStep {
        /// Which step.
        step: StepKey,
        /// What to run.
        launch: Box<wire::LaunchStep>,
    },
    /// Start the extern step of an attempt.
    StartExtern {
        /// Which step.
        step: StepKey,
        /// The order that prepared the attempt.
        prepare: Box<wire::PrepareAttempt>,
    },
    /// Send a signal to a step's tasks.
    Signal {
        /// Which step.
        step: StepKey,
        /// The signal's number.
        signal: u32,
        /// Only to the batch script's own process.
        batch_only: bool,
    },
    /// Show a line to the user of a step.
    Notify {
        /// Which step.
        step: StepKey,
        /// The line.
        text: String,
    },
    /// Give a step the reason that it shows when it is ended.
    SetEndReason {
        /// Which step.
        step: StepKey,
        /// The text of the line `*** REASON: … ***`.
        reason: String,
    },
    /// Stop all processes of a step, or let them continue. Repeating it changes nothing.
    Suspend {
        /// Which step.
        step: StepKey,
        /// Whether they are stopped.
        suspended: bool,
    },
    /// Lower the memory limit of the step's job. Repeating it changes nothing.
    LowerMemory {
        /// Which step.
        step: StepKey,
        /// What the job has on this node from now on.
        mem_mib: u64,
    },
    /// The supervisor prints Slurm's notice, sends SIGCONT and SIGTERM, and SIGKILL after `kill_wait_s`.
    EndStep {
        /// Which step.
        step: StepKey,
        /// Decides the text of the notice.
        cause: EndCause,
        /// Seconds between SIGTERM and SIGKILL.
        kill_wait_s: u32,
        /// The whole attempt ends: only the step's first node prints the notice.
        whole: bool,
        /// Send only SIGKILL, right after the notice.
        at_once: bool,
    },
    /// Send SIGKILL to all processes of the step.
    Kill {
        /// Which step.
        step: StepKey,
    },
    /// Make sure that no process of the attempt is left, then report `ContainmentEmpty`.
    VerifyEmpty {
        /// Which attempt.
        attempt: AttemptKey,
    },
    /// Run the epilog, then report `EpilogEnded`.
    RunEpilog {
        /// For which attempt.
        attempt: AttemptKey,
        /// The order that prepared the attempt, for the epilog's environment.
        prepare: Box<wire::PrepareAttempt>,
    },
    /// Send a report to the leader, if there is a session. It is repeated until acknowledged.
    Report(Box<wire::Report>),
    /// The attempt was removed from the journal: delete its files.
    Clean {
        /// Which attempt.
        attempt: AttemptKey,
    },
    /// Supervisors end their steps by themselves at this time, unless a later action changes it.
    /// [`NO_END`](super::NO_END): never.
    KeepLease {
        /// Boot-time clock, ms.
        until_ms: u64,
    },
    /// These steps may run until this time. Those that are frozen continue.
    Thaw {
        /// Steps of attempts that are known to be current.
        steps: Vec<StepKey>,
        /// Boot-time clock, ms.
        until_ms: u64,
    },
    /// Log that the lease has ended, and that supervisors freeze their steps.
    Frozen {
        /// Attempts that wait for a leader.
        attempts: usize,
    },
    /// Ask each of these nodes to vouch for this one, and report `Vouched` for those that do.
    AskWitnesses {
        /// Now, by the boot-time clock.
        asked_ms: u64,
        /// The lease that the node keeps.
        lease_ms: u64,
        /// Answers that take longer are not needed.
        within_ms: u64,
        /// Whom to ask.
        witnesses: Vec<Witness>,
    },
    /// Log that no leader has renewed the lease, so that the node's work is being ended.
    LeaseOver {
        /// Attempts that were not over.
        attempts: usize,
    },
    /// End the session and register again, at any controller: the cluster has another lease on record than this node
    /// keeps, or the current leader does not renew it.
    RegisterAgain,
    /// Run `RebootProgram`, unless this daemon has run it for the same reboot.
    Reboot {
        /// Identifies the reboot.
        issued_ms: u64,
        /// The program's argument; empty: none.
        features: String,
    },
    /// Run the programs of helpers.conf, and tell the leader the result.
    RunHelpers(wire::RunHelpers),
    /// Log that an order was refused.
    Refuse {
        /// Why.
        why: String,
    },
}
