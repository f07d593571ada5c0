//! Connections as programs of Muster use them: TCP here, TLS in `tls`, and whatever the simulation has.

mod listen_host;
mod look_up;
mod net;
mod tcp;
mod unix;

pub use listen_host::{AllAddresses, listen_host};
pub use look_up::look_up;
pub(crate) use look_up::{SlowLookUp, connect_within, look_up_blocking};
pub use net::{BoxFuture, BoxStream, Listener, Net};
pub use tcp::Tcp;
pub(crate) use unix::bind_unix;
pub use unix::listen_unix;
