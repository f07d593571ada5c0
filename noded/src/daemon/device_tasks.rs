//! The daemon's tasks for its devices: the search for those that appear late, and the probes and the watch of GPUs.

use std::sync::Arc;
use std::time::Duration;

use muster_channel::outside::Lane;
use muster_noded::devices::{DeviceSearch, GpuProbe, lines_of, problem_probe};
use muster_noded::host::TRIALS;
use muster_noded::meters::MeterSettings;
use muster_noded::supervisors::Supervisors;
use muster_noded::{ConfigFollower, change_config};
use tokio::sync::watch;
use tokio::time::sleep;

use super::configuration::Configuration;
use super::follower::Follower;

/// The time between two searches for missing devices, and between two checks whether a probe is due.
const POLL_INTERVAL: Duration = Duration::from_secs(1);

static SEARCHES: Lane = Lane::new("gres.conf", 1).hangs_after(Duration::from_secs(30));

/// Starts the tasks, if this node has a device or a line in gres.conf.
pub(super) async fn start(
    configuration: &Configuration,
    search: DeviceSearch,
    follower: &Arc<Follower>,
    supervisors: &Supervisors,
) {
    let has_devices = configuration.hardware.borrow().gres.iter().any(|found| !found.devices.is_empty());
    if !has_devices && lines_of(&configuration.config, &configuration.node.name).is_empty() {
        return;
    }
    muster_channel::spawn(search_loop(search, follower.clone()));
    muster_channel::spawn(probe_loop(supervisors.clone(), follower.meters.subscribe()));
    supervisors.start_gpu_watch().await;
}

async fn search_loop(mut search: DeviceSearch, follower: Arc<Follower>) {
    let problem = watch::Sender::new(search.problem());
    TRIALS.add_permanent([problem_probe("AutoDetect", problem.subscribe())]);
    while !search.is_complete() {
        sleep(POLL_INTERVAL).await;
        let mut next = search.clone();
        let searched = SEARCHES.call("a device", Duration::MAX, move || (next.search_again(), next)).await;
        let Ok((found, next)) = searched else { continue };
        search = next;
        problem.send_replace(search.problem());
        if let Some(devices) = found {
            let follower = follower.clone();
            // This takes its turn among the changes of the configuration, which copy the devices.
            change_config(follower.source(), move || {
                follower.set_devices(devices);
                None
            })
            .await;
        }
    }
}

async fn probe_loop(supervisors: Supervisors, meters: watch::Receiver<MeterSettings>) {
    let mut probe = GpuProbe::default();
    TRIALS.add_permanent(probe.probes());
    loop {
        sleep(POLL_INTERVAL).await;
        let is_measured = supervisors.samples_gpus() || meters.borrow().measures_gpus();
        if is_measured && !supervisors.is_out_of_service() {
            probe.update(supervisors.gpus()).await;
        } else {
            probe.clear();
        }
    }
}
