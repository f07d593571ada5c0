//! Asks the nodes of a job what its running steps have used, as sstat does. It is for callers with a token, which nodes do not accept.

use std::time::Duration;

use futures::{Stream, StreamExt, future, stream};
use muster_channel::{NodeCaller, Peer};
use muster_dialect::errno;
use muster_fields::own::NodeMeasures;
use muster_proto::durable::{NodePhase, Profile};
use muster_proto::wire::{JobNodes, ListPids, ReadProfile, Signed, StepPlace, request};
use tokio::time::{Instant, sleep, timeout};

use super::ApiServer;
use crate::context::ReplicaContext;
use crate::request::{Caller, Refusal};
use crate::views;

/// Questions to nodes that measure one job: one for each node of each running step.
const QUESTIONS_MAX: usize = 4_096;
/// Questions about one job that are open at a time. Each takes a connection.
const QUESTIONS_AT_ONCE_MAX: usize = 32;
/// How long the controller waits for the measures of one node.
const NODE_WAIT_MAX: Duration = Duration::from_secs(3);
/// How long the controller waits for the measures of all nodes of a job.
const JOB_WAIT_MAX: Duration = Duration::from_secs(8);
/// A question takes as much of the caller's budget as so many rows of a listing.
const ROWS_A_QUESTION: usize = 100;

/// The answers that came in time.
#[derive(Default)]
pub(crate) struct LiveUse {
    pub(crate) measures: Vec<NodeMeasures>,
    /// Of the nodes that have not released the job. The record of the job has those of the others.
    pub(crate) profiles: Vec<Profile>,
}

impl ApiServer {
    /// `signed` has a `JobNodes` that names the job.
    pub(crate) async fn measure_here(&self, signed: &Signed, peer: &Peer) -> Result<LiveUse, Refusal> {
        let (caller, request::Body::JobNodes(job)) = self.authenticate(signed, peer).await? else {
            return Err(Refusal::slurm(errno::SLURM_UNEXPECTED_MSG_ERROR));
        };
        let member = self.controller.member().ok_or_else(Refusal::any_controller)?;
        let _place = self.place(self.controller.limits.measure(caller.holder()))?;
        let questions = questions(&member, &caller, &job)?;
        let nodes = nodes_at_work(&member, job.sluid);
        if !caller.admin {
            let rows = questions.len().max(nodes.len()) * ROWS_A_QUESTION;
            self.controller.limits.charge_rows(caller.uid, rows, Instant::now());
        }
        let measures = answers_of(stream::iter(questions).map(|(place, filter)| self.ask_node(place, filter)));
        let profiles = answers_of(stream::iter(nodes).map(|(place, request)| self.ask_for_profile(place, request)));
        let (measures, profiles) = futures::join!(measures, profiles);
        Ok(LiveUse { measures, profiles })
    }

    pub(super) fn node_caller(&self) -> NodeCaller<'_> {
        let own = &self.controller;
        NodeCaller { platform: &own.platform, credentials: &own.credentials, cluster: own.cluster() }
    }

    async fn ask_for_profile(&self, place: StepPlace, request: ReadProfile) -> Option<Profile> {
        timeout(NODE_WAIT_MAX, self.node_caller().profile(&place.node, &place.address, &request)).await.ok()?.ok()
    }

    /// `None`: the node does not answer, or the step does not run there.
    async fn ask_node(&self, StepPlace { node, address, .. }: StepPlace, filter: ListPids) -> Option<NodeMeasures> {
        let answer = timeout(NODE_WAIT_MAX, self.node_caller().list_pids(&node, &address, &filter)).await.ok()?;
        let list = answer.inspect_err(|why| tracing::debug!(node, why, "a step was not measured")).ok()?;
        list.failure.is_none().then_some(NodeMeasures {
            step_id: filter.step_id?,
            node,
            measures: list.measures,
            energy: list.energy,
        })
    }
}

async fn answers_of<T>(questions: impl Stream<Item = impl Future<Output = Option<T>>>) -> Vec<T> {
    let answers = questions.buffer_unordered(QUESTIONS_AT_ONCE_MAX).take_until(sleep(JOB_WAIT_MAX));
    answers.filter_map(future::ready).collect().await
}

/// The nodes that still record what the job uses.
fn nodes_at_work(member: &ReplicaContext, sluid: u64) -> Vec<(StepPlace, ReadProfile)> {
    member.local.read(|cluster| {
        let Some(attempt) = cluster.jobs.get(sluid).and_then(|job| job.live_attempt()) else { return Vec::new() };
        let parts =
            attempt.nodes.iter().filter(|part| matches!(part.phase(), NodePhase::Running | NodePhase::Completing));
        let nodes = parts.filter_map(|part| cluster.nodes.get(part.node)).filter(|node| !node.row.external);
        let places =
            nodes.map(|it| StepPlace { node: it.name().to_owned(), address: it.address(), ..StepPlace::default() });
        places.take(QUESTIONS_MAX).map(|place| (place, ReadProfile { sluid, attempt: attempt.number })).collect()
    })
}

/// Nodes answer the controller about any job, so it applies their rule: only for the owner, root and SlurmUser.
fn questions(member: &ReplicaContext, caller: &Caller, job: &JobNodes) -> Result<Vec<(StepPlace, ListPids)>, Refusal> {
    member.local.read(|cluster| {
        let Some(job) = cluster.jobs.get(job.sluid) else { return Ok(Vec::new()) };
        if !caller.may_act_for(job.spec().identity.uid) {
            return Err(Refusal::denied());
        }
        let all = job.live_steps().flat_map(|step| {
            let filter = ListPids { job_id: job.row.job_id, step_id: Some(step.id()), with_measures: true };
            views::step_places(cluster, step).into_iter().map(move |place| (place, filter))
        });
        Ok(all.take(QUESTIONS_MAX).collect())
    })
}
