//! The node daemon without its command line. `model::agent` decides; this module feeds it, and carries out what it decides.
//!
//! ```text
//! session events ─┐                    ┌─► effects: journal, then steps, then reports
//! news of steps ──┼─► agent_loop ── Agent ─┘
//! time ───────────┘
//! ```

mod agent_loop;
mod batch;
mod effects;
mod feature_calls;
mod health;
mod health_program;
mod journal_writer;
mod key_tester;
mod ledger_file;
mod metering;
mod noded;
mod progress;
mod sampling;

pub use noded::{Noded, StartError};
