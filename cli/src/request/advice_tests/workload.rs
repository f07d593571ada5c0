//! How a program ends within an allocation, and what the nodes report of it.

use muster_dialect::state::{JobState, Reason};
use muster_dialect::step::StepId;
use muster_fields::records::Job;
use muster_proto::durable::measure::Kind;
use muster_proto::durable::{
    IdleNode, JobMemory, MemoryLimit, NodeAllocation, Profile, StepNode, StepProgress, StepRecord, StepSpec, StepState,
};
use muster_proto::measures::{add_measure, of_task};
use muster_proto::wire::StepInfo;

/// How the script starts the program.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(super) enum Launch {
    Directly,
    AllTasks,
    OneTask,
    WithFourCpus,
    WithOwnMemory,
    WithTwoGpus,
}

/// Each task waits, and then computes on all its CPUs. The first one uses a GPU, if there is any.
#[derive(Clone, Copy, Debug)]
pub(super) struct Workload {
    pub(super) launch: Launch,
    pub(super) task_mib: u64,
    pub(super) wait_s: u64,
    pub(super) cpu_s: u64,
    /// The kernel keeps no peak, and the samples see a quarter of it.
    pub(super) is_sampled: bool,
}

impl Workload {
    /// Returns the record of the ended job.
    pub(super) fn run(self, mut job: Job) -> Job {
        let nodes = job.row.attempts[0].allocation.clone().unwrap().nodes;
        let is_single = matches!(self.launch, Launch::Directly | Launch::OneTask);
        let used = if is_single { &nodes[..1] } else { &nodes[..] };
        let places: Vec<StepNode> = used.iter().map(|node| self.place(&job, node, is_single)).collect();
        let needed_mib = |place: &StepNode| self.task_mib * u64::from(place.tasks);
        let gpus: u64 = nodes.iter().flat_map(|node| &node.gres).map(|gres| gres.count).sum();
        let task_cpus = u64::from(nodes[0].cpus / tasks(&job, &nodes[0]));
        let run_s = self.wait_s + self.cpu_s / task_cpus;
        let limit_s = u64::from(job.info.effective_time_limit_s);
        let state = match self.launch {
            Launch::WithFourCpus if task_cpus < 4 => JobState::Failed,
            Launch::WithOwnMemory if nodes.iter().any(|node| node.mem_mib < 1_000) => JobState::Failed,
            Launch::WithTwoGpus if gpus < 2 => JobState::Failed,
            _ if places.iter().any(|place| needed_mib(place) > place.mem_mib) => JobState::OutOfMemory,
            _ if run_s > limit_s => JobState::Timeout,
            _ => JobState::Completed,
        };
        job.row.state = state.code();
        if state == JobState::Timeout {
            job.row.reason = Reason::TimeLimit.code().into();
        }
        job.info.run_ms = run_s.min(limit_s) * 1_000;
        let profile = Profile { gpus: gpus as u32, idle_gpus: gpus.saturating_sub(1) as u32, ..Profile::of_node() };
        job.row.attempts[0].profile = Some(Box::new(Profile { idle_nodes: vec![IdleNode::default()], ..profile }));
        job.info.steps = vec![StepInfo { step: Some(self.step(places, state)), ..StepInfo::default() }];
        job
    }

    fn place(self, job: &Job, node: &NodeAllocation, is_single: bool) -> StepNode {
        let mem_mib = match self.launch {
            Launch::WithOwnMemory => 1_000,
            Launch::OneTask if job.spec.request.mem_per_cpu_mib.is_some() => node.mem_mib / u64::from(tasks(job, node)),
            _ => node.mem_mib,
        };
        StepNode {
            node: node.node,
            tasks: if is_single { 1 } else { tasks(job, node) },
            mem_mib,
            ..StepNode::default()
        }
    }

    fn step(self, nodes: Vec<StepNode>, state: JobState) -> StepRecord {
        let ntasks: u32 = nodes.iter().map(|node| node.tasks).sum();
        let most_tasks = u64::from(nodes.iter().map(|node| node.tasks).max().unwrap());
        let task_mib = self.task_mib.min(nodes[0].mem_mib / u64::from(nodes[0].tasks));
        let mut progress = StepProgress { state: StepState::Ended.into(), ..StepProgress::default() };
        let usage = &mut progress.usage;
        usage.user_us = self.cpu_s * u64::from(ntasks) * 1_000_000;
        for task in 0..ntasks {
            add_measure(&mut usage.measures, &of_task(Kind::CpuMs, self.cpu_s * 1_000, task, 0));
            add_measure(&mut usage.measures, &of_task(Kind::ResidentBytes, (task_mib << 20) / 4, task, 0));
        }
        if !self.is_sampled {
            let peak_mib = (task_mib * most_tasks) as u32;
            usage.job_memory = Some(JobMemory { nodes: nodes.len() as u32, peak_mib, ..JobMemory::default() });
        }
        if state == JobState::OutOfMemory {
            usage.out_of_memory = true;
            usage.set_reached_limit(MemoryLimit::Step);
        }
        let (step_id, line) = match self.launch {
            Launch::Directly => (StepId::BATCH.0, ""),
            Launch::AllTasks => (0, "srun work"),
            Launch::OneTask => (0, "srun -N1 -n1 --exact work"),
            Launch::WithFourCpus => (0, "srun -c4 work"),
            Launch::WithOwnMemory => (0, "srun --mem=1000 work"),
            Launch::WithTwoGpus => (0, "srun --gpus 2 work"),
        };
        let spec = StepSpec { step_id, ntasks, submit_line: line.to_owned(), ..StepSpec::default() };
        StepRecord { spec: Some(spec), nodes, progress: Some(progress), ..StepRecord::default() }
    }
}

/// Without `--ntasks`, an allocation counts as many tasks as its CPUs allow.
fn tasks(job: &Job, node: &NodeAllocation) -> u32 {
    if job.spec.request.ntasks_set { node.tasks } else { job.spec.request.ntasks_per_node.max(1) }
}
