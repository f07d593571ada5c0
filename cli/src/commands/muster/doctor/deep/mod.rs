//! `muster doctor --deep`: proves with test jobs that steps, limits, GPUs, fence devices and failover work on the site's
//! hardware. See docs/operating/install.md.
//!
//! It takes only free resources, switches nothing off, and changes the state of no node.

mod across_nodes;
mod failover;
mod fences;
mod gpus;
mod job;
mod node;
mod options;
mod step;
mod trial;

pub(super) use options::Options;
pub(super) use trial::run;
