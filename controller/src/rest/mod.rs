//! The REST API of slurmrestd, on every controller (docs/internals/clients.md#rest-and-the-web-ui).
//!
//! ```text
//! HTTP ─► server: token, body ─► operation ─► call ─┬─► api, in this process ─┬─► answer: JSON or YAML, in pieces
//!                                                   └─► the leader, by gRPC ──┘
//! ```
//!
//! An operation only translates. It sends the requests that the commands send, with the caller's token, so rights, limits and
//! the audit are theirs. This folder must never have a rule about jobs or rights.

mod answer;
mod body;
mod call;
mod credential;
mod events;
mod forwarding;
mod history_pages;
mod idempotency;
mod identities;
mod listen;
mod muster;
mod negotiation;
mod openapi;
mod operation;
mod operations;
mod origins;
mod pace;
mod parameters;
mod pieces;
mod query;
mod server;
mod session;
mod slurm;
mod slurmdb;

pub(crate) use listen::{follow_keys, listeners};
pub(crate) use muster::sample_queue_loop;
pub(crate) use server::routes;
