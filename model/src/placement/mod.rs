//! Whether a job fits on certain nodes, and which resources it would get there.

pub mod feasible;
mod feature_sets;
pub mod features;
pub mod request;
mod spec_cores;

pub(crate) mod batch_node;
pub(crate) mod blocks;
pub(crate) mod capacity;
pub(crate) mod choice;
pub(crate) mod constraint;
pub(crate) mod cores;
pub(crate) mod deal;
pub(crate) mod gres;
pub(crate) mod idle;
pub(crate) mod layout;
