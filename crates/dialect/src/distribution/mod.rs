//! Which task runs on which node: what `-m` asks for, and the layout that follows from it.

pub mod arbitrary;
mod request;
mod turns;

pub use request::{Distribution, DistributionError, Inner, NodeOrder};
pub use turns::{Turn, each_turn, tasks_of, turn};
