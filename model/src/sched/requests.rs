//! Many classes differ only in their user or their time limit. What a request takes of each node type is computed once.

use std::collections::BTreeMap;
use std::sync::Arc;

use prost::Message as _;

use crate::inventory::InventoryPartition;
use crate::policy::Denial;
use crate::resources::JobClass;
use crate::sched::amounts::Amounts;
use crate::sched::demand::Demand;
use crate::sched::pool::Pool;
use crate::sched::prepared::Prepared;
use crate::sched::queue::Scope;

/// Requests that the scheduler remembers. Then it begins again.
const REQUESTS_MAX: usize = 4_096;

/// By encoded request, scope and `AllowUserBoot`, with the least that it takes of a node. Valid for one inventory.
#[derive(Clone, Debug, Default)]
pub(super) struct Requests(BTreeMap<(Vec<u8>, Scope, bool), (Prepared, Amounts)>);

impl Requests {
    /// The same as [`Prepared::new`] and [`Demand::of`].
    pub(super) fn prepare(
        &mut self,
        pool: &Pool,
        class: &Arc<JobClass>,
        scope: &Scope,
        partition: &InventoryPartition,
    ) -> Result<(Prepared, Demand), Denial> {
        let may_change = pool.inventory.may_change_features(class.user, &class.user_name);
        let key = (class.request.encode_to_vec(), scope.clone(), may_change);
        let is_usual = pool.paused.positions(class.user, &pool.inventory).is_empty();
        if is_usual && let Some((known, each)) = self.0.get(&key) {
            let prepared = known.for_class(class, partition);
            let demand = Demand::taking(*each, &prepared, pool).ok_or(Denial::NodeConfig)?;
            return Ok((prepared, demand));
        }
        let prepared = Prepared::new(pool, class, scope, partition)?;
        let demand = Demand::of(&prepared, pool).ok_or(Denial::NodeConfig)?;
        // The nodes of a reservation change, and lists of nodes may be long.
        let names_nodes = !class.request.required_nodes.is_empty() || !class.request.excluded_nodes.is_empty();
        if is_usual && scope.reservation == 0 && !names_nodes {
            if self.0.len() == REQUESTS_MAX {
                self.0.clear();
            }
            self.0.insert(key, (prepared.clone(), demand.each));
        }
        Ok((prepared, demand))
    }
}
