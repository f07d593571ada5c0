//! Events that the node daemon reports to the agent.

use muster_proto::durable::StepExit;
use muster_proto::wire;

use super::{AttemptKey, StepKey};

/// One event.
#[derive(Debug, Clone, PartialEq)]
pub enum Input {
    /// The leader accepted this node's registration.
    Registered(Box<wire::Registered>),
    /// The leader sent an order.
    Order(Box<wire::Order>),
    /// A heartbeat with this number is sent now.
    Beat {
        /// Its number.
        seq: u64,
    },
    /// The leader answered a heartbeat.
    HeartbeatAcked(Box<wire::HeartbeatAck>),
    /// A witness has vouched for this node.
    Vouched {
        /// Of the [`Action::AskWitnesses`](super::Action::AskWitnesses) that it answers.
        asked_ms: u64,
        /// Its node index.
        witness: u32,
    },
    /// The leader refused this node because its boot counts as ended: a fence device or an operator was wrong.
    BootOver,
    /// The prolog has ended.
    PrologEnded {
        /// Of which attempt.
        attempt: AttemptKey,
        /// Error text; `None`: it succeeded.
        failure: Option<String>,
        /// Error text of the epilog that has followed a failed prolog.
        epilog_failure: Option<String>,
    },
    /// The supervisor runs and the tasks were started.
    StepStarted {
        /// Which step.
        step: StepKey,
    },
    /// The step has ended and its exit record is on disk, or it could not be started.
    StepExited {
        /// Which step.
        step: StepKey,
        /// How.
        exit: StepExit,
    },
    /// The step has stayed frozen after an [`Action::Thaw`](super::Action::Thaw).
    ThawFailed {
        /// Which step.
        step: StepKey,
    },
    /// No process of the attempt is left.
    ContainmentEmpty {
        /// Which attempt.
        attempt: AttemptKey,
    },
    /// A process of the attempt was not killed within `UnkillableStepTimeout`. `ContainmentEmpty` follows when it is gone.
    KillFailed {
        /// Which attempt.
        attempt: AttemptKey,
        /// The process, as the reason to drain the node.
        drain_reason: String,
    },
    /// The epilog has ended.
    EpilogEnded {
        /// Of which attempt.
        attempt: AttemptKey,
        /// Error text; `None`: it succeeded.
        failure: Option<String>,
    },
    /// The leader has committed a report or found it outdated. It need not be repeated.
    Acked {
        /// Its number.
        seq: u64,
    },
    /// The daemon and all steps have not run for some time.
    StoodStill {
        /// For how long.
        for_ms: u64,
    },
    /// Time passed.
    Tick,
}

/// What the daemon found of a step when it started.
#[derive(Debug, Clone, PartialEq)]
pub struct FoundStep {
    /// Which step.
    pub step: StepKey,
    /// Its state.
    pub found: SupervisorState,
}

/// State of a step that was found at start.
#[derive(Debug, Clone, PartialEq)]
pub enum SupervisorState {
    /// Its supervisor is running.
    Lives,
    /// It has ended and left an exit record.
    Exited(StepExit),
    /// Neither a supervisor nor an exit record: it may have begun, and its supervisor died before it could write one.
    Lost,
}
