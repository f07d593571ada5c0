//! `RecordReadings`: the energy, power and inlet temperature of many nodes.

use muster_proto::durable::{NodeReading, RecordReadings};

use crate::cluster::budget::RECORDS_AT_ONCE_MAX;
use crate::cluster::command_result::{ReportResult, done};
use crate::cluster::tables::cluster::Cluster;

impl Cluster {
    pub(crate) fn record_readings(&mut self, command: &RecordReadings) -> ReportResult {
        let is_current = |it: &&NodeReading| self.nodes.get(it.node).is_some_and(|node| node.row.epoch == it.epoch);
        let readings: Vec<_> = command.readings.iter().take(RECORDS_AT_ONCE_MAX).filter(is_current).collect();
        self.count_energy(readings.iter().filter_map(|it| Some((it.node, it.energy.as_ref()?))));
        for reading in readings {
            self.set_watts(reading);
            self.set_inlet(reading.node, reading.inlet_celsius);
        }
        Ok(done())
    }

    fn set_watts(&mut self, reading: &NodeReading) {
        let now_ms = self.now_ms();
        self.edit_node_energy(reading.node, |known| {
            (known.watts, known.average_watts) =
                reading.energy.as_ref().map_or((0, 0), |it| (it.watts, it.average_watts));
            known.read_ms = now_ms;
        });
    }

    fn set_inlet(&mut self, index: u32, celsius: Option<i32>) {
        if self.nodes.get(index).is_some_and(|node| node.row.inlet_celsius != celsius) {
            self.edit_node(index, |row| row.inlet_celsius = celsius);
            self.check_heat(index);
        }
    }
}
