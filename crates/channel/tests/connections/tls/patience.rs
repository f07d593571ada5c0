//! How long a node waits for a handshake.

use std::io;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use muster_channel::tls::TlsNet;
use muster_channel::{BoxFuture, BoxStream, Listener, Names, Net, Platform, RouteFinder};
use muster_proto::wire::Signed;
use muster_proto::wire::controller_client::ControllerClient;
use tokio::io::{DuplexStream, duplex};
use tokio::time::Instant;

use super::authority::Authority;
use super::{node, site};

const BUSY: &str = "busy:1";

/// The host `BUSY` accepts connections, and never gets to their handshakes. All other hosts are silent.
#[derive(Default)]
struct Hosts(Mutex<Vec<DuplexStream>>);

impl Net for Hosts {
    fn connect(&self, address: &str) -> BoxFuture<'static, io::Result<BoxStream>> {
        if address != BUSY {
            return Box::pin(std::future::pending());
        }
        let (near, far) = duplex(64 * 1024);
        self.0.lock().unwrap().push(far);
        Box::pin(async { Ok(Box::new(near) as BoxStream) })
    }

    fn listen(&self, _: &str) -> BoxFuture<'static, io::Result<Box<dyn Listener>>> {
        Box::pin(std::future::pending())
    }
}

#[tokio::test(start_paused = true)]
async fn a_node_keeps_its_place_at_a_busy_controller_and_leaves_a_silent_host_early() {
    let dir = site(&Authority::new());
    let net = Arc::new(TlsNet::new(Arc::new(Hosts::default()), node(dir.path())));
    let finder = RouteFinder::new(Platform { net, ..Platform::real() }, Names::default(), Vec::new());
    let gives_up_after_s = async |address| {
        let began = Instant::now();
        let route = finder.direct_with_patience(address, Duration::from_secs(20));
        ControllerClient::new(route.channel).call(Signed::default()).await.unwrap_err();
        began.elapsed().as_secs()
    };
    assert_eq!(gives_up_after_s(BUSY).await, 22);
    assert_eq!(gives_up_after_s("dead:1").await, 2);
}
