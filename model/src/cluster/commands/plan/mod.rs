//! Plans of the scheduler.

pub(crate) mod commit;
mod nodes;
pub(crate) mod preempt;
pub(crate) mod turns;
