//! Asks the nodes of jobs what their running steps have used, as sstat does. Nodes know neither tokens nor operators and
//! coordinators, so a controller asks for these callers.

use std::collections::BTreeSet;
use std::time::Duration;

use futures::{Stream, StreamExt, future, stream};
use muster_channel::NodeCaller;
use muster_model::cluster::{Cluster, Job};
use muster_proto::durable::{NodePhase, Profile};
use muster_proto::wire::{ListPids, LiveUse, MeasureJobs, NodeMeasures, ReadProfile, StepPlace, reply};
use tokio::time::{Instant, sleep, timeout};

use super::ApiServer;
use super::call::{ApiResult, Call};
use crate::request::{Caller, Refusal, Visibility};
use crate::views;

/// Questions to nodes for one request: one for each node of each running step.
const QUESTIONS_MAX: usize = 4_096;
/// Questions of one request that are open at a time. Each takes a connection.
const QUESTIONS_AT_ONCE_MAX: usize = 32;
/// How long the controller waits for the measures of one node.
const NODE_WAIT_MAX: Duration = Duration::from_secs(3);
/// How long the controller waits for the measures of all nodes of a request.
const JOB_WAIT_MAX: Duration = Duration::from_secs(8);
/// A question takes as much of the caller's budget as so many rows of a listing.
const ROWS_A_QUESTION: usize = 100;

#[derive(Default)]
struct Questions {
    /// Each begins with the SLUID of its job.
    steps: Vec<(u64, StepPlace, ListPids)>,
    profiles: Vec<(StepPlace, ReadProfile)>,
}

impl Call<'_> {
    pub(super) async fn measure_jobs(&self, request: MeasureJobs) -> ApiResult {
        let server = ApiServer::new(self.controller.clone());
        let _place = server.place(self.controller.limits.measure(self.caller.holder()))?;
        let sluids: BTreeSet<u64> = request.sluids.into_iter().take(QUESTIONS_MAX).collect();
        let questions = self.member.local.read(|cluster| Questions::of(cluster, self.caller, &sluids))?;
        if !self.caller.admin {
            let rows = questions.steps.len().max(questions.profiles.len()) * ROWS_A_QUESTION;
            self.controller.limits.charge_rows(self.caller.uid, rows, Instant::now());
        }
        Ok(reply::Body::LiveUse(server.ask_nodes(questions).await))
    }
}

impl ApiServer {
    pub(super) fn node_caller(&self) -> NodeCaller<'_> {
        let own = &self.controller;
        NodeCaller { platform: &own.platform, credentials: &own.credentials, cluster: own.cluster() }
    }

    async fn ask_nodes(&self, questions: Questions) -> LiveUse {
        let measures = stream::iter(questions.steps).map(|(sluid, place, filter)| self.ask_node(sluid, place, filter));
        let profiles = stream::iter(questions.profiles).map(|(place, request)| self.ask_for_profile(place, request));
        let (measures, profiles) = futures::join!(answers_of(measures), answers_of(profiles));
        let mut live = LiveUse::default();
        for (sluid, of_node) in measures {
            live.jobs.entry(sluid).or_default().measures.push(of_node);
        }
        // A node that has no sample yet answers with an empty profile.
        for (sluid, of_node) in profiles.into_iter().filter(|(_, profile)| profile.nodes != 0) {
            live.jobs.entry(sluid).or_default().profile.get_or_insert_default().add_nodes(&of_node);
        }
        live
    }

    async fn ask_for_profile(&self, place: StepPlace, request: ReadProfile) -> Option<(u64, Profile)> {
        let answer = timeout(NODE_WAIT_MAX, self.node_caller().profile(&place.node, &place.address, &request)).await;
        Some((request.sluid, answer.ok()?.ok()?))
    }

    /// `None`: the node does not answer, or the step does not run there.
    async fn ask_node(&self, sluid: u64, place: StepPlace, filter: ListPids) -> Option<(u64, NodeMeasures)> {
        let StepPlace { node, address, .. } = place;
        let answer = timeout(NODE_WAIT_MAX, self.node_caller().list_pids(&node, &address, &filter)).await.ok()?;
        let list = answer.inspect_err(|why| tracing::debug!(node, why, "a step was not measured")).ok()?;
        if list.failure.is_some() {
            return None;
        }
        Some((sluid, NodeMeasures { step_id: filter.step_id?, node, measures: list.measures, energy: list.energy }))
    }
}

async fn answers_of<T>(questions: impl Stream<Item = impl Future<Output = Option<T>>>) -> Vec<T> {
    let answers = questions.buffer_unordered(QUESTIONS_AT_ONCE_MAX).take_until(sleep(JOB_WAIT_MAX));
    answers.filter_map(future::ready).collect().await
}

impl Questions {
    /// Nodes answer the controller about any job, so the rule is here: only for users who may cancel it.
    fn of(cluster: &Cluster, caller: &Caller, sluids: &BTreeSet<u64>) -> Result<Self, Refusal> {
        let visibility = Visibility::of_private(caller, &cluster.accounting);
        let mut questions = Self::default();
        for job in sluids.iter().filter_map(|sluid| cluster.jobs.get(*sluid)) {
            if !visibility.shows(job) {
                return Err(Refusal::denied());
            }
            questions.add_steps(cluster, job);
            questions.add_profiles(cluster, job);
        }
        Ok(questions)
    }

    fn add_steps(&mut self, cluster: &Cluster, job: &Job) {
        let all = job.live_steps().flat_map(|step| {
            let filter = ListPids { job_id: job.row.job_id, step_id: Some(step.id()), with_measures: true };
            views::step_places(cluster, step).into_iter().map(move |place| (job.sluid(), place, filter))
        });
        let room = QUESTIONS_MAX - self.steps.len();
        self.steps.extend(all.take(room));
    }

    /// Asks the nodes that still record what the job uses.
    fn add_profiles(&mut self, cluster: &Cluster, job: &Job) {
        let Some(attempt) = job.live_attempt() else { return };
        let parts =
            attempt.nodes.iter().filter(|part| matches!(part.phase(), NodePhase::Running | NodePhase::Completing));
        let nodes = parts.filter_map(|part| cluster.nodes.get(part.node)).filter(|node| !node.row.external);
        for node in nodes.take(QUESTIONS_MAX - self.profiles.len()) {
            let place = StepPlace { node: node.name().to_owned(), address: node.address(), ..StepPlace::default() };
            self.profiles.push((place, ReadProfile { sluid: job.sluid(), attempt: attempt.number }));
        }
    }
}
