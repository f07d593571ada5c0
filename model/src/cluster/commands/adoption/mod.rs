//! After a restore or a forced recovery, the state learns from the nodes what runs
//! (docs/internals/recovery.md#restores).
//!
//! ```text
//! BeginGeneration ─► all nodes unreported ─► AdoptAttempts of each node ─► the last one, or EndAdoption
//!                    older jobs wait          its own parts of attempts      older jobs may start
//! ```

mod attempt;
mod job;
mod lost_results;
mod report;
mod steps;
mod waiting;
