//! The stream between srun and the tasks of a step: checked here, then passed on to the step's supervisor and back.

use std::time::Duration;

use muster_channel::{BoxStream, Peer};
use muster_model::agent::{AttemptKey, StepKey};
use muster_proto::durable::StepExit;
use muster_proto::wire::{AttachStep, Failure, FromTasks, ToTasks, from_tasks, to_tasks};
use tokio::io::{ReadHalf, WriteHalf};
use tokio::sync::mpsc;
use tokio::time::{Instant, timeout_at};
use tokio_stream::StreamExt;
use tokio_stream::wrappers::ReceiverStream;
use tonic::{Status, Streaming};

use super::context::{ACCESS_DENIED, INVALID_JOB, NodeApi, failure, first_message};
use crate::step_protocol::messages::{FromStep, ToStep, from_step, to_step};
use crate::step_protocol::{read_frame, write_frame};

/// Frames that wait for srun, between the supervisor's socket and the network.
const FRAMES_WAITING_MAX: usize = 16;
/// srun may attach before the leader's order to launch arrives, and waits for it for so long.
const LAUNCH_WAIT: Duration = Duration::from_secs(30);

type Down = mpsc::Sender<Result<FromTasks, Status>>;

/// Whether srun can attach to a step.
enum Attachable {
    NotYet,
    Yes,
    /// It ended, and no output is left.
    Over(StepExit),
}

impl NodeApi {
    pub(super) async fn attach_stream(
        &self,
        peer: &Peer,
        relayed_for: Option<u32>,
        mut up: Streaming<ToTasks>,
    ) -> Result<ReceiverStream<Result<FromTasks, Status>>, Status> {
        let first = first_message(&mut up).await?;
        let Some(to_tasks::Body::Attach(signed)) = first.body else {
            return Err(Status::invalid_argument("the first message must be an attach"));
        };
        let (speaker, open, attach): (_, _, AttachStep) = self.open(peer, &signed).await?;
        if relayed_for.is_some_and(|uid| uid != speaker.uid) {
            return Err(Status::permission_denied("the relay works for another user"));
        }
        let (down, stream) = mpsc::channel(FRAMES_WAITING_MAX);
        let api = self.clone();
        muster_channel::spawn(async move {
            let _open = open;
            if let Err(failure) = api.carry(speaker.uid, attach, up, &down).await {
                let body = Some(from_tasks::Body::Failure(failure));
                let _ = down.send(Ok(FromTasks { seq: 0, body, input_taken: 0 })).await;
            }
        });
        Ok(ReceiverStream::new(stream))
    }

    async fn carry(&self, uid: u32, attach: AttachStep, up: Streaming<ToTasks>, down: &Down) -> Result<(), Failure> {
        let attempt = AttemptKey { sluid: attach.sluid, attempt: attach.attempt };
        let step = StepKey { attempt, step: attach.step_id };
        let over = tokio::select! {
            over = self.wait_for(uid, step) => over?,
            () = down.closed() => return Ok(()),
        };
        if let Some(over) = over {
            let _ = down.send(Ok(FromTasks { seq: 0, body: Some(from_tasks::Body::Over(over)), input_taken: 0 })).await;
            return Ok(());
        }
        let mut stream = match self.steps.attach(step).await {
            Ok(stream) => stream,
            Err(e) => return self.after_failed_attach(step, &e, down).await,
        };
        let first = ToStep { body: Some(to_step::Body::Attach(attach)) };
        write_frame(&mut stream, &first).await.map_err(|e| failure(INVALID_JOB, &e.to_string()))?;
        proxy(stream, up, down).await;
        Ok(())
    }

    /// Waits until the step has started or ended. Refuses the caller as soon as the owner of the step is known.
    async fn wait_for(&self, uid: u32, step: StepKey) -> Result<Option<StepExit>, Failure> {
        let until = Instant::now() + LAUNCH_WAIT;
        let mut turns = self.waiting_steps.clone();
        loop {
            turns.mark_unchanged();
            if let Some(owner) = self.owner(step.attempt) {
                if owner.uid != uid && !self.is_admin(uid) {
                    return Err(failure(ACCESS_DENIED, "Access/permission denied"));
                }
                match self.attachable(step) {
                    Attachable::NotYet => {}
                    Attachable::Yes => return Ok(None),
                    Attachable::Over(over) => return Ok(Some(over)),
                }
            }
            if !matches!(timeout_at(until, turns.changed()).await, Ok(Ok(()))) {
                let waits = self.waiting_steps.borrow().contains(&step);
                let why = if waits { "the node's SlurmdSpoolDir does not answer" } else { "Invalid job id specified" };
                return Err(failure(INVALID_JOB, why));
            }
        }
    }

    fn attachable(&self, step: StepKey) -> Attachable {
        let agent = self.agent();
        let row = agent.attempt(step.attempt).and_then(|row| row.steps.iter().find(|known| known.step == step.step));
        match row.map(|row| &row.exit) {
            None => Attachable::NotYet,
            Some(None) if self.waiting_steps.borrow().contains(&step) => Attachable::NotYet,
            Some(None) => Attachable::Yes,
            Some(Some(exit)) if !exit.error.is_empty() => Attachable::Over(exit.clone()),
            // Its supervisor may still have output for srun.
            Some(Some(_)) => Attachable::Yes,
        }
    }

    async fn after_failed_attach(&self, step: StepKey, error: &std::io::Error, down: &Down) -> Result<(), Failure> {
        let over = {
            let agent = self.agent();
            let row = agent.attempt(step.attempt).and_then(|row| row.steps.iter().find(|s| s.step == step.step));
            row.and_then(|row| row.exit.clone())
        };
        let Some(exit) = over else { return Err(failure(INVALID_JOB, &error.to_string())) };
        let _ = down.send(Ok(FromTasks { seq: 0, body: Some(from_tasks::Body::Over(exit)), input_taken: 0 })).await;
        Ok(())
    }
}

async fn proxy(stream: BoxStream, up: Streaming<ToTasks>, down: &Down) {
    let (from_step, to_step) = tokio::io::split(stream);
    // The end of one direction ends both. The supervisor keeps what was not acknowledged for the next attach.
    tokio::select! {
        () = carry_up(up, to_step) => {}
        () = carry_down(from_step, down) => {}
        // srun has disconnected. A supervisor whose task does not read input would not notice.
        () = down.closed() => {}
    }
}

async fn carry_up(mut up: Streaming<ToTasks>, mut to_step: WriteHalf<BoxStream>) {
    while let Some(Ok(message)) = up.next().await {
        let frame = ToStep { body: Some(to_step::Body::Tasks(message)) };
        if write_frame(&mut to_step, &frame).await.is_err() {
            return;
        }
    }
}

async fn carry_down(from_step: ReadHalf<BoxStream>, down: &Down) {
    let mut from_step = tokio::io::BufReader::new(from_step);
    while let Ok(Some(frame)) = read_frame::<FromStep>(&mut from_step).await {
        let Some(from_step::Body::Tasks(message)) = frame.body else { continue };
        if down.send(Ok(message)).await.is_err() {
            return;
        }
    }
}
