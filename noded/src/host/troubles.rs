//! What hangs, is slow or fails on this host. Each heartbeat carries the list, and none of it drains the node.

use std::time::Duration;

use muster_channel::outside::{FindingsLog, Trials};
use muster_proto::wire::Trouble;

/// Between two looks for the log.
const LOG_PAUSE: Duration = Duration::from_secs(1);

/// The trials of what this node's configuration names.
pub static TRIALS: Trials = Trials::new();

/// Logs the beginning and the end of each trouble.
pub async fn log_troubles_loop() {
    let mut log = FindingsLog::default();
    loop {
        tokio::time::sleep(LOG_PAUSE).await;
        log.update(TRIALS.findings());
    }
}

/// The oldest comes first.
pub(crate) fn troubles() -> Vec<Trouble> {
    TRIALS.findings().into_iter().map(Trouble::from).collect()
}
