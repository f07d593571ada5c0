//! Clients and servers on real sockets, with real munge and TLS.

#![allow(clippy::unwrap_used)]

mod calls;
mod credentials;
mod service;
mod slow_answers;
mod snapshot;
mod tls;
