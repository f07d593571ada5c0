//! `/muster/v1/events`: a watch as server-sent events. The id of an event is its place in the log, so any controller can resume.

use std::io::{self, Write};
use std::sync::Arc;
use std::time::Duration;

use axum::body::Body;
use axum::http::HeaderName;
use futures::{StreamExt, stream};
use muster_channel::Peer;
use muster_fields::Problem;
use muster_fields::json::{self, Document, Fields};
use muster_proto::wire::watched::Kind;
use muster_proto::wire::{Watch, Watched, WebToken};

use super::answer::Answer;
use super::call::{RestCall, invalid_query};
use super::identities::queried_uids;
use super::operation::{Operation, operation};
use super::operations;
use super::pieces::in_background;
use super::slurm::queried_targets;
use crate::api::Messages;
use crate::context::ControllerContext;

/// A comment is sent after so long without an event, so that the client notices a silent controller.
const QUIET_MAX: Duration = Duration::from_secs(2);

pub(super) const OPERATION: Operation = operation!(GET "muster/events" open, "Follow the changes of jobs and nodes")
    .query(&[
        ("subjects", "jobs, nodes or both. The default is jobs."),
        ("users", "Only the jobs of these users."),
        ("job_id", "Only these jobs."),
        ("job_fields", "Only these fields of jobs."),
        ("node_fields", "Only these fields of nodes."),
        ("initial", "false: after a reset, leave out the records that exist already."),
    ]);

/// What one stream needs to write its events.
struct EventStream {
    controller: Arc<ControllerContext>,
    token: WebToken,
    peer: Peer,
    document: Document,
    fields: [Fields; 2],
    epoch: String,
}

async fn open(call: &mut RestCall) -> Result<Answer, Problem> {
    let events = EventStream {
        controller: call.controller.clone(),
        token: call.token.clone(),
        peer: call.peer.clone(),
        document: call.document.clone(),
        fields: [fields(call, "job_fields", "slurm/jobs/")?, fields(call, "node_fields", "slurm/nodes/")?],
        epoch: epoch(&call.controller),
    };
    let last_id = call.header("last-event-id").and_then(|id| id.strip_prefix(&format!("{}-", events.epoch)));
    let watch = Watch { after_index: last_id.and_then(|index| index.parse().ok()).unwrap_or(0), ..asked(call).await? };
    let sends_state = call.whole_parameters("initial").next().is_none() || call.flag("initial")?;
    let messages = call.watch(watch, sends_state, "Unable to follow changes").await?;
    let texts = stream::unfold((Arc::new(events), messages), |(events, mut messages)| async move {
        Some((events.clone().next(&mut messages).await?, (events, messages)))
    });
    let body = Body::from_stream(stream::iter([Ok(b"retry: 500\n\n".to_vec())]).chain(texts));
    // Without this header, nginx holds events back.
    Ok(Answer::stream("text/event-stream", body).header(HeaderName::from_static("x-accel-buffering"), "no"))
}

/// The first part of an id. When it changes, clients begin again: a restored cluster has another log, and a new configuration
/// may remove nodes or hide jobs.
fn epoch(controller: &ControllerContext) -> String {
    let Some(member) = controller.member() else { return String::new() };
    format!("{}.{}", member.local.read(|cluster| cluster.meta().generation), member.config().map_or(0, |it| it.version))
}

/// `list_path`: the operation that lists the same records.
fn fields(call: &RestCall, key: &str, list_path: &str) -> Result<Fields, Problem> {
    let list = operations::all().find(|it| it.path == list_path && it.list.is_some()).expect("the table has it");
    operations::check_fields(list, call.version, call.parameters(key))?;
    Fields::new(key, call.parameters(key))
}

async fn asked(call: &RestCall) -> Result<Watch, Problem> {
    let mut watch = Watch { targets: queried_targets(call)?, users: queried_uids(call).await?, ..Watch::default() };
    for subject in call.parameters("subjects") {
        match subject {
            "jobs" => watch.jobs = true,
            "nodes" => watch.nodes = true,
            _ => return Err(invalid_query("The subjects are jobs and nodes", "#/subjects/")),
        }
    }
    Ok(watch)
}

impl EventStream {
    /// `None`: the client has to connect again, here or elsewhere.
    async fn next(self: Arc<Self>, messages: &mut Messages) -> Option<io::Result<Vec<u8>>> {
        let message = tokio::time::timeout(QUIET_MAX, messages.next()).await;
        self.controller.auth.authenticate_token(&self.token, &self.peer).await.ok()?;
        if epoch(&self.controller) != self.epoch {
            return None;
        }
        let Ok(message) = message else { return Some(Ok(b":\n\n".to_vec())) };
        let watched = message?.ok().filter(|watched| watched.kind() != Kind::Resume)?;
        Some(in_background(&self.controller.settings.listing_handle(), move || self.event(watched)).await)
    }

    /// The parts of the whole state have the index 0, so a client that has only some of them begins again.
    fn event(&self, watched: Watched) -> io::Result<Vec<u8>> {
        let mut text = format!("id: {}-{}\n", self.epoch, watched.index).into_bytes();
        match watched.kind() {
            Kind::StateBegins => writeln!(text, "event: reset\ndata: {{}}")?,
            Kind::StateEnds => writeln!(text, "event: synced\ndata: {{}}")?,
            _ if watched.jobs.is_empty() && watched.nodes.is_empty() && watched.gone.is_empty() => {}
            Kind::State | Kind::Changes | Kind::Resume => {
                write!(text, "event: change\ndata: ")?;
                self.document
                    .write_bare(&mut text, |out| json::changes(out, watched, &self.document.cluster, &self.fields))?;
            }
        }
        text.push(b'\n');
        Ok(text)
    }
}
