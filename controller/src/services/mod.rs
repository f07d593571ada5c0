//! Services for requests and duties: counters, limits, a fair queue, the name service, mail,
//! fence agents and health checks.
//!
//! A service knows neither requests in progress nor the context of the controller.

pub(crate) mod buffers;
mod calendar;
mod counters;
mod fair_queue;
pub(crate) mod feed;
pub(crate) mod fence_agents;
pub(crate) mod filter_memory;
pub(crate) mod health;
pub(crate) mod interpreter;
pub(crate) mod limits;
pub(crate) mod mail;
pub(crate) mod mail_text;
pub(crate) mod own_files;
pub mod priority;
pub(crate) mod program;
pub(crate) mod queue_samples;
mod reservations;
pub(crate) mod scratch;
pub(crate) mod script;
pub(crate) mod users;
pub(crate) mod worker_pool;

pub(crate) use calendar::{
    first_periods, next_cron_ms, period_starts, purge_limit_s, spans, utc_offset_s, utc_offsets_s,
};
pub(crate) use counters::{Count, Counters, add_one};
pub(crate) use fair_queue::FairQueue;
pub(crate) use reservations::next_start_ms;
