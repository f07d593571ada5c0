//! SPANK plug-ins in a step. They run in the supervisor itself, because each task must inherit their memory.
//!
//! They may block or crash it. The guard and the node daemon never load one, and end the step then.

mod description;
mod in_supervisor;
mod in_task;
mod messages;

pub(crate) use in_supervisor::{PluginError, Plugins};
pub(crate) use messages::take_messages;
