//! Finds the steps that are meant, and asks their nodes.

use futures::{StreamExt, stream};
use muster_dialect::jobid::JobSpec;
use muster_dialect::step::StepId;
use muster_dialect::{errno, hostlist};
use muster_fields::records::RunningStep;
use muster_fields::request::target;
use muster_proto::durable::Energy;
use muster_proto::measures::add_measure;
use muster_proto::wire::{JobNodes, ListJobs, ListPids, ListSteps, PidList, StepInfo, StepPlace, reply, request};

use crate::connect::{Reach, Reporter};

/// Nodes that sstat asks at a time. Each takes a connection.
const NODES_ASKED_MAX: usize = 64;

pub(super) struct Survey {
    pub(super) reach: Reach,
    pub(super) reporter: Reporter,
    pub(super) all_steps: bool,
    /// A line for each node.
    pub(super) by_node: bool,
}

impl Survey {
    /// Errors are printed.
    pub(super) async fn lines(&self, jobs: &[JobSpec]) -> Vec<RunningStep> {
        let mut lines = Vec::new();
        for job in jobs {
            for step in self.steps(job).await.inspect_err(|why| self.reporter.error(why)).unwrap_or_default() {
                match self.of_step(&step).await {
                    Ok(more) => lines.extend(more),
                    Err(why) => {
                        self.reporter.error(&format!("problem getting step_layout for StepId={}: {why}", id(&step)))
                    }
                }
            }
        }
        lines
    }

    /// By default the step of srun with the lowest number: sstat(1).
    async fn steps(&self, job: &JobSpec) -> Result<Vec<StepInfo>, String> {
        let unknown = format!("couldn't get steps for JobId={}", job.job);
        let question =
            ListSteps { targets: vec![target(job)], step_id: job.step.map(|step| step.0), ..ListSteps::default() };
        let mut steps = self.reach.client.steps(question).await.map_err(|it| format!("{unknown}: {}", it.text))?.steps;
        steps.sort_by_key(|step| (step.job_id, number(step).is_normal(), number(step) != StepId::EXTERN, number(step)));
        if job.step.is_none() && !self.all_steps {
            steps.retain(|step| number(step).is_normal());
            steps.dedup_by_key(|step| step.job_id);
        }
        if !steps.is_empty() {
            return Ok(steps);
        }
        let question = ListJobs { targets: vec![target(job)], brief: true, ..ListJobs::default() };
        let is_known = self.reach.client.jobs(question).await.is_ok_and(|list| !list.jobs.is_empty());
        Err(match job.step {
            _ if !is_known => unknown,
            Some(step) => format!("StepId={}.{step} not found running.", job.job),
            None => format!("No steps running for JobId={}", job.job),
        })
    }

    /// Fails if no node has the step.
    async fn of_step(&self, step: &StepInfo) -> Result<Vec<RunningStep>, String> {
        let question = JobNodes { sluid: step.sluid, names: step.nodes.clone(), ..JobNodes::default() };
        let mut failure = errno::ESLURM_INVALID_JOB_ID.text();
        let found = self.reach.client.call(request::Body::JobNodes(question)).await.map_err(|why| why.to_string())?;
        let reply::Body::NodeAddresses(found) = found else { return Err(failure) };
        let filter = ListPids { job_id: step.job_id, step_id: Some(number(step).0), with_measures: true };
        let asked = stream::iter(&found.nodes).map(|place| self.ask(place, &filter)).buffered(NODES_ASKED_MAX);
        let mut answers = Vec::new();
        for (StepPlace { node, .. }, answer) in found.nodes.iter().zip(asked.collect::<Vec<_>>().await) {
            match answer {
                Ok(list) => answers.extend(list.map(|list| (node.clone(), list))),
                Err(why) => {
                    let text = "slurm_job_step_stat: there was an error with the request to";
                    self.reporter.error(&format!("{text} {node} rc = {why}"));
                    failure = why;
                }
            }
        }
        if answers.is_empty() {
            return Err(failure);
        }
        let blank = blank_line(step);
        Ok(answers.chunks(if self.by_node { 1 } else { answers.len() }).map(|part| line(blank.clone(), part)).collect())
    }

    /// `None`: the step has ended there.
    async fn ask(&self, place: &StepPlace, filter: &ListPids) -> Result<Option<PidList>, String> {
        self.reporter.verbose(&format!("asking {} about job {}", place.node, filter.job_id));
        let list = self.reach.nodes().list_pids(&place.node, &place.address, filter).await?;
        match list.failure.as_ref().map(|failure| failure.error) {
            None => Ok(Some(list)),
            Some(code) if code == errno::ESLURM_ACCESS_DENIED.code => Err(errno::ESLURM_USER_ID_MISSING.text()),
            Some(_) => Ok(None),
        }
    }
}

fn number(info: &StepInfo) -> StepId {
    StepId(info.step.as_ref().and_then(|step| step.spec.as_ref()).map_or(0, |spec| spec.step_id))
}

fn id(step: &StepInfo) -> String {
    format!("{}.{}", step.job_id, number(step))
}

fn blank_line(step: &StepInfo) -> RunningStep {
    RunningStep {
        id: id(step),
        nodes: hostlist::parse(&step.nodes).unwrap_or_default().into(),
        tres: step.tres.clone(),
        mem_mib: step.step.iter().flat_map(|step| &step.nodes).map(|node| node.mem_mib).sum(),
        ..RunningStep::default()
    }
}

fn line(mut line: RunningStep, answers: &[(String, PidList)]) -> RunningStep {
    for (_, list) in answers {
        line.pids.extend(list.pids.iter().map(|process| process.pid));
        list.measures.iter().for_each(|measure| add_measure(&mut line.measures, measure));
    }
    let energies = || answers.iter().map(|(_, list)| list.energy);
    line.energy = Energy::sum(energies()).map(|sum| sum.lacking(energies().any(|it| it.is_none())));
    line.tasks = line.measures.iter().map(|measure| measure.tasks).max().unwrap_or(0);
    line.node_list = hostlist::fold(&answers.iter().map(|(node, _)| node.clone()).collect::<Vec<_>>());
    line
}
