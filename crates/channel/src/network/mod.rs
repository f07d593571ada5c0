//! Connections as programs of Muster use them: TCP here, TLS in `tls`, and whatever the simulation has.

mod handed;
mod listen_host;
mod look_up;
mod net;
mod read_count;
mod tcp;
mod tunnel;
mod unix;

pub use handed::{Handover, handed_listener};
pub use listen_host::{AllAddresses, listen_host};
pub(crate) use look_up::connect_within;
pub use look_up::look_up;
pub use net::{BoxFuture, BoxStream, Listener, Net};
pub(crate) use read_count::ReadCount;
pub use tcp::Tcp;
pub use tunnel::{RELAY_MESSAGE_BYTES_MAX, RelayFrames, Tunnel};
pub(crate) use unix::bind_unix;
pub use unix::listen_unix;
