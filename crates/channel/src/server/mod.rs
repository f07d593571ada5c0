//! The server side of gRPC: accepts connections, and limits requests and the bytes of unfinished messages.

mod accept;
mod diversion;
mod partial_message_limit;
mod plain_http;
mod request_limit;
mod serve;

pub(crate) use diversion::RELAY_MARK;
pub use diversion::divert_relays;
pub use serve::{PortKind, serve, serve_for};
pub(crate) use serve::{RELAY_WINDOW_BYTES, WINDOW_BYTES_MAX};
