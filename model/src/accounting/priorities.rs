//! What accounts and QOS add to the priority of their jobs.

use std::collections::BTreeMap;
use std::sync::Arc;

use crate::accounting::{Accounting, Association, FairShares, Peaks};

/// See the module. Derived from what is stored.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct AccountPriorities {
    /// Associations and QOS, with their own priorities.
    pub accounting: Arc<Accounting>,
    /// As computed the last time.
    pub fair_shares: FairShares,
    /// `INCR_ONLY`: by association.
    pub peaks: BTreeMap<u32, Peaks>,
    /// The highest priority of an association.
    pub association_max: u32,
    /// The highest priority of a QOS.
    pub qos_max: u32,
}

impl AccountPriorities {
    pub(crate) fn new(accounting: Arc<Accounting>, fair_shares: FairShares) -> Self {
        let association_max = accounting.associations.values().map(|it| it.row.priority).max().unwrap_or(0);
        let qos_max = accounting.qos.values().map(|it| it.row.priority).max().unwrap_or(0);
        Self { accounting, fair_shares, peaks: BTreeMap::new(), association_max, qos_max }
    }

    /// Whether the priorities of associations and QOS are the same, and no account has moved. Fair share may differ.
    pub fn are_set_as(&self, other: &Self) -> bool {
        let (own, others) = (&self.accounting, &other.accounting);
        let qos =
            |it: &Accounting| it.qos.iter().map(|(name, qos)| (name.clone(), qos.row.priority)).collect::<Vec<_>>();
        let set = |it: &Accounting| {
            let set = it.associations.iter().filter(|(_, it)| it.row.priority != 0);
            set.map(|(id, it)| (*id, it.row.priority)).collect::<Vec<_>>()
        };
        let is_in_place = |(id, it): (&u32, &Arc<Association>)| {
            others.associations.get(id).is_none_or(|other| other.row.parent == it.row.parent)
        };
        Arc::ptr_eq(own, others)
            || (own.associations.iter().all(is_in_place) && qos(own) == qos(others) && set(own) == set(others))
    }
}
