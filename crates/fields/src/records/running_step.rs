//! sstat's lines: what a running step has used so far.

use muster_dialect::format::{Column, Width};
use muster_proto::durable::{Energy, Measure, measure::Kind};

use super::energy::{basis, joules, with_energy};
use super::measured::{IN, Measurements, OUT, Statistic};
use crate::field::{Field, Record, by_name};
use crate::value::{Value, made, number, text, tres};

/// A step on all of its nodes, or on one.
#[derive(Clone, Default)]
pub struct RunningStep {
    /// `12.0`.
    pub id: String,
    /// All nodes of the step, in its order.
    pub nodes: std::sync::Arc<[String]>,
    pub tres: String,
    pub mem_mib: u64,
    /// Host list of the nodes that the rest is about.
    pub node_list: String,
    pub tasks: u32,
    pub pids: Vec<u32>,
    pub measures: Vec<Measure>,
    pub energy: Option<Energy>,
}

type Getter = fn(&RunningStep) -> Value<'_>;

impl Record for RunningStep {
    /// With the width of the column.
    type Take = (Getter, usize);

    fn value(&self, (get, _): Self::Take) -> Value<'_> {
        get(self)
    }
}

impl RunningStep {
    fn measured(&self) -> Measurements<'_> {
        Measurements { measures: &self.measures, nodes: &self.nodes }
    }
}

/// The column for a name in `--format`, which may be abbreviated.
pub fn running_step_columns(name: &str) -> Vec<Column<&'static Field<RunningStep>>> {
    let begins = |field: &&Field<RunningStep>| field.name.to_lowercase().starts_with(&name.to_lowercase());
    let column = |field: &'static Field<RunningStep>| {
        let (width, right) = (Width::Fixed(field.take.1), field.name != "JobID");
        Column { field, width, right, suffix: " ".to_owned(), marks_cut: true }
    };
    by_name(RUNNING_STEPS, name)
        .or_else(|| RUNNING_STEPS.iter().chain(OWN).find(begins))
        .map(column)
        .into_iter()
        .collect()
}

const fn field(name: &'static str, width: usize, get: Getter) -> Field<RunningStep> {
    Field::new(None, name, name, (get, width)).or("")
}

/// Slurm does not have them, so `--helpformat` does not list them.
const OWN: &[Field<RunningStep>] = &[field("EnergyBasis", 11, |s| basis(s.energy))];

/// Frequencies are not measured.
pub const RUNNING_STEPS: &[Field<RunningStep>] = &[
    field("AllocTRES", 10, |s| tres(&s.tres, s.mem_mib)),
    field("AveCPU", 10, |s| s.measured().one(Kind::CpuMs, Statistic::Mean)),
    field("AveCPUFreq", 10, |_| Value::Absent),
    field("AveDiskRead", 12, |s| s.measured().one(Kind::ReadBytes, Statistic::Mean)),
    field("AveDiskWrite", 12, |s| s.measured().one(Kind::WrittenBytes, Statistic::Mean)),
    field("AvePages", 10, |s| s.measured().one(Kind::Pages, Statistic::Mean)),
    field("AveRSS", 10, |s| s.measured().one(Kind::ResidentBytes, Statistic::Mean)),
    field("AveVMSize", 10, |s| s.measured().one(Kind::VirtualBytes, Statistic::Mean)),
    field("ConsumedEnergy", 14, |s| Value::Joules(joules(s.energy))),
    field("ConsumedEnergyRaw", 17, |s| number(joules(s.energy))),
    field("JobID", 12, |s| text(&s.id)),
    field("MaxDiskRead", 12, |s| s.measured().one(Kind::ReadBytes, Statistic::Max)),
    field("MaxDiskReadNode", 15, |s| s.measured().one(Kind::ReadBytes, Statistic::MaxNode)),
    field("MaxDiskReadTask", 15, |s| s.measured().one(Kind::ReadBytes, Statistic::MaxTask)),
    field("MaxDiskWrite", 12, |s| s.measured().one(Kind::WrittenBytes, Statistic::Max)),
    field("MaxDiskWriteNode", 16, |s| s.measured().one(Kind::WrittenBytes, Statistic::MaxNode)),
    field("MaxDiskWriteTask", 16, |s| s.measured().one(Kind::WrittenBytes, Statistic::MaxTask)),
    field("MaxPages", 8, |s| s.measured().one(Kind::Pages, Statistic::Max)),
    field("MaxPagesNode", 12, |s| s.measured().one(Kind::Pages, Statistic::MaxNode)),
    field("MaxPagesTask", 14, |s| s.measured().one(Kind::Pages, Statistic::MaxTask)),
    field("MaxRSS", 10, |s| s.measured().one(Kind::ResidentBytes, Statistic::Max)),
    field("MaxRSSNode", 10, |s| s.measured().one(Kind::ResidentBytes, Statistic::MaxNode)),
    field("MaxRSSTask", 10, |s| s.measured().one(Kind::ResidentBytes, Statistic::MaxTask)),
    field("MaxVMSize", 10, |s| s.measured().one(Kind::VirtualBytes, Statistic::Max)),
    field("MaxVMSizeNode", 14, |s| s.measured().one(Kind::VirtualBytes, Statistic::MaxNode)),
    field("MaxVMSizeTask", 14, |s| s.measured().one(Kind::VirtualBytes, Statistic::MaxTask)),
    field("MinCPU", 10, |s| s.measured().one(Kind::CpuMs, Statistic::Min)),
    field("MinCPUNode", 10, |s| s.measured().one(Kind::CpuMs, Statistic::MinNode)),
    field("MinCPUTask", 10, |s| s.measured().one(Kind::CpuMs, Statistic::MinTask)),
    field("Nodelist", 20, |s| text(&s.node_list)),
    field("NTasks", 8, |s| number(s.tasks)),
    field("Pids", 20, |s| made(s.pids.iter().map(u32::to_string).collect::<Vec<_>>().join(","))),
    field("ReqCPUFreq", 10, |_| text("Unknown")),
    field("ReqCPUFreqMin", 13, |_| text("Unknown")),
    field("ReqCPUFreqMax", 13, |_| text("Unknown")),
    field("ReqCPUFreqGov", 13, |_| text("Unknown")),
    field("SLUID", 14, |_| Value::Absent),
    field("TRESUsageInAve", 14, |s| s.measured().list(IN, Statistic::Mean)),
    field("TRESUsageInMax", 14, |s| s.measured().list(IN, Statistic::Max)),
    field("TRESUsageInMaxNode", 18, |s| s.measured().list(IN, Statistic::MaxNode)),
    field("TRESUsageInMaxTask", 18, |s| s.measured().list(IN, Statistic::MaxTask)),
    field("TRESUsageInMin", 14, |s| s.measured().list(IN, Statistic::Min)),
    field("TRESUsageInMinNode", 18, |s| s.measured().list(IN, Statistic::MinNode)),
    field("TRESUsageInMinTask", 18, |s| s.measured().list(IN, Statistic::MinTask)),
    field("TRESUsageInTot", 14, |s| with_energy(s.measured().list(IN, Statistic::Total), s.energy)),
    field("TRESUsageOutAve", 15, |s| s.measured().list(OUT, Statistic::Mean)),
    field("TRESUsageOutMax", 15, |s| s.measured().list(OUT, Statistic::Max)),
    field("TRESUsageOutMaxNode", 19, |s| s.measured().list(OUT, Statistic::MaxNode)),
    field("TRESUsageOutMaxTask", 19, |s| s.measured().list(OUT, Statistic::MaxTask)),
    field("TRESUsageOutMin", 15, |s| s.measured().list(OUT, Statistic::Min)),
    field("TRESUsageOutMinNode", 19, |s| s.measured().list(OUT, Statistic::MinNode)),
    field("TRESUsageOutMinTask", 19, |s| s.measured().list(OUT, Statistic::MinTask)),
    field("TRESUsageOutTot", 15, |s| s.measured().list(OUT, Statistic::Total)),
];
