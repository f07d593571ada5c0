//! Says in the log when this host's files differ from the configuration in force. It puts nothing in force.

use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use muster_channel::outside::Lane;
use muster_controller::read_config;
use muster_model::config::InForce;

use super::start_config;

/// A file system that takes longer for the configuration hangs.
const COMPARE_MAX: Duration = Duration::from_secs(30);

static OWN_FILES: Lane = Lane::new("slurm.conf", 1);

pub(super) async fn compare(config: Arc<InForce>, path: PathBuf) {
    let target = path.display().to_string();
    let compare = move || start_config::difference(&read_config(&path), &path, config.version, &config.files);
    let lines = OWN_FILES.call(target, COMPARE_MAX, compare).await;
    for line in lines.unwrap_or_else(|why| vec![why.to_string()]) {
        tracing::warn!("{line}");
    }
}
