//! Starts the daemon, reacts to signals, and ends it.

use std::fs::{self, OpenOptions};
use std::io::Write;
use std::path::Path;
use std::process::ExitCode;
use std::sync::Arc;
use std::time::Duration;

use anyhow::{Context, Result, bail};
use muster_channel::outside::Lane;
use muster_channel::tls::Protected;
use muster_channel::{EarlySignals, Platform, sd_notify};
use muster_model::agent::{AgentOptions, Record};
use muster_noded::containment::protect_daemon;
use muster_noded::devices::DeviceSearch;
use muster_noded::host::count_as_sockets;
use muster_noded::journal::FileJournal;
use muster_noded::meters::HostMeters;
use muster_noded::spool::Spool;
use muster_noded::supervisors::{Supervisors, reap_inherited};
use muster_noded::{ConfigFollower, JournalStore, NodePlugins, Noded, Steps, change_config};
use muster_proto::durable::Hardware;
use nix::unistd::{ForkResult, chdir, fork, setsid};
use prost::Message;
use tokio::signal::unix::{SignalKind, signal};
use tokio::sync::{Notify, mpsc};
use tracing::{error, info, warn};

use super::configuration::{Configuration, config_store, slurm_conf};
use super::flags::{Command, Flags, version};
use super::follower::{Follower, OwnFiles, Progress};
use super::restart::{Invocation, is_restarted};
use super::{device_tasks, hardware_line, joined, late_host, log, protection, slurm_steps, trials};

/// A daemon without a journal could not remember what it did.
const JOURNAL_FAILED: &str =
    "the journal cannot be written, so this daemon ends; steps continue, and are found when it starts again";

/// A thread for blocking calls ends after so much time without work.
const THREAD_IDLE: Duration = Duration::from_secs(300);

/// How long the end of the daemon waits for a call that may hang.
const END_WAIT_MAX: Duration = Duration::from_secs(2);

static PID_FILE: Lane = Lane::new("SlurmdPidFile", 1);

/// Why the daemon has stopped.
enum Stop {
    Signal,
    /// `muster upgrade nodes`.
    Restart,
}

/// Does what the command line says.
pub(crate) fn main() -> ExitCode {
    // The plugins of hwloc find devices, which is not needed here, and leave megabytes of libraries in memory.
    // SAFETY: no thread was started yet.
    unsafe { std::env::set_var("HWLOC_PLUGINS_PATH", "") };
    super::restart::keep_name();
    // May wait: there is no session yet.
    let flags = match Flags::parse(lexopt::Parser::from_env()) {
        Ok(Command::Run(flags)) => flags,
        Ok(Command::Print(text)) => {
            println!("{text}");
            return ExitCode::SUCCESS;
        }
        Err(e) => {
            eprintln!("muster-noded: error: {e}");
            eprintln!("Try \"muster-noded --help\" for more information");
            return ExitCode::FAILURE;
        }
    };
    if flags.print_hardware {
        // May wait: this is printed in place of running the daemon.
        println!("{}", hardware_line::print(&flags));
        return ExitCode::SUCCESS;
    }
    // May wait: there is no session yet.
    match run(&flags) {
        Ok(()) => ExitCode::SUCCESS,
        Err(e) => {
            muster_channel::log::fatal(&format!("muster-noded: fatal: {e:#}"));
            ExitCode::FAILURE
        }
    }
}

/// Blocks: it reads and writes files before the session begins.
fn run(flags: &Flags) -> Result<()> {
    let early = EarlySignals::catch()?;
    let path = slurm_conf(&joined::with_servers_of_dns(flags))?;
    let own = OwnFiles::read(&path, flags)?;
    if flags.print_devices {
        count_as_sockets(own.configuration.socket_unit(flags));
        tracing_subscriber::fmt().without_time().with_target(false).with_writer(std::io::stderr).init();
        let search = DeviceSearch::start(&own.configuration.config, &own.configuration.node, None, false);
        search
            .numbered_as_in(&own.configuration.spool)
            .iter()
            .flat_map(muster_noded::devices::lines)
            .for_each(|line| println!("{line}"));
        return Ok(());
    }
    muster_channel::Home::of_host().check_format_for(&path, &own.configuration.config.cluster_name)?;
    let invocation = Invocation::of_this_process().context("cannot find the path of this program")?;
    let platform = Platform::real();
    if !flags.foreground {
        daemonise()?;
    }
    // After the fork, because the lock belongs to the open file that the child keeps.
    let spool = Spool::open(&own.configuration.spool, &platform.random)?;
    let own_files = own.configuration.clone();
    let (mut configuration, progress) = own.start_with(&spool, flags)?;
    count_as_sockets(configuration.socket_unit(flags));
    log::start(&mut configuration, &own_files, flags)?;
    protect_daemon();
    for warning in &configuration.warnings {
        warn!("{warning}");
    }
    if let Err(why) = write_pid_file(&configuration.pid_file) {
        if !configuration.is_from_cluster(&own_files, |it| &it.pid_file) {
            return Err(why);
        }
        warn!("{why:#}: this daemon runs without one");
    }
    if slurm_steps::owns_machine(flags, &path) && !is_restarted() {
        slurm_steps::await_end(&spool.path);
    }
    let mut runtime = tokio::runtime::Builder::new_current_thread();
    // Health checks use a thread more often than that, so it stays while jobs use up all processes.
    let runtime = runtime.enable_all().thread_keep_alive(THREAD_IDLE).build()?;
    let ran = runtime.block_on(serve(&mut configuration, progress, flags, platform, &spool, early));
    let restarts = matches!(ran, Ok(Stop::Restart));
    if !restarts {
        let path = configuration.pid_file.clone();
        let _ = runtime.block_on(PID_FILE.io(configuration.pid_file.display(), END_WAIT_MAX, || fs::remove_file(path)));
    }
    runtime.shutdown_timeout(END_WAIT_MAX);
    if restarts { Err(invocation.again()) } else { ran.map(drop) }
}

async fn serve(
    configuration: &mut Configuration,
    progress: Progress,
    flags: &Flags,
    platform: Platform,
    spool: &Spool,
    early: EarlySignals,
) -> Result<Stop> {
    reap_inherited();
    muster_channel::spawn(muster_noded::host::log_troubles_loop());
    let journal = Arc::new(FileJournal::open(&spool.journal()).context("the node's journal")?.with_room());
    let records = journal_records(&*journal)?;
    let is_first_start_of_boot = !records.iter().any(|record| record.begins_boot(&muster_noded::host::boot_id()));
    let has_jobs = !is_first_start_of_boot && Record::have_live_attempt(&records);
    // May wait: there is no session yet.
    let mut search = DeviceSearch::start(&configuration.config, &configuration.node, Some(&spool.path), has_jobs);
    if !search.is_complete() && is_first_start_of_boot {
        // May wait: there is no session yet, and no job with a lease.
        search.wait_for_devices();
    }
    // May wait: there is no session yet.
    search.record();
    let gres = search.devices().present.clone();
    configuration
        .hardware
        .send_replace(Hardware { gres, ..muster_noded::host::discover(&configuration.config.tmp_fs) });
    let mut settings = configuration.settings(flags, spool)?;
    let Protected { credentials, tls, .. } = protection::protect(configuration, &settings.listen, &platform).await?;
    let supervisors = Supervisors::new(spool, configuration.step_settings(search.devices().clone()))
        .context("the thread of the spool")?;
    let _watchdog = supervisors.start_watchdog().context("the thread of the watchdog")?;
    if flags.clean_start {
        // May wait: there is no session yet.
        clean(&*journal, &spool.path)?;
        settings.config_store.replace(&[])?;
    }
    let follower = Arc::new(Follower::new(configuration.clone(), progress, flags.clone(), supervisors.clone(), search));
    settings.config_follower = Some(follower.clone());
    device_tasks::start(&follower, &supervisors).await;
    muster_channel::spawn(late_host::hardware_loop(configuration.clone(), follower.clone()));
    if let Some(registered) = settings.advertise.clone()
        && configuration.is_fixed_node()
    {
        muster_channel::spawn(late_host::address_loop(configuration.clone(), registered, follower.clone()));
    }
    muster_channel::spawn(late_host::cgroup_loop(supervisors.clone(), follower.clone()));
    muster_channel::spawn(late_host::slurm_user_loop(
        configuration.config.slurm_user.clone(),
        follower.slurm_uid.clone(),
    ));
    let of_meters = supervisors.clone();
    let meters =
        HostMeters::start(follower.meters.subscribe(), move || of_meters.all_gpus(), config_store(&spool.energy()));
    settings.meters = Some(Arc::new(meters));
    let plugins = muster_channel::spawn(NodePlugins::daemon_loop(follower.plugins.subscribe()));
    info!("{} as node {} of cluster {}", version(), settings.node_name, settings.cluster);
    let controllers = settings.controllers.join(", ");
    let steps: Arc<dyn Steps> = Arc::new(supervisors.clone());
    // May wait: there is no session yet.
    trials::start(configuration, &follower.meters.borrow(), tls.as_ref());
    if let Some(tls) = tls.as_ref().filter(|tls| tls.home().is_some()) {
        muster_channel::spawn(joined::renew_loop(tls.clone(), follower.controllers.subscribe()));
    }
    let noded = Noded::start(settings, platform.with_tls(tls.as_ref()), credentials, steps, journal).await?;
    follower.job_check.get_or_init(|| Box::new(noded.job_check()));
    configuration.protection.record_start(&protection::record(configuration));
    configuration.record_address();
    if let Some(tls) = tls {
        muster_channel::spawn(tls.watch());
    }
    let stop = follow_signals(noded, &follower, &controllers, spool, early).await;
    supervisors.finish_starts().await;
    follower.plugins.send_replace(None);
    let _ = plugins.await;
    stop
}

fn journal_records(journal: &dyn JournalStore) -> Result<Vec<Record>> {
    let loaded = journal.load().context("the node's journal")?;
    Ok(loaded.records.iter().filter_map(|bytes| Record::decode(&bytes[..]).ok()).collect())
}

/// Says that the daemon is ready when no signal can kill it any more, and stops it when it is told to.
async fn follow_signals(
    mut noded: Noded,
    follower: &Arc<Follower>,
    controllers: &str,
    spool: &Spool,
    early: EarlySignals,
) -> Result<Stop> {
    let mut terminate = signal(SignalKind::terminate())?;
    let mut interrupt = signal(SignalKind::interrupt())?;
    let mut hangup = signal(SignalKind::hangup())?;
    let mut reopen = signal(SignalKind::user_defined2())?;
    early.repeat()?;
    info!("listening on {}, controllers {controllers}", noded.address);
    sd_notify("READY=1");
    let restart = noded.restart.clone();
    let files_changed = Arc::new(Notify::new());
    muster_channel::spawn(follower.clone().plugstack_loop(files_changed.clone()));
    let (reloaded, mut options) = mpsc::channel(1);
    muster_channel::spawn(reload_loop(follower.clone(), files_changed.clone(), reloaded));
    let stop = loop {
        tokio::select! {
            _ = terminate.recv() => break Stop::Signal,
            _ = interrupt.recv() => break Stop::Signal,
            () = restart.notified() => break Stop::Restart,
            ended = noded.ended() => {
                let ended = ended.with_context(|| format!("{}: {JOURNAL_FAILED}", spool.journal().display()));
                return ended.map(|()| Stop::Signal).inspect_err(|why| error!("{why:#}"));
            }
            Some(options) = options.recv() => noded.reconfigure(options),
            _ = reopen.recv() => muster_channel::log::reopen(),
            _ = hangup.recv() => {
                muster_channel::log::reopen();
                files_changed.notify_one();
            }
        }
    };
    info!("stopping; steps continue");
    if let Stop::Signal = stop {
        sd_notify("STOPPING=1");
    }
    noded.stop().await.context("the node's journal")?;
    Ok(stop)
}

/// Reads the host's own files again each time that they may have changed.
async fn reload_loop(follower: Arc<Follower>, changed: Arc<Notify>, reloaded: mpsc::Sender<AgentOptions>) {
    loop {
        changed.notified().await;
        let follower = follower.clone();
        // May wait: `change_config` runs it in its lane.
        if let Some(options) = change_config(follower.source(), move || follower.read_again()).await {
            // Fails only while the daemon ends.
            let _ = reloaded.send(options).await;
        }
    }
}

/// `-c`. Refused while the spool has steps, because only the journal knows their jobs.
///
/// Blocks: it reads the spool.
fn clean(journal: &dyn JournalStore, spool: &Path) -> Result<()> {
    let steps = fs::read_dir(spool.join("steps"))?.count();
    if steps > 0 {
        bail!("-c: {} has {steps} steps that were not reported to the cluster yet", spool.display());
    }
    Ok(journal.replace(&[])?)
}

/// Blocks: it opens /dev/null.
pub(super) fn daemonise() -> Result<()> {
    if is_restarted() {
        return Ok(chdir("/")?);
    }
    // SAFETY: no thread was started yet.
    if let ForkResult::Parent { .. } = unsafe { fork() }? {
        std::process::exit(0);
    }
    setsid()?;
    chdir("/")?;
    let null = OpenOptions::new().read(true).write(true).open("/dev/null")?;
    rustix::stdio::dup2_stdin(&null)?;
    rustix::stdio::dup2_stdout(&null)?;
    rustix::stdio::dup2_stderr(&null)?;
    Ok(())
}

/// Blocks: it writes the file.
fn write_pid_file(path: &Path) -> Result<()> {
    let fresh = path.with_extension("new");
    // If this fails, the error of the file says why.
    let _ = path.parent().map(fs::create_dir_all);
    // A file that another user put there must not be followed or written to.
    let _ = fs::remove_file(&fresh);
    let made = OpenOptions::new().write(true).create_new(true).open(&fresh);
    let mut file = made.with_context(|| format!("pid file {}", path.display()))?;
    writeln!(file, "{}", std::process::id())?;
    fs::rename(&fresh, path)?;
    Ok(())
}
