//! A relay: attaches to other nodes for one srun, and carries all these streams over one connection
//! (docs/internals/steps.md#wide-steps-and-mpi).
//!
//! It keeps nothing that could be lost, and lends no rights: each lane begins with the user's own credential for its
//! node. A lane with any problem is closed, and srun then connects to that node itself.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use muster_channel::tls::ExpectedPeer;
use muster_channel::{Peer, dial};
use muster_model::agent::AttemptKey;
use muster_proto::wire::node_client::NodeClient;
use muster_proto::wire::{FromRelay, FromTasks, OpenLane, StartRelay, ToLanes, ToRelay, ToTasks, to_relay};
use prost::Message;
use tokio::sync::{OwnedSemaphorePermit, mpsc};
use tokio::task::{AbortHandle, JoinSet};
use tokio_stream::StreamExt;
use tokio_stream::wrappers::ReceiverStream;
use tonic::{Request, Status, Streaming};

use super::context::{NodeApi, first_message};
use super::request_limit::OpenRequest;

/// Frames that wait for one node of a relay. srun has 64 pieces of input under way at most.
const LANE_FRAMES_MAX: usize = 96;
/// Largest frame that a relay passes to a node, bytes: a piece of input has 32 KiB.
const LANE_FRAME_BYTES_MAX: usize = 33 * 1024;
/// Largest frame that a relay takes from a node, bytes: a piece of output has 64 KiB.
const NODE_FRAME_BYTES_MAX: usize = 128 * 1024;
/// The name and the address of a lane's node together, bytes.
const LANE_TARGET_BYTES_MAX: usize = 1_024;
/// Lanes that one relay may open in its life. A step on 131,072 nodes needs 363.
const LANES_MAX: usize = 1_024;
/// Frames of all lanes of a relay that wait for srun.
const RELAYED_FRAMES_MAX: usize = 16;
/// A full lane delays the others for so long. Then it is closed.
const FULL_LANE_WAIT: Duration = Duration::from_millis(250);
const CONNECT: Duration = Duration::from_secs(5);
/// The header with the uid that the relay has checked, with the user's certificate if the site requires one.
const RELAYED_FOR: &str = "muster-relayed-for";

type ToSrun = mpsc::Sender<Result<FromRelay, Status>>;

/// The user for whom a relay sends this request. The header gives no rights, so anybody may set it.
pub(super) fn relayed_for<T>(request: &Request<T>) -> Option<u32> {
    request.metadata().get(RELAYED_FOR)?.to_str().ok()?.parse().ok()
}

impl NodeApi {
    pub(super) async fn relay_stream(
        &self,
        peer: &Peer,
        mut from_srun: Streaming<ToRelay>,
    ) -> Result<ReceiverStream<Result<FromRelay, Status>>, Status> {
        let Some(to_relay::Body::Start(signed)) = first_message(&mut from_srun).await?.body else {
            return Err(Status::invalid_argument("the first message must be a start"));
        };
        let (speaker, open, start): (_, _, StartRelay) = self.open(peer, &signed).await?;
        let owner = self.owner(AttemptKey { sluid: start.sluid, attempt: start.attempt });
        if !owner.is_some_and(|owner| owner.uid == speaker.uid || self.is_admin(speaker.uid)) {
            return Err(Status::permission_denied("a node relays only for the user of a job on it"));
        }
        let (to_srun, stream) = mpsc::channel(RELAYED_FRAMES_MAX);
        let relay = Relay {
            api: self.clone(),
            uid: speaker.uid,
            request: open,
            to_srun,
            lanes: BTreeMap::new(),
            tasks: JoinSet::new(),
        };
        muster_channel::spawn(relay.run(from_srun));
        Ok(ReceiverStream::new(stream))
    }
}

/// A frame that waits in one or more lanes.
struct Waiting {
    frame: ToTasks,
    _charge: OwnedSemaphorePermit,
}

impl Waiting {
    /// `None` if the frame is too large, or too much of its user waits already.
    fn new(frame: &ToTasks, request: &OpenRequest) -> Option<Arc<Self>> {
        let bytes = Some(frame.encoded_len()).filter(|bytes| *bytes <= LANE_FRAME_BYTES_MAX)?;
        let charge = request.charge(bytes + size_of::<Self>())?;
        // A copy: the original keeps the whole buffer from which it was decoded, with any padding.
        let frame = ToTasks::decode(&frame.encode_to_vec()[..]).ok()?;
        Some(Arc::new(Self { frame, _charge: charge }))
    }

    fn into_frame(self: Arc<Self>) -> ToTasks {
        self.frame.clone()
    }
}

struct Relay {
    api: NodeApi,
    uid: u32,
    request: OpenRequest,
    to_srun: ToSrun,
    lanes: BTreeMap<u32, (mpsc::Sender<Arc<Waiting>>, AbortHandle)>,
    /// One for each lane that was opened. They end with the relay.
    tasks: JoinSet<()>,
}

impl Relay {
    async fn run(mut self, mut from_srun: Streaming<ToRelay>) {
        while let Ok(Some(message)) = from_srun.message().await {
            match message.body {
                Some(to_relay::Body::Open(open)) if self.tasks.len() < LANES_MAX => self.open(open).await,
                Some(to_relay::Body::Send(send)) => self.send(send).await,
                Some(to_relay::Body::Close(lane)) => self.close(lane).await,
                Some(to_relay::Body::Open(_) | to_relay::Body::Start(_)) | None => return,
            }
        }
    }

    /// A lane counts as a request of the user.
    async fn open(&mut self, OpenLane { lane, place }: OpenLane) {
        let target = place.map(|place| (place.node, place.address));
        let target = target.filter(|(node, address)| node.len() + address.len() <= LANE_TARGET_BYTES_MAX);
        let (Some((node, address)), Ok(request)) = (target, self.api.requests.open(self.uid)) else {
            return report_end(&self.to_srun, lane).await;
        };
        let (to_node, frames) = mpsc::channel(LANE_FRAMES_MAX);
        let (api, uid, to_srun) = (self.api.clone(), self.uid, self.to_srun.clone());
        let task = self.tasks.spawn(async move {
            let _request = request;
            if let Ok(mut from_node) = attach(&api, uid, &node, &address, frames).await {
                while let Ok(frame @ Some(_)) = from_node.message().await
                    && to_srun.send(Ok(FromRelay { lane, frame })).await.is_ok()
                {}
            }
            report_end(&to_srun, lane).await;
        });
        self.lanes.insert(lane, (to_node, task));
    }

    async fn send(&mut self, ToLanes { lanes, frame }: ToLanes) {
        let Some(frame) = frame else { return };
        let waiting = Waiting::new(&frame, &self.request);
        for lane in lanes.into_iter().take(LANES_MAX) {
            let Some((to_node, _)) = self.lanes.get(&lane) else { continue };
            // If the node has hung up, its last frames may still be on their way.
            let is_full = |sent| matches!(sent, Err(mpsc::error::SendTimeoutError::Timeout(_)));
            let is_refused = match &waiting {
                Some(waiting) => is_full(to_node.send_timeout(waiting.clone(), FULL_LANE_WAIT).await),
                None => true,
            };
            if is_refused {
                self.close(lane).await;
            }
        }
    }

    async fn close(&mut self, lane: u32) {
        if let Some((_, task)) = self.lanes.remove(&lane) {
            task.abort();
            report_end(&self.to_srun, lane).await;
        }
    }
}

async fn attach(
    api: &NodeApi,
    uid: u32,
    node: &str,
    address: &str,
    frames: mpsc::Receiver<Arc<Waiting>>,
) -> Result<Streaming<FromTasks>, Status> {
    let channel = dial(&api.platform.wanting(&ExpectedPeer::node(node)), address, CONNECT);
    let mut request = Request::new(ReceiverStream::new(frames).map(Waiting::into_frame));
    request.metadata_mut().insert(RELAYED_FOR, uid.into());
    Ok(NodeClient::new(channel).max_decoding_message_size(NODE_FRAME_BYTES_MAX).attach(request).await?.into_inner())
}

async fn report_end(to_srun: &ToSrun, lane: u32) {
    let _gone = to_srun.send(Ok(FromRelay { lane, frame: None })).await;
}
