//! The node's session with the leading controller.
//!
//! ```text
//! node ── Hello ──► any controller ── redirect ──► leader ── Registered ──► orders and reports, until one side closes
//! ```
//!
//! If the node cannot reach the leader, a follower relays the connection.

mod config_changes;
mod config_copy;
mod controller_list;
mod hello;
mod leader_session;
mod opening;
mod routing;
mod search;
mod witnesses;

pub use config_changes::change_config;
pub(crate) use config_copy::ConfigCopy;
pub use config_copy::stored_config;
pub(crate) use hello::Introduction;
pub(crate) use leader_session::{LeaderSession, SessionEvent};
pub(crate) use witnesses::Witnesses;
