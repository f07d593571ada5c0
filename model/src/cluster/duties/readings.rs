//! Which readings of nodes go into the log next.

use std::borrow::Cow;
use std::collections::BTreeMap;
use std::sync::Arc;

use muster_proto::durable::{NodeReading, RecordReadings};

use crate::cluster::budget::RECORDS_AT_ONCE_MAX;
use crate::cluster::tables::cluster::Cluster;
use crate::cluster::tables::node::Node;

/// Each degree by which a node's temperature has changed counts as so much waiting time.
const DEGREE_MS: u64 = 60_000;

impl Cluster {
    /// As many of the `newest` readings as fit one command; those that have waited longest come first.
    pub fn readings_due(&self, newest: &BTreeMap<u32, Arc<NodeReading>>) -> Option<RecordReadings> {
        let all = self.nodes.iter().filter_map(|node| Some((node, reading_of(node, newest)?)));
        let mut due: Vec<_> = all.filter(|(node, reading)| is_news(node, reading)).collect();
        due.sort_by_cached_key(|(node, reading)| rank(node, reading));
        let (mut readings, mut records) = (Vec::new(), 0);
        for (_, reading) in due {
            records += 1 + reading.energy.as_ref().map_or(0, |it| it.attempts.len());
            if records > RECORDS_AT_ONCE_MAX && !readings.is_empty() {
                break;
            }
            readings.push(reading.into_owned());
        }
        (!readings.is_empty()).then_some(RecordReadings { readings })
    }
}

/// The power and temperature of a node that is off or silent are not known.
fn reading_of<'a>(node: &Node, newest: &'a BTreeMap<u32, Arc<NodeReading>>) -> Option<Cow<'a, NodeReading>> {
    let (index, epoch) = (node.index(), node.row.epoch);
    if node.row.not_responding || !node.is_awake() {
        return Some(Cow::Owned(NodeReading { node: index, epoch, ..NodeReading::default() }));
    }
    newest.get(&index).filter(|it| it.epoch == epoch).map(|it| Cow::Borrowed(&**it))
}

fn is_news(node: &Node, reading: &NodeReading) -> bool {
    let known = node.row.energy();
    node.row.inlet_celsius != reading.inlet_celsius
        || reading.energy.as_ref().map_or(known.watts != 0, |it| {
            it.ledger != known.ledger || it.joules > known.ledger_joules || it.watts != known.watts
        })
}

fn rank(node: &Node, reading: &NodeReading) -> u64 {
    let degrees = node.row.inlet_celsius().abs_diff(reading.inlet_celsius());
    node.row.energy().read_ms.saturating_sub(u64::from(degrees) * DEGREE_MS)
}
