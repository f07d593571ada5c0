//! What a job has used of the resources that it requested.

use std::collections::BTreeMap;

use muster_dialect::exit_code::ExitCode;
use muster_dialect::hostlist;
use muster_proto::durable::{Energy, Profile, StepState, measure::Kind};
use muster_proto::measures::add_measure;
use muster_proto::wire::NodeMeasures;
use schemars::JsonSchema;
use serde::Serialize;

use super::advice::NextRun;
use super::allocated::Allocated;
use super::efficiency::{gpus, profile};
use super::measured::{is_cpu_time_complete, is_memory_lower_bound, used_mem_bytes};
use super::use_over_time::UseOverTime;
use crate::records::{Job, Run};

/// The newest run of a job. The use of a running step is known only with the parameter `live`. Null means not known.
#[derive(Serialize, JsonSchema)]
pub struct JobUsage {
    job_id: u32,
    state: &'static str,
    /// Allocated, or before the start requested.
    cpus: u32,
    /// On all nodes together.
    mem_mib: u64,
    /// The GPUs that it has for itself.
    gpus: u64,
    /// Null: unlimited.
    time_limit_s: Option<u32>,
    elapsed_s: u64,
    /// CPUs times seconds, over all sizes that the job has had.
    allocated_cpu_s: u64,
    /// The sum of the steps.
    used_cpu_ms: Option<u64>,
    /// Whether tasks are missing from `used_cpu_ms`, because their nodes have not reported.
    is_cpu_lower_bound: bool,
    /// The peak on all nodes together, without cached files.
    used_mem_bytes: Option<u64>,
    /// Whether the job may have needed more than `used_mem_bytes`, for example between two samples.
    is_mem_lower_bound: bool,
    /// As far as its nodes have reported it.
    energy: Option<UsedEnergy>,
    /// Whether the job and all its steps have ended.
    is_complete: bool,
    /// Null: no node has taken a sample.
    over_time: Option<UseOverTime>,
    #[serde(flatten)]
    next_run: NextRun,
    steps: Vec<StepUsage>,
}

/// A step that runs or has ended.
#[derive(Serialize, JsonSchema)]
struct StepUsage {
    /// A number, "batch", "extern" or "interactive".
    id: String,
    name: String,
    state: &'static str,
    /// A host list.
    nodes: String,
    cpus: u32,
    mem_mib: u64,
    start_ms: Option<u64>,
    elapsed_s: u64,
    /// CODE:SIGNAL
    exit_code: Option<String>,
    /// User and system time.
    used_cpu_ms: Option<u64>,
    /// The sum of the peaks of resident memory of its tasks.
    used_mem_bytes: Option<u64>,
    /// The batch step includes the other steps on its node.
    energy: Option<UsedEnergy>,
    /// A host list: the nodes of a running step whose use is not included. They were not asked, did not answer in time, or do not run the step now.
    unmeasured_nodes: String,
}

/// The share of a job or step in the energy of its nodes.
#[derive(Serialize, JsonSchema)]
struct UsedEnergy {
    joules: u64,
    /// False: counters measured all of it, and nothing else had a share in what they measure.
    is_estimate: bool,
}

impl From<Energy> for UsedEnergy {
    fn from(Energy { joules, is_estimate }: Energy) -> Self {
        Self { joules, is_estimate }
    }
}

/// By step and node.
type LiveMeasures<'a> = BTreeMap<(u32, &'a str), &'a NodeMeasures>;

impl JobUsage {
    /// `job` comes from the history, which has the steps. `live_profiles` are those of the nodes that still run it.
    pub fn of(job: &Job, live: &[NodeMeasures], live_profiles: &[Profile]) -> Self {
        let mut whole = Profile::default();
        for part in profile(job).into_iter().chain(live_profiles) {
            whole.add_nodes(part);
        }
        let live = live.iter().map(|it| ((it.step_id, &*it.node), it)).collect();
        let steps: Vec<_> =
            Run::lines(job.clone(), false, |_| true).iter().filter_map(|run| StepUsage::of(run, &live)).collect();
        let lacks_nodes = steps.iter().any(|step| !step.unmeasured_nodes.is_empty());
        let (info, elapsed_s) = (&job.info, job.info.run_ms / 1_000);
        Self {
            job_id: job.row.job_id,
            state: job.status().base.long(),
            cpus: info.num_cpus,
            mem_mib: info.mem_mib,
            gpus: gpus(job),
            over_time: (!whole.intervals.is_empty()).then(|| UseOverTime::of(&whole, job.start_ms())),
            next_run: NextRun::of(std::slice::from_ref(job)),
            time_limit_s: Some(info.effective_time_limit_s).filter(|limit| *limit != u32::MAX),
            elapsed_s,
            allocated_cpu_s: Allocated::cpu_s(job),
            used_cpu_ms: steps.iter().filter_map(|step| step.used_cpu_ms).reduce(u64::saturating_add),
            used_mem_bytes: steps.iter().filter_map(|step| step.used_mem_bytes).chain(used_mem_bytes(job)).max(),
            is_cpu_lower_bound: lacks_nodes || (job.row.end_ms != 0 && !is_cpu_time_complete(job)),
            is_mem_lower_bound: is_memory_lower_bound(job),
            energy: job.energy().map(Into::into),
            is_complete: job.row.end_ms != 0 && steps.iter().all(|step| step.exit_code.is_some()),
            steps,
        }
    }
}

impl StepUsage {
    fn of(run: &Run, live: &LiveMeasures<'_>) -> Option<Self> {
        let step = run.step.as_ref()?;
        let (progress, usage) = (step.progress(), step.usage());
        let has_ended = progress.state() == StepState::Ended;
        // A node that has failed reports nothing.
        let cpu_us = Some(usage.user_us.saturating_add(usage.system_us)).filter(|us| has_ended && *us != 0);
        let memory = usage.measures.iter().find(|it| has_ended && it.kind() == Kind::ResidentBytes);
        let of_node = |node| live.get(&(step.id().0, String::as_str(node))).copied();
        let unmeasured: Vec<_> =
            step.nodes.iter().filter(|node| !has_ended && of_node(node).is_none()).cloned().collect();
        let mut sums = Vec::new();
        step.nodes
            .iter()
            .filter_map(of_node)
            .flat_map(|it| &it.measures)
            .for_each(|measure| add_measure(&mut sums, measure));
        let so_far = |kind| sums.iter().find(|it| it.kind() == kind).map(|it| it.total);
        let live_energy = Energy::sum(step.nodes.iter().map(|node| of_node(node)?.energy));
        let energy =
            if has_ended { run.energy(step) } else { live_energy.map(|it| it.lacking(!unmeasured.is_empty())) };
        Some(Self {
            id: step.id().to_string(),
            name: if step.spec().name.is_empty() { step.id().to_string() } else { step.spec().name.clone() },
            state: step.state(),
            nodes: hostlist::fold(&step.nodes),
            cpus: step.info().cpus,
            mem_mib: step.mem_mib(),
            start_ms: Some(progress.start_ms).filter(|ms| *ms != 0),
            elapsed_s: run.elapsed_s(step),
            exit_code: has_ended.then(|| ExitCode::from_wait_status(progress.wait_status.cast_signed()).to_string()),
            used_cpu_ms: cpu_us.map(|us| us / 1_000).or(so_far(Kind::CpuMs)),
            used_mem_bytes: memory.map(|it| it.total).or(so_far(Kind::ResidentBytes)),
            energy: energy.map(Into::into),
            unmeasured_nodes: hostlist::fold(&unmeasured),
        })
    }
}
