//! Carries out `RunHelpers`, one order at a time. A repeated order gets the same result, and runs nothing.

use std::sync::Arc;

use muster_proto::durable::RecordFeatures;
use muster_proto::wire::RunHelpers;
use tokio::sync::{mpsc, watch};

use crate::supervisors::Steps;

/// Returns where orders go, and where results arrive. Of the orders that wait, only the newest counts.
pub(super) fn start(steps: Arc<dyn Steps>) -> (watch::Sender<RunHelpers>, mpsc::Receiver<RecordFeatures>) {
    let (orders, waiting) = watch::channel(RunHelpers::default());
    let (results, inbox) = mpsc::channel(1);
    muster_channel::spawn(call_loop(steps, waiting, results));
    (orders, inbox)
}

async fn call_loop(
    steps: Arc<dyn Steps>,
    mut orders: watch::Receiver<RunHelpers>,
    results: mpsc::Sender<RecordFeatures>,
) {
    let mut last = RecordFeatures::default();
    while orders.changed().await.is_ok() {
        let RunHelpers { call, activate } = orders.borrow_and_update().clone();
        if call != last.call {
            last = RecordFeatures { call, ..steps.run_helpers(activate).await };
        }
        if results.send(last.clone()).await.is_err() {
            return;
        }
    }
}
