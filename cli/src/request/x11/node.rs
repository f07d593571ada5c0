//! The display on one node. One stream always waits there for the next X client.
//!
//! Each stream has a connection of its own, so a client that does not read delays no other.

use std::io;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use muster_channel::BoxStream;
use muster_channel::x11::{Cookie, X11_PIECE_BYTES_MAX, read_setup};
use muster_dialect::step::StepId;
use muster_proto::wire::{AttachStep, FromTasks, Input, StepPlace, ToTasks, from_tasks, to_tasks};
use tokio::io::{AsyncReadExt, AsyncWriteExt, ReadHalf, WriteHalf};
use tokio::sync::{Semaphore, SemaphorePermit, mpsc};
use tokio::time::{sleep, timeout};
use tokio_stream::StreamExt;
use tokio_stream::wrappers::ReceiverStream;
use tonic::Streaming;

use super::server::XServer;
use crate::connect::{Reach, Reporter, os_error};

/// X11 clients that one command forwards at a time. Each takes two descriptors. More wait.
const X11_CLIENTS_MAX: usize = 256;
/// For a node to open a display. It waits 25 s for the authority file.
const X11_ANSWER_MAX: Duration = Duration::from_secs(40);
const ATTACH_AGAIN: Duration = Duration::from_secs(1);

static CLIENTS: Semaphore = Semaphore::const_new(X11_CLIENTS_MAX);

pub(super) struct NodeDisplay {
    pub(super) reach: Reach,
    pub(super) server: XServer,
    pub(super) place: StepPlace,
    pub(super) sluid: u64,
    pub(super) attempt: u32,
    /// The job's own. It is valid only at this command.
    pub(super) cookie: Cookie,
    pub(super) reporter: Reporter,
}

struct Stream {
    to_node: mpsc::Sender<ToTasks>,
    from_node: Streaming<FromTasks>,
}

impl NodeDisplay {
    /// Returns when tasks can use it.
    pub(super) async fn open(self: Arc<Self>) -> Result<(), String> {
        let first = self.attach(self.cookie.to_vec().into()).await;
        let first = first.map_err(|why| format!("{}: {why}", self.place.node))?;
        muster_channel::spawn(self.accept_loop(Some(first)));
        Ok(())
    }

    async fn accept_loop(self: Arc<Self>, mut waiting: Option<Stream>) {
        loop {
            if let Some(mut stream) = waiting
                && let Some(setup) = next_piece(&mut stream.from_node).await
                && let Ok(permit) = CLIENTS.acquire().await
            {
                muster_channel::spawn(self.clone().carry(stream, setup, permit));
            } else {
                sleep(ATTACH_AGAIN).await;
            }
            // The cookie is not sent again: any user could listen on the node's port while its daemon is down.
            waiting = self.attach(Bytes::new()).await.ok();
        }
    }

    async fn attach(&self, x11_cookie: Bytes) -> Result<Stream, String> {
        let (StepPlace { node, address, .. }, step_id) = (&self.place, StepId::EXTERN.0);
        let (sluid, attempt) = (self.sluid, self.attempt);
        let attach = AttachStep { sluid, attempt, step_id, x11: true, x11_cookie, ..AttachStep::default() };
        let signed = self.reach.nodes().sign(node, &attach).await.map_err(|why| why.to_string())?;
        let (to_node, pieces) = mpsc::channel(1);
        let first = tokio_stream::once(ToTasks { body: Some(to_tasks::Body::Attach(signed)) });
        let mut client = self.reach.nodes().client(node, address);
        let answer = timeout(X11_ANSWER_MAX, async {
            let mut from_node = client.attach(first.chain(ReceiverStream::new(pieces))).await?.into_inner();
            tonic::Result::<_>::Ok((from_node.message().await?.and_then(|frame| frame.body), from_node))
        });
        match answer.await.map_err(|_| "no answer")?.map_err(|status| status.message().to_owned())? {
            (Some(from_tasks::Body::Notice(_)), from_node) => Ok(Stream { to_node, from_node }),
            (Some(from_tasks::Body::Failure(failure)), _) => Err(failure.message),
            _ => Err("the job's extern step has ended".into()),
        }
    }

    async fn carry(self: Arc<Self>, stream: Stream, setup: Bytes, _permit: SemaphorePermit<'static>) {
        let (from_server, to_server) = match self.connect(&setup).await {
            Ok(server) => tokio::io::split(server),
            Err(e) => {
                let (node, why) = (&self.place.node, os_error(&e));
                return self.reporter.error(&format!("Cannot connect a client on {node} to the X server: {why}"));
            }
        };
        // If the server closes first, the node ends the stream after the last reply.
        let replies = muster_channel::spawn(carry_replies(from_server, stream.to_node));
        carry_requests(stream.from_node, to_server).await;
        replies.abort();
    }

    async fn connect(&self, mut setup: &[u8]) -> io::Result<BoxStream> {
        let checked = read_setup(&mut setup, &self.cookie).await?;
        self.server.connect(&checked).await
    }
}

async fn carry_requests(mut from_node: Streaming<FromTasks>, mut server: WriteHalf<BoxStream>) {
    while let Some(piece) = next_piece(&mut from_node).await
        && server.write_all(&piece).await.is_ok()
    {}
}

async fn carry_replies(mut server: ReadHalf<BoxStream>, to_node: mpsc::Sender<ToTasks>) {
    let mut buffer = vec![0; X11_PIECE_BYTES_MAX];
    while let Ok(length @ 1..) = server.read(&mut buffer).await {
        let input = Input { data: Bytes::copy_from_slice(&buffer[..length]), ..Input::default() };
        if to_node.send(ToTasks { body: Some(to_tasks::Body::Input(input)) }).await.is_err() {
            return;
        }
    }
}

async fn next_piece(from_node: &mut Streaming<FromTasks>) -> Option<Bytes> {
    let from_tasks::Body::Output(output) = from_node.message().await.ok()??.body? else { return None };
    Some(output.data)
}
