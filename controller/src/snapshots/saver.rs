//! Saves a snapshot whenever the plan says that one is due.

use std::io;
use std::sync::Arc;
use std::time::{Duration, Instant};

use futures::StreamExt;
use muster_channel::outside::{Lane, RunningCall};
use muster_fields::own::doctor::DAILY_SNAPSHOTS_SUBJECT;
use muster_proto::wire::{SnapshotFile, SnapshotList};
use muster_raft_store::{SavedSnapshot, StoreKind};
use tokio::runtime::Handle;

use super::folder::Folder;
use super::plan::{Plan, daily_snapshot_dir};
use crate::context::{ControllerContext, ReplicaContext};
use crate::services::health::{StateStatus, Witness};

/// Pause between two looks at the configuration.
const LOOK_AGAIN: Duration = Duration::from_secs(1);
/// The directory is read again after this time at the latest, and a snapshot that failed is tried again.
const RETRY_S: u64 = 300;
/// The time between two checks whether daily snapshots have to give way.
const ROOM_CHECK_S: u64 = 5;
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
    loop {
        let member = controller.until_member().await;
        controller.while_member(&member, save_regularly(&controller, &member)).await;
    }
}

async fn save_regularly(controller: &ControllerContext, member: &ReplicaContext) {
    let (mut known, mut next_s, mut room_check_s) = (None, 0, 0);
    loop {
        tokio::time::sleep(LOOK_AGAIN).await;
        // Snapshots of an outdated state would push the better ones out of the folder.
        if controller.health.state_check.status() != StateStatus::Current {
            continue;
        }
        let Some(config) = member.config() else { continue };
        let plan = Plan::of(&config.conf, controller.name(), &controller.settings.store.path());
        let now_s = (controller.platform.wall_ms)() / 1_000;
        if plan != known || now_s >= next_s {
            next_s = now_s + follow(controller, member, plan.as_ref(), now_s).await.min(RETRY_S);
            known = plan;
        } else if let Some(daily) = plan.filter(|plan| plan.daily_at_s.is_some())
            && now_s.abs_diff(room_check_s) >= ROOM_CHECK_S
        {
            room_check_s = now_s;
            give_way(controller, member, &daily).await;
        }
    }
}

/// Saves what is due, and publishes the result. Returns the seconds until the next look.
async fn follow(controller: &ControllerContext, member: &ReplicaContext, plan: Option<&Plan>, now_s: u64) -> u64 {
    let mut list = SnapshotList { scheduled: plan.is_some(), ..SnapshotList::default() };
    let (mut wait_s, mut subject) = (RETRY_S, KEY);
    if let Some(plan) = plan {
        let folder = folder(controller, member, plan);
        wait_s = keep_up(member, &folder, plan, now_s).await.unwrap_or_else(|why| {
            list.problem = format!("{}: {why}", folder.directory.display());
            if why.kind() == io::ErrorKind::TimedOut { LIST_MAX.as_secs() } else { plan.schedule.interval_s }
        });
        list.files = files_of(&folder).await.unwrap_or_default();
        if plan.daily_at_s.is_some() {
            subject = DAILY_SNAPSHOTS_SUBJECT;
        }
    }
    for name in [KEY, DAILY_SNAPSHOTS_SUBJECT] {
        let mut result = Ok(());
        if name == subject && !list.problem.is_empty() {
            tracing::error!(why = list.problem, "no scheduled snapshot was saved");
            result = Err(format!("no scheduled snapshot was saved: {}", list.problem));
        }
        controller.health.troubles.record(Witness::Controller, name, result);
    }
    controller.snapshots.send_replace(list);
    wait_s
}

fn folder(controller: &ControllerContext, member: &ReplicaContext, plan: &Plan) -> Arc<Folder> {
    Arc::new(Folder {
        directory: plan.schedule.directory.clone(),
        prefix: prefix(controller),
        cluster_id: member.local.identity.cluster_id,
        gives_way_to: plan.daily_at_s.map(|_| controller.settings.store.clone()),
    })
}

/// The folder of the daily snapshots, for a controller that may have no replica.
pub(crate) fn daily_folder(controller: &ControllerContext) -> Option<Folder> {
    let store @ StoreKind::Disk(directory) = &controller.settings.store else { return None };
    Some(Folder {
        directory: daily_snapshot_dir(directory),
        prefix: prefix(controller),
        cluster_id: *controller.auth.cluster_id.get()?,
        gives_way_to: Some(store.clone()),
    })
}

fn prefix(controller: &ControllerContext) -> String {
    format!("{}-{}-", controller.cluster(), controller.name())
}

/// Without a majority a snapshot may be the way back, and nothing fills the disk.
async fn give_way(controller: &ControllerContext, member: &ReplicaContext, plan: &Plan) {
    if controller.snapshots.borrow().files.is_empty() || member.local.leadership().leader.is_none() {
        return;
    }
    let folder = folder(controller, member, plan);
    let left = LISTS.io(folder.directory.display().to_string(), LIST_MAX, move || {
        folder.give_way()?;
        folder.list()
    });
    // The next look at the plan reports a directory that fails.
    if let Ok(files) = left.await {
        controller.snapshots.send_modify(|list| list.files = files);
    }
}

/// Saves a snapshot if one is due. Returns the seconds until the next one is.
async fn keep_up(member: &ReplicaContext, folder: &Arc<Folder>, plan: &Plan, now_s: u64) -> io::Result<u64> {
    let files = files_of(folder).await?;
    // A file from a time when the clock was ahead does not count.
    let newest = files.iter().rfind(|file| file.saved_s <= now_s);
    if let Some(due_s) = newest.map(|file| plan.next_s(file.saved_s)).filter(|due_s| *due_s > now_s) {
        return Ok(due_s - now_s);
    }
    // It would meet the same damage again, and again every few minutes.
    if let Some(why) = member.local.replica.row_damage().borrow().clone() {
        return Err(io::Error::other(format!("the state cannot be read: {why}")));
    }
    // A controller without a majority would replace its snapshots by copies of an old state.
    if member.local.replica.read_index().await.is_err() {
        return Ok(0);
    }
    let snapshot = member.local.replica.save_snapshot().await.map_err(io::Error::other)?;
    let (written, count, runtime) = (folder.clone(), plan.schedule.count, Handle::current());
    let writing = WRITES.io(folder.directory.display().to_string(), Duration::MAX, move || {
        match write(&written, snapshot, &runtime, now_s, count) {
            Err(why) if why.kind() == io::ErrorKind::StorageFull && written.make_room()? => Ok(false),
            result => result.map(|()| true),
        }
    });
    let mut writing = std::pin::pin!(writing);
    loop {
        match tokio::time::timeout(LIST_MAX, &mut writing).await {
            Ok(result) => return result.map(|is_saved| if is_saved { plan.next_s(now_s) - now_s } else { 0 }),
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
    if let Some(why) = snapshot.read_error() {
        return Err(io::Error::other(format!("the state cannot be read: {why}")));
    }
    let path = step(folder, || folder.finish(part, now_s, count))?;
    tracing::info!(path = %path.display(), index = snapshot.index, "a snapshot was saved");
    Ok(())
}

fn step<T>(folder: &Folder, work: impl FnOnce() -> T) -> T {
    let _running = RunningCall::begin(KEY, folder.directory.display().to_string(), STEP_MAX);
    work()
}
