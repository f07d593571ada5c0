//! What accounts and QOS add to the priority of their jobs.

use std::collections::BTreeMap;
use std::sync::Arc;

use crate::accounting::{Accounting, FairShares, Peaks};

/// See the module. Derived from what is stored.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct AccountPriorities {
    /// Associations and QOS, with their own priorities.
    pub accounting: Arc<Accounting>,
    /// As computed the last time.
    pub fair_shares: Arc<FairShares>,
    /// `INCR_ONLY`: by association.
    pub peaks: BTreeMap<u32, Peaks>,
    /// The highest priority of an association.
    pub association_max: u32,
    /// The highest priority of a QOS.
    pub qos_max: u32,
}

impl AccountPriorities {
    pub(crate) fn new(accounting: Arc<Accounting>, fair_shares: Arc<FairShares>) -> Self {
        let association_max = accounting.association_priority_max();
        let qos_max = accounting.qos.values().map(|it| it.row.priority).max().unwrap_or(0);
        Self { accounting, fair_shares, peaks: BTreeMap::new(), association_max, qos_max }
    }
}
