//! A relay that makes the controllers of `chaos-tests/failover` distant from each other. Not every kernel can delay packets.

use std::io;
use std::time::Duration;

use anyhow::Result;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::tcp::{OwnedReadHalf, OwnedWriteHalf};
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::mpsc;
use tokio::time::{Instant, sleep, sleep_until};

const ONE_WAY: Duration = Duration::from_millis(50);
/// `scenarios/outages/slow-sync.c` sends connections for this port to the next one.
const RAFT_PORT: u16 = 6820;
/// Pieces that are under way in one direction.
const UNDER_WAY_MAX: usize = 4_096;

/// Runs until it is killed. It belongs in a private network namespace.
pub(crate) fn run() -> Result<()> {
    tokio::runtime::Builder::new_current_thread().enable_all().build()?.block_on(async {
        let listener = TcpListener::bind(("0.0.0.0", RAFT_PORT + 1)).await?;
        loop {
            tokio::spawn(relay(listener.accept().await?.0));
        }
    })
}

async fn relay(caller: TcpStream) -> io::Result<()> {
    // The handshake of TCP.
    sleep(2 * ONE_WAY).await;
    let called = TcpStream::connect((caller.local_addr()?.ip(), RAFT_PORT)).await?;
    [&caller, &called].into_iter().try_for_each(|stream| stream.set_nodelay(true))?;
    let ((from_caller, to_caller), (from_called, to_called)) = (caller.into_split(), called.into_split());
    tokio::join!(delay(from_caller, to_called), delay(from_called, to_caller));
    Ok(())
}

/// The end of the stream is late too.
async fn delay(mut from: OwnedReadHalf, mut to: OwnedWriteHalf) {
    let (sent, mut under_way) = mpsc::channel(UNDER_WAY_MAX);
    let read = async move {
        let mut buffer = vec![0; 64 * 1024];
        loop {
            let count = from.read(&mut buffer).await.unwrap_or(0);
            if sent.send((Instant::now() + ONE_WAY, buffer[..count].to_vec())).await.is_err() || count == 0 {
                return;
            }
        }
    };
    let write = async move {
        while let Some((at, bytes)) = under_way.recv().await {
            sleep_until(at).await;
            if to.write_all(&bytes).await.is_err() {
                return;
            }
        }
    };
    tokio::join!(read, write);
}
