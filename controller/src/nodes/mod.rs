//! The session that each node keeps with the leader.
//!
//! ```text
//! Hello (signed) ─► leader? authenticated? ─► RegisterNode ─┬► Registered ─┬─ Report ─► command ─► ReportAck, after commit
//! Resume ─► leader? challenge, proof; nothing new? ─────────┘              ├─ Heartbeat ─► HeartbeatAck; renews the lease,
//!                                                                          │               after a ReadIndex
//!                                                                          └─ Inventory ─► attempts that the state does not know end
//! ```
//!
//! A node that dials a follower is told where the leader is. The leader's dispatch duty sends orders through
//! [`crate::node_sessions::NodeSessions`].

mod adoption;
mod answer;
mod belonging;
mod features;
mod health;
mod hello;
mod holder;
mod inventory;
mod readings;
mod renewal;
mod report;
mod resume;
mod session;
mod thaw;

pub(crate) use holder::await_silent_epoch;
pub(crate) use session::open;
