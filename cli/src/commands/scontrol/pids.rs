//! `scontrol listpids [JOB[.STEP]] [NODE]`, `listjobs [NODE]` and `liststeps [NODE]`: what has processes on this host.

use std::collections::BTreeSet;

use muster_dialect::errno;
use muster_dialect::jobid::JobSpec;
use muster_dialect::step::StepId;
use muster_proto::wire::{ListPids, PidInfo};
use serde_json::json;

use super::Control;
use super::local_node::LocalNode;
use crate::connect::block_on;
use crate::listing::Notation;

const HEADER: &str = "PID      JOBID    STEPID   LOCALID GLOBALID\n";

pub(super) fn run(control: &Control, words: &[String]) -> u8 {
    let (filter, node) = match words {
        [] => (Some(ListPids::default()), None),
        [step] => (filter(step), None),
        [step, node] => (filter(step), Some(node)),
        _ => return control.fail("too many arguments for keyword:listpids"),
    };
    let Some(filter) = filter else { return control.fail("Invalid job id specified") };
    let local = match LocalNode::find(control, node) {
        Ok(local) => local,
        Err(code) => return code,
    };
    let pids = match block_on(ask(&local, &filter)) {
        Ok(pids) => pids,
        Err(why) if why == errno::ESLURM_INVALID_JOB_ID.text() => {
            let id = filter.job_id;
            let what = filter
                .step_id
                .map_or(format!("JobId={id}"), |step| format!("StepId={id}.{}", muster_dialect::step::StepId(step)));
            return control.fail(&format!("{what} does not exist on node {}.", local.node.name));
        }
        Err(why) => return control.fail(&why),
    };
    let printed = control.print(&(HEADER.to_owned() + &pids.iter().map(line).collect::<String>()));
    if pids.is_empty() { control.fail("No job steps exist on this node.") } else { printed }
}

pub(super) fn jobs(control: &Control, words: &[String]) -> u8 {
    let line = |job: u32| format!("{job:<8}\n");
    let print =
        |(_, steps)| control.print(&("JOBID\n".to_owned() + &jobs_of(steps).into_iter().map(line).collect::<String>()));
    steps_here(control, words).map_or_else(|code| code, print)
}

pub(super) fn steps(control: &Control, words: &[String]) -> u8 {
    let line = |(job, step): &(u32, u32)| format!("{job:<8} {:<8}\n", StepId(*step).to_string());
    let print = |(_, steps): (_, Steps)| {
        control.print(&("JOBID    STEPID  \n".to_owned() + &steps.iter().map(line).collect::<String>()))
    };
    steps_here(control, words).map_or_else(|code| code, print)
}

/// `listjobs` or `liststeps` as JSON.
pub(super) fn as_data(control: &Control, verb: &str, words: &[String], notation: Notation) -> u8 {
    let step = |(job, step): (u32, u32)| json!({ "job_id": job, "step_id": StepId(step).to_string() });
    let print = |(local, steps): (LocalNode, Steps)| {
        notation.print(&local.reach, |out| match verb {
            "listjobs" => out.key("jobs").list(jobs_of(steps), |out, job| out.tree(&json!({ "job_id": job }))),
            _ => out.key("steps").list(steps, |out, it| out.tree(&step(it))),
        })
    };
    steps_here(control, words).map_or_else(|code| code, print)
}

/// Job id and step.
type Steps = BTreeSet<(u32, u32)>;

/// The error is the exit code.
fn steps_here(control: &Control, words: &[String]) -> Result<(LocalNode, Steps), u8> {
    let local = LocalNode::find(control, words.first())?;
    let pids = block_on(ask(&local, &ListPids::default())).map_err(|why| control.fail(&why))?;
    Ok((local, pids.iter().map(|it| (it.job_id, it.step_id)).collect()))
}

fn jobs_of(steps: Steps) -> BTreeSet<u32> {
    steps.into_iter().map(|(job, _)| job).collect()
}

/// `12`, `12.0`, `12.batch`, or `*` for all jobs.
fn filter(text: &str) -> Option<ListPids> {
    if text == "*" {
        return Some(ListPids::default());
    }
    let id = JobSpec::parse(text).ok().filter(|id| id.array.is_none() && id.sluid == 0)?;
    Some(ListPids { job_id: id.job, step_id: id.step.map(|step| step.0), with_measures: false })
}

async fn ask(local: &LocalNode, filter: &ListPids) -> Result<Vec<PidInfo>, String> {
    let answer = local.reach.nodes().list_pids(&local.node.name, &local.address(), filter).await?;
    answer.failure.map_or(Ok(answer.pids), |failure| Err(failure.message))
}

fn line(process: &PidInfo) -> String {
    let number = |number: u32| if process.task { number.to_string() } else { "-".to_owned() };
    let (local, global) = (number(process.local_id), number(process.global_id));
    let PidInfo { pid, job_id, .. } = process;
    format!("{pid:<8} {job_id:<8} {:<8} {local:<7} {global:<7} \n", StepId(process.step_id).to_string())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn lines_are_as_slurm_prints_them() {
        let process = PidInfo { pid: 1572, job_id: 93, step_id: StepId::BATCH.0, task: true, ..PidInfo::default() };
        assert_eq!(line(&process), "1572     93       batch    0       0       \n");
        assert_eq!(line(&PidInfo { task: false, ..process }), "1572     93       batch    -       -       \n");
    }

    #[test]
    fn a_job_a_step_or_all_jobs_are_meant() {
        assert_eq!(filter("93"), Some(ListPids { job_id: 93, step_id: None, with_measures: false }));
        assert_eq!(filter("93.0"), Some(ListPids { job_id: 93, step_id: Some(0), with_measures: false }));
        assert_eq!(filter("*"), Some(ListPids::default()));
        assert_eq!(filter("93_1"), None);
        assert_eq!(filter("x"), None);
    }
}
