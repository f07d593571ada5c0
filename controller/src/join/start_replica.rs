//! Opens the replica of this controller, and starts the tasks of a member.

use std::sync::Arc;
use std::time::Duration;

use muster_channel::outside::Lane;
use muster_model::cluster::Event;
use muster_proto::wire::Need;
use muster_raft_store::{Compactions, Identity, Notification, OpenError, Options, Replica, StoreKind, Transport};
use tokio::runtime::Handle;
use tokio::time::sleep;

use super::state_check::follow_state_check;
use super::superseded::end_when_superseded;
use super::trust::follow_trust;
use super::watchdog::watch_workers;
use crate::config;
use crate::context::{ControllerContext, ReplicaContext};
use crate::leader;
use crate::logging;
use crate::propose::{Clocks, Proposer, check_own_clock};
use crate::raft_peers::{PeerTransport, RaftTransport};
use crate::services::{add_one, priority};
use crate::state::LocalReplica;

static CONFIG_COPY: Lane = Lane::new("StateSaveLocation", 1).hangs_after(CONFIG_COPY_MAX);
/// A disk that takes longer to store the configuration hangs.
const CONFIG_COPY_MAX: Duration = Duration::from_secs(30);

/// Opens the replica of `identity` in the controller's store, and starts its tasks.
pub(crate) async fn start_replica(
    controller: &Arc<ControllerContext>,
    identity: Identity,
    compactions: Compactions,
) -> Result<Arc<ReplicaContext>, OpenError> {
    let member = open_replica(controller, identity, compactions).await?;
    let mut claims = member.transport.newer_generation.subscribe();
    // A peer may have answered while the replica was opened.
    if !claims.borrow().request.is_empty() {
        claims.mark_changed();
    }
    member.spawn(end_when_superseded(controller.clone(), member.local.identity.clone(), claims));
    start_tasks(controller, &member);
    Ok(member)
}

/// Opens the replica without the tasks of a member and the duties of a leader.
pub(crate) async fn open_replica(
    controller: &Arc<ControllerContext>,
    identity: Identity,
    compactions: Compactions,
) -> Result<Arc<ReplicaContext>, OpenError> {
    let transport = PeerTransport::new(
        controller.platform.clone(),
        controller.credentials.clone(),
        controller.cluster().to_owned(),
        identity.clone(),
        controller.settings.raft_runtime.clone(),
        controller.replica_address.clone(),
        controller.settings.replica_addresses.clone(),
    );
    let raft_transport: Arc<dyn Transport> = Arc::new(RaftTransport(transport.clone()));
    let replica =
        Replica::open(Options { compactions, ..options(controller) }, identity.clone(), raft_transport).await?;
    if let Some(raft) = &controller.settings.raft_runtime {
        // Only now, because the threads that apply and write the log inherit the priority of the one that starts them.
        raft.spawn(async { priority::raise_for_raft() });
    }
    let local = Arc::new(LocalReplica::new(identity, replica));
    let clocks = Clocks::new(controller.platform.clone(), transport.clone());
    let (proposer, proposing) = Proposer::start(local.clone(), clocks, controller.settings.timers.clock_jump);
    let member = Arc::new(ReplicaContext::new(local, proposer, transport));
    member.keep(proposing.abort_handle());
    Ok(member)
}

fn start_tasks(controller: &Arc<ControllerContext>, member: &Arc<ReplicaContext>) {
    member.spawn(watch_failure(controller.clone(), member.clone()));
    member.spawn(watch_events(controller.clone(), member.clone()));
    let events = member.local.replica.events();
    // After subscribing, so that no event is missed.
    member.journal.restart(member.local.applied());
    member.spawn(member.journal.clone().keep(member.local.clone(), events));
    member.spawn(member.freshness.clone().keep(member.local.clone()));
    member.spawn(ask_peer_health(controller.clone(), member.clone()));
    member.spawn(follow_state_check(controller.clone(), member.clone()));
    member.spawn(count_elections(controller.clone(), member.clone()));
    member.spawn(logging::log_audit(member.clone(), controller.boot_ms()));
    member.spawn(logging::follow_verbosity(member.clone()));
    member.spawn(leader::run(controller.clone(), member.clone()));
    member.spawn(follow_trust(controller.clone(), member.clone()));
    if let Some(raft) = &controller.settings.raft_runtime {
        let watchdog = raft.spawn(watch_workers(controller.clone(), member.clone(), Handle::current()));
        member.keep(watchdog.abort_handle());
    }
}

fn options(controller: &ControllerContext) -> Options {
    let settings = &controller.settings;
    let defaults = Options::new(settings.store.clone());
    let snapshot_every = settings.snapshot_every.unwrap_or(defaults.snapshot_every);
    Options {
        timers: settings.timers.raft.clone(),
        random_seed: settings.random_seed,
        feature_level_max: settings.feature_level(),
        runtime: settings.raft_runtime.clone(),
        snapshot_every,
        log_keep: snapshot_every * defaults.log_keep / defaults.snapshot_every,
        ..defaults
    }
}

/// After a wrong checksum the controller only closes its store.
async fn watch_failure(controller: Arc<ControllerContext>, member: Arc<ReplicaContext>) {
    let failure = member.local.replica.failed().await;
    if !failure.is_wrong_checksum {
        controller.fail(failure.why);
    }
}

async fn ask_peer_health(controller: Arc<ControllerContext>, member: Arc<ReplicaContext>) {
    loop {
        let peers = member.peers();
        let clocks = member.peer_health.refresh(&member.transport, &peers).await;
        controller.health.add(Need::Clock, check_own_clock(clocks, peers.len() + 1));
        sleep(controller.settings.timers.health_check).await;
    }
}

/// Counts changes of the leader.
async fn count_elections(controller: Arc<ControllerContext>, member: Arc<ReplicaContext>) {
    let mut changes = member.local.leadership_changes();
    let mut known = None;
    loop {
        let now = changes.borrow_and_update().clone();
        let leader = now.leader.map(|leader| (now.term, leader.replica));
        if let Some((term, replica)) = leader.filter(|_| leader != known) {
            controller.counters.add_leader((controller.platform.wall_ms)(), term, replica);
            if replica == member.local.identity.replica {
                add_one(&controller.counters.elections_won);
            } else {
                let name = member.local.read(|cluster| cluster.replicas.get(&replica).map(|row| row.name.clone()));
                tracing::info!(term, replica, leader = name, "following a new leader");
            }
            known = leader;
        }
        if changes.changed().await.is_err() {
            return;
        }
    }
}

/// Wakes requests that wait for a job, and follows cluster time, addresses and the configuration.
async fn watch_events(controller: Arc<ControllerContext>, member: Arc<ReplicaContext>) {
    let mut events = member.local.replica.events();
    member.learn_addresses();
    learn_config(&controller, &member).await;
    while let Some(notification) = events.next().await {
        member.proposer.observe(&member.local);
        if let Notification::Event(event) = &notification {
            logging::trace(&member, event);
        }
        match notification {
            Notification::Event(Event::JobChanged { sluid, .. } | Event::StepChanged { sluid, .. }) => {
                member.waiters.wake(sluid)
            }
            Notification::Event(Event::ConfigChanged { .. }) => learn_config(&controller, &member).await,
            Notification::Event(Event::ReplicasChanged) => member.learn_addresses(),
            Notification::Event(Event::NodeChanged { .. } | Event::ScheduleAgain) => {}
            Notification::Missed => {
                member.learn_addresses();
                member.waiters.wake_all();
                learn_config(&controller, &member).await;
            }
        }
    }
}

async fn learn_config(controller: &ControllerContext, member: &ReplicaContext) {
    if let Some(config) = member.config() {
        controller.limits.apply_config(&config.conf);
        controller.auth.web_tokens.reconfigured.notify_one();
        controller.own_files.new_version.notify_one();
        let (slurm_user, slurmd_user) = (&config.conf.slurm_user, &config.conf.slurmd_user);
        controller.auth.administrators.learn(&*controller.users, slurm_user, slurmd_user).await;
        if let StoreKind::Disk(directory) = controller.settings.store.clone() {
            let target = directory.display().to_string();
            let store = move || config::store(&directory, config.version, &config.files);
            if let Err(why) = CONFIG_COPY.io(target, CONFIG_COPY_MAX, store).await {
                tracing::warn!(%why, "cannot store a copy of the configuration for the next start");
            }
        }
    }
}
