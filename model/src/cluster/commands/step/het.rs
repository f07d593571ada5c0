//! `CreateStep` with several components: `srun A : B`. All steps are created or none, so two sruns cannot block each other.
//!
//! In a heterogeneous job each step is in another component, and all have the same number. In any other job they have
//! separate nodes, and consecutive numbers.

use muster_dialect::het::COMPONENTS_MAX;
use muster_dialect::step::StepId;
use muster_dialect::{cpus_per_node, errno, hostlist};
use muster_proto::durable::{Answer, CreateStep, HetStep, Origin, StepProgress, StepRecord};

use super::create::Planning;
use crate::cluster::bounds::{STEP, check};
use crate::cluster::command_result::{CommandResult, Refusal, done};
use crate::cluster::tables::cluster::Cluster;
use crate::cluster::tables::job::{Job, step_id_of};
use crate::cluster::tables::step::ENDED_STEPS_MAX;

impl Cluster {
    pub(crate) fn create_het_step(&mut self, origin: &Origin, command: &CreateStep) -> CommandResult {
        let parts: Vec<&CreateStep> = [command].into_iter().chain(&command.components).collect();
        let job = self.jobs.get(command.sluid).ok_or(errno::ESLURM_INVALID_JOB_ID)?;
        self.check_parts(job, &parts)?;
        let mut steps = self.plan_parts(origin, job, &parts)?;
        let answer = Answer { sluid: command.sluid, job_id: job.row.job_id, step_id: step_id_of(&steps[0]), ..done() };
        self.number_tasks(&parts[..if job.is_het() { parts.len() } else { 1 }], &mut steps)?;
        for (at, (part, step)) in parts.iter().zip(&steps).enumerate() {
            let kept = step.spec.iter().try_for_each(|spec| self.keep_step_blobs(step.user, part, spec));
            kept.inspect_err(|_| steps[..at].iter().for_each(|earlier| self.drop_step_references(earlier)))?;
        }
        for (part, step) in parts.iter().zip(steps) {
            self.add_step(part.sluid, step, StepProgress::default());
            self.move_old_step(part.sluid, ENDED_STEPS_MAX);
        }
        Ok(answer)
    }

    fn check_parts(&self, job: &Job, parts: &[&CreateStep]) -> Result<(), Refusal> {
        if self.config().is_some_and(|it| it.conf.scheduler_parameters.contains_key("disable_hetjob_steps")) {
            return Err(Refusal::new(errno::ESLURM_NOT_SUPPORTED, "SchedulerParameters has disable_hetjob_steps"));
        }
        let is_valid = parts.len() <= COMPONENTS_MAX as usize
            && parts.iter().all(|part| job.components().contains(&part.sluid))
            && (!job.is_het() || parts.is_sorted_by(|one, next| one.sluid < next.sluid));
        if is_valid { Ok(()) } else { Err(errno::ESLURM_INVALID_JOB_ID.into()) }
    }

    fn plan_parts(&self, origin: &Origin, job: &Job, parts: &[&CreateStep]) -> Result<Vec<StepRecord>, Refusal> {
        let (mut steps, mut planning) = (Vec::new(), Planning::default());
        for part in parts {
            steps.push(match job.is_het() {
                true => self.plan_beside(origin, part, &[], &mut Planning::default())?,
                false => self.plan_beside(origin, part, &steps, &mut planning)?,
            });
        }
        Ok(steps)
    }

    /// Plans a step on other nodes than the `earlier` ones of the same job.
    fn plan_beside<'a>(
        &'a self,
        origin: &Origin,
        part: &CreateStep,
        earlier: &[StepRecord],
        planning: &mut Planning<'a>,
    ) -> Result<StepRecord, Refusal> {
        let mut spec = part.spec.clone().unwrap_or_default();
        let taken = self.fold_nodes(earlier.iter().flat_map(|step| &step.nodes).map(|place| place.node));
        spec.excluded_nodes = format!("{taken},{}", spec.excluded_nodes).trim_matches(',').to_owned();
        let (sluid, knows_first_task) = (part.sluid, part.knows_first_task);
        let (caller_sluid, caller_attempt) = (part.caller_sluid, part.caller_attempt);
        let command = CreateStep {
            sluid,
            spec: Some(spec),
            knows_first_task,
            caller_sluid,
            caller_attempt,
            ..CreateStep::default()
        };
        let step = self.plan_step(origin, &command, planning)?;
        if StepId(step_id_of(&step)).is_normal() { Ok(step) } else { Err(errno::ESLURM_STEP_LIMIT.into()) }
    }

    /// Tells each step its place among all. `jobs`: one part for each job.
    fn number_tasks(&self, jobs: &[&CreateStep], steps: &mut [StepRecord]) -> Result<(), Refusal> {
        let allocations = jobs.iter().filter_map(|part| self.placed(part.sluid)?.1.allocation.as_ref());
        let (job_nodes, cpus): (Vec<u32>, Vec<u32>) =
            allocations.flat_map(|it| &it.nodes).map(|it| (it.node, it.cpus)).unzip();
        let (nodes, tasks): (Vec<u32>, Vec<u32>) =
            steps.iter().flat_map(|it| &it.nodes).map(|it| (it.node, it.tasks)).unzip();
        let mut het = HetStep {
            nodes: self.fold_nodes(nodes),
            tasks: cpus_per_node::print(&tasks),
            job_nodes: self.fold_nodes(job_nodes),
            job_cpus: cpus_per_node::print(&cpus),
            ..HetStep::default()
        };
        for step in steps {
            let spec = step.spec.get_or_insert_default();
            spec.het = Some(Box::new(het.clone()));
            check(STEP, spec)?;
            het.first_task += spec.ntasks;
            het.first_node += step.nodes.len() as u32;
        }
        Ok(())
    }

    fn fold_nodes(&self, indexes: impl IntoIterator<Item = u32>) -> String {
        let names: Vec<&str> = indexes.into_iter().filter_map(|index| Some(self.nodes.get(index)?.name())).collect();
        hostlist::fold(&names)
    }
}
