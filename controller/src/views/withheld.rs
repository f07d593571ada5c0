//! Removes what no answer may contain, not even for administrators: the programs of steps, and references to stored scripts,
//! environments and arguments. As in Slurm, the line that was typed stays. Every view takes its records of jobs and steps from here.

use muster_model::cluster::Job;
use muster_proto::durable::{Buffer, Exec, JobSpec, StepRecord, StepSpec};

/// The spec of `job`.
pub(super) fn job_spec(job: &Job) -> JobSpec {
    let mut spec = job.spec().clone();
    (spec.script, spec.exec.environment) = (None, None);
    // Plug-ins may pass secrets to their prologs.
    spec.exec.task_options.iter_mut().for_each(|options| options.spank_variables.clear());
    spec
}

/// The phase of its burst buffer. The variables are part of the environment.
pub(super) fn buffer(job: &Job) -> Option<Box<Buffer>> {
    job.row.buffer.as_ref().map(|buffer| Box::new(Buffer { phase: buffer.phase, ..Buffer::default() }))
}

/// The record of a step.
pub(super) fn step_record(mut step: StepRecord) -> StepRecord {
    if let Some(spec) = step.spec.take() {
        let (args, multi_prog_text) = Default::default();
        step.spec = Some(StepSpec {
            multi_prog_text,
            program: None,
            time_limit_s: step.progress.as_ref().and_then(|progress| progress.time_limit_s).or(spec.time_limit_s),
            exec: Exec { args, environment: None, ..spec.exec },
            ..spec
        });
    }
    step
}
