//! Fence agents switch nodes off.
//!
//! Production starts the agents of `fence.conf` ([`ProcessAgents`]); the simulation has simulated BMCs. Only an agent's answer
//! to a status request counts as proof. That it accepted an order proves nothing.

mod agent;
mod level;
mod probe;
mod process;

pub use agent::{FenceAction, FenceAgents, FenceCall, FenceSaid, NoAgents};
pub(crate) use level::FenceLevel;
pub(crate) use probe::probe;
pub use process::ProcessAgents;
pub(crate) use process::password_thing;
