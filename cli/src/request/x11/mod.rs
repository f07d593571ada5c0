//! `--x11`: the command that has the allocation opens a display on its nodes, and carries the connections of X clients
//! to the user's X server (docs/internals/steps.md#x11). The cookie of that server never leaves this host.

mod forwarding;
mod node;
mod server;

pub(crate) use forwarding::{X11Forwarding, X11Nodes};
