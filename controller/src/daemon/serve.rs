//! The running daemon: its runtimes and its signals.

use std::sync::Arc;

use anyhow::{Context, Result, anyhow};
use muster_channel::tls::Protected;
use muster_channel::{EarlySignals, Platform};
use muster_controller::{Controller, MailProg, NameService, OwnFiles, ProcessAgents, Settings, priority, read_config};
use muster_raft_store::StoreKind;
use tokio::runtime::{Builder, Handle};
use tokio::signal::unix::{SignalKind, signal};
use tokio::sync::oneshot;

use super::auth;
use super::pid_file::PidFile;
use super::plan::Plan;
use super::start_config::is_copy;
use super::state_record::StateRecord;
use super::{own_files, tls};

/// Threads of requests and duties.
const WORKERS_MAX: usize = 8;
/// The stack of each thread that runs tasks. An unoptimised build, such as the demo's, needs most of the usual 2 MiB.
const STACK_BYTES: usize = 8 << 20;

/// Serves until a signal ends it (`Ok`), or the replica cannot continue.
pub(super) fn serve(
    plan: Plan,
    pid_file: PidFile,
    record: Option<StateRecord>,
    early: EarlySignals,
    ready: impl FnOnce(),
) -> Result<()> {
    let (raft, stop_raft) = own_thread("raft", || {}, priority::reset)?;
    let (listings, stop_listings) = own_thread("listings", lower_priority, || {})?;
    let (history, stop_history) = own_thread("history", lower_priority, || {})?;
    let (scheduler, stop_scheduler) = own_thread("scheduler", || {}, || {})?;
    let workers = std::thread::available_parallelism().map_or(2, |cores| cores.get().clamp(2, WORKERS_MAX));
    let mut builder = Builder::new_multi_thread();
    builder.thread_stack_size(STACK_BYTES);
    let runtime = builder.worker_threads(workers).thread_name("worker").enable_all().build().context("threads")?;
    let served = runtime.block_on(async {
        let protected = auth::protect(&plan, &Platform::real()).await?;
        let fallback = auth::fallback(&plan, &protected);
        let Protected { protection, credentials, tls, .. } = protected;
        let platform = Platform::real().with_tls(tls.as_ref());
        let home = tls.as_ref().and_then(|tls| tls.home().cloned());
        let mut own_files = Vec::from_iter(muster_channel::log::thing("SlurmctldLogFile"));
        own_files.extend(pid_file.thing());
        if let Some(tls) = tls {
            own_files.push(tls.thing());
            muster_channel::spawn(tls::renew_loop(tls.clone(), plan.config.controller_addresses()));
            tls.handshakes_on(Handle::current());
            muster_channel::spawn(tls.watch());
        }
        let had_store = record.as_ref().is_some_and(StateRecord::had_store);
        let controller = Controller::start(
            Settings { home, fallback, had_store, ..settings(&plan, raft, listings, history, scheduler) },
            platform,
            credentials,
            Arc::new(NameService::default()),
        )
        .await?;
        // Nothing is recorded where a disk is still to be mounted.
        if StoreKind::Disk(plan.state_dir.clone()).has_files() {
            protection.record_start(&auth::record(&plan));
            super::address::record_ports(&plan.state_dir, plan.config.slurmctld_ports, plan.replica_port);
        }
        controller.try_regularly(own_files);
        follow_signals(controller, record, &plan, early, ready).await
    });
    drop((stop_raft, stop_listings, stop_history, stop_scheduler));
    runtime.block_on(pid_file.remove());
    served
}

fn settings(plan: &Plan, raft: Handle, listings: Handle, history: Handle, scheduler: Handle) -> Settings {
    let path = plan.conf_path.clone();
    Settings {
        name: plan.name.clone(),
        client_listen: plan.listen.clone(),
        replica_listen: plan.replica_listen.clone(),
        advertise: plan.advertise.clone(),
        store: StoreKind::Disk(plan.state_dir.clone()),
        files: plan.files.clone(),
        read_files: Arc::new(move || match read_config(&path) {
            own if own.config.is_some() => Ok(own.files.into_iter().collect()),
            own => Err(own.errors().join("\n")),
        }),
        controllers: plan.controllers.clone(),
        replica_addresses: plan.replica_addresses.clone(),
        mailer: Arc::new(MailProg),
        programs: Arc::new(muster_controller::Processes),
        fence_agents: Arc::new(ProcessAgents),
        home: None,
        is_inside: muster_channel::inside_folder().is_some(),
        had_store: false,
        own_uid: nix::unistd::geteuid().as_raw(),
        timers: plan.timers.clone(),
        raft_runtime: Some(raft),
        listing_runtime: Some(listings),
        history_runtime: Some(history),
        scheduler_runtime: Some(scheduler),
        random_seed: None,
        snapshot_every: None,
        feature_level_max: None,
        try_start: Some(auth::try_start(plan)),
        fallback: None,
    }
}

/// A runtime with its own thread: for Raft, so that requests cannot delay heartbeats, and for listings and the scheduler, so that they
/// cannot delay anything else. It ends when the sender is dropped. Its helper threads for blocking calls first run `helper`.
fn own_thread(name: &str, begin: fn(), helper: fn()) -> Result<(Handle, oneshot::Sender<()>)> {
    let mut builder = Builder::new_current_thread();
    let runtime = builder.enable_all().on_thread_start(helper).build();
    let runtime = runtime.with_context(|| format!("{name}: runtime"))?;
    let handle = runtime.handle().clone();
    let (stop, stopped) = oneshot::channel::<()>();
    let run = move || {
        begin();
        // Dropping the sender is the signal.
        let _ = runtime.block_on(stopped);
    };
    let thread = std::thread::Builder::new().name(name.into()).stack_size(STACK_BYTES);
    thread.spawn(run).with_context(|| format!("{name}: thread"))?;
    Ok((handle, stop))
}

/// A thread of listings uses idle processor time, and about a tenth of it if there is none.
const LISTINGS_NICE: i32 = 10;

fn lower_priority() {
    if let Err(why) = rustix::process::nice(LISTINGS_NICE) {
        tracing::warn!(%why, "cannot lower the priority of listings");
    }
}

/// Calls `ready` when no signal can kill the process any more.
async fn follow_signals(
    mut controller: Controller,
    mut record: Option<StateRecord>,
    plan: &Plan,
    early: EarlySignals,
    ready: impl FnOnce(),
) -> Result<()> {
    let mut terminate = signal(SignalKind::terminate())?;
    let mut interrupt = signal(SignalKind::interrupt())?;
    let mut hang_up = signal(SignalKind::hangup())?;
    let mut user2 = signal(SignalKind::user_defined2())?;
    early.repeat()?;
    tracing::info!(
        name = plan.name,
        clients = controller.client_address(),
        replicas = controller.replica_address(),
        state = %plan.state_dir.display(),
        "serving"
    );
    ready();
    if !is_copy(&plan.conf_path) {
        controller.follow_own_files(OwnFiles { path: plan.conf_path.clone(), at_start: plan.own_files() });
    }
    loop {
        tokio::select! {
            why = controller.failed() => return ended(controller, why),
            () = controller.until_member(), if record.is_some() => record.take().map_or((), StateRecord::write),
            () = controller.until_shutdown() => break,
            _ = terminate.recv() => break,
            _ = interrupt.recv() => break,
            _ = user2.recv() => muster_channel::log::reopen(),
            _ = hang_up.recv() => on_hang_up(&controller, plan),
        }
    }
    tracing::info!("stopping");
    if let Some(why) = controller.stuck() {
        return ended(controller, why);
    }
    controller.stop().await;
    Ok(())
}

/// The process ends with an open store: RocksDB asserts when a file that failed is closed, and an entry that is being applied cannot be
/// interrupted.
fn ended(controller: Controller, why: String) -> Result<()> {
    std::mem::forget(controller);
    Err(anyhow!(why))
}

/// SIGHUP puts nothing in force: logrotate sends it too, whatever this host's files say at that moment.
fn on_hang_up(controller: &Controller, plan: &Plan) {
    muster_channel::log::reopen();
    if let Some(config) = controller.config() {
        tracing::info!(version = config.version, "SIGHUP: the configuration in force stays");
        muster_channel::spawn(own_files::compare(config, plan.conf_path.clone()));
    }
}
