//! From a step's record of sacct to a `StepRecord`.

use muster_dialect::hostlist;
use muster_dialect::step::StepId;
use muster_proto::durable::{EndCause, Measure, StepProgress, StepRecord, StepSpec, StepState, Usage, measure::Kind};
use nix::sys::signal::Signal;

use super::fields::{cut, items, microseconds, wait_status};
use super::records::{Field, Record};
use super::run::{resources, time_s};
use super::summary::Summary;

/// Total, then the highest and the lowest value, each with its node and its task.
const IN: [Field; 7] = [
    Field::TRESUsageInTot,
    Field::TRESUsageInMax,
    Field::TRESUsageInMaxNode,
    Field::TRESUsageInMaxTask,
    Field::TRESUsageInMin,
    Field::TRESUsageInMinNode,
    Field::TRESUsageInMinTask,
];
const OUT: [Field; 4] =
    [Field::TRESUsageOutTot, Field::TRESUsageOutMax, Field::TRESUsageOutMaxNode, Field::TRESUsageOutMaxTask];
const MEASURES: [(Kind, &str, &[Field]); 6] = [
    (Kind::CpuMs, "cpu", &IN),
    (Kind::ResidentBytes, "mem", &IN),
    (Kind::VirtualBytes, "vmem", &IN),
    (Kind::Pages, "pages", &IN),
    (Kind::ReadBytes, "fs/disk", &IN),
    (Kind::WrittenBytes, "fs/disk", &OUT),
];

/// `id`: what follows the dot. `None`: it is no id of a step, as that of a component of a heterogeneous step.
/// A step that has no end gets that of its job.
pub(super) fn step(record: &Record, id: &str, job_end_s: u64, summary: &mut Summary) -> Option<StepRecord> {
    let (step_id, ntasks) = (StepId::parse(id).ok()?.0, record.number(Field::NTasks));
    let resources = resources(record, summary);
    let nodes = hostlist::parse(&resources.nodes).unwrap_or_default();
    let usage = Usage {
        user_us: microseconds(record.get(Field::UserCPU)),
        system_us: microseconds(record.get(Field::SystemCPU)),
        measures: MEASURES.iter().filter_map(|of| measure(record, of, ntasks, &nodes)).collect(),
        ..Usage::default()
    };
    let cause = match record.get(Field::State).split(' ').next() {
        Some("OUT_OF_MEMORY") => EndCause::OutOfMemory,
        Some("NODE_FAIL") => EndCause::NodeFail,
        Some("TIMEOUT") => EndCause::Timeout,
        _ => EndCause::Exited,
    };
    let progress = StepProgress {
        state: StepState::Ended.into(),
        start_ms: time_s(record, Field::Start) * 1_000,
        end_ms: Some(time_s(record, Field::End)).filter(|end_s| *end_s != 0).unwrap_or(job_end_s) * 1_000,
        cause: cause.into(),
        wait_status: status(record, summary),
        usage,
        suspended_at_end_ms: Some(microseconds(record.get(Field::Suspended)) / 1_000),
        imported: Some(Box::new(resources)),
        ..StepProgress::default()
    };
    let (name, distribution) = (cut(record.get(Field::JobName)), cut(record.get(Field::Layout)));
    let spec = StepSpec { step_id, name, ntasks, distribution, ..StepSpec::default() };
    Some(StepRecord { spec: Some(spec), progress: Some(progress), ..StepRecord::default() })
}

/// Muster shows a step as CANCELLED only if a signal has ended it.
fn status(record: &Record, summary: &mut Summary) -> u32 {
    let code = record.get(Field::ExitCode);
    if code.is_empty() && record.get(Field::State).starts_with("CANCELLED") {
        summary.leave_out("the empty exit code of cancelled steps, which get 0:9", record.get(Field::JobID));
        return Signal::SIGKILL as u32;
    }
    wait_status(code)
}

/// `None`: Slurm did not measure it.
fn measure(record: &Record, of: &(Kind, &str, &[Field]), tasks: u32, nodes: &[String]) -> Option<Measure> {
    let (kind, name, fields) = *of;
    let text = |at: usize| Some(items(record.get(*fields.get(at)?)).find(|(found, _)| *found == name)?.1);
    let amount = |at: usize| match kind {
        Kind::CpuMs => text(at).map(|time| microseconds(time) / 1_000),
        _ => text(at)?.parse().ok(),
    };
    let node = |at: usize| text(at).and_then(|name| nodes.iter().position(|node| node == name)).unwrap_or(0) as u32;
    let task = |at: usize| text(at).and_then(|task| task.parse().ok()).unwrap_or(0);
    Some(Measure {
        kind: kind.into(),
        tasks,
        total: amount(0)?,
        max: amount(1)?,
        max_node: node(2),
        max_task: task(3),
        min: amount(4).unwrap_or(0),
        min_node: node(5),
        min_task: task(6),
    })
}
