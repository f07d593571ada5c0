//! The network of thousands of nodes that share one thread.
//!
//! A real node has its own processor, and answers at once. If all of these began their handshakes together, each would take seconds
//! for each message, and the controllers would close them as a flood. So a node connects when the thread has caught up with the nodes
//! before it. Only the thread sets that pace: a slow controller gets no relief.

use std::io;
use std::sync::Arc;
use std::time::Duration;

use muster_channel::{BoxFuture, BoxStream, Listener, Net};
use tokio::sync::Mutex;

static TURN: Mutex<()> = Mutex::const_new(());

/// See the module.
pub(super) struct InTurn(pub(super) Arc<dyn Net>);

impl Net for InTurn {
    fn connect(&self, address: &str) -> BoxFuture<'static, io::Result<BoxStream>> {
        Box::pin(in_turn(self.0.connect(address)))
    }

    fn connect_if_accepted(&self, address: &str, limit: Duration) -> BoxFuture<'static, io::Result<BoxStream>> {
        Box::pin(in_turn(self.0.connect_if_accepted(address, limit)))
    }

    fn listen(&self, address: &str) -> BoxFuture<'static, io::Result<Box<dyn Listener>>> {
        self.0.listen(address)
    }
}

async fn in_turn(connecting: BoxFuture<'static, io::Result<BoxStream>>) -> io::Result<BoxStream> {
    let turn = TURN.lock().await;
    // Each task that is ready runs first.
    tokio::task::yield_now().await;
    drop(turn);
    connecting.await
}
