//! sacct's columns. A job's line and a step's have some of them each.

use muster_dialect::format::{Column, Width};
use muster_dialect::time::TimeLimit;
use muster_proto::durable::measure::Kind;
use muster_proto::wire::RequestedTres;

use super::history::{Run, RunStep, Take};
use super::job::{Job, has_begun};
use super::measured::{IN, OUT, Statistic};
use super::step::layout;
use crate::field::{Field, by_name};
use crate::value::{Value, asked, exit_code, limit, made, number, seconds, text, time, tres};

type OfJob = fn(&Job) -> Value<'_>;
type OfStep = fn(&Run, &RunStep) -> Value<'static>;

const fn field(name: &'static str, width: usize, job: Option<OfJob>, step: Option<OfStep>) -> Field<Run> {
    Field::new(None, name, name, Take { job, step, width, right: true }).or("").usual()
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

    /// Not in 22.05: listed by name, and not by `ALL`.
    const fn newer(mut self) -> Self {
        self.usual = false;
        self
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
    by_name(HISTORY, name).or_else(|| HISTORY.iter().find(begins)).map(Field::column).into_iter().collect()
}

/// The fields of `--format=ALL`, in order.
pub const HISTORY: &[Field<Run>] = &[
    both("Account", 10, |j| text(&j.spec.policy.account), |run, _| made(run.job.spec.policy.account.clone())),
    job("AdminComment", 15, |j| text(&j.spec.admin_comment)),
    both("AllocCPUS", 10, |j| number(j.info.num_cpus), |_, s| number(s.cpus)),
    both(
        "AllocNodes",
        10,
        |j| number(if has_begun(&j.row) { j.info.num_nodes } else { 0 }),
        |_, s| number(s.nodes.len()),
    ),
    both(
        "AllocTRES",
        10,
        |j| if has_begun(&j.row) { tres(&j.info.tres, j.info.mem_mib) } else { Value::Absent },
        |_, s| tres(&s.tres, s.mem_mib),
    ),
    both("AssocID", 7, |j| number(j.row.association), |run, _| number(run.job.row.association)),
    step("AveCPU", 10, |_, s| s.measured().one(Kind::CpuMs, Statistic::Mean)),
    none("AveCPUFreq", 10),
    step("AveDiskRead", 14, |_, s| s.measured().one(Kind::ReadBytes, Statistic::Mean)),
    step("AveDiskWrite", 14, |_, s| s.measured().one(Kind::WrittenBytes, Statistic::Mean)),
    step("AvePages", 10, |_, s| s.measured().one(Kind::Pages, Statistic::Mean)),
    step("AveRSS", 10, |_, s| s.measured().one(Kind::ResidentBytes, Statistic::Mean)),
    step("AveVMSize", 10, |_, s| s.measured().one(Kind::VirtualBytes, Statistic::Mean)),
    none("BlockID", 16),
    both("Cluster", 10, |j| text(&j.cluster), |run, _| made(run.job.cluster.to_string())),
    job("Comment", 14, |j| text(&j.spec.comment)),
    job("Constraints", 19, |j| text(&j.spec.request.features)),
    // As in Slurm without `AcctGatherEnergyType`.
    both("ConsumedEnergy", 14, |_| number(0), |_, _| number(0)),
    both("ConsumedEnergyRaw", 17, |_| number(0), |_, _| number(0)),
    job("Container", 19, |j| j.spec.exec.task_options.as_ref().map_or(Value::Absent, |it| text(&it.container))),
    both("CPUTime", 10, |j| seconds(cpu_s(j)), |run, s| seconds(run.elapsed_s(s) * u64::from(s.cpus))),
    both("CPUTimeRAW", 10, |j| number(cpu_s(j)), |run, s| number(run.elapsed_s(s) * u64::from(s.cpus))),
    none("DBIndex", 10).left(),
    job("DerivedExitCode", 15, |j| exit_code(j.row.derived_exit)),
    both("Elapsed", 10, |j| seconds(j.info.run_ms / 1000), |run, s| seconds(run.elapsed_s(s))),
    both("ElapsedRaw", 10, |j| number(j.info.run_ms / 1000), |run, s| number(run.elapsed_s(s))),
    both("Eligible", 19, |j| time(j.row.eligible_ms), |_, s| time(s.progress.start_ms)).or("Unknown"),
    both("End", 19, |j| time(j.row.end_ms), |_, s| time(s.progress.end_ms)).or("Unknown"),
    none("Exclusive", 14).newer(),
    both("ExitCode", 8, |j| exit_code(j.run_exit_status()), |_, s| exit_code(s.progress.wait_status)),
    job("Extra", 14, |j| text(&j.spec.extra)).newer(),
    none("FailedNode", 8).titled("FailedNo").newer(),
    job("Flags", 19, |j| match () {
        () if j.row.backfilled => text("SchedBackfill"),
        () if has_begun(&j.row) => text("SchedMain"),
        () => Value::Absent,
    }),
    job("GID", 6, |j| number(j.spec.identity.gid)),
    job("Group", 9, |j| text(&j.spec.identity.group_name)),
    both("JobID", 12, |j| made(j.id()), |run, s| made(format!("{}.{}", run.job.id(), s.id()))).left(),
    both("JobIDRaw", 12, |j| number(j.row.job_id), |run, s| made(format!("{}.{}", run.job.row.job_id, s.id()))).left(),
    both(
        "JobName",
        10,
        |j| text(&j.spec.name),
        |_, s| match s.spec.name.as_str() {
            "" => made(s.id().to_string()),
            name => made(name.to_owned()),
        },
    ),
    step("Layout", 9, |_, s| text(if s.id().is_normal() { layout(&s.spec, s.nodes.len()) } else { "Unknown" })),
    job("Licenses", 10, |j| text(&j.spec.request.licenses)).newer(),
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
    job("McsLabel", 12, |j| text(&j.spec.mcs_label)),
    step("MinCPU", 10, |_, s| s.measured().one(Kind::CpuMs, Statistic::Min)),
    step("MinCPUNode", 10, |_, s| s.measured().one(Kind::CpuMs, Statistic::MinNode)),
    step("MinCPUTask", 10, |_, s| s.measured().one(Kind::CpuMs, Statistic::MinTask)),
    both("NCPUS", 10, |j| number(j.info.num_cpus), |_, s| number(s.cpus)),
    both("NNodes", 8, |j| number(j.info.num_nodes), |_, s| number(s.nodes.len())),
    both(
        "NodeList",
        15,
        |j| text(if j.info.nodes.is_empty() { "None assigned" } else { &j.info.nodes }),
        |_, s| s.node_list(),
    ),
    step("NTasks", 8, |_, s| number(s.spec.ntasks.max(1))),
    none("OriginalSLUID", 14).newer(),
    none("OverSubscribe", 14).newer(),
    job("Partition", 10, |j| text(&j.info.effective_partition)),
    job("Planned", 10, |j| seconds(j.planned_s())).newer(),
    job("PlannedCPU", 10, |j| seconds(planned_cpu_s(j))).newer(),
    job("PlannedCPURAW", 13, |j| number(planned_cpu_s(j))).newer(),
    job("Priority", 10, |j| number(j.row.priority)),
    job("QOS", 10, |j| text(&j.spec.policy.qos)),
    none("QOSRAW", 6),
    none("QOSREQ", 10).newer(),
    job("Reason", 22, |j| text(j.run_reason())),
    none("ReqCPUFreq", 10),
    none("ReqCPUFreqGov", 13),
    none("ReqCPUFreqMax", 13),
    none("ReqCPUFreqMin", 13),
    both("ReqCPUS", 8, |j| number(requested(j).cpus), |_, s| number(s.cpus)),
    job("ReqMem", 10, |j| Value::Mib(requested(j).mem_mib)),
    both("ReqNodes", 8, |j| number(requested(j).nodes), |_, s| number(s.nodes.len())),
    none("ReqReservation", 20).newer(),
    job("ReqTRES", 10, |j| tres(&requested(j).tres, requested(j).mem_mib)),
    job("Reservation", 20, |j| text(j.reservation())),
    job("ReservationId", 8, |j| asked(j.attempt().filter(|_| has_begun(&j.row)).map_or(0, |it| it.reservation)))
        .titled("Reservat"),
    job("Reserved", 10, |j| seconds(j.planned_s())),
    job("Restarts", 8, |j| number(j.row.restarts)).newer(),
    job("ResvCPU", 10, |j| seconds(planned_cpu_s(j))),
    job("ResvCPURAW", 10, |j| number(planned_cpu_s(j))),
    none("SegmentSize", 11).newer(),
    none("SLUID", 14).newer(),
    both(
        "Start",
        19,
        |j| match j.run_start_ms() {
            0 if j.row.end_ms > 0 => text("None"),
            start_ms => time(start_ms),
        },
        |_, s| time(s.progress.start_ms),
    )
    .or("Unknown"),
    both("State", 10, Job::run_state, |_, s| text(s.state())),
    job("StdErr", 20, Job::std_err).newer(),
    job("StdIn", 20, |j| j.std_path(&j.spec.exec.std_in, "/dev/null")).newer(),
    job("StdOut", 20, Job::std_out).newer(),
    both("Submit", 19, |j| time(j.row.submit_ms), |_, s| time(s.progress.start_ms)).or("Unknown"),
    job("SubmitLine", 20, |j| text(&j.spec.submit_line)),
    both(
        "Suspended",
        10,
        |j| seconds(j.attempt().map_or(0, |it| it.suspended_until(j.now_ms) / 1000)),
        |run, s| seconds(run.suspended_ms(s) / 1000),
    ),
    job("SystemComment", 15, |j| text(&j.row.system_comment)),
    both("SystemCPU", 10, |j| Value::CpuTime(j.usage().system_us), |_, s| Value::CpuTime(s.usage.system_us)),
    job("Timelimit", 10, |j| limit(j.info.effective_time_limit_s)),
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
        |_, s| Value::CpuTime(s.usage.user_us + s.usage.system_us),
    ),
    step("TRESUsageInAve", 14, |_, s| s.measured().list(IN, Statistic::Mean)),
    step("TRESUsageInMax", 14, |_, s| s.measured().list(IN, Statistic::Max)),
    step("TRESUsageInMaxNode", 18, |_, s| s.measured().list(IN, Statistic::MaxNode)),
    step("TRESUsageInMaxTask", 18, |_, s| s.measured().list(IN, Statistic::MaxTask)),
    step("TRESUsageInMin", 14, |_, s| s.measured().list(IN, Statistic::Min)),
    step("TRESUsageInMinNode", 18, |_, s| s.measured().list(IN, Statistic::MinNode)),
    step("TRESUsageInMinTask", 18, |_, s| s.measured().list(IN, Statistic::MinTask)),
    step("TRESUsageInTot", 14, |_, s| s.measured().list(IN, Statistic::Total)),
    step("TRESUsageOutAve", 15, |_, s| s.measured().list(OUT, Statistic::Mean)),
    step("TRESUsageOutMax", 15, |_, s| s.measured().list(OUT, Statistic::Max)),
    step("TRESUsageOutMaxNode", 19, |_, s| s.measured().list(OUT, Statistic::MaxNode)),
    step("TRESUsageOutMaxTask", 19, |_, s| s.measured().list(OUT, Statistic::MaxTask)),
    step("TRESUsageOutMin", 15, |_, s| s.measured().list(OUT, Statistic::Min)),
    step("TRESUsageOutMinNode", 19, |_, s| s.measured().list(OUT, Statistic::MinNode)),
    step("TRESUsageOutMinTask", 19, |_, s| s.measured().list(OUT, Statistic::MinTask)),
    step("TRESUsageOutTot", 15, |_, s| s.measured().list(OUT, Statistic::Total)),
    job("UID", 6, |j| number(j.spec.identity.uid)),
    job("User", 9, |j| text(&j.spec.identity.user_name)),
    both("UserCPU", 10, |j| Value::CpuTime(j.usage().user_us), |_, s| Value::CpuTime(s.usage.user_us)),
    job("WCKey", 10, |j| text(&j.spec.policy.wckey)),
    none("WCKeyID", 10),
    job("WorkDir", 20, |j| text(&j.spec.exec.work_dir)),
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
