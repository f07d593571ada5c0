//! `scontrol update StepId=JOB[.STEP] TimeLimit=…`. Without a step, it changes all steps of srun in the job.

use muster_dialect::errno;
use muster_dialect::jobid::JobSpec;
use muster_dialect::step::StepId;
use muster_dialect::time::UNLIMITED_S;
use muster_fields::request::{LimitChange, target};
use muster_proto::durable::UpdateStep;
use muster_proto::wire::{ListSteps, request};

use super::super::{Control, change};
use super::{INVALID_LIMIT, Pair, check_selector, unsupported};
use crate::connect::{Reach, Refusal, block_on};

pub(super) fn run(control: &Control, pairs: &[Pair]) -> u8 {
    if let Err(code) = check_selector(control, pairs, &["stepid", "step"]) {
        return code;
    }
    let (mut id, mut limit) = (None, None);
    for pair in pairs {
        match pair.key.as_str() {
            "stepid" | "step" => id = JobSpec::parse(&pair.value).ok(),
            "timelimit" => limit = Some(pair),
            _ => return unsupported(control, pair),
        }
    }
    let Some(id) = id else { return control.fail("scontrol: error: Invalid StepID parameter") };
    let Some(limit) = limit else { return control.fail("No changes specified") };
    let Some(limit) = LimitChange::parse(&limit.signed_value()) else { return control.fail(INVALID_LIMIT) };
    match control.reach().map(|reach| block_on(update(&reach, &id, limit))) {
        Ok(Ok(())) => 0,
        Ok(Err(refusal)) => control.fail(&format!("slurm_update error: {}", refusal.text)),
        Err(code) => code,
    }
}

async fn update(reach: &Reach, id: &JobSpec, limit: LimitChange) -> Result<(), Refusal> {
    let question = ListSteps { targets: vec![target(id)], step_id: id.step.map(|step| step.0), ..ListSteps::default() };
    let listed = reach.client.steps(question).await?.steps;
    let mut steps: Vec<_> = listed.into_iter().filter_map(|info| Some((info.sluid, info.step?.spec?))).collect();
    steps.retain(|(_, spec)| id.step.is_some() || StepId(spec.step_id).is_normal());
    if steps.is_empty() {
        return Err(Refusal::of_failure(errno::ESLURM_INVALID_JOB_ID.code, ""));
    }
    for (sluid, spec) in steps {
        let time_limit_s = limit.applied_to(spec.time_limit_s.unwrap_or(UNLIMITED_S));
        change(reach, request::Body::UpdateStep(UpdateStep { sluid, step_id: spec.step_id, time_limit_s })).await?;
    }
    Ok(())
}
