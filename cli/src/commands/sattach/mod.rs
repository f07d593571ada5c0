//! `sattach`: shows the output of a running step, and sends it input.

mod watch;

use muster_dialect::errno;
use muster_dialect::hostlist;
use muster_dialect::jobid::JobSpec;
use muster_dialect::options::tables::SATTACH;
use muster_dialect::step::StepId;
use muster_fields::request::target;
use muster_proto::wire::{JobNodes, ListSteps, StepMade, reply, request};

use super::srun::tasks::Tasks;
use crate::connect::{Clusters, Reach, Refusal, block_on, failed, to_stdout, unexpected, working_cluster};
use crate::request::{command_line, report};
use watch::Watch;

/// Runs the command with the words after its name.
pub(crate) fn run(words: &[String]) -> u8 {
    attach(words).unwrap_or_else(|code| code)
}

fn attach(words: &[String]) -> Result<u8, u8> {
    let (parsed, reporter) = command_line::read(&SATTACH, words)?;
    let watch = Watch::of(&parsed, reporter).map_err(|bad| report(&bad, reporter))?;
    let (job, step_id) = operand(&parsed.operands).map_err(|why| {
        reporter.error(why);
        reporter.bare("Usage: sattach [options] <jobid.stepid>");
        failed()
    })?;
    let (site, reach) = Clusters::open_one(working_cluster().as_deref(), reporter)?;
    let (step, tasks) = block_on(find(&reach, &job, step_id)).map_err(|refusal| {
        reporter.error(&format!("Could not get job step info: {}", refusal.text));
        failed()
    })?;
    if parsed.has("layout") {
        return Ok(u8::from(!to_stdout(&layout(&tasks))));
    }
    Ok(block_on(watch.run(&reach, step.into(), &tasks, site.config.tree_width)))
}

fn operand(operands: &[String]) -> Result<(JobSpec, StepId), &'static str> {
    let [word] = operands else { return Err("too many parameters") };
    let named = JobSpec::parse(word).ok().and_then(|job| job.step.map(|step| (job, step)));
    match named.ok_or("Failed to parse stepid from command line options")? {
        (_, StepId::BATCH | StepId::EXTERN) => Err("Cannot attach to a batch or extern step"),
        named => Ok(named),
    }
}

async fn find(reach: &Reach, job: &JobSpec, StepId(step_id): StepId) -> Result<(StepMade, Tasks), Refusal> {
    let question = ListSteps { targets: vec![target(job)], step_id: Some(step_id), ..ListSteps::default() };
    let found = reach.client.steps(question).await?.steps;
    // The id of an array also lists the steps of its other tasks.
    let info = found.into_iter().min_by_key(|info| info.job_id != job.job);
    let info = info.ok_or_else(|| Refusal::of_failure(errno::ESLURM_INVALID_JOB_ID.code, ""))?;
    let question = JobNodes { sluid: info.sluid, of_step: Some(step_id), ..JobNodes::default() };
    let nodes = match reach.client.call(request::Body::JobNodes(question)).await {
        Ok(reply::Body::NodeAddresses(nodes)) => nodes,
        other => return Err(Refusal::of(&other.err().unwrap_or_else(unexpected), "where the step runs")),
    };
    let tasks = Tasks::of(&nodes.nodes, &info.step.and_then(|step| step.spec).unwrap_or_default().distribution);
    Ok((
        StepMade {
            step_id,
            sluid: info.sluid,
            attempt: nodes.attempt,
            places: nodes.nodes,
            job_id: info.job_id,
            ..StepMade::default()
        },
        tasks,
    ))
}

/// `--layout`.
fn layout(tasks: &Tasks) -> String {
    let (names, ids): (Vec<&str>, Vec<Vec<u32>>) = tasks.by_node().into_iter().unzip();
    let count: usize = ids.iter().map(Vec::len).sum();
    let mut text = format!("Job step layout:\n\t{count} tasks, {} nodes ({})\n\n", names.len(), hostlist::fold(&names));
    for (position, (name, ids)) in names.iter().zip(&ids).enumerate() {
        let list: String = ids.iter().map(|id| format!("{id} ")).collect();
        text += &format!("\tNode {position} ({name}), {} task(s): {list}\n", ids.len());
    }
    text
}
