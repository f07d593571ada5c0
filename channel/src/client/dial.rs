//! Opens the client side of a gRPC connection.

use std::io;
use std::time::Duration;

use hyper_util::rt::TokioIo;
use tonic::transport::{Channel, Endpoint, Uri};
use tower::service_fn;

use crate::network::{BoxStream, connect_within};
use crate::platform::Platform;

/// A connection to `address` (`host:port`), which is opened at its first use and reopened when it breaks.
///
/// Every attempt ends within `connect_timeout`, after the first look-up of its host. HTTP/2 pings detect a silent peer within
/// about 10 s. Calls still need time-outs of their own.
pub fn dial(platform: &Platform, address: &str, connect_timeout: Duration) -> Channel {
    dial_with_keep_alive(platform, address, connect_timeout, Duration::from_secs(5), None)
}

/// The same, but a silent peer is detected within twice `keep_alive`. `opened`: the first connection, if there is one already.
pub(super) fn dial_with_keep_alive(
    platform: &Platform,
    address: &str,
    connect_timeout: Duration,
    keep_alive: Duration,
    mut opened: Option<BoxStream>,
) -> Channel {
    let net = platform.net.clone();
    let target = address.to_owned();
    let connector = service_fn(move |_: Uri| {
        let connecting = match opened.take() {
            Some(stream) => Box::pin(std::future::ready(Ok(stream))),
            None => net.connect(&target),
        };
        let target = target.clone();
        async move {
            let stream = connect_within(connect_timeout, &target, connecting).await?;
            Ok::<_, io::Error>(TokioIo::new(stream))
        }
    });
    // The connector ignores this URI. Host names of slurm.conf need not be valid in one.
    Endpoint::from_static("http://muster")
        .http2_keep_alive_interval(keep_alive)
        .keep_alive_timeout(keep_alive)
        .keep_alive_while_idle(false)
        .connect_with_connector_lazy(connector)
}
