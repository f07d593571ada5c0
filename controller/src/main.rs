//! `muster-controller`: what slurmctld is to Slurm, one of several equals.

mod daemon;

use std::process::ExitCode;

#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

fn main() -> ExitCode {
    if std::env::args_os().next().is_some_and(|name| name == muster_controller::LUA_WORKER) {
        // May wait: this is a process of its own.
        return muster_controller::run_lua_worker().map_or(ExitCode::FAILURE, |()| ExitCode::SUCCESS);
    }
    match daemon::run() {
        Ok(()) => ExitCode::SUCCESS,
        Err(why) => {
            muster_channel::log::fatal(&format!("muster-controller: {why:#}"));
            daemon::exit_at_once(1)
        }
    }
}
