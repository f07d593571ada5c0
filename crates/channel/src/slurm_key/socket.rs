//! The socket at which a daemon signs for the processes of its host. Each side sends one message, and ends its stream.

use std::io::{self, Read, Write};
use std::net::Shutdown;
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use muster_proto::wire::{SignReply, SignRequest};
use prost::Message;
use rustix::net::{AddressFamily, SocketAddrUnix, SocketFlags, SocketType};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::unix::UCred;
use tokio::net::{UnixListener, UnixStream};
use tokio::task::{JoinHandle, spawn_blocking};
use tokio::time::{sleep, timeout};

use super::signer::Signer;
use crate::credentials::CREDENTIAL_BYTES_MAX;

/// Commands that a daemon signs for at once. One user gets at most half of what the others leave. The rest try again.
const SIGNING_AT_ONCE_MAX: usize = 128;
/// Largest request for a credential, bytes. A claim has some 200.
const SIGN_REQUEST_BYTES_MAX: usize = 4096;
/// For reading a request, and for writing the answer.
const TRANSFER: Duration = Duration::from_secs(2);
/// After a failed accept(2): the process may have no descriptor left.
const ACCEPT_PAUSE: Duration = Duration::from_millis(100);

/// Asks the daemon at `socket`. `wait` limits each system call.
pub(super) fn ask(socket: &Path, request: &SignRequest, wait: Duration) -> io::Result<Bytes> {
    let unconnected = rustix::net::socket_with(AddressFamily::UNIX, SocketType::STREAM, SocketFlags::CLOEXEC, None)?;
    let mut stream = std::os::unix::net::UnixStream::from(unconnected);
    // This also limits connect(2), which waits while the daemon's queue is full.
    stream.set_write_timeout(Some(wait))?;
    stream.set_read_timeout(Some(wait))?;
    rustix::net::connect(&stream, &SocketAddrUnix::new(socket)?)?;
    stream.write_all(&request.encode_to_vec())?;
    stream.shutdown(Shutdown::Write)?;
    let mut answer = Vec::new();
    stream.take(CREDENTIAL_BYTES_MAX as u64).read_to_end(&mut answer)?;
    match SignReply::decode(&answer[..])? {
        SignReply { credential, .. } if !credential.is_empty() => Ok(credential),
        SignReply { error, .. } if !error.is_empty() => Err(io::Error::other(error)),
        SignReply { .. } => Err(io::ErrorKind::ConnectionReset.into()),
    }
}

pub(super) async fn sign_loop(listener: UnixListener, signer: Arc<Signer>) {
    let mut open: Vec<(u32, JoinHandle<io::Result<()>>)> = Vec::new();
    loop {
        let accepted = listener.accept().await.and_then(|(stream, _)| Ok((stream.peer_cred()?, stream)));
        let Ok((peer, stream)) = accepted else {
            sleep(ACCEPT_PAUSE).await;
            continue;
        };
        open.retain(|(_, task)| !task.is_finished());
        let own = open.iter().filter(|(uid, _)| *uid == peer.uid()).count();
        if open.len() + own < SIGNING_AT_ONCE_MAX {
            open.push((peer.uid(), crate::tasks::spawn(answer(stream, peer, signer.clone()))));
        }
    }
}

async fn answer(mut stream: UnixStream, peer: UCred, signer: Arc<Signer>) -> io::Result<()> {
    let mut bytes = Vec::new();
    timeout(TRANSFER, (&mut stream).take(SIGN_REQUEST_BYTES_MAX as u64 + 1).read_to_end(&mut bytes)).await??;
    if bytes.len() > SIGN_REQUEST_BYTES_MAX {
        return Err(io::ErrorKind::InvalidData.into());
    }
    let request = SignRequest::decode(&bytes[..])?;
    let reply = match spawn_blocking(move || signer.sign(request, peer.uid(), peer.gid())).await? {
        Ok(credential) => SignReply { credential, error: String::new() },
        Err(error) => SignReply { credential: Bytes::new(), error },
    };
    timeout(TRANSFER, stream.write_all(&reply.encode_to_vec())).await?
}
