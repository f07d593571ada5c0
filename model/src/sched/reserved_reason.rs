//! Tells jobs that they wait because of a reservation.

use muster_dialect::state::Reason;

use crate::inventory::InventoryPartition;
use crate::policy::reserved::Stay;
use crate::resources::BitSet;
use crate::sched::pending_reason::PendingReason;
use crate::sched::pool::Pool;
use crate::sched::prepared::Prepared;
use crate::sched::shape::Shape;

/// Slurm's texts.
const RESERVED: &str = "ReqNodeNotAvail, May be reserved for other job";
const MAINTENANCE: &str = "ReqNodeNotAvail, Reserved for maintenance";

/// The reason if reservations keep so many nodes from the job that the others could not run it even if they were idle.
pub(super) fn reserved_reason(
    pool: &Pool,
    prepared: &Prepared,
    partition: &InventoryPartition,
    now_ms: u64,
) -> Option<PendingReason> {
    let own = pool.reservations.by_id(prepared.scope.reservation).map(|it| &**it);
    let stay = Stay::new(own, now_ms, prepared.time_limit_s);
    let (mut kept, mut is_maintenance) = (BitSet::default(), false);
    for other in pool.reservations.iter().filter(|other| other.keeps_out(own) && stay.meets(other)) {
        let whole = other.row.nodes.iter().filter(|part| part.cores == 0);
        for position in whole.filter_map(|part| pool.inventory.position_of(part.node)) {
            kept.insert(position);
            is_maintenance |= other.has(muster_proto::durable::ReservationFlag::Maint);
        }
    }
    if kept.is_empty() {
        return None;
    }
    let open: Vec<u32> = partition.positions.iter().copied().filter(|position| !kept.contains(*position)).collect();
    let names_kept = prepared.names_its_nodes() && prepared.nodes(pool, &[]).any(|position| kept.contains(position));
    if !names_kept && Shape::of(pool, prepared, &open).is_some() {
        return None;
    }
    let detail = if is_maintenance { MAINTENANCE } else { RESERVED }.to_owned();
    Some(PendingReason { detail, ..PendingReason::of(Reason::ReqNodeNotAvail) })
}
