//! The proposer: commands that wait at the same time share one log entry and one fsync.
//!
//! ```text
//! requests ── ordinary (refuses if full; users take turns) ──┐
//!                                                            ├─► batch ─► stamp ─► Replica::propose ─► outcomes
//! node reports, duties ── reserved (waits if full) ──────────┘
//! ```
//!
//! Exits, fences and membership changes have a queue and bytes of their own, so that a flood of submits cannot keep a job
//! from ending. Users take turns, and batches get smaller while applying them is slow ([`queue`]). Several batches are in
//! flight at once, in the order of the log. Commands that arrive meanwhile share the next batch.

mod clocks;
mod inbox;
mod own_clock;
mod proposer;
mod queue;
mod room;
mod stamp;

pub(crate) use clocks::Clocks;
pub(crate) use own_clock::check_own_clock;
pub(crate) use proposer::{Proposer, leader_command};
pub(crate) use queue::COMMAND_BYTES_MAX;
