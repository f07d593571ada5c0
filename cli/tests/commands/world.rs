//! The records of the fake controller: six nodes, and one job for each state that a listing shows differently.

mod accounts;
mod nodes;
mod policy;
mod records;

pub(crate) use accounts::{ACCOUNTS, accounting, plan};
pub(crate) use nodes::{nodes, partitions};
pub(crate) use policy::{priorities, shares, usage};
pub(crate) use records::records;

use muster_dialect::state::{JobState, Reason};
use muster_dialect::step::StepId;
use muster_proto::durable::{
    Allocation, Attempt, Counters, EndCause, Exec, GresAllocation, Identity, JobKind, JobRow, JobSpec, Measure,
    NodeAllocation, Policy, Request, Sharing, StepNode, StepProgress, StepRecord, StepSpec, StepState, TaskRange,
    Usage, measure::Kind,
};
use muster_proto::wire::{DurationStat, JobInfo, NodeDetail, RequestedTres, RpcStat, StatsText, StepInfo};

/// 2026-11-22T00:10:00Z.
pub(crate) const NOW_MS: u64 = 1_795_306_200_000;
pub(crate) const RUNNING_JOB: u32 = 101;
pub(crate) const FAILED_JOB: u32 = 91;
/// Findings of the leader in the files that it puts in force.
pub(crate) const FINDINGS: &str = "/etc/slurm/slurm.conf:7:1: note: MpiParams: not used by this version\n\
    /etc/slurm/slurm.conf:9:1: warning: JobSubmitPlugins: not supported by this version: no job is checked by them";
const MINUTE_MS: u64 = 60_000;
const UNLIMITED: u32 = u32::MAX;

fn minutes_ago(minutes: u64) -> u64 {
    NOW_MS - minutes * MINUTE_MS
}

/// The jobs for squeue and scontrol.
pub(crate) fn queue() -> Vec<JobInfo> {
    vec![
        running(),
        waiting(102, "wait", Reason::Resources),
        depending(),
        array(),
        array_task(),
        ending(),
        suspended(),
        held(),
        ended(90, "done", JobState::Completed, 0),
        ended(FAILED_JOB, "broken", JobState::Failed, 3 << 8),
        ended(92, "late", JobState::Timeout, 15),
        cancelled(),
        ended(94, "unlucky", JobState::NodeFail, 0),
    ]
}

/// The jobs for sacct: the same with their steps, and a run that was requeued.
pub(crate) fn history() -> Vec<JobInfo> {
    let mut jobs = queue();
    for job in &mut jobs {
        let row = job.row.as_ref().expect("each has one");
        let ended = row.end_ms > 0;
        let steps = match row.job_id {
            101 => vec![batch(ended), external(ended), numbered(0, "train", ended), numbered(1, "", ended)],
            90..=92 => vec![batch(ended), external(ended), numbered(0, "solve", ended)],
            _ => Vec::new(),
        };
        job.steps = steps.into_iter().map(with_resources).collect();
    }
    let mut again = ended(95, "again", JobState::Pending, 0);
    again.row.as_mut().expect("it has one").requeue_pending = true;
    jobs.push(again);
    jobs
}

fn spec(name: &str) -> JobSpec {
    JobSpec {
        kind: JobKind::Batch.into(),
        name: name.into(),
        request: Request { min_nodes: 1, max_nodes: 1, ntasks: 1, cpus_per_task: 1, ..Request::default() },
        command: format!("/home/alice/{name}.sh"),
        submit_line: format!("sbatch {name}.sh"),
        alloc_host: "login1".into(),
        alloc_sid: 4711,
        identity: Identity {
            uid: 1001,
            gid: 1001,
            user_name: "alice".into(),
            group_name: "users".into(),
            ..Identity::default()
        },
        policy: Policy {
            account: "physics".into(),
            qos: "normal".into(),
            partitions: "debug".into(),
            ..Policy::default()
        },
        exec: Exec { work_dir: "/home/alice".into(), ..Exec::default() },
        ..JobSpec::default()
    }
}

fn record(job_id: u32, spec: JobSpec, state: JobState) -> JobInfo {
    let row = JobRow {
        sluid: u64::from(job_id) << 20,
        job_id,
        spec: Some(Box::new(spec)),
        submit_ms: minutes_ago(100),
        eligible_ms: minutes_ago(100),
        accrue_ms: minutes_ago(100),
        priority: 4_294_901_000 + job_id,
        state: state.code(),
        ..JobRow::default()
    };
    JobInfo {
        row: Some(row),
        num_nodes: 1,
        num_cpus: 1,
        num_tasks: 1,
        mem_mib: 2000,
        tres: "cpu=1,mem=2000M,node=1,billing=1".into(),
        requested: requested(1, 2000, 1, "cpu=1,mem=2000M,node=1,billing=1"),
        effective_time_limit_s: 3600,
        effective_partition: "debug".into(),
        ..JobInfo::default()
    }
}

fn requested(cpus: u32, mem_mib: u64, nodes: u32, tres: &str) -> Option<RequestedTres> {
    Some(RequestedTres { nodes, cpus, mem_mib, tres: tres.into() })
}

/// On `nodes` since `minutes`.
fn placed(mut job: JobInfo, nodes: &str, minutes: u64) -> JobInfo {
    let shares =
        vec![NodeAllocation { node: 0, cores: vec![1].into(), cpus: 1, tasks: 1, ..NodeAllocation::default() }];
    let row = job.row.as_mut().expect("it has one");
    row.attempts = vec![Attempt {
        number: 1,
        allocation: Some(Allocation { partition: "debug".into(), nodes: shares, ..Allocation::default() }),
        placed_ms: minutes_ago(minutes),
        start_ms: minutes_ago(minutes),
        ..Attempt::default()
    }];
    row.last_sched_ms = minutes_ago(minutes);
    job.nodes = nodes.into();
    job.batch_host = nodes.replace("[1-2]", "1");
    job.run_ms = minutes * MINUTE_MS;
    job.end_estimate_ms = minutes_ago(minutes) + 3_600_000;
    job
}

fn running() -> JobInfo {
    let mut spec = spec("train");
    spec.comment = "first run".into();
    spec.exec.std_out = "out/%x.%j".into();
    spec.notify.mail_user = "alice@example.org".into();
    spec.notify.mail_types = 0x6;
    spec.policy.nice = 5;
    spec.request = Request {
        min_nodes: 2,
        max_nodes: 2,
        ntasks: 4,
        cpus_per_task: 2,
        ntasks_per_node: 2,
        ntasks_set: true,
        mem_per_cpu_mib: Some(1000),
        features: "fast&intel".into(),
        tres_per_node: "gres:gpu:2".into(),
        licenses: "matlab:2".into(),
        threads_per_core: 1,
        excluded_nodes: "n6".into(),
        sharing: Sharing::Exclusive.into(),
        ..Request::default()
    };
    let mut job = placed(record(RUNNING_JOB, spec, JobState::Running), "n[1-2]", 42);
    let allocation = job.row.as_mut().and_then(|row| row.attempts[0].allocation.as_mut()).expect("it is placed");
    allocation.nodes[0].gres.push(GresAllocation { name: "gpu".into(), count: 4, ..GresAllocation::default() });
    let detail = NodeDetail {
        nodes: "n[1-2]".into(),
        cpu_ids: "0-3".into(),
        mem_mib: 4000,
        gres: "gpu:2(IDX:0-1)".into(),
        cpus: 4,
        cores: vec![0b1111].into(),
        sockets: 2,
        cores_per_socket: 4,
        used_cpus: 2,
        used_mem_mib: 1000,
    };
    JobInfo {
        num_nodes: 2,
        num_cpus: 8,
        num_tasks: 4,
        mem_mib: 8000,
        tres: "cpu=8,mem=8000M,node=2,billing=8,gres/gpu=4".into(),
        requested: requested(8, 8000, 2, "cpu=8,mem=8000M,node=2,billing=8,gres/gpu=4"),
        details: vec![detail],
        ..job
    }
}

fn waiting(job_id: u32, name: &str, reason: Reason) -> JobInfo {
    let mut job = record(job_id, spec(name), JobState::Pending);
    let row = job.row.as_mut().expect("it has one");
    row.reason = u32::from(reason.code());
    row.estimated_start_ms = NOW_MS + 18 * MINUTE_MS;
    row.estimated_nodes = "n[3-4]".into();
    row.last_sched_ms = minutes_ago(1);
    job.end_estimate_ms = row.estimated_start_ms + 3_600_000;
    job
}

fn depending() -> JobInfo {
    let mut job = record(103, spec("a_name_that_is_longer_than_its_column"), JobState::Pending);
    let row = job.row.as_mut().expect("it has one");
    row.reason = u32::from(Reason::Dependency.code());
    let spec = row.spec.as_mut().expect("it has one");
    (spec.identity.user_name, spec.identity.uid, spec.policy.account) = ("bob".into(), 1002, "chemistry".into());
    spec.timing.time_min_s = 600;
    spec.timing.deadline_ms = NOW_MS + 600 * MINUTE_MS;
    spec.request = Request { min_nodes: 2, max_nodes: 4, mem_per_node_mib: Some(4096), ..Request::default() };
    job.dependency = "afterok:101(unfulfilled)".into();
    job.effective_time_limit_s = UNLIMITED;
    (job.effective_partition, job.mem_mib) = ("debug,short".into(), 8192);
    job.requested = requested(2, 8192, 2, "cpu=2,mem=8G,node=2,billing=2");
    (job.num_nodes, job.num_cpus, job.num_tasks) = (2, 2, 2);
    job
}

fn array() -> JobInfo {
    let mut job = waiting(104, "sweep", Reason::JobArrayTaskLimit);
    let row = job.row.as_mut().expect("it has one");
    (row.array_job_id, row.array_limit) = (104, 2);
    row.pending_tasks = vec![TaskRange { first: 3, last: 20, step: 1 }];
    job.array_pending = "[3-20%2]".into();
    job
}

fn array_task() -> JobInfo {
    let mut job = placed(record(105, spec("sweep"), JobState::Running), "n1", 3);
    let row = job.row.as_mut().expect("it has one");
    (row.array_job_id, row.array_task) = (104, Some(2));
    job
}

fn ending() -> JobInfo {
    let mut job = placed(record(106, spec("ending"), JobState::Completed), "n4", 59);
    job.row.as_mut().expect("it has one").end_ms = minutes_ago(1);
    JobInfo { completing: true, ..job }
}

fn suspended() -> JobInfo {
    let mut job = placed(record(107, spec("paused"), JobState::Suspended), "n2", 1600);
    job.effective_time_limit_s = 2 * 86_400;
    let attempt = job.row.as_mut().and_then(|row| row.attempts.last_mut()).expect("it has one");
    (attempt.suspended_since_ms, attempt.suspended_ms) = (minutes_ago(10), 5 * MINUTE_MS);
    job
}

fn held() -> JobInfo {
    let mut job = record(108, spec("held"), JobState::Pending);
    let row = job.row.as_mut().expect("it has one");
    (row.priority, row.reason) = (0, u32::from(Reason::JobHeldUser.code()));
    (row.eligible_ms, row.accrue_ms) = (0, 0);
    job
}

fn ended(job_id: u32, name: &str, state: JobState, exit_status: u32) -> JobInfo {
    let mut job = placed(record(job_id, spec(name), state), "n3", 90);
    let row = job.row.as_mut().expect("it has one");
    (row.end_ms, row.exit_status, row.derived_exit) = (minutes_ago(30), exit_status, exit_status);
    row.attempts[0].end_ms = minutes_ago(30);
    row.backfilled = job_id == FAILED_JOB;
    job.run_ms = 60 * MINUTE_MS;
    job
}

fn cancelled() -> JobInfo {
    let mut job = record(93, spec("unwanted"), JobState::Cancelled);
    let row = job.row.as_mut().expect("it has one");
    (row.end_ms, row.cancelled_by, row.cancelled_by_set) = (minutes_ago(20), 1001, true);
    job
}

fn step(spec: StepSpec, ended: bool) -> StepRecord {
    let progress = StepProgress {
        state: if ended { StepState::Ended } else { StepState::Running }.into(),
        start_ms: minutes_ago(if ended { 90 } else { 42 }),
        end_ms: if ended { minutes_ago(30) } else { 0 },
        cause: if ended { EndCause::Exited } else { EndCause::None }.into(),
        usage: if ended {
            Usage { user_us: 61_500_000, system_us: 2_250_000, measures: measures(spec.ntasks), ..Usage::default() }
        } else {
            Usage::default()
        },
        ..StepProgress::default()
    };
    let node = |node| StepNode { node, tasks: 2, cores: vec![0x0f].into(), mem_mib: 4000, ..StepNode::default() };
    let nodes = if spec.ntasks > 1 { vec![node(0), node(1)] } else { vec![node(0)] };
    StepRecord { spec: Some(spec), user: 1001, nodes, progress: Some(progress) }
}

/// Each task has used one unit more than the one before it. Two tasks share a node.
fn measures(tasks: u32) -> Vec<Measure> {
    let count = u64::from(tasks);
    let measure = |(kind, unit): (Kind, u64)| Measure {
        kind: kind.into(),
        tasks,
        total: unit * count * (count + 1) / 2,
        max: unit * count,
        max_task: tasks - 1,
        max_node: (tasks - 1) / 2,
        min: unit,
        ..Measure::default()
    };
    let units = [
        (Kind::CpuMs, 6_375),
        (Kind::ResidentBytes, 1_234_567 << 10),
        (Kind::VirtualBytes, 4_000_000 << 10),
        (Kind::Pages, 3),
        (Kind::ReadBytes, 10_503_693),
        (Kind::WrittenBytes, 1_000),
    ];
    units.map(measure).into()
}

fn batch(ended: bool) -> StepRecord {
    step(StepSpec { step_id: StepId::BATCH.0, name: "batch".into(), ntasks: 1, ..StepSpec::default() }, ended)
}

fn external(ended: bool) -> StepRecord {
    step(StepSpec { step_id: StepId::EXTERN.0, name: "extern".into(), ntasks: 1, ..StepSpec::default() }, ended)
}

fn numbered(step_id: u32, name: &str, ended: bool) -> StepRecord {
    let spec = StepSpec {
        step_id,
        name: name.into(),
        ntasks: 4,
        srun_host: "n1".into(),
        srun_pid: 812,
        time_limit_s: (step_id == 1).then_some(600),
        exec: Exec { std_out: "step.%s".into(), ..Exec::default() },
        ..StepSpec::default()
    };
    step(spec, ended)
}

fn with_resources(record: StepRecord) -> StepInfo {
    let (nodes, cpus, tres) = match record.nodes.len() {
        1 => ("n1", 4, "cpu=4,mem=4000M,node=1"),
        _ => ("n[1-2]", 8, "cpu=8,mem=8000M,node=2"),
    };
    StepInfo { nodes: nodes.into(), cpus, tres: tres.into(), step: Some(record), ..StepInfo::default() }
}

pub(crate) fn steps() -> Vec<StepInfo> {
    let info = |record: StepRecord| StepInfo {
        sluid: 101 << 20,
        job_id: 101,
        user: 1001,
        user_name: "alice".into(),
        partition: "debug".into(),
        nodes: if record.nodes.len() > 1 { "n[1-2]" } else { "n1" }.into(),
        run_ms: 42 * MINUTE_MS,
        ..with_resources(record)
    };
    let of_the_array =
        StepInfo { job_id: 105, array_job_id: 104, array_task: Some(2), run_ms: 3 * MINUTE_MS, ..info(batch(false)) };
    let own = [batch(false), external(false), numbered(0, "train", false), numbered(1, "", false)].map(info);
    own.into_iter().chain([of_the_array]).collect()
}

pub(crate) fn stats() -> StatsText {
    let rpc = |name: &str, number, count, total_us| RpcStat { name: name.into(), number, count, total_us };
    StatsText {
        now_ms: NOW_MS,
        since_ms: minutes_ago(600),
        counters: Some(Counters {
            submitted: 120,
            started: 110,
            completed: 100,
            cancelled: 4,
            failed: 6,
            backfilled: 12,
            plans: 50,
            plan_us_total: 5000,
            plan_us_max: 900,
            plan_us_last: 80,
            plan_depth_last: 3,
            plan_depth_total: 200,
            ..Counters::default()
        }),
        pending: 4,
        running: 3,
        rpcs: vec![
            rpc("REQUEST_PARTITION_INFO", 2009, 681, 514_398),
            rpc("REQUEST_SUBMIT_BATCH_JOB", 4003, 120, 90_000),
            rpc("REQUEST_JOB_INFO", 2003, 20, 600_000),
            rpc("REQUEST_RECONFIGURE", 1003, 2, 200_000),
        ],
        users: vec![rpc("root", 0, 12, 4000), rpc("alice", 1001, 789, 600_398)],
        commit_index: 5000,
        applied_index: 4998,
        connections: 5,
        name: "ctl".into(),
        term: 3,
        role: "leader".into(),
        elections_won: 1,
        syncs: Some(DurationStat { count: 100, total_us: 90_000, max_us: 4000 }),
        applies: Some(DurationStat { count: 5000, total_us: 100_000, max_us: 300 }),
        scheduling_cycles: Some(DurationStat { count: 50, total_us: 6000, max_us: 950 }),
        flushed_ms_ago: Some(4200),
        log_entries: 900,
        ..StatsText::default()
    }
}
