//! `scontrol show step [ID]`.

use muster_dialect::jobid::JobSpec;
use muster_fields::records::Step;
use muster_fields::request::target;
use muster_fields::text::show_step;
use muster_proto::wire::{ListJobs, ListSteps};

use super::super::Control;
use crate::connect::{Reach, block_on};

pub(super) fn run(control: &Control, id: Option<&str>) -> u8 {
    let (targets, step_id) = match id.map(JobSpec::parse) {
        None => (Vec::new(), None),
        Some(Ok(id)) => (vec![target(&id)], id.step.map(|step| step.0)),
        Some(Err(_)) => return control.fail("Invalid job id specified"),
    };
    let reach = match control.reach() {
        Ok(reach) => reach,
        Err(code) => return code,
    };
    let without_hidden = id.is_none() && !control.shows_hidden();
    let question = ListSteps { targets, step_id, without_hidden, ..ListSteps::default() };
    match (block_on(reach.client.steps(question)), id) {
        (Ok(list), Some(id)) if list.steps.is_empty() => {
            if block_on(is_known(&reach, id)) {
                control.print(&format!("Job step {id} not found\n")) | 1
            } else {
                control.fail("slurm_get_job_steps error: Invalid job id specified")
            }
        }
        (Ok(list), None) if list.steps.is_empty() => control.print("No job steps in the system\n"),
        (Ok(list), _) => {
            let steps = list.steps.into_iter().map(|info| Step::new(info, &reach.cluster));
            control.print(&steps.map(|step| show_step(&step, &control.form)).collect::<String>())
        }
        (Err(refusal), _) => control.fail(&format!("slurm_get_job_steps error: {}", refusal.text)),
    }
}

/// Whether the job of a step is known.
async fn is_known(reach: &Reach, id: &str) -> bool {
    let Ok(job) = JobSpec::parse(id) else { return false };
    let question = ListJobs { targets: vec![target(&job)], brief: true, ..ListJobs::default() };
    reach.client.jobs(question).await.is_ok_and(|list| !list.jobs.is_empty())
}
