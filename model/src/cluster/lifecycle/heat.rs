//! A node whose inlet is too hot gets no new job until it has cooled. This is independent of a drain, so that neither
//! ends the other.

use crate::cluster::tables::changes::Event;
use crate::cluster::tables::cluster::Cluster;

/// A node has cooled when it is so many degrees below its limit.
const COOLED_BY_CELSIUS: i64 = 2;

impl Cluster {
    /// Call it when the node's temperature or its limit has changed. Without a reading the node stays as it is.
    pub(crate) fn check_heat(&mut self, index: u32) {
        let Some(row) = self.nodes.get(index).map(|node| &node.row) else { return };
        let was_hot = row.too_hot_ms != 0;
        let too_hot = match (self.max_inlet_celsius(index), row.inlet_celsius.map(i64::from)) {
            (None, _) => false,
            (Some(_), None) => was_hot,
            (Some(max), Some(inlet)) => inlet > if was_hot { max - COOLED_BY_CELSIUS } else { max },
        };
        if too_hot != was_hot {
            let since_ms = if too_hot { self.now_ms() } else { 0 };
            self.edit_node(index, |row| row.too_hot_ms = since_ms);
            self.events.push(Event::ScheduleAgain);
        }
    }

    /// `State=RESUME`, for example after the sensor has failed. A node above its limit stays too hot.
    pub(crate) fn forget_heat(&mut self, index: u32) {
        if self.nodes.get(index).is_some_and(|node| node.row.too_hot_ms != 0) {
            self.edit_node(index, |row| row.too_hot_ms = 0);
            self.check_heat(index);
        }
    }

    fn max_inlet_celsius(&self, index: u32) -> Option<i64> {
        let inventory = (self.power_rules.len() != 0).then(|| self.borrow_inventory())?;
        inventory.power.nodes.get(inventory.position_of(index)? as usize)?.max_inlet_celsius.map(i64::from)
    }
}
