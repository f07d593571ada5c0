//! Reaches the nodes of a wide step through some of them (docs/internals/steps.md#wide-steps-and-mpi).
//!
//! ```text
//! Link ── lane ──┐                         ┌── n1
//! Link ── lane ──┼── one connection ── n1 ─┼── n2
//! Link ── lane ──┘                         └── n3
//! ```

use std::task::{Context, Poll};

use futures::StreamExt;
use futures::stream::{self, BoxStream};
use muster_proto::wire::{
    FromTasks, OpenLane, StartRelay, StepMade, StepPlace, ToLanes, ToRelay, ToTasks, to_relay, to_tasks,
};
use tokio::sync::mpsc;
use tokio_stream::wrappers::ReceiverStream;

use crate::connect::Reach;

/// Frames that wait between a link of srun and its relay, in each direction.
const LANE_WAITING_MAX: usize = 16;

pub(super) type Frames = BoxStream<'static, Result<FromTasks, tonic::Status>>;

/// Stands for a connection to one node.
pub(super) struct Lane {
    pub(super) out: mpsc::Sender<ToTasks>,
    pub(super) frames: Frames,
}

/// A lane for each node of the step, or none if it has at most `width` nodes.
pub(super) fn lanes(reach: &Reach, step: &StepMade, width: u32) -> Vec<Lane> {
    let Some(size) = group_size(step.places.len(), width as usize) else { return Vec::new() };
    let mut lanes = Vec::new();
    for group in step.places.chunks(size) {
        let (mut outgoing, mut incoming) = (Outgoing::default(), Vec::new());
        for lane in 0..group.len() as u32 {
            let ((out, queue), (to_link, frames)) = (mpsc::channel(LANE_WAITING_MAX), mpsc::channel(LANE_WAITING_MAX));
            outgoing.0.push(Queue { lane, first: None, rest: queue });
            incoming.push(Some(to_link));
            lanes.push(Lane { out, frames: ReceiverStream::new(frames).map(Ok).boxed() });
        }
        let start = StartRelay { sluid: step.sluid, attempt: step.attempt };
        muster_channel::spawn(relay(reach.clone(), start, group.to_vec(), outgoing, incoming));
    }
    lanes
}

/// Nodes behind one relay. With the square root, srun and each relay have the same number of connections.
fn group_size(nodes: usize, width: usize) -> Option<usize> {
    (nodes > width.max(1)).then(|| (nodes - 1).isqrt() + 1)
}

/// Carries the lanes of a group through its first node. They all end when this returns.
async fn relay(
    reach: Reach,
    start: StartRelay,
    group: Vec<StepPlace>,
    mut outgoing: Outgoing,
    mut incoming: Vec<Option<mpsc::Sender<FromTasks>>>,
) -> Option<()> {
    let mut client = reach.nodes().client(&group[0].node, &group[0].address);
    let mut first = vec![to_relay::Body::Start(reach.nodes().sign(&group[0].node, &start).await.ok()?)];
    first.extend((0..).zip(group).map(|(lane, place)| to_relay::Body::Open(OpenLane { lane, place: Some(place) })));
    let later = stream::poll_fn(move |context| outgoing.poll(context)).flat_map(stream::iter);
    let messages = stream::iter(first).chain(later).map(|body| ToRelay { body: Some(body) });
    let mut answers = client.relay(messages).await.ok()?.into_inner();
    loop {
        let answer = answers.message().await.ok()??;
        match (incoming.get_mut(answer.lane as usize)?, answer.frame) {
            // A link that has ended needs no more frames.
            (Some(link), Some(frame)) => _ = link.send(frame).await,
            (link, _) => *link = None,
        }
    }
}

/// What the links of one group want to send.
#[derive(Default)]
struct Outgoing(Vec<Queue>);

struct Queue {
    lane: u32,
    first: Option<ToTasks>,
    rest: mpsc::Receiver<ToTasks>,
}

impl Outgoing {
    /// The next messages for the relay. `None`: all links have ended.
    fn poll(&mut self, context: &mut Context<'_>) -> Poll<Option<Vec<to_relay::Body>>> {
        let mut messages = Vec::new();
        self.0.retain_mut(|queue| {
            if queue.first.is_none()
                && let Poll::Ready(frame) = queue.rest.poll_recv(context)
            {
                queue.first = frame;
                messages.extend(queue.first.is_none().then_some(to_relay::Body::Close(queue.lane)));
                return queue.first.is_some();
            }
            true
        });
        messages.extend(self.take_frames().into_iter().map(to_relay::Body::Send));
        match (messages.is_empty(), self.0.is_empty()) {
            (false, _) => Poll::Ready(Some(messages)),
            (true, true) => Poll::Ready(None),
            (true, false) => Poll::Pending,
        }
    }

    /// Equal frames are sent once. Only the oldest frames are taken, so that lanes that lag catch up with the others.
    fn take_frames(&mut self) -> Vec<ToLanes> {
        let age = |frame: &ToTasks| if let Some(to_tasks::Body::Input(input)) = &frame.body { input.seq } else { 0 };
        let oldest = self.0.iter().filter_map(|queue| queue.first.as_ref()).map(age).filter(|seq| *seq > 0).min();
        let mut sends: Vec<ToLanes> = Vec::new();
        for queue in &mut self.0 {
            let frame @ Some(_) = queue.first.take_if(|frame| age(frame) <= oldest.unwrap_or(0)) else { continue };
            match sends.iter_mut().find(|send| send.frame == frame) {
                Some(send) => send.lanes.push(queue.lane),
                None => sends.push(ToLanes { lanes: vec![queue.lane], frame }),
            }
        }
        sends
    }
}

#[cfg(test)]
mod tests {
    use std::task::Waker;

    use muster_proto::wire::Input;

    use super::*;

    #[test]
    fn groups_have_the_square_root_of_the_nodes() {
        assert_eq!([50, 51, 1_000, 131_072].map(|nodes| group_size(nodes, 50)), [None, Some(8), Some(32), Some(363)]);
    }

    #[test]
    fn the_same_input_is_sent_once_although_a_lane_lags() {
        let queue = |lane, first: u64| {
            let (out, rest) = mpsc::channel(4);
            let input = |seq| ToTasks { body: Some(to_tasks::Body::Input(Input { seq, ..Input::default() })) };
            (first..=3).for_each(|seq| out.try_send(input(seq)).unwrap());
            Queue { lane, first: None, rest }
        };
        let (mut outgoing, mut sent) = (Outgoing(vec![queue(0, 2), queue(1, 1)]), Vec::new());
        while let Poll::Ready(Some(messages)) = outgoing.poll(&mut Context::from_waker(Waker::noop())) {
            sent.extend(messages.into_iter().map(|message| match message {
                to_relay::Body::Send(send) => format!("{:?}", send.lanes),
                other => format!("{other:?}"),
            }));
        }
        assert_eq!(sent, ["[1]", "[0, 1]", "[0, 1]", "Close(0)", "Close(1)"]);
    }
}
