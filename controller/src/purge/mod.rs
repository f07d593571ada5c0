//! Purges of the history, and their archives (docs/internals/accounting.md#purges).
//!
//! ```text
//! keys or user ─► plan: sweeps over ranges of keys ─► part: rows read from the leader's disk ─► archive ─► EditHistory
//! ```

mod archive;
mod disk;
mod load;
mod part;
mod plan;

pub(crate) use disk::Disk;
pub(crate) use load::load;
pub(crate) use part::{PurgedPart, purge_part};
pub(crate) use plan::Plan;
