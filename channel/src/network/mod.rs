//! Connections as programs of Muster use them: TCP here, TLS in `tls`, and whatever the simulation has.

mod look_up;
mod net;
mod tcp;
mod unix;

pub use look_up::look_up;
pub(crate) use look_up::{SlowLookUp, connect_within, look_up_blocking};
pub use net::{BoxFuture, BoxStream, Listener, Net};
pub use tcp::{Tcp, listen_host};
pub(crate) use unix::bind_unix;
pub use unix::listen_unix;
