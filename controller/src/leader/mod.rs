//! The leader's duties: each derives its work from committed state; events only wake it.
//!
//! ```text
//! won an election ─► ReadIndex in this term ─► duties run ─► leadership or quorum lost ─► duties end
//! ```
//!
//! No duty keeps what the next leader would need.

mod absent_nodes;
mod awaited_nodes;
mod buffer_call;
mod buffers;
mod calls;
mod crontabs;
mod current_groups;
mod dispatch;
mod duties;
mod feed;
mod fence;
mod fence_call;
mod fence_probes;
mod follow_limits;
mod give_way;
mod hand_config;
mod hand_over_backoff;
mod hangs;
mod idle_gpus;
mod inactive;
mod job_log;
mod key_samples;
mod late_nodes;
mod liveness;
mod membership;
mod moves;
mod old_history;
mod order;
mod outbox;
mod ports;
mod primary_programs;
mod readings;
mod replica_health;
mod reservation_programs;
mod resume_file;
mod retention;
mod schedule;
mod silence;
mod stalls;
mod standby;
mod standstill;
mod state_check;
mod summon;
mod term;
mod time;
mod timers;
mod wake;
mod work;

pub(crate) use duties::run;
pub(crate) use primary_programs::follow_leadership;
