//! Plans of the scheduler.

pub(crate) mod commit;
mod fabric;
mod het;
pub(crate) mod moves;
mod nodes;
mod outdated;
pub(crate) mod preempt;
mod time_limit;
pub(crate) mod turns;
mod watts;
