//! The connection to one node of the step: attached, kept, and made again where it left off.

use std::mem::{Discriminant, discriminant};
use std::sync::Arc;
use std::time::Duration;

use futures::StreamExt;
use muster_channel::CallError;
use muster_proto::durable::{EndCause, StepState};
use muster_proto::wire::{
    AttachStep, FromTasks, Input, Resize, StepMade, StepNow, StepPlace, ToTasks, from_tasks, reply, to_tasks,
};
use tokio::sync::mpsc;
use tokio::time::{Instant, sleep, timeout};
use tokio_stream::wrappers::ReceiverStream;

use super::ending::wait_for;
use super::sent_input::SentInput;
use super::tree::{Frames, Lane};
use crate::connect::{Client, Reach};

/// Messages on their way to a node.
const OUT_WAITING_MAX: usize = 16;
const PAUSE_FIRST: Duration = Duration::from_millis(50);
const PAUSE_MAX: Duration = Duration::from_secs(2);
/// Silence of a node after which the cluster is asked whether the step is over.
const ASK_AFTER: Duration = Duration::from_secs(2);
/// How long the cluster's answer is waited for.
const ASK_WITHIN: Duration = Duration::from_secs(5);
/// If no connection to a node has worked for this time, the user is told. A restart of its daemon is shorter.
const UNREACHABLE_AFTER: Duration = Duration::from_secs(10);
/// If a node rejects the credentials for this time, srun gives up.
const DISBELIEVED_MAX: Duration = Duration::from_secs(10);
/// If a node does not know the step for this time, srun gives up. The order to launch it may wait for a new leader. The
/// node itself waits for half a minute before it answers.
const UNKNOWN_MAX: Duration = Duration::from_secs(600);
/// The node's error if it does not know the step.
const INVALID_JOB: u32 = 2017;
/// The node's error if the step belongs to another user.
const ACCESS_DENIED: u32 = 2002;
/// If the cluster no longer knows a step, for example after a requeue, its unfinished tasks count as killed by SIGKILL.
const NOT_REPORTED: u32 = 9;
/// How long the last acknowledgement may take to be heard.
const FAREWELL: Duration = Duration::from_millis(500);

/// A message from the console to a node, besides input.
#[derive(Clone, Debug)]
pub(crate) enum Control {
    Signal(u32),
    Resize(Resize),
}

/// A message from a node to the console, with the node's position in the step.
#[derive(Debug)]
pub(crate) enum Event {
    Said(usize, from_tasks::Body),
    /// All tasks of the node have started.
    Started(usize),
    /// The node refuses this command, with this message.
    Refused(usize, String),
    /// Connections to a node fail. The message names the node, its address and the error. The step may still go on.
    Unreachable(String),
    /// No more messages will come: the cluster reports that the step has ended on the node.
    StepOutcome(usize, StepOutcome),
}

/// How the step ended, as the cluster knows.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct StepOutcome {
    pub(super) node_failed: bool,
    pub(crate) wait_status: u32,
}

/// Why a node does not let us to the step.
#[derive(Clone, Debug, PartialEq, Eq)]
enum Refusal {
    /// The step belongs to another user. Trying again does not help.
    Denied(String),
    /// The credential could not be created, or was rejected. This may be over when munged is restarted.
    Disbelieved(String),
    /// The node does not know the step. It may still receive the order.
    Unknown(String),
}

impl Refusal {
    /// All other connection errors are temporary, so srun tries again.
    fn of_status(status: &tonic::Status) -> Option<Refusal> {
        let why = || status.message().to_owned();
        match status.code() {
            tonic::Code::PermissionDenied => Some(Refusal::Denied(why())),
            tonic::Code::Unauthenticated => Some(Refusal::Disbelieved(why())),
            _ => None,
        }
    }
}

/// Since when a node has done nothing but refuse, in one way.
#[derive(Default)]
struct Refusals {
    since: Option<(Discriminant<Refusal>, Instant)>,
}

impl Refusal {
    /// How long srun tries again, and the final message.
    fn patience(self) -> (Duration, String) {
        match self {
            Refusal::Denied(why) => (Duration::ZERO, why),
            Refusal::Disbelieved(why) => (DISBELIEVED_MAX, why),
            Refusal::Unknown(why) => (UNKNOWN_MAX, why),
        }
    }
}

impl Refusals {
    /// The errors to print, if it is useless to try again.
    fn are_final(&mut self, refusal: Option<Refusal>, now: Instant) -> Option<String> {
        match refusal {
            None => {
                self.since = None;
                None
            }
            Some(refusal) => {
                let way = discriminant(&refusal);
                let (_, since) = *self.since.insert(self.since.filter(|(same, _)| *same == way).unwrap_or((way, now)));
                let (patience, why) = refusal.patience();
                (now - since >= patience).then_some(why)
            }
        }
    }
}

/// What a connection attaches to.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Role {
    /// The tasks, for srun.
    Owner,
    /// The tasks, for sattach.
    Observer,
    /// The MPI server.
    Mpi,
}

/// The connection to one node.
pub(super) struct Link {
    pub(super) position: usize,
    pub(super) role: Role,
    pub(super) place: StepPlace,
    pub(super) step: Arc<StepMade>,
    pub(super) reach: Reach,
    pub(super) events: mpsc::Sender<Event>,
    pub(super) control: mpsc::Receiver<Control>,
    pub(super) input: mpsc::Receiver<Input>,
    /// Input that was sent to the node.
    pub(super) sent_input: SentInput,
    pub(super) seen: u64,
    /// Tasks that have started on the node. Input waits until all of them have, because a
    /// task cannot receive any before.
    pub(super) started: usize,
    pub(super) is_reported_unreachable: bool,
}

/// How a conversation ended.
enum LinkEnd {
    /// The node said all.
    Over,
    /// The connection broke, or the step is not there yet: it may be asked again.
    Broken,
    /// The node rejects the credential, or refuses access.
    Refused(Refusal),
    /// The console has ended.
    Unheard,
}

impl Link {
    /// Keeps the connection to the node until the step has ended there. If the `lane` through a relay breaks,
    /// the next connection is direct.
    pub(super) async fn run(mut self, mut lane: Option<Lane>) {
        let mut pause = PAUSE_FIRST;
        let mut heard = Instant::now();
        let mut refusals = Refusals::default();
        loop {
            let before = self.seen;
            let ended = self.converse(lane.take()).await;
            let refusal = match &ended {
                Ok(LinkEnd::Over | LinkEnd::Unheard) => return,
                Ok(LinkEnd::Refused(refusal)) => Some(refusal.clone()),
                Ok(LinkEnd::Broken) => None,
                Err(status) => Refusal::of_status(status),
            };
            let is_unreached = refusal.is_none();
            if let Some(why) = refusals.are_final(refusal, Instant::now()) {
                let _unheard = self.events.send(Event::Refused(self.position, why)).await;
                return;
            }
            if self.seen > before {
                (pause, heard) = (PAUSE_FIRST, Instant::now());
            }
            // Tasks that have started go on without srun, so a later outage is reported only if the step ends in it.
            if is_unreached
                && self.seen == 0
                && heard.elapsed() >= UNREACHABLE_AFTER
                && let Err(status) = &ended
            {
                self.report_unreachable(status).await;
            }
            if heard.elapsed() >= ASK_AFTER
                && let Some(gone) = self.ask_cluster().await
            {
                // The network may just have come back, and the node may still have the last output.
                let may_have_output = is_unreached && self.seen != 0 && !gone.node_failed;
                if may_have_output && matches!(self.converse(None).await, Ok(LinkEnd::Over | LinkEnd::Unheard)) {
                    return;
                }
                if is_unreached
                    && !gone.node_failed
                    && let Err(status) = &ended
                {
                    self.report_unreachable(status).await;
                }
                let _unheard = self.events.send(Event::StepOutcome(self.position, gone)).await;
                return;
            }
            sleep(pause).await;
            pause = (pause * 2).min(PAUSE_MAX);
        }
    }

    async fn report_unreachable(&mut self, status: &tonic::Status) {
        if self.is_reported_unreachable {
            return;
        }
        self.is_reported_unreachable = true;
        let message = format!("Cannot reach node {} at {}: {}", self.place.node, self.place.address, status.message());
        let _unheard = self.events.send(Event::Unreachable(message)).await;
    }

    async fn converse(&mut self, lane: Option<Lane>) -> Result<LinkEnd, tonic::Status> {
        let attach = match self.attach().await {
            Ok(attach) => attach,
            // The node daemon signs for the srun of a job, and steps continue however long it is stopped.
            Err(_) if self.reach.credentials.name() == "auth/slurm" => return Ok(LinkEnd::Broken),
            Err(why) => return Ok(LinkEnd::Refused(Refusal::Disbelieved(why.to_string()))),
        };
        if let Some(Lane { out, frames }) = lane {
            // The frames of a closed lane end too.
            let _closed = out.send(attach).await;
            return self.exchange(frames, out).await;
        }
        let (out, waiting) = mpsc::channel(OUT_WAITING_MAX);
        if out.send(attach).await.is_err() {
            return Ok(LinkEnd::Broken);
        }
        let mut client = self.reach.nodes().client(&self.place.node, &self.place.address);
        let frames = client.attach(ReceiverStream::new(waiting)).await?.into_inner();
        self.exchange(frames.boxed(), out).await
    }

    async fn exchange(&mut self, mut frames: Frames, out: mpsc::Sender<ToTasks>) -> Result<LinkEnd, tonic::Status> {
        let mut acknowledged = self.seen;
        let mut attached = false;
        self.sent_input.send_again();
        loop {
            let owed = self.seen > acknowledged;
            let listens = attached && (self.role != Role::Owner || self.started >= self.place.tasks as usize);
            tokio::select! {
                frame = frames.next() => {
                    let Some(frame) = frame.transpose()? else { return Ok(LinkEnd::Broken) };
                    attached = true;
                    self.sent_input.taken(frame.input_taken);
                    if let Some(parted) = self.on_frame(frame).await {
                        if matches!(parted, LinkEnd::Over) {
                            self.farewell(&mut frames, &out).await;
                        }
                        return Ok(parted);
                    }
                }
                Ok(permit) = out.reserve(), if owed => {
                    acknowledged = self.seen;
                    permit.send(ToTasks { body: Some(to_tasks::Body::Received(acknowledged)) });
                }
                Some(control) = self.control.recv() => {
                    let body = match control {
                        Control::Signal(signal) => to_tasks::Body::Signal(signal),
                        Control::Resize(resize) => to_tasks::Body::Resize(resize),
                    };
                    // A node that takes nothing gets no signal this way; the cluster ends the step if need be.
                    let _full = out.try_send(ToTasks { body: Some(body) });
                }
                Some((permit, input)) = next_input(&out, &mut self.input, &mut self.sent_input), if listens => {
                    permit.send(ToTasks { body: Some(to_tasks::Body::Input(input)) });
                }
            }
        }
    }

    /// A frame that was seen before is dropped.
    async fn on_frame(&mut self, frame: FromTasks) -> Option<LinkEnd> {
        if frame.seq > 0 && frame.seq <= self.seen {
            return None;
        }
        self.seen = self.seen.max(frame.seq);
        match frame.body? {
            from_tasks::Body::Failure(failure) if failure.error == ACCESS_DENIED => {
                Some(LinkEnd::Refused(Refusal::Denied(failure.message)))
            }
            from_tasks::Body::Failure(failure) if failure.error == INVALID_JOB && self.seen == 0 => {
                Some(LinkEnd::Refused(Refusal::Unknown("the node was not told of this step".to_owned())))
            }
            from_tasks::Body::Failure(_) => Some(LinkEnd::Broken),
            from_tasks::Body::Attached(_) => None,
            body => {
                let is_start = matches!(body, from_tasks::Body::TaskStarted(_));
                self.started += usize::from(is_start);
                if is_start && self.started == self.place.tasks as usize {
                    let _unheard = self.events.send(Event::Started(self.position)).await;
                }
                let over = matches!(body, from_tasks::Body::Over(_));
                let heard = self.events.send(Event::Said(self.position, body)).await;
                if heard.is_err() { Some(LinkEnd::Unheard) } else { over.then_some(LinkEnd::Over) }
            }
        }
    }

    /// The last acknowledgement lets the node forget; it hangs up then.
    async fn farewell(&self, frames: &mut Frames, out: &mpsc::Sender<ToTasks>) {
        let last = out.try_send(ToTasks { body: Some(to_tasks::Body::Received(self.seen)) });
        if last.is_ok() {
            let hang_up = async { while let Some(Ok(_)) = frames.next().await {} };
            let _late = timeout(FAREWELL, hang_up).await;
        }
    }

    async fn attach(&self) -> Result<ToTasks, CallError> {
        let attach = AttachStep {
            sluid: self.step.sluid,
            attempt: self.step.attempt,
            step_id: self.step.step_id,
            resume_after: self.seen,
            observe: self.role == Role::Observer,
            mpi: self.role == Role::Mpi,
            stops_tasks: super::mpir::is_debugged(),
            variables: crate::request::plugins::late_variables(),
            ..AttachStep::default()
        };
        let signed = self.reach.nodes().sign(&self.place.node, &attach).await?;
        Ok(ToTasks { body: Some(to_tasks::Body::Attach(signed)) })
    }

    /// Asks the cluster whether the step has ended. `None`: it has not, or no controller answers.
    async fn ask_cluster(&self) -> Option<StepOutcome> {
        let client: &Client = &self.reach.client;
        // Controllers may all be away while the node is there: it must not wait for them.
        let answer = timeout(ASK_WITHIN, client.call(wait_for(&self.step, 0))).await;
        let Ok(Ok(reply::Body::StepNow(now))) = answer else { return None };
        outcome_on(&self.place.node, now)
    }
}

/// What the cluster's answer means for the tasks of this run on this node. `None`: they may still run.
fn outcome_on(node: &str, now: StepNow) -> Option<StepOutcome> {
    if !now.known {
        return Some(StepOutcome { node_failed: false, wait_status: NOT_REPORTED });
    }
    // With `--no-kill` the job goes on, and the step would never end by itself.
    if now.failed_nodes.iter().any(|name| name == node) {
        return Some(StepOutcome { node_failed: true, wait_status: 0 });
    }
    let step = now.step.and_then(|info| info.step?.progress).unwrap_or_default();
    if !now.reached && step.state() != StepState::Ended {
        return None;
    }
    Some(StepOutcome { node_failed: step.cause() == EndCause::NodeFail, wait_status: step.wait_status })
}

async fn next_input<'a>(
    out: &'a mpsc::Sender<ToTasks>,
    input: &mut mpsc::Receiver<Input>,
    sent_input: &mut SentInput,
) -> Option<(mpsc::Permit<'a, ToTasks>, Input)> {
    let permit = out.reserve().await.ok()?;
    Some((permit, sent_input.next(input).await?))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_refusal_of_another_users_step_is_final_at_once() {
        let denied = tonic::Status::permission_denied("Access/permission denied");
        let why = Refusals::default().are_final(Refusal::of_status(&denied), Instant::now());
        assert_eq!(why.as_deref(), Some("Access/permission denied"));
    }

    #[test]
    fn a_node_that_never_hears_of_the_step_is_given_up_after_ten_minutes() {
        let (began, mut refusals) = (Instant::now(), Refusals::default());
        let mut after = |seconds| {
            let unknown = Refusal::Unknown("the node was not told of this step".into());
            refusals.are_final(Some(unknown), began + Duration::from_secs(seconds))
        };
        assert_eq!((after(0), after(30), after(599)), (None, None, None));
        assert_eq!(after(600).as_deref(), Some("the node was not told of this step"));
        let disbelieved = Refusal::Disbelieved("Rewound credential".into());
        let now = began + Duration::from_secs(601);
        assert_eq!(refusals.are_final(Some(disbelieved), now), None, "another way to refuse begins anew");
    }

    #[test]
    fn credentials_that_nobody_believes_are_asked_with_again_for_a_while_and_then_it_is_said() {
        let (began, mut refusals) = (Instant::now(), Refusals::default());
        let mut after = |seconds, status: tonic::Status| {
            refusals.are_final(Refusal::of_status(&status), began + Duration::from_secs(seconds))
        };
        let disbelieved = || tonic::Status::unauthenticated("Rewound credential");
        assert_eq!(after(0, disbelieved()), None);
        assert_eq!(after(9, disbelieved()), None);
        assert_eq!(after(10, tonic::Status::unavailable("broken pipe")), None, "it begins anew");
        assert_eq!(after(11, disbelieved()), None);
        assert_eq!(after(21, disbelieved()).as_deref(), Some("Rewound credential"));
    }
}
