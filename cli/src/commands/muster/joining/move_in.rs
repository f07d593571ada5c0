//! `muster node move-in`: hands this node from Slurm to Muster.

use std::fs::File;
use std::path::PathBuf;

use muster_channel::outside::{Script, programs, steps_of_slurm};
use muster_channel::{Home, replace_file};

use super::super::command_line::Arguments;
use super::super::links::{failure_at, is_same_file};
use super::super::{env, shared_files};
use super::confirm;
use super::join::{enroll, token_of};
use super::move_node::{
    PROFILE, Progress, is_own, remove_if_present, require_root, restore_site_conf, still_runs, until_done,
};
use super::system::{Drained, Service, System};
use super::unit::{NODED, SLURMD};
use crate::commands::diversions::{self, USUAL};
use crate::connect::Site;

pub(super) fn run(arguments: &Arguments<'_>) -> Result<String, String> {
    let (home, token) = (Home::of_host(), token_of(arguments)?);
    require_root()?;
    if !NODED.is_installed() {
        return Err(format!("{} is missing: install the package muster-node", NODED.0));
    }
    let (enrollment, news) = enroll(&token, arguments.value("name").unwrap_or_default())?;
    let node = &enrollment.enrolled.node;
    if node.is_empty() {
        return Err("no NodeName line of Muster names this host. See --name".to_owned());
    }
    let site = Site::read_all_from(&home.conf_copy().to_string_lossy()).map_err(|why| why.to_string())?;
    let profile = env::for_muster()?;
    let commands = if shared_files::kind_of(USUAL.as_ref()).is_none() { diversions::replaceable() } else { Vec::new() };
    if !arguments.has("force") {
        check_scripts(&site, &commands)?;
    }
    let _locked = record_start(&home, node)?;
    let has_left_slurm = home.moved().exists() && !(SLURMD.is_own() && SLURMD.is_on());
    let is_unchanged = has_left_slurm && NODED.is_on() && !matches!(System::muster().service_of(node)?, Service::Left);
    if has_left_slurm {
        System::muster().take(node, None)?;
    } else {
        leave_slurm(node, arguments.has("wait"))?;
    }
    if SLURMD.is_own() {
        SLURMD.set_masked(true);
    }
    diversions::add(&commands).map_err(|why| format!("cannot replace Slurm's commands: {why}"))?;
    restore_site_conf()?;
    if is_own(PROFILE) {
        replace_file(PROFILE.as_ref(), &profile, 0o644, None).map_err(|why| why.to_string())?;
    }
    NODED.start(news.identity)?;
    confirm::is_registered(&site, node)?;
    remove_if_present(&home.moving())?;
    Ok(format!("{}{node} has moved to Muster\n", if is_unchanged { "unchanged: " } else { "" }))
}

/// The file tells `move-back` that there is something to undo, and its lock that this command still runs.
fn record_start(home: &Home, node: &str) -> Result<File, String> {
    let path = home.moving();
    replace_file(&path, node, 0o600, None).map_err(|why| why.to_string())?;
    let file = File::open(&path).map_err(failure_at(&path))?;
    file.lock_shared().map_err(failure_at(&path))?;
    Ok(file)
}

/// Without its files or with `auth/slurm`, Slurm's commands need slurmd. So that is stopped last.
fn leave_slurm(node: &str, waits: bool) -> Result<(), String> {
    let slurm = System::slurm()?;
    if slurm.may_switch_off(node)? {
        return Err(format!("Slurm would switch {node} off under Muster's jobs: add it to Slurm's SuspendExcNodes"));
    }
    let fault = until_done(waits, || try_to_empty(&slurm, node))?;
    System::muster().take(node, fault.as_deref())?;
    // With this file, `move-back` takes the reason of a broken node from Muster.
    replace_file(&Home::of_host().moved(), node, 0o644, None).map_err(|why| why.to_string())?;
    if fault.is_some() {
        slurm.leave(node)?;
    }
    if SLURMD.is_own() { SLURMD.stop() } else { Ok(()) }
}

/// Returns the reason of a broken node.
fn try_to_empty(slurm: &System, node: &str) -> Result<Progress<Option<String>>, String> {
    let Drained { fault, jobs } = slurm.drain_for_move(node)?;
    let left = if jobs.is_empty() { steps_of_slurm() } else { jobs };
    if !left.is_empty() {
        return Ok(Progress::Busy(still_runs("Slurm", node, &left)));
    }
    Ok(Progress::Done(fault))
}

/// Fails if a script calls a command of Slurm that is not among those that are `replaced`.
fn check_scripts(site: &Site, replaced: &[PathBuf]) -> Result<(), String> {
    // `/bin` may be a link to `/usr/bin`.
    let stays = |command: &PathBuf| !replaced.iter().any(|usual| is_same_file(usual, command));
    let (conf, mut lines) = (Home::of_host().conf_copy(), Vec::new());
    for (key, pattern) in site.config.node_programs() {
        for path in programs(&conf.with_file_name(pattern).to_string_lossy()) {
            let commands = Script::read(&path).foreign_commands().into_iter().filter(stays);
            lines.extend(commands.map(|command| format!("{key} {} calls {}", path.display(), command.display())));
        }
    }
    if lines.is_empty() {
        return Ok(());
    }
    Err(format!(
        "{}\nThese commands cannot be replaced, and would fail after the move. Let the scripts use those in /usr/lib/muster/bin \
         if {} exists, or add --force",
        lines.join("\n"),
        Home::of_host().moved().display()
    ))
}
