//! Adds up energy over the nodes of a job or step.

use crate::durable::{Attempt, AttemptNode, Energy, NodeEnergy, NodePhase, NodeRow};

impl Energy {
    /// The sum of the parts that are known; `None`: none is.
    pub fn sum(parts: impl IntoIterator<Item = Option<Self>>) -> Option<Self> {
        parts.into_iter().flatten().reduce(|sum, part| Self {
            joules: sum.joules.saturating_add(part.joules),
            is_estimate: sum.is_estimate || part.is_estimate,
        })
    }

    /// Marks it as an estimate if `lacks_a_part`.
    #[must_use]
    pub fn lacking(self, lacks_a_part: bool) -> Self {
        Self { is_estimate: self.is_estimate || lacks_a_part, ..self }
    }
}

impl Attempt {
    /// What its nodes have reported so far.
    pub fn energy(&self) -> Option<Energy> {
        Some(Energy::sum(self.nodes.iter().map(|part| part.energy))?.lacking(self.lacks_energy()))
    }

    /// Whether a node has reported no energy, or has failed before its last report.
    pub fn lacks_energy(&self) -> bool {
        let has_failed = |part: &AttemptNode| matches!(part.phase(), NodePhase::Lost | NodePhase::ProvenDead);
        self.nodes.iter().any(|part| part.energy.is_none() || has_failed(part))
    }
}

impl NodeRow {
    /// All 0 if nothing was measured.
    pub fn energy(&self) -> NodeEnergy {
        self.energy.as_deref().copied().unwrap_or_default()
    }
}
