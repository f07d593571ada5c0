//! Fields with the energy of a job or step.

use muster_proto::durable::{Attempt, Energy};

use super::history::{Run, RunStep};
use super::job::{Job, has_begun};
use crate::value::{Value, number, text};

impl Job {
    pub(crate) fn energy(&self) -> Option<Energy> {
        self.attempt().filter(|_| has_begun(&self.row))?.energy()
    }
}

impl Run {
    /// What the job lacks may be missing in the step too.
    pub(crate) fn energy(&self, step: &RunStep) -> Option<Energy> {
        Some(
            step.usage().energy?.lacking(step.nodes.len() > 1 && self.job.attempt().is_some_and(Attempt::lacks_energy)),
        )
    }
}

/// As in Slurm, 0 if nothing was measured.
pub(super) fn joules(energy: Option<Energy>) -> u64 {
    energy.unwrap_or_default().joules
}

/// `EnergyBasis`, which Slurm does not have.
pub(super) fn basis(energy: Option<Energy>) -> Value<'static> {
    energy.map_or(Value::Absent, |it| text(if it.is_estimate { "estimated" } else { "measured" }))
}

/// Adds `energy=` to a list of resources that is sorted by name.
pub(super) fn with_energy(mut list: Value<'static>, energy: Option<Energy>) -> Value<'static> {
    if let (Value::Tres(items), Some(energy)) = (&mut list, energy) {
        let at = items.partition_point(|(name, _)| name.as_str() < "energy");
        items.insert(at, ("energy".to_owned(), number(energy.joules)));
    }
    list
}
