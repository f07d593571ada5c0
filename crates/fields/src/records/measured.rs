//! Fields with what the tasks of a step have used: `MaxRSS`, `AveCPU`, `TRESUsageInTot` and the like.

use muster_proto::durable::{Measure, measure::Kind};

use crate::value::{Value, made, number, seconds};

/// What a field says about all tasks.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Statistic {
    Mean,
    Total,
    Max,
    MaxNode,
    MaxTask,
    Min,
    MinNode,
    MinTask,
}

/// The resources of `TRESUsageIn…`.
pub(crate) const IN: &[(&str, Kind)] = &[
    ("cpu", Kind::CpuMs),
    ("fs/disk", Kind::ReadBytes),
    ("gres/gpumem", Kind::GpuMemoryBytes),
    ("gres/gpuutil", Kind::GpuPercent),
    ("mem", Kind::ResidentBytes),
    ("pages", Kind::Pages),
    ("vmem", Kind::VirtualBytes),
];
/// The resources of `TRESUsageOut…`.
pub(crate) const OUT: &[(&str, Kind)] = &[("fs/disk", Kind::WrittenBytes)];

/// The measures of a step, with the names of its nodes.
pub(crate) struct Measurements<'a> {
    pub(crate) measures: &'a [Measure],
    pub(crate) nodes: &'a [String],
}

impl Measurements<'_> {
    /// A field with one quantity.
    pub(crate) fn one(&self, kind: Kind, statistic: Statistic) -> Value<'static> {
        let Some(measure) = self.measures.iter().find(|measure| measure.kind() == kind) else { return Value::Absent };
        let node = |position: u32| self.nodes.get(position as usize).cloned().map_or(Value::Absent, made);
        match statistic {
            Statistic::Mean => amount(kind, measure.total / u64::from(measure.tasks.max(1))),
            Statistic::Total => amount(kind, measure.total),
            Statistic::Max => amount(kind, measure.max),
            Statistic::MaxNode => node(measure.max_node),
            Statistic::MaxTask => number(measure.max_task),
            Statistic::Min => amount(kind, measure.min),
            Statistic::MinNode => node(measure.min_node),
            Statistic::MinTask => number(measure.min_task),
        }
    }

    /// A field with a list of resources.
    pub(crate) fn list(&self, resources: &[(&str, Kind)], statistic: Statistic) -> Value<'static> {
        let item = |(name, kind): &(&str, Kind)| match self.one(*kind, statistic) {
            Value::Absent => None,
            Value::Transferred(bytes) => Some(((*name).to_owned(), Value::Bytes(bytes))),
            value => Some(((*name).to_owned(), value)),
        };
        Value::Tres(resources.iter().filter_map(item).collect())
    }
}

fn amount(kind: Kind, amount: u64) -> Value<'static> {
    match kind {
        Kind::CpuMs => seconds(amount / 1_000),
        Kind::ResidentBytes | Kind::VirtualBytes | Kind::GpuMemoryBytes => Value::Bytes(amount),
        Kind::Pages | Kind::GpuPercent => number(amount),
        Kind::ReadBytes | Kind::WrittenBytes => Value::Transferred(amount),
    }
}
