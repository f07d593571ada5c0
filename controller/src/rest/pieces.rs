//! A long answer is written in pieces, as fast as its client reads, by a thread with a low priority.

use std::io::{self, BufWriter, Write};
use std::sync::Arc;
use std::time::Duration;

use axum::body::Body;
use axum::http::{HeaderValue, header};
use axum::response::Response;
use bytes::Bytes;
use flate2::Compression;
use flate2::write::GzEncoder;
use futures::{StreamExt, stream};
use muster_channel::Share;
use tokio::runtime::Handle;
use tokio::sync::mpsc;
use tokio_stream::wrappers::ReceiverStream;

use super::pace::Paced;
use crate::context::ControllerContext;

/// Pieces that wait for the client.
const PIECES_WAITING_MAX: usize = 4;
/// An answer whose client reads no piece for so long is given up.
const READ_MAX: Duration = Duration::from_secs(60);

/// Runs `work` on a thread that is started from `runtime`, whose priority it inherits. The work starts at once.
pub(super) fn in_background<T: Send + 'static, F: FnOnce() -> io::Result<T> + Send + 'static>(
    runtime: &Handle,
    work: F,
) -> impl Future<Output = io::Result<T>> + use<T, F> {
    // May wait: it computes and waits for the client, on a thread of the blocking pool.
    let running = runtime.spawn(async { tokio::task::spawn_blocking(work).await });
    async { running.await?? }
}

/// `place` is kept until the text is written. If `write` fails, the response is aborted, so that no client takes it for complete.
pub(super) fn streamed(
    controller: Arc<ControllerContext>,
    place: Share,
    compresses: bool,
    write: impl FnOnce(&mut dyn Write) -> io::Result<()> + Send + 'static,
) -> Response {
    let (sender, receiver) = mpsc::channel(PIECES_WAITING_MAX);
    let pieces = Pieces { sender: Some(sender), runtime: Handle::current(), _place: place };
    let written = in_background(&controller.settings.listing_handle(), move || {
        let applied = || controller.member().map_or(0, |member| member.local.applied());
        if !compresses {
            return write(&mut Paced::new(pieces, applied));
        }
        let mut gzip = GzEncoder::new(BufWriter::new(pieces), Compression::fast());
        write(&mut Paced::new(&mut gzip, applied)).and_then(|()| gzip.finish()?.flush())
    });
    let failure = stream::once(written).filter_map(async |result| result.err().map(Err));
    let mut response = Response::new(Body::from_stream(ReceiverStream::new(receiver).map(Ok).chain(failure)));
    if compresses {
        response.headers_mut().insert(header::CONTENT_ENCODING, HeaderValue::from_static("gzip"));
    }
    response
}

/// Hands the pieces of a text to a response.
struct Pieces {
    /// `None`: the client has left, or was given up.
    sender: Option<mpsc::Sender<Bytes>>,
    runtime: Handle,
    _place: Share,
}

impl Write for Pieces {
    fn write(&mut self, piece: &[u8]) -> io::Result<usize> {
        let sender = self.sender.take().ok_or(io::ErrorKind::BrokenPipe)?;
        let sent = self.runtime.block_on(sender.send_timeout(Bytes::copy_from_slice(piece), READ_MAX));
        sent.map_err(|_| io::ErrorKind::BrokenPipe)?;
        self.sender = Some(sender);
        Ok(piece.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}
