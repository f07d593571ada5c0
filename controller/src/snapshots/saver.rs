//! Saves a snapshot whenever the newest one is older than the interval.

use std::io;
use std::sync::Arc;
use std::time::{Duration, Instant};

use futures::StreamExt;
use muster_channel::outside::{Lane, RunningCall};
use muster_dialect::conf::SnapshotSchedule;
use muster_proto::wire::{SnapshotFile, SnapshotList};
use muster_raft_store::SavedSnapshot;
use tokio::runtime::Handle;

use super::folder::Folder;
use crate::context::{ControllerContext, ReplicaContext};
use crate::services::health::{StateStatus, Witness};

/// Pause between two looks at the configuration.
const LOOK_AGAIN: Duration = Duration::from_secs(1);
/// The directory is read again after this time at the latest, and a snapshot that failed is tried again.
const RETRY_S: u64 = 300;
/// After each piece there is a pause of so many times its duration, as in `muster snapshot save`.
const PAUSE_TIMES: u32 = 3;
const NICE: i32 = 10;
/// A directory that takes longer to list hangs. It is tried again after the same time.
const LIST_MAX: Duration = Duration::from_secs(10);
/// One step of the writing hangs after this time. The last one deletes old snapshots, which may be large.
const STEP_MAX: Duration = Duration::from_secs(300);

const KEY: &str = "muster_snapshot_dir";
static LISTS: Lane = Lane::new(KEY, 8);
/// Writing may take hours when all is well. So a hang is found by timing each step, and by listing the directory meanwhile.
static WRITES: Lane = Lane::new(KEY, 1).hangs_after(Duration::MAX);

/// Runs for as long as the controller does.
pub(crate) async fn run(controller: Arc<ControllerContext>) {
    let member = controller.until_member().await;
    let (mut known, mut next_s) = (None, 0);
    loop {
        tokio::time::sleep(LOOK_AGAIN).await;
        // Snapshots of an outdated state would push the better ones out of the folder.
        if controller.health.state_check.status() != StateStatus::Current {
            continue;
        }
        let Some(config) = member.config() else { continue };
        let (schedule, now_s) = (config.conf.snapshots.clone(), (controller.platform.wall_ms)() / 1_000);
        if schedule == known && now_s < next_s {
            continue;
        }
        let mut list = SnapshotList { scheduled: schedule.is_some(), ..SnapshotList::default() };
        next_s = now_s + RETRY_S;
        if let Some(schedule) = &schedule {
            let prefix = format!("{}-{}-", controller.cluster(), controller.name());
            let cluster_id = member.local.identity.cluster_id;
            let folder = Arc::new(Folder { directory: schedule.directory.clone(), prefix, cluster_id });
            let wait_s = keep_up(&member, &folder, schedule, now_s).await.unwrap_or_else(|why| {
                list.problem = format!("{}: {why}", schedule.directory.display());
                if why.kind() == io::ErrorKind::TimedOut { LIST_MAX.as_secs() } else { schedule.interval_s }
            });
            next_s = next_s.min(now_s + wait_s);
            list.files = files_of(&folder).await.unwrap_or_default();
        }
        let mut result = Ok(());
        if !list.problem.is_empty() {
            tracing::error!(why = list.problem, "no scheduled snapshot was saved");
            result = Err(format!("no scheduled snapshot was saved: {}", list.problem));
        }
        controller.health.troubles.record(Witness::Controller, KEY, result);
        controller.snapshots.send_replace(list);
        known = schedule;
    }
}

/// Saves a snapshot if one is due. Returns the seconds until the next one is.
async fn keep_up(
    member: &ReplicaContext,
    folder: &Arc<Folder>,
    schedule: &SnapshotSchedule,
    now_s: u64,
) -> io::Result<u64> {
    let files = files_of(folder).await?;
    // A file from a time when the clock was ahead does not count.
    let age_s = files.iter().rev().find_map(|file| now_s.checked_sub(file.saved_s));
    if let Some(age_s) = age_s.filter(|age_s| *age_s < schedule.interval_s) {
        return Ok(schedule.interval_s - age_s);
    }
    // A controller without a majority would replace its snapshots by copies of an old state.
    if member.local.replica.read_index().await.is_err() {
        return Ok(0);
    }
    let snapshot = member.local.replica.save_snapshot().await.map_err(io::Error::other)?;
    let (written, count, runtime) = (folder.clone(), schedule.count, Handle::current());
    let writing = WRITES.io(folder.directory.display().to_string(), Duration::MAX, move || {
        write(&written, snapshot, &runtime, now_s, count)
    });
    let mut writing = std::pin::pin!(writing);
    loop {
        match tokio::time::timeout(LIST_MAX, &mut writing).await {
            Ok(result) => return result.map(|()| schedule.interval_s),
            Err(_) => drop(files_of(folder).await),
        }
    }
}

async fn files_of(folder: &Arc<Folder>) -> io::Result<Vec<SnapshotFile>> {
    let listed = folder.clone();
    LISTS.io(folder.directory.display().to_string(), LIST_MAX, move || listed.list()).await
}

/// Blocks: it writes the file, with pauses.
fn write(folder: &Folder, mut snapshot: SavedSnapshot, runtime: &Handle, now_s: u64, count: usize) -> io::Result<()> {
    // Linux keeps the priority for each thread. If this fails, the work has the normal one.
    let _ = rustix::process::nice(NICE);
    let (mut part, mut began) = (step(folder, || folder.begin())?, Instant::now());
    while let Some(bytes) = runtime.block_on(snapshot.bytes.next()) {
        step(folder, || part.write(&bytes))?;
        std::thread::sleep(began.elapsed() * PAUSE_TIMES);
        began = Instant::now();
    }
    if snapshot.was_cut() {
        return Err(io::Error::other("the state cannot be read"));
    }
    let path = step(folder, || folder.finish(part, now_s, count))?;
    tracing::info!(path = %path.display(), index = snapshot.index, "a snapshot was saved");
    Ok(())
}

fn step<T>(folder: &Folder, work: impl FnOnce() -> T) -> T {
    let _running = RunningCall::begin(KEY, folder.directory.display().to_string(), STEP_MAX);
    work()
}
