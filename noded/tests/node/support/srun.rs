//! srun's side of a step.

use muster_channel::{Platform, dial};
use muster_proto::wire::node_client::NodeClient;
use muster_proto::wire::*;
use prost::Message;
use tokio::sync::mpsc;
use tokio_stream::StreamExt;
use tokio_stream::wrappers::ReceiverStream;
use tonic::Streaming;

use super::{Node, PATIENCE, sealed};

pub struct Srun {
    pub up: mpsc::Sender<ToTasks>,
    pub down: Streaming<FromTasks>,
    pub last: u64,
}

/// Everything that a step sent.
#[derive(Debug, Default, PartialEq)]
pub struct StepOutput {
    pub out: Vec<(u32, String)>,
    pub err: String,
    pub notices: Vec<String>,
    pub exits: Vec<(u32, u32)>,
    pub over: Option<u32>,
    pub error: String,
}

impl StepOutput {
    pub fn of(&self, task: u32) -> String {
        self.out.iter().filter(|(of, _)| *of == task).map(|(_, text)| &text[..]).collect()
    }
}

pub fn me() -> u32 {
    rustix::process::getuid().as_raw()
}

pub async fn attach(node: &Node, uid: u32, step_id: u32, resume_after: u64, observe: bool) -> Srun {
    let channel = dial(&Platform::real(), &node.noded.address, PATIENCE);
    let (up, frames) = mpsc::channel(16);
    let attach = AttachStep { sluid: 100, attempt: 1, step_id, resume_after, observe, ..AttachStep::default() };
    let signed = sealed(node, uid, attach.encode_to_vec()).await;
    up.send(ToTasks { body: Some(to_tasks::Body::Attach(signed)) }).await.unwrap();
    let down = NodeClient::new(channel).attach(ReceiverStream::new(frames)).await.unwrap().into_inner();
    Srun { up, down, last: resume_after }
}

impl Srun {
    pub async fn say(&self, body: to_tasks::Body) {
        self.up.send(ToTasks { body: Some(body) }).await.unwrap();
    }

    pub async fn input(&self, task: Option<u32>, data: &str, eof: bool) {
        self.say(to_tasks::Body::Input(Input { task, data: data.as_bytes().to_vec().into(), eof, seq: 0 })).await;
    }

    pub async fn numbered(&self, seq: u64, data: &str, eof: bool) {
        let data = data.as_bytes().to_vec().into();
        self.say(to_tasks::Body::Input(Input { task: None, data, eof, seq })).await;
    }

    pub async fn next(&mut self) -> Option<from_tasks::Body> {
        let frame = tokio::time::timeout(PATIENCE, self.down.next()).await.expect("a frame in time")?.ok()?;
        if frame.seq > 0 {
            assert_eq!(frame.seq, self.last + 1, "frames come in order, each once");
            self.last = frame.seq;
        }
        frame.body
    }

    /// Receives and acknowledges everything until the step is over.
    pub async fn receive(&mut self) -> StepOutput {
        let mut received = StepOutput::default();
        while let Some(body) = self.next().await {
            match body {
                from_tasks::Body::Output(output) => {
                    let text = String::from_utf8(output.data.to_vec()).unwrap();
                    if output.stderr { received.err += &text } else { received.out.push((output.task, text)) }
                }
                from_tasks::Body::TaskExited(exited) => received.exits.push((exited.task, exited.wait_status)),
                from_tasks::Body::Notice(notice) => received.notices.push(notice),
                from_tasks::Body::Over(over) => (received.over, received.error) = (Some(over.wait_status), over.error),
                from_tasks::Body::Failure(failure) => received.error = failure.message,
                from_tasks::Body::TaskStarted(_) | from_tasks::Body::Attached(_) => {}
            }
            let over = received.over.is_some() || !received.error.is_empty();
            let _ = self.up.send(ToTasks { body: Some(to_tasks::Body::Received(self.last)) }).await;
            if over {
                break;
            }
        }
        received.exits.sort_unstable();
        received
    }
}

pub async fn until_started(srun: &mut Srun, tasks: usize) {
    let mut started = 0;
    while started < tasks {
        if let from_tasks::Body::TaskStarted(_) = srun.next().await.unwrap() {
            started += 1;
        }
    }
}
