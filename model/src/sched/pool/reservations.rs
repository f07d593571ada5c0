//! What the reservations leave of each node.

use std::sync::Arc;

use super::{Pool, PoolNode, expected};
use crate::policy::reservation::{Reservation, Reservations};
use crate::resources::BitSet;
use crate::sched::reserved::{ReservedNode, next_change};
use crate::sched::timeline::{Time, Timeline};

impl Pool {
    /// Replaces the reservations.
    pub(in crate::sched) fn put_reservations(&mut self, all: Arc<Reservations>) {
        let positions = |it: &Arc<Reservation>| {
            it.row.nodes.iter().filter_map(|part| self.inventory.position_of(part.node)).collect::<Vec<_>>()
        };
        let touched: BitSet = all.changed_since(&self.reservations).flat_map(positions).collect();
        touched.iter().for_each(|position| self.nodes[position as usize].reservations.clear());
        self.reserved = BitSet::default();
        for reservation in all.iter() {
            for position in positions(reservation) {
                self.reserved.insert(position);
                if touched.contains(position) {
                    self.nodes[position as usize].reservations.push(reservation.clone());
                }
            }
        }
        self.licenses.reservations = all.clone();
        self.reservations = all;
        touched.iter().for_each(|position| self.update(position));
    }

    /// Sets what is free for the jobs of each reservation, and for others. Returns when that changes next.
    pub(super) fn divide(&self, position: u32, node: &mut PoolNode, free: &Timeline) -> Option<Time> {
        let (index, total, now) = (self.inventory.node(position).index, self.total(position), self.now);
        let now_ms = u64::from(now) * 1_000;
        let used = node.parts.iter().filter(|part| part.job.reservation != 0);
        let used = used.map(|part| (part.job.reservation, expected(part.job.end(), now), part.taken)).collect();
        let (here, counted) = (&node.reservations, &self.counted);
        let reserved = ReservedNode { index, total, reservations: here, free, used, counted, now, now_ms };
        let line = |own| if node.usable { reserved.line(own) } else { Timeline::default() };
        node.common.set(line(None), true);
        node.reserved.retain(|id, _| here.iter().any(|it| it.row.id == *id));
        for reservation in here {
            let line = line(Some(reservation));
            node.reserved.entry(reservation.row.id).or_default().set(line, true);
        }
        next_change(here.iter(), now, true)
    }
}
