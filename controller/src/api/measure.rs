//! Asks the nodes of a job what its running steps have used, as sstat does. It is for callers with a token, which nodes do not accept.

use std::time::Duration;

use futures::{StreamExt, future, stream};
use muster_channel::{NodeCaller, Peer};
use muster_dialect::errno;
use muster_fields::own::NodeMeasures;
use muster_proto::wire::{JobNodes, ListPids, Signed, StepPlace, request};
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

impl ApiServer {
    /// `signed` has a `JobNodes` that names the job. Returns the answers that came in time.
    pub(crate) async fn measure_here(&self, signed: &Signed, peer: &Peer) -> Result<Vec<NodeMeasures>, Refusal> {
        let (caller, request::Body::JobNodes(job)) = self.authenticate(signed, peer).await? else {
            return Err(Refusal::slurm(errno::SLURM_UNEXPECTED_MSG_ERROR));
        };
        let member = self.controller.member().ok_or_else(Refusal::any_controller)?;
        let _place = self.place(self.controller.limits.measure(caller.holder()))?;
        let questions = questions(&member, &caller, &job)?;
        if !caller.admin {
            self.controller.limits.charge_rows(caller.uid, questions.len() * ROWS_A_QUESTION, Instant::now());
        }
        let asked = stream::iter(questions).map(|(place, filter)| self.ask_node(place, filter));
        let answers = asked.buffer_unordered(QUESTIONS_AT_ONCE_MAX).take_until(sleep(JOB_WAIT_MAX));
        Ok(answers.filter_map(future::ready).collect().await)
    }

    /// `None`: the node does not answer, or the step does not run there.
    async fn ask_node(&self, StepPlace { node, address, .. }: StepPlace, filter: ListPids) -> Option<NodeMeasures> {
        let own = &self.controller;
        let nodes = NodeCaller { platform: &own.platform, credentials: &own.credentials, cluster: own.cluster() };
        let answer = timeout(NODE_WAIT_MAX, nodes.list_pids(&node, &address, &filter)).await.ok()?;
        let list = answer.inspect_err(|why| tracing::debug!(node, why, "a step was not measured")).ok()?;
        list.failure.is_none().then_some(NodeMeasures {
            step_id: filter.step_id?,
            node,
            measures: list.measures,
            energy: list.energy,
        })
    }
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
