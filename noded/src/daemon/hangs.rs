//! Logs when something outside this daemon begins to hang, and when it answers again.

use std::time::Duration;

use muster_channel::outside::{Hang, hangs};
use tracing::{info, warn};

/// Between two looks.
const PAUSE: Duration = Duration::from_secs(1);

pub(super) async fn log_loop() {
    let is_in =
        |list: &[Hang], hang: &Hang| list.iter().any(|it| it.subject == hang.subject && it.target == hang.target);
    let mut before = Vec::new();
    loop {
        tokio::time::sleep(PAUSE).await;
        let now = hangs();
        for hang in now.iter().filter(|hang| !is_in(&before, hang)) {
            warn!("{hang}; only what needs it waits");
        }
        for hang in before.iter().filter(|hang| !is_in(&now, hang)) {
            info!("{}: {} answers again after {} s", hang.subject, hang.target, hang.lasted.as_secs());
        }
        before = now;
    }
}
