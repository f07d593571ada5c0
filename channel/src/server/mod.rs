//! The server side of gRPC: accepts connections, and limits requests and the bytes of unfinished messages.

mod accept;
mod partial_message_limit;
mod plain_http;
mod request_limit;
mod serve;

pub use serve::{PortKind, serve, serve_for};
