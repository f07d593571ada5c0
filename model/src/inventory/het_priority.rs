//! `bf_hetjob_prio`: the place of a heterogeneous job in the queue.

use muster_dialect::conf::{Config, parameters};

/// Which tier and priority of its components a heterogeneous job waits with.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum HetPriority {
    /// `min`
    #[default]
    Lowest,
    /// `avg`
    Mean,
    /// `max`
    Highest,
}

impl HetPriority {
    pub(super) fn of(config: &Config) -> Self {
        match config.word(&parameters::BF_HET_PRIORITY) {
            _ if config.has_word(&parameters::BF_HET_IMMEDIATE) => Self::Lowest,
            Some("avg") => Self::Mean,
            Some("max") => Self::Highest,
            _ => Self::Lowest,
        }
    }

    /// The value of the whole job, from those of its components.
    pub(crate) fn join(self, first: i64, further: &[i64]) -> i64 {
        let values = further.iter().copied();
        match self {
            Self::Lowest => values.fold(first, i64::min),
            Self::Mean => values.fold(first, i64::saturating_add) / (further.len() as i64 + 1),
            Self::Highest => values.fold(first, i64::max),
        }
    }
}
