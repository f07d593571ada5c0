//! The meter of a simulated machine: a counter that starts with each boot, and wraps about once a minute.

use std::sync::Arc;
use std::time::Duration;

use muster_channel::BoxFuture;
use muster_model::energy::{MeterValue, Sample};
use muster_noded::{JournalStore, Meters, Samples};

use super::clock::now_ms;
use super::machine::Machine;
use super::site;
use crate::guarantees::NODE_WATTS;

const RANGE_UJ: u64 = 61 * NODE_WATTS * 1_000_000;

impl Meters for Machine {
    fn due(&self) -> BoxFuture<'_, ()> {
        Box::pin(tokio::time::sleep(Duration::from_secs(1)))
    }

    fn read(&self) -> BoxFuture<'_, Option<Samples>> {
        let microjoules = now_ms().saturating_sub(self.booted_ms()) * NODE_WATTS * 1_000 % RANGE_UJ;
        let value = MeterValue::Counter { microjoules, range_uj: RANGE_UJ };
        let meters = vec![Sample { meter: "package".to_owned(), gpus: None, value }];
        Box::pin(std::future::ready(Some(Samples { kinds: String::new(), meters, inlet_millidegrees: None })))
    }

    fn node_cpus(&self) -> u32 {
        site::hardware().cpus
    }

    fn store(&self) -> Arc<dyn JournalStore> {
        Arc::new(self.ledger.clone())
    }
}
