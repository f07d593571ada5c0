//! Watches: a stream of changes, for clients that would otherwise poll.
//!
//! ```text
//! resume after an index ─► still in the journal? ─► changes after it
//!                             └► no ─► the full state, in parts ─► changes since it began
//! ```
//!
//! Every replica serves watches. A client that reads too slowly, or whose controller stops, is told to resume after the last index
//! that it has completely, at any controller. A watch needs a position in the journal, a filter, and one message.

use std::sync::Arc;
use std::time::Duration;

use futures::StreamExt;
use futures::stream::Map;
use muster_channel::{Peer, Share};
use muster_dialect::errno;
use muster_proto::wire::watched::Kind as MessageKind;
use muster_proto::wire::{Signed, Watched, request};
use prost::Message as _;
use tokio::sync::mpsc;
use tokio::time::{Instant, timeout};
use tokio_stream::wrappers::ReceiverStream;
use tonic::Status;

use super::route::not_a_member;
use super::server::ApiServer;
use crate::context::{ControllerContext, ReplicaContext};
use crate::request::{Kind, Refusal, normalize};
use crate::services::add_one;
use crate::services::limits::{SMALL_BYTES, UnreadAnswer};
use crate::views::WatchView;

/// Messages that wait for one client. The next one is built when the client has taken this one.
const MESSAGES_WAITING_MAX: usize = 1;
/// Changes, or records of the full state, in one message: some 100 KB.
const CHANGES_MAX: usize = 64;
/// After so many records the client's budget is charged, as for a listing.
const CHARGE_EVERY: usize = 1_000;
/// How long a message may wait for a client that does not read.
const READ_WITHIN: Duration = Duration::from_secs(30);
/// Pause between two messages, so that changes that come together are sent together.
const PAUSE: Duration = Duration::from_millis(10);
/// A message is sent at least this often, so that both ends notice a broken connection, and the client's index stays recent.
const QUIET_MAX: Duration = Duration::from_secs(10);

type Message = Result<Watched, Status>;

/// A message that waits, and its share of the client's unread answers.
type WaitingMessage = (Message, Option<Arc<UnreadAnswer>>);

/// The stream of messages to a client.
pub(crate) type Messages = Map<ReceiverStream<WaitingMessage>, fn(WaitingMessage) -> Message>;

impl ApiServer {
    /// Opens a watch. If it is refused, the refusal is the only message.
    pub(crate) async fn watch(&self, signed: Signed, peer: &Peer) -> Result<Messages, Status> {
        let (out, messages) = mpsc::channel(MESSAGES_WAITING_MAX);
        match self.begin(&signed, peer).await {
            Ok((stream, view)) => {
                muster_channel::spawn(stream.run(view, out));
            }
            Err(Refusal::Failed(failure)) => {
                let refused = Watched { failure: Some(failure), ..Watched::default() };
                out.try_send((Ok(refused), None)).expect("a new channel has room");
            }
            Err(Refusal::Redirect(_)) => return Err(Status::unavailable("ask another controller")),
            Err(Refusal::OutcomeUnknown(why)) => return Err(Status::unavailable(why)),
        }
        // From here on the bytes are counted when they are sent.
        Ok(ReceiverStream::new(messages).map(message as fn(WaitingMessage) -> Message))
    }

    /// For a front end in this process. Its client may know records from other streams and from listings, so it is told of
    /// each record that is gone. Without `sends_state`, the full state is sent empty.
    pub(crate) async fn watch_here(
        &self,
        signed: &Signed,
        peer: &Peer,
        sends_state: bool,
    ) -> Result<Messages, Refusal> {
        let (out, messages) = mpsc::channel(MESSAGES_WAITING_MAX);
        let (stream, mut view) = self.begin(signed, peer).await?;
        (view.sends_state, view.reports_all_gone) = (sends_state, true);
        muster_channel::spawn(stream.run(view, out));
        Ok(ReceiverStream::new(messages).map(message as fn(WaitingMessage) -> Message))
    }

    async fn begin(&self, signed: &Signed, peer: &Peer) -> Result<(WatchStream, WatchView), Refusal> {
        let started = Instant::now();
        let (caller, mut body) = self.authenticate(signed, peer).await?;
        normalize(&mut body)?;
        let request::Body::Watch(request) = body else {
            return Err(Refusal::slurm(errno::SLURM_UNEXPECTED_MSG_ERROR));
        };
        let member = self.controller.member().ok_or_else(|| not_a_member(&self.controller))?;
        let place = self.place(self.controller.limits.watch(caller.holder()))?;
        // After this, this replica has everything that another one has sent to the client.
        member.local.replica.read_index().await?;
        self.controller.counters.add(Kind::Watch, caller.uid, started.elapsed());
        let stream = WatchStream {
            controller: self.controller.clone(),
            member,
            peer: peer.clone(),
            uncharged: 0,
            _place: place,
        };
        Ok((stream, WatchView::new(caller, request)))
    }
}

/// An open watch.
struct WatchStream {
    controller: Arc<ControllerContext>,
    member: Arc<ReplicaContext>,
    peer: Peer,
    /// Records that were sent, and not charged yet.
    uncharged: usize,
    _place: Share,
}

/// The client disconnected.
struct Disconnected;

impl WatchStream {
    async fn run(mut self, mut view: WatchView, out: mpsc::Sender<WaitingMessage>) {
        let (controller, mut closing) = (self.controller.clone(), self.member.journal.closing());
        let mut index = view.after_index();
        tokio::select! {
            _ = closing.wait_for(|closing| *closing) => {}
            // The client must resume, or has disconnected.
            ended = self.send_changes(&mut view, &out, &mut index) => match ended {
                Ok(()) => add_one(&controller.counters.slow_watches),
                Err(Disconnected) => return,
            },
        }
        let resume = Watched { kind: MessageKind::Resume.into(), index, ..Watched::default() };
        let _ = out.try_send((Ok(resume), None));
    }

    /// Sends changes until the client must resume.
    async fn send_changes(
        &mut self,
        view: &mut WatchView,
        out: &mpsc::Sender<WaitingMessage>,
        index: &mut u64,
    ) -> Result<(), Disconnected> {
        let mut changes = self.member.journal.changes();
        let after = Some(view.after_index()).filter(|after| *after != 0);
        let mut position = match after.and_then(|after| self.member.journal.position_after(after)) {
            Some(position) => position,
            None => self.full_state(view, out, index).await?,
        };
        let mut sent_at = Instant::now();
        loop {
            changes.mark_unchanged();
            let Some(read) = self.member.journal.read(position, CHANGES_MAX) else { return Ok(()) };
            if view.loses_node(&self.member, &read.changes) {
                position = self.full_state(view, out, index).await?;
                continue;
            }
            let mut watched = view.changed(&self.controller, &self.member, &read.changes).await;
            let is_due = has_content(&watched) || sent_at.elapsed() >= QUIET_MAX;
            if is_due {
                watched.index = read.index;
                self.charge(view, &watched).await;
                if !self.send(out, watched).await? {
                    return Ok(());
                }
                sent_at = Instant::now();
            }
            (position, *index) = (read.next, read.index);
            if read.changes.len() < CHANGES_MAX {
                // The index advances even without changes. If nothing happens for long, the quorum is asked, because a controller that
                // is cut off must not keep its clients.
                let quiet = timeout(QUIET_MAX, changes.changed()).await.is_err();
                if quiet && self.member.local.replica.read_index().await.is_err() {
                    return Ok(());
                }
                tokio::time::sleep(PAUSE).await;
            }
        }
    }

    /// Sends the full state in parts. Records that change during that time are sent again. Returns the journal
    /// position where changes continue.
    async fn full_state(
        &mut self,
        view: &mut WatchView,
        out: &mpsc::Sender<WaitingMessage>,
        index: &mut u64,
    ) -> Result<u64, Disconnected> {
        let (position, until) = self.member.journal.end();
        self.send_part(out, MessageKind::StateBegins, Watched::default()).await?;
        let mut sluid = 0;
        while let Some((watched, last)) = view.records_after(&self.member, sluid, CHANGES_MAX) {
            sluid = last;
            if has_content(&watched) {
                self.charge(view, &watched).await;
                self.send_part(out, MessageKind::State, watched).await?;
            }
            tokio::task::yield_now().await;
        }
        if let Some(watched) = view.all_nodes(&self.controller, &self.member).await {
            self.send_part(out, MessageKind::State, watched).await?;
        }
        *index = until;
        self.send_part(out, MessageKind::StateEnds, Watched { index: until, ..Watched::default() }).await?;
        Ok(position)
    }

    /// A watch costs as much as listings. Once the user's budget is spent, the watch gets slower.
    async fn charge(&mut self, view: &WatchView, watched: &Watched) {
        self.uncharged += watched.jobs.len() + watched.steps.len() + watched.nodes.len();
        if view.caller.admin || self.uncharged < CHARGE_EVERY {
            return;
        }
        let debt = self.controller.limits.charge_rows(view.caller.uid, self.uncharged, Instant::now());
        self.uncharged = 0;
        tokio::time::sleep(debt).await;
    }

    /// Returns whether the client took the message in time. A message counts among the client's unread answers.
    async fn send(&self, out: &mpsc::Sender<WaitingMessage>, watched: Watched) -> Result<bool, Disconnected> {
        let bytes = watched.encoded_len();
        let reading = match bytes > SMALL_BYTES {
            true => match self.controller.limits.answers.reserve(&self.peer, bytes) {
                Some(reading) => Some(reading),
                None => return Ok(false),
            },
            false => None,
        };
        match timeout(READ_WITHIN, out.send((Ok(watched), reading))).await {
            Ok(Ok(())) => Ok(true),
            Ok(Err(_)) => Err(Disconnected),
            Err(_) => Ok(false),
        }
    }

    async fn send_part(
        &self,
        out: &mpsc::Sender<WaitingMessage>,
        kind: MessageKind,
        watched: Watched,
    ) -> Result<(), Disconnected> {
        let sent = self.send(out, Watched { kind: kind.into(), now_ms: self.member.now_ms(), ..watched }).await?;
        if sent { Ok(()) } else { Err(Disconnected) }
    }
}

fn message((message, _): WaitingMessage) -> Message {
    message
}

fn has_content(watched: &Watched) -> bool {
    !(watched.jobs.is_empty() && watched.steps.is_empty() && watched.nodes.is_empty() && watched.gone.is_empty())
}
