//! Relays: a follower passes the connection of a host that cannot reach the leader on to it
//! (docs/internals/clients.md#relays).
//!
//! ```text
//! host ── client port ──► follower (entry) ── Raft port ──► leader (end) ──► the services of the client port
//!   └────────────────────────────── TLS and credentials ──────────────────────────────┘
//! ```
//!
//! The follower cannot read what it passes on, and never connects to anything but its leader.

mod end;
mod entry;

pub(crate) use end::RelayEndService;
pub(crate) use entry::RelayService;
