//! The plain HTTP pages for monitoring, on the port of clients: `/metrics`, `/healthz`, `/readyz`.
//!
//! ```text
//! Prometheus, load balancers ── GET, HTTP/1.1 ─► SlurmctldPort ◄─ gRPC, HTTP/2 ── clients, nodes
//! ```
//!
//! By default anyone may read, so these pages name no job, node or user. They show numbers only, and numbers of single users
//! only where `PrivateData` hides nothing ([`privacy`]). They change nothing, and their cost is bounded: no table is walked, and
//! requests that arrive at the same time share one answer ([`coalescing`]).
//!
//! The pages below `/metrics/` are different: they name nodes, users and accounts, and need `MetricsType` ([`site`]).

mod coalescing;
mod figures;
mod findings;
mod health;
mod page;
mod pages;
mod privacy;
mod site;
mod writer;

pub(crate) use pages::{HealthPages, add_pages};
