//! Tells the leader that this command lives, if the site has an `InactiveLimit`.
//!
//! Keepalives have their own thread and connection, because the main thread of `srun` blocks on a full output pipe.

use std::time::Duration;

use muster_proto::wire::{WaitJob, request, wait_job};

use crate::connect::{Client, Reporter, Site};

/// Keepalives within one `InactiveLimit`.
const PER_LIMIT: u32 = 10;
/// The leader waits for several keepalives. Together they must outlast a lost connection.
const INTERVAL_MIN: Duration = Duration::from_secs(5);
/// A new leader watches a command from its first keepalive on, so that should come soon.
const INTERVAL_MAX: Duration = Duration::from_secs(60);

/// Sends keepalives until the command exits. A failure to start does no harm: without a first one, the job is not watched.
pub(super) fn start(site: &Site, sluid: u64, reporter: Reporter) {
    let Some(limit) = site.config.inactive_limit() else { return };
    // A token can expire while the command is healthy.
    if site.web_token().is_some() {
        return;
    }
    let Ok(reach) = site.reach(reporter) else { return };
    let client = reach.client.without_giving_up();
    let interval = (limit / PER_LIMIT).clamp(INTERVAL_MIN, INTERVAL_MAX);
    let _detached = std::thread::Builder::new().spawn(move || {
        if let Ok(runtime) = tokio::runtime::Builder::new_current_thread().enable_all().build() {
            runtime.block_on(send_loop(&client, sluid, interval));
        }
    });
}

async fn send_loop(client: &Client, sluid: u64, interval: Duration) {
    let patience_ms = u32::try_from(interval.as_millis()).unwrap_or(u32::MAX);
    let keepalive = WaitJob { sluid, until: wait_job::Until::Keepalive.into(), patience_ms, ..WaitJob::default() };
    loop {
        let _answer = client.call(request::Body::WaitJob(keepalive)).await;
        tokio::time::sleep(interval).await;
    }
}
