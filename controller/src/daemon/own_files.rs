//! Says in the log when this host's files differ from the configuration in force. It puts nothing in force.

use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::{Duration, SystemTime};

use muster_channel::outside::Lane;
use muster_controller::read_config;
use muster_dialect::conf::extensions::JOB_SUBMIT;
use muster_model::config::InForce;

use super::start_config;

/// A file system that takes longer for the configuration hangs.
const COMPARE_MAX: Duration = Duration::from_secs(30);
/// Between two looks at the time of `job_submit.lua`.
const LOOK_EVERY: Duration = Duration::from_secs(2);

static OWN_FILES: Lane = Lane::new("slurm.conf", 1);
static OWN_FILTER: Lane = Lane::new("job_submit.lua", 1);

pub(super) async fn compare(config: Arc<InForce>, path: PathBuf) {
    let target = path.display().to_string();
    let compare = move || start_config::difference(&read_config(&path), &path, config.version, &config.files);
    let lines = OWN_FILES.call(target, COMPARE_MAX, compare).await;
    for line in lines.unwrap_or_else(|why| vec![why.to_string()]) {
        tracing::warn!("{line}");
    }
}

/// Slurm loads a changed `job_submit.lua` by itself, so its operators expect no further step. Never returns.
pub(super) async fn filter_loop(path: &Path, in_force: impl Fn() -> Option<Arc<InForce>>) {
    let mut seen = None;
    loop {
        if let Some(config) = in_force().filter(|config| config.conf.extension(&JOB_SUBMIT).is_some()) {
            let changed = changed_at(path.with_file_name(JOB_SUBMIT.name)).await;
            if changed.is_some() && std::mem::replace(&mut seen, changed).is_some_and(|before| Some(before) != changed)
            {
                compare(config, path.to_owned()).await;
            }
        }
        tokio::time::sleep(LOOK_EVERY).await;
    }
}

async fn changed_at(file: PathBuf) -> Option<SystemTime> {
    let target = file.display().to_string();
    // May wait: it runs in the lane.
    OWN_FILTER.call(target, COMPARE_MAX, move || std::fs::metadata(file)?.modified()).await.ok()?.ok()
}
