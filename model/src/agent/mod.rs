//! The node's agent: decides how a node carries out the leader's orders, and what it must remember.
//!
//! ```text
//! orders, events, acknowledgements, ticks ──► Agent::on ──► Journal(row), RunProlog, StartStep, EndStep,
//!                                                           VerifyEmpty, RunEpilog, Report, Refuse, …
//! ```
//!
//! The daemon carries out the actions in order. A [`Journal`](Action::Journal) action is on disk before the next one
//! begins. The journal contains rows, not events, so replaying it after a restart gives the same state.
//!
//! The agent guarantees:
//! - An order with an outdated fencing token or another epoch changes nothing (P6).
//! - A step is launched once at most for each attempt, and no attempt runs beside an older one of its job (P3).
//! - An attempt is released only after its steps have ended, no process is left, and the epilog has ended.
//! - An exit is reported until it is acknowledged (P5).
//! - If the node keeps a lease, nothing begins without one, and everything ends with it (P3).
//!
//! The agent never reads a clock: `now_ms` is the node's boot-time clock, which no operator can set.

mod action;
mod adoption;
mod ending;
mod freeze;
#[cfg(test)]
mod golden;
mod input;
mod key;
mod lease;
#[cfg(test)]
mod lease_tests;
mod limit;
mod machine;
mod order;
mod progress;
#[cfg(test)]
mod properties;
mod report;
mod restore;
mod row;
mod standstill;
mod suspension;
#[cfg(test)]
mod tests;
mod watched;
mod witness;

pub use action::Action;
pub use input::{FoundStep, Input, SupervisorState};
pub use key::{AttemptKey, StepKey};
pub use lease::NO_END;
pub use machine::{Agent, AgentOptions};
pub use row::{AttemptRow, EndingRow, ForgottenRow, Phase, Record, ReportRow, StepRow, record};
pub use watched::WatchedAttempt;
