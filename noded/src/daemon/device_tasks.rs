//! The daemon's tasks for its devices: the search for those that appear late, and the probes and the watch of GPUs.

use std::sync::Arc;
use std::time::Duration;

use muster_channel::outside::Lane;
use muster_noded::devices::{DeviceSearch, GpuProbe, problem_probe};
use muster_noded::host::TRIALS;
use muster_noded::meters::MeterSettings;
use muster_noded::supervisors::Supervisors;
use muster_noded::{ConfigFollower, change_config};
use tokio::sync::watch;
use tokio::time::sleep;

use super::follower::Follower;

/// The time between two searches for missing devices, and between two checks whether a probe is due.
const POLL_INTERVAL: Duration = Duration::from_secs(1);

static SEARCHES: Lane = Lane::new("gres.conf", 1).hangs_after(Duration::from_secs(30));

/// Starts the tasks as soon as this node has devices, or should have some.
pub(super) async fn start(follower: &Arc<Follower>, supervisors: &Supervisors) {
    let has_any = follower.search.borrow().has_any();
    let (follower, supervisors) = (follower.clone(), supervisors.clone());
    let starting = async move {
        let mut search = follower.search.subscribe();
        drop(search.wait_for(DeviceSearch::has_any).await);
        muster_channel::spawn(probe_loop(supervisors.clone(), follower.meters.subscribe()));
        muster_channel::spawn(search_loop(follower));
        supervisors.start_gpu_watch().await;
    };
    if has_any {
        starting.await;
    } else {
        muster_channel::spawn(starting);
    }
}

async fn search_loop(follower: Arc<Follower>) {
    let problem = watch::Sender::new(None);
    TRIALS.add_permanent([problem_probe("AutoDetect", problem.subscribe())]);
    loop {
        problem.send_replace(follower.search.borrow().problem());
        sleep(POLL_INTERVAL).await;
        if follower.search.borrow().is_over() {
            continue;
        }
        let (mut search, has_jobs) = (follower.search.borrow().clone(), follower.has_jobs());
        let searched = SEARCHES.call("a device", Duration::MAX, move || {
            search.search_again(has_jobs);
            search
        });
        let Ok(search) = searched.await else { continue };
        let follower = follower.clone();
        // This takes its turn among the changes of the configuration, which may have begun another search.
        change_config(follower.source(), move || {
            if search.is_same(&follower.search.borrow()) {
                // May wait: `change_config` runs it in its lane.
                follower.set_search(search);
            }
            None
        })
        .await;
    }
}

async fn probe_loop(supervisors: Supervisors, meters: watch::Receiver<MeterSettings>) {
    let mut probe = GpuProbe::default();
    TRIALS.add_permanent([probe.probe()]);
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
