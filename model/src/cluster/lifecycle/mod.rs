//! What happens when jobs end, are requeued, or lose a node.

pub mod mail;

mod adoption;
mod age;
pub(crate) mod array_tasks;
pub(crate) mod automation;
pub(crate) mod blobs;
mod controller_hooks;
mod cron;
pub(crate) mod dependency;
mod drain;
mod drain_after_job;
pub(crate) mod ending;
mod energy;
mod external;
pub(crate) mod feature_change;
mod forced_requeue;
mod heat;
mod het;
pub(crate) mod hold;
mod mail_events;
mod next_restart;
pub(crate) mod node_loss;
mod own_run;
mod periods;
pub(crate) mod reboot;
pub(crate) mod recovery;
mod requeue;
pub(crate) mod reserved_nodes;
mod reserved_time;
mod restore_hold;
pub(crate) mod roll_up;
mod shrink;
mod signals;
pub(crate) mod target;
mod turns;
mod usage;
