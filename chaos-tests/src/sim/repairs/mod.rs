//! Damaged and reverted stores, and the record of their repairs (P15).

mod plan;
mod strikes;
mod watch;

pub(super) use plan::plan;
pub(crate) use strikes::Harm;
pub(super) use watch::RepairWatch;
