//! sacct's columns. A job's line and a step's have some of them each.

use std::sync::LazyLock;

use muster_dialect::format::{Column, Width};
use muster_dialect::sluid::sluid;
use muster_dialect::time::TimeLimit;
use muster_proto::durable::measure::Kind;
use muster_proto::wire::RequestedTres;

use super::energy::{basis, joules, with_energy};
use super::history::{Run, RunStep, Take};
use super::job::{Job, has_begun};
use super::job_fields::{JOBS, OTHERS};
use super::job_files::Stream;
use super::job_values::{failed_node, requested_qos};
use super::measured::{IN, OUT, Statistic};
use super::step::layout;
use crate::field::{Field, InHistory, by_name};
use crate::key::Shape::{CpuTime, Exit, Number, Set, Text, Tres, Words};
use crate::key::{Key, Shape};
use crate::value::{Value, asked, exit_code, limit, made, number, seconds, text, time, tres, words};

pub(super) type OfJob = fn(&Job) -> Value<'_>;
pub(super) type OfStep = fn(&Run, &RunStep) -> Value<'static>;

pub(super) const fn field(name: &'static str, width: usize, job: Option<OfJob>, step: Option<OfStep>) -> Field<Run> {
    Field::new(None, name, name, Take { job, step, width, right: true, step_json: None }).or("").usual()
}

const fn both(name: &'static str, width: usize, job: OfJob, step: OfStep) -> Field<Run> {
    field(name, width, Some(job), Some(step))
}

const fn job(name: &'static str, width: usize, take: OfJob) -> Field<Run> {
    field(name, width, Some(take), None)
}

const fn step(name: &'static str, width: usize, take: OfStep) -> Field<Run> {
    field(name, width, None, Some(take))
}

/// A field that never has a value in this version.
const fn none(name: &'static str, width: usize) -> Field<Run> {
    field(name, width, None, None)
}

impl Field<Run> {
    const fn left(mut self) -> Self {
        self.take.right = false;
        self
    }

    /// A name that Slurm 26.05 does not have: it is taken, and not listed by `ALL`.
    const fn older(mut self) -> Self {
        self.usual = false;
        self
    }

    /// Its place in the JSON of a step.
    pub(super) const fn step_json(mut self, path: &'static str, shape: Shape) -> Self {
        self.take.step_json = Some(Key::new(path, shape));
        self
    }

    /// The first version of JSON that has it for a step.
    pub(super) const fn step_since(mut self, version: u8) -> Self {
        self.take.step_json.as_mut().expect("`step_json` comes first").since = version;
        self
    }

    pub(super) const fn step_until(mut self, version: u8) -> Self {
        self.take.step_json.as_mut().expect("`step_json` comes first").until = version;
        self
    }

    /// The same place for a job and for a step.
    const fn both_json(self, path: &'static str, shape: Shape) -> Self {
        self.json(path, shape).step_json(path, shape)
    }

    /// A title that is shorter than the name.
    const fn titled(mut self, header: &'static str) -> Self {
        self.header = header;
        self
    }

    fn column(&'static self) -> Column<&'static Self> {
        let (width, right) = (Width::Fixed(self.take.width), self.take.right);
        Column { field: self, width, right, suffix: " ".to_owned(), marks_cut: true }
    }
}

/// The columns for a name in `--format`: a field, which may be abbreviated, or `ALL`.
pub fn history_columns(name: &str) -> Vec<Column<&'static Field<Run>>> {
    if name.eq_ignore_ascii_case("ALL") {
        return HISTORY.iter().filter(|field| field.usual).map(Field::column).collect();
    }
    let begins = |field: &&Field<Run>| {
        !name.is_empty() && field.name.get(..name.len()).is_some_and(|head| head.eq_ignore_ascii_case(name))
    };
    by_name(&HISTORY, name).or_else(|| HISTORY.iter().find(begins)).map(Field::column).into_iter().collect()
}

/// The fields of `--format=ALL`, in order: those of this file, and those that the table of jobs has for sacct.
pub static HISTORY: LazyLock<Vec<Field<Run>>> = LazyLock::new(|| {
    let of_job = |row: &Field<Job>| {
        let InHistory { name, width, json } = row.history?;
        Some(Field { json, ..field(name, width, row.take, None) })
    };
    let own = OWN.iter().map(|row| Field { ..*row });
    let mut all: Vec<_> = own.chain(JOBS.fields.iter().chain(OTHERS).filter_map(of_job)).collect();
    // Slurm's order is that of the alphabet, but for one field.
    all.sort_by_cached_key(|field| field.name.replace("ReqReservation", "ReservationReq").to_ascii_lowercase());
    all
});

const OWN: &[Field<Run>] = &[
    both("Account", 10, |j| text(&j.spec.policy.account), |run, _| made(run.job.spec.policy.account.clone()))
        .json("account", Text),
    both("AllocCPUS", 10, |j| number(j.run_cpus()), |_, s| number(s.info().cpus)),
    both(
        "AllocNodes",
        10,
        |j| number(if has_begun(&j.row) { j.info.num_nodes } else { 0 }),
        |_, s| number(s.nodes.len()),
    )
    .json("allocation_nodes", Number),
    both(
        "AllocTRES",
        10,
        |j| if has_begun(&j.row) { with_energy(tres(&j.info.tres, j.info.mem_mib), j.energy()) } else { Value::Absent },
        |_, s| tres(&s.info().tres, s.mem_mib()),
    )
    .both_json("tres/allocated", Tres),
    both("AssocID", 7, |j| number(j.row.association), |run, _| number(run.job.row.association))
        .json("association/id", Number),
    step("AveCPU", 10, |_, s| s.measured().one(Kind::CpuMs, Statistic::Mean)),
    none("AveCPUFreq", 10).step_json("statistics/CPU/actual_frequency", Number),
    step("AveDiskRead", 14, |_, s| s.measured().one(Kind::ReadBytes, Statistic::Mean)),
    step("AveDiskWrite", 14, |_, s| s.measured().one(Kind::WrittenBytes, Statistic::Mean)),
    step("AvePages", 10, |_, s| s.measured().one(Kind::Pages, Statistic::Mean)),
    step("AveRSS", 10, |_, s| s.measured().one(Kind::ResidentBytes, Statistic::Mean)),
    step("AveVMSize", 10, |_, s| s.measured().one(Kind::VirtualBytes, Statistic::Mean)),
    none("BlockID", 16).json("block", Text),
    both("Cluster", 10, |j| text(&j.cluster), |run, _| made(run.job.cluster.to_string())).json("cluster", Text),
    both("ConsumedEnergy", 14, |j| Value::Joules(joules(j.energy())), |_, s| Value::Joules(joules(s.usage().energy)))
        .step_json("statistics/energy/consumed", Set),
    both("ConsumedEnergyRaw", 17, |j| number(joules(j.energy())), |_, s| number(joules(s.usage().energy))),
    both("EnergyBasis", 11, |j| basis(j.energy()), |run, s| basis(run.energy(s))).older(),
    both("CPUTime", 10, |j| seconds(cpu_s(j)), |run, s| seconds(run.elapsed_s(s) * u64::from(s.info().cpus))),
    both("CPUTimeRAW", 10, |j| number(cpu_s(j)), |run, s| number(run.elapsed_s(s) * u64::from(s.info().cpus))),
    none("DBIndex", 10).left(),
    both("Elapsed", 10, |j| seconds(j.info.run_ms / 1000), |run, s| seconds(run.elapsed_s(s)))
        .both_json("time/elapsed", Number),
    both("ElapsedRaw", 10, |j| number(j.info.run_ms / 1000), |run, s| number(run.elapsed_s(s))),
    both("Eligible", 19, |j| time(j.eligible_ms()), |_, s| time(s.progress().start_ms))
        .or("Unknown")
        .json("time/eligible", Number),
    both("End", 19, |j| time(j.row.end_ms), |_, s| time(s.progress().end_ms))
        .or("Unknown")
        .json("time/end", Number)
        .step_json("time/end", Set),
    both("ExitCode", 8, |j| exit_code(j.run_exit_status()), |_, s| exit_code(s.progress().wait_status))
        .both_json("exit_code", Exit),
    job("FailedNode", 8, failed_node).titled("FailedNo").json("failed_node", Text),
    job("Flags", 19, |j| start_flags(j, START_FLAGS)),
    both("JobID", 12, |j| made(j.id()), |run, s| made(format!("{}.{}", run.job.id(), s.id()))).left(),
    both("JobIDRaw", 12, |j| number(j.row.job_id), |run, s| made(format!("{}.{}", run.job.row.job_id, s.id())))
        .left()
        .json("job_id", Number)
        .step_json("step/id", Text),
    both(
        "JobName",
        10,
        |j| text(&j.spec.name),
        |_, s| match s.spec().name.as_str() {
            "" => made(s.id().to_string()),
            name => made(name.to_owned()),
        },
    )
    .json("name", Text)
    .step_json("step/name", Text),
    step("Layout", 9, |_, s| text(if s.id().is_normal() { layout(s.spec(), s.nodes.len()) } else { "Unknown" }))
        .step_json("task/distribution", Text),
    step("MaxDiskRead", 12, |_, s| s.measured().one(Kind::ReadBytes, Statistic::Max)),
    step("MaxDiskReadNode", 15, |_, s| s.measured().one(Kind::ReadBytes, Statistic::MaxNode)),
    step("MaxDiskReadTask", 15, |_, s| s.measured().one(Kind::ReadBytes, Statistic::MaxTask)),
    step("MaxDiskWrite", 12, |_, s| s.measured().one(Kind::WrittenBytes, Statistic::Max)),
    step("MaxDiskWriteNode", 16, |_, s| s.measured().one(Kind::WrittenBytes, Statistic::MaxNode)),
    step("MaxDiskWriteTask", 16, |_, s| s.measured().one(Kind::WrittenBytes, Statistic::MaxTask)),
    step("MaxPages", 8, |_, s| s.measured().one(Kind::Pages, Statistic::Max)),
    step("MaxPagesNode", 12, |_, s| s.measured().one(Kind::Pages, Statistic::MaxNode)),
    step("MaxPagesTask", 14, |_, s| s.measured().one(Kind::Pages, Statistic::MaxTask)),
    step("MaxRSS", 10, |_, s| s.measured().one(Kind::ResidentBytes, Statistic::Max)),
    step("MaxRSSNode", 10, |_, s| s.measured().one(Kind::ResidentBytes, Statistic::MaxNode)),
    step("MaxRSSTask", 10, |_, s| s.measured().one(Kind::ResidentBytes, Statistic::MaxTask)),
    step("MaxVMSize", 10, |_, s| s.measured().one(Kind::VirtualBytes, Statistic::Max)),
    step("MaxVMSizeNode", 14, |_, s| s.measured().one(Kind::VirtualBytes, Statistic::MaxNode)),
    step("MaxVMSizeTask", 14, |_, s| s.measured().one(Kind::VirtualBytes, Statistic::MaxTask)),
    step("MinCPU", 10, |_, s| s.measured().one(Kind::CpuMs, Statistic::Min)),
    step("MinCPUNode", 10, |_, s| s.measured().one(Kind::CpuMs, Statistic::MinNode)),
    step("MinCPUTask", 10, |_, s| s.measured().one(Kind::CpuMs, Statistic::MinTask)),
    both("NCPUS", 10, |j| number(j.run_cpus()), |_, s| number(s.info().cpus)),
    both("NNodes", 8, |j| number(j.info.num_nodes), |_, s| number(s.nodes.len())).step_json("nodes/count", Number),
    both(
        "NodeList",
        15,
        |j| text(if j.info.nodes.is_empty() { "None assigned" } else { &j.info.nodes }),
        |_, s| s.node_list(),
    )
    .json("nodes", Text)
    .step_json("nodes/range", Text),
    step("NTasks", 8, |_, s| number(s.spec().ntasks.max(1))).step_json("tasks/count", Number),
    both("OriginalSLUID", 14, |j| made(sluid(j.row.sluid)), |run, _| made(sluid(run.job.row.sluid)))
        .json("original_sluid", Text)
        .since(45),
    job("Planned", 10, |j| seconds(j.planned_s())).json("time/planned", Set),
    job("PlannedCPU", 10, |j| seconds(planned_cpu_s(j))),
    job("PlannedCPURAW", 13, |j| number(planned_cpu_s(j))),
    job("QOSRAW", 6, |j| asked(j.info.qos_id)),
    job("QOSREQ", 10, |j| text(if j.spec.defaults.is_some_and(|it| !it.qos) { requested_qos(j) } else { "" }))
        .json("qosreq", Text),
    job("Reason", 22, |j| Value::Text(j.run_reason())).json("state/reason", Text),
    both("ReqCPUFreq", 10, |_| text("Unknown"), |_, s| frequency(s)),
    both("ReqCPUFreqGov", 13, |_| text("Unknown"), |_, s| frequency(s)).step_json("CPU/governor", Text),
    both("ReqCPUFreqMax", 13, |_| text("Unknown"), |_, s| frequency(s)),
    both("ReqCPUFreqMin", 13, |_| text("Unknown"), |_, s| frequency(s)),
    both("ReqCPUS", 8, |j| number(requested(j).cpus), |_, s| number(s.info().cpus)).json("required/CPUs", Number),
    job("ReqMem", 10, |j| Value::Mib(requested(j).mem_mib)),
    both("ReqNodes", 8, |j| number(requested(j).nodes), |_, s| number(s.nodes.len())),
    job("ReqReservation", 20, |j| text(&j.spec.policy.reservation)).json("reservation/requested", Text).since(43),
    job("ReqTRES", 10, |j| tres(&requested(j).tres, requested(j).mem_mib)).json("tres/requested", Tres),
    job("Reservation", 20, |j| text(j.reservation())).json("reservation/name", Text),
    job("ReservationId", 8, |j| asked(j.attempt().filter(|_| has_begun(&j.row)).map_or(0, |it| it.reservation)))
        .titled("Reservat")
        .json("reservation/id", Number),
    job("Reserved", 10, |j| seconds(j.planned_s())).older(),
    job("ResvCPU", 10, |j| seconds(planned_cpu_s(j))).older(),
    job("ResvCPURAW", 10, |j| number(planned_cpu_s(j))).older(),
    both("SLUID", 14, |j| made(sluid(j.row.sluid)), |run, _| made(sluid(run.job.row.sluid)))
        .json("sluid", Text)
        .since(45),
    both(
        "Start",
        19,
        |j| match j.run_start_ms() {
            0 if j.row.end_ms > 0 => text("None"),
            start_ms => time(start_ms),
        },
        |_, s| time(s.progress().start_ms),
    )
    .or("Unknown")
    .json("time/start", Number)
    .step_json("time/start", Set),
    both("State", 10, Job::run_state, |_, s| text(s.state())).step_json("state", Words),
    both("Submit", 19, |j| time(j.row.submit_ms), |_, s| time(s.progress().start_ms))
        .or("Unknown")
        .json("time/submission", Number),
    both("StdErr", 20, |j| j.file(Stream::Err), |run, s| s.file(run, Stream::Err)).json("stderr", Text),
    both("StdIn", 20, |j| j.file(Stream::In), |run, s| s.file(run, Stream::In)).json("stdin", Text),
    both("StdOut", 20, |j| j.file(Stream::Out), |run, s| s.file(run, Stream::Out)).json("stdout", Text),
    both("SubmitLine", 20, |j| text(&j.spec.submit_line), |_, s| made(s.spec().submit_line.clone()))
        .both_json("submit_line", Text)
        .step_since(45),
    both(
        "Suspended",
        10,
        |j| seconds(j.attempt().map_or(0, |it| it.suspended_until(j.now_ms) / 1000)),
        |run, s| seconds(run.suspended_ms(s) / 1000),
    )
    .both_json("time/suspended", Number),
    both("SystemCPU", 10, |j| Value::CpuTime(j.usage().system_us), |_, s| Value::CpuTime(s.usage().system_us))
        .both_json("time/system", CpuTime),
    job("Timelimit", 10, |j| partition_limit(j).unwrap_or_else(|| limit(j.info.effective_time_limit_s))),
    job("TimelimitRaw", 10, |j| match TimeLimit::from_field(j.info.effective_time_limit_s) {
        TimeLimit::Minutes(minutes) => number(minutes),
        unlimited => Value::Limit(unlimited),
    })
    .titled("TimelimitR"),
    both(
        "TotalCPU",
        10,
        |j| {
            let usage = j.usage();
            Value::CpuTime(usage.user_us + usage.system_us)
        },
        |_, s| Value::CpuTime(s.usage().user_us + s.usage().system_us),
    )
    .both_json("time/total", CpuTime),
    // Slurm's JSON has `TRESUsageIn` under "requested", and `TRESUsageOut` under "consumed".
    step("TRESUsageInAve", 14, |_, s| s.measured().list(IN, Statistic::Mean)).step_json("tres/requested/average", Tres),
    step("TRESUsageInMax", 14, |_, s| s.measured().list(IN, Statistic::Max)).step_json("tres/requested/max", Tres),
    step("TRESUsageInMaxNode", 18, |_, s| s.measured().list(IN, Statistic::MaxNode)),
    step("TRESUsageInMaxTask", 18, |_, s| s.measured().list(IN, Statistic::MaxTask)),
    step("TRESUsageInMin", 14, |_, s| s.measured().list(IN, Statistic::Min)).step_json("tres/requested/min", Tres),
    step("TRESUsageInMinNode", 18, |_, s| s.measured().list(IN, Statistic::MinNode)),
    step("TRESUsageInMinTask", 18, |_, s| s.measured().list(IN, Statistic::MinTask)),
    step("TRESUsageInTot", 14, |_, s| with_energy(s.measured().list(IN, Statistic::Total), s.usage().energy))
        .step_json("tres/requested/total", Tres),
    step("TRESUsageOutAve", 15, |_, s| s.measured().list(OUT, Statistic::Mean))
        .step_json("tres/consumed/average", Tres),
    step("TRESUsageOutMax", 15, |_, s| s.measured().list(OUT, Statistic::Max)).step_json("tres/consumed/max", Tres),
    step("TRESUsageOutMaxNode", 19, |_, s| s.measured().list(OUT, Statistic::MaxNode)),
    step("TRESUsageOutMaxTask", 19, |_, s| s.measured().list(OUT, Statistic::MaxTask)),
    step("TRESUsageOutMin", 15, |_, s| s.measured().list(OUT, Statistic::Min)).step_json("tres/consumed/min", Tres),
    step("TRESUsageOutMinNode", 19, |_, s| s.measured().list(OUT, Statistic::MinNode)),
    step("TRESUsageOutMinTask", 19, |_, s| s.measured().list(OUT, Statistic::MinTask)),
    step("TRESUsageOutTot", 15, |_, s| s.measured().list(OUT, Statistic::Total)).step_json("tres/consumed/total", Tres),
    both("UserCPU", 10, |j| Value::CpuTime(j.usage().user_us), |_, s| Value::CpuTime(s.usage().user_us))
        .both_json("time/user", CpuTime),
    none("WCKeyID", 10),
];

/// Seconds of all its processors.
fn cpu_s(job: &Job) -> u64 {
    job.info.run_ms / 1000 * u64::from(job.info.num_cpus)
}

/// Its time in the queue, times its processors.
fn planned_cpu_s(job: &Job) -> u64 {
    job.planned_s() * u64::from(job.info.num_cpus)
}

fn requested(job: &Job) -> RequestedTres {
    job.info.requested.clone().unwrap_or_default()
}

/// How the job was started. `names`: by the main scheduler, by backfill, and at all.
pub(super) fn start_flags(job: &Job, names: [&str; 3]) -> Value<'static> {
    words(has_start_flags(job).into_iter().zip(names))
}

/// The names of the column `Flags`.
pub const START_FLAGS: [&str; 3] = ["SchedMain", "SchedBackfill", "StartReceived"];

/// Which of [`START_FLAGS`] a job has.
pub(super) fn has_start_flags(job: &Job) -> [bool; 3] {
    let has_begun = has_begun(&job.row);
    [has_begun && !job.row.backfilled, has_begun && job.row.backfilled, has_begun]
}

/// A job that asks for no time limit has its partition's only when it starts.
fn partition_limit(job: &Job) -> Option<Value<'static>> {
    (job.spec.defaults?.time_limit && !has_begun(&job.row)).then(|| text("Partition_Limit"))
}

/// `--cpu-freq` as it was given.
fn frequency(step: &RunStep) -> Value<'static> {
    match step.spec().exec.task_options.as_ref().map_or("", |it| &it.cpu_frequency) {
        "" => text(if step.id().is_normal() { "Unknown" } else { "0" }),
        given => made(given.to_owned()),
    }
}
