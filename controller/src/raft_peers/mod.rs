//! Connections to the other controllers: for Raft's frames, and to ask for their clock and health.
//!
//! ```text
//! raft-store ─► raft_transport ─► exchange (one open stream) ─┐
//!                                                             ├─► transport (channel, token) ─► connection ─► network
//! clock, health ──────────────────────────────────────────────┘
//! ```
//!
//! [`crate::raft_server`] answers what the other controllers ask of this one.

mod addresses;
mod backoff;
mod connection;
mod exchange;
mod fence;
pub(crate) mod frame;
mod health;
mod link;
mod liveness;
mod pending;
mod raft_transport;
mod transport;

pub(crate) use addresses::{ADDRESS_BYTES_MAX, PeerAddress};
pub(crate) use health::PeerHealth;
pub(crate) use raft_transport::RaftTransport;
pub(crate) use transport::PeerTransport;
