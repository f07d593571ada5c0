//! The nodes that are connected to this leader: how to reach them, and when they were last heard.
//!
//! Nothing of it is in the log. A new leader learns it from the nodes.

mod closed_port;
mod config_hash;
mod gpu_reports;
mod greetings;
mod heartbeats;
mod hello_order;
mod interval;
mod key_tests;
mod outbound;
mod pace;
mod quiet_times;
mod redirects;
mod refusal;
mod sessions;
mod turnover;

pub(crate) use closed_port::is_drained_for_port;
pub(crate) use config_hash::ConfigHash;
pub(crate) use greetings::Greetings;
pub(crate) use heartbeats::NodeHeartbeats;
pub(crate) use hello_order::HelloOrder;
pub(crate) use interval::heartbeat_ms;
pub(crate) use key_tests::KeyTests;
pub(crate) use outbound::{Outbound, message};
pub(crate) use pace::Pace;
pub(crate) use redirects::Redirects;
pub(crate) use refusal::{TOO_OLD, drain_refused};
pub(crate) use sessions::{NodeLink, NodeSessions};
