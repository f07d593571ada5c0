//! Runs `UnkillableStepProgram`, once for each step that outlives SIGKILL by `UnkillableStepTimeout`.
//!
//! May wait: it runs on the spool's thread.

use std::fs::File;
use std::io::ErrorKind;
use std::time::Duration;

use muster_model::agent::StepKey;
use tokio::time::sleep;

use super::context::Context;
use crate::hooks::HookContext;
use crate::host::since_boot_ms;
use crate::spool::{exit_record, paths, step_directory};

/// Call this when the exit of the step is known. Its supervisor or its guard holds the step's lock until no process is left.
pub(super) async fn run_program_if_left(context: &Context, step: StepKey) {
    if context.settings().hooks.unkillable_step.is_none() {
        return;
    }
    let dir = context.directory(step);
    let record = exit_record::read(&dir).unwrap_or_default();
    if record.empty {
        return;
    }
    // Without a time, the killing has begun only with the exit: the tasks have left other processes behind.
    let tried_ms = if record.killed_ms == 0 { 0 } else { since_boot_ms().saturating_sub(record.killed_ms) };
    sleep(context.kill_timeout().saturating_sub(Duration::from_millis(tried_ms))).await;
    if !step_directory::is_locked(&dir) {
        return;
    }
    // The file tells a daemon that was restarted. A full spool must not keep the program from running.
    if File::create_new(dir.join(paths::UNKILLABLE)).is_err_and(|e| e.kind() == ErrorKind::AlreadyExists) {
        return;
    }
    let job_id = step_directory::launch(&dir).and_then(|launch| Some(launch.facts()?.job_id)).unwrap_or(0);
    let settings = context.settings();
    let site = HookContext { hooks: &settings.hooks, node_name: &settings.node_name, slurm_conf: &settings.slurm_conf };
    site.on_unkillable_step(job_id, step).await;
}
