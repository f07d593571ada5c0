//! Does what the command line says.
//!
//! May wait: it runs before the controller serves.

use anyhow::{Context, Result};
use muster_channel::EarlySignals;
use muster_raft_store::StoreKind;

use super::flags::{CommandLine, Flags, HELP, StoreAction};
use super::plan::Plan;
use super::state_record::StateRecord;
use super::{auth, backup, copy, detach, files, log, pid_file, recover, serve, skip};

/// Runs until a signal ends the controller, or it cannot continue.
pub(crate) fn run() -> Result<()> {
    // Mail programs, fence agents and others must not inherit open files.
    muster_channel::close_on_exec()?;
    let flags = match Flags::parse(std::env::args_os())? {
        CommandLine::Run(flags) => flags,
        CommandLine::Help => {
            print!("{HELP}");
            return Ok(());
        }
        CommandLine::Version => {
            println!("slurm {} (muster-controller {})", muster_dialect::SLURM_VERSION, env!("CARGO_PKG_VERSION"));
            return Ok(());
        }
    };
    match &flags.store_action {
        Some(action) => act_on_store(action, &flags),
        None => run_controller(&flags),
    }
}

fn act_on_store(action: &StoreAction, flags: &Flags) -> Result<()> {
    files::raise_limit();
    match action {
        StoreAction::Inspect(file) => backup::inspect(file),
        StoreAction::Restore { file, config } => {
            backup::restore(file, *config, &flags.ignored_addresses, flags.older_jobs, &Plan::make(flags)?)
        }
        StoreAction::Try { file, command } => exit_at_once(copy::run(file, command)?),
        StoreAction::Recover { accept_loss: false } => recover::explain(&Plan::make(flags)?),
        StoreAction::Recover { accept_loss: true } => recover::recover(flags.older_jobs, &Plan::make(flags)?),
        StoreAction::Skip { index, accept_loss } => skip::run(*index, *accept_loss, &Plan::make(flags)?),
    }
}

fn run_controller(flags: &Flags) -> Result<()> {
    let early = EarlySignals::catch()?;
    let plan = Plan::make(flags)?;
    // Before any thread exists: fork and setuid affect the whole process.
    let ready = if flags.foreground { None } else { Some(detach::detach()?) };
    let result = start(flags, plan, early, ready.as_ref());
    if let (Some(ready), Err(why)) = (&ready, &result) {
        // The waiting command prints the error, so this process must not.
        ready.failed(&format!("{why:#}"));
        tracing::error!("{why:#}");
        exit_at_once(1);
    }
    result?;
    exit_at_once(0)
}

/// Ends the process without destructors. After a failure the store is still open, and after a stop a thread may still be flushing
/// it. RocksDB would use locks that exit(3) destroys.
pub(crate) fn exit_at_once(status: i32) -> ! {
    muster_channel::log::flush();
    signal_hook::low_level::exit(status)
}

fn start(flags: &Flags, plan: Plan, early: EarlySignals, ready: Option<&detach::Ready>) -> Result<()> {
    log::open(flags, &plan.config).context("cannot open the log")?;
    plan.warnings.iter().for_each(|line| tracing::warn!("{line}"));
    plan.notes.iter().for_each(|line| tracing::info!("{line}"));
    let record = StateRecord::open(&plan)?;
    let pid_file = pid_file::PidFile::write(flags, &plan.config);
    // Nothing is created where a disk is still to be mounted.
    if !record.as_ref().is_some_and(StateRecord::had_store) || StoreKind::Disk(plan.state_dir.clone()).has_files() {
        plan.prepare_state_dir()?;
        plan.prepare_snapshot_dir();
    }
    auth::prepare_run_folder(&plan);
    muster_channel::log::give_to(plan.user.uid.as_raw(), plan.user.gid.as_raw());
    plan.user.become_it()?;
    if flags.change_directory {
        muster_channel::log::enter_directory(&plan.state_dir);
    }
    files::raise_limit();
    serve::serve(plan, pid_file, record, early, || {
        muster_channel::sd_notify("READY=1");
        if let Some(ready) = ready {
            ready.up();
        }
    })
}
