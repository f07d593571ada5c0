//! `muster node move-in` and `muster node move-back`: hand this node from Slurm to Muster, and back.
//!
//! Each changes the host only when the old system has no job left on it. Each step can be repeated.

use std::fs;
use std::io::ErrorKind;
use std::path::{Path, PathBuf};
use std::time::Duration;

use muster_channel::outside::{Script, programs, steps_of_slurm};
use muster_channel::{Home, SITE_CONF, replace_file};
use muster_dialect::options::Opt;
use nix::unistd::{AccessFlags, access};

use super::super::command_line::{Arguments, Subcommand, flag};
use super::super::links::{failure_at, is_same_file};
use super::super::{REPORTER, env, shared_files};
use super::join::{NAME, TOKEN_FILE, enroll, token_of};
use super::system::{CommandError, Service, System, renamed_conf};
use super::unit::{NODED, SLURMD};
use super::{confirm, report};
use crate::commands::diversions::{self, USUAL};
use crate::connect::Site;

const WAIT: Opt = flag("wait", "wait for the node's last job. Without it, the exit code is 1 while a job is left");

pub(in super::super) const SUBCOMMANDS: &[Subcommand] = &[
    Subcommand::new("node move-in", |it| report(move_in(it)))
        .about("[TOKEN]", "drain this node in Slurm, and hand it to Muster after its last job")
        .options(&[
            TOKEN_FILE,
            NAME,
            WAIT,
            flag("force", "move it although a script of the site would still call Slurm's commands"),
        ]),
    Subcommand::new("node move-back", |it| report(move_back(it)))
        .about("", "drain this node in Muster, and hand it back to Slurm after its last job")
        .options(&[WAIT]),
];

/// For jobs that begin with the environment of a login.
const PROFILE: &str = "/etc/profile.d/muster.sh";
/// Between two looks at the jobs. Hundreds of nodes may wait.
const PAUSE: Duration = Duration::from_secs(10);

fn move_in(arguments: &Arguments<'_>) -> Result<String, String> {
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
    let has_left_slurm = home.moved().exists() && !(SLURMD.is_own() && SLURMD.is_on());
    let is_unchanged = has_left_slurm && NODED.is_on() && !matches!(System::muster().service_of(node)?, Service::Left);
    if has_left_slurm {
        prepare(&System::muster(), node, None)?;
    } else {
        leave_slurm(node, arguments.has("wait"))?;
    }
    if SLURMD.is_own() {
        SLURMD.set_masked(true);
    }
    diversions::add(&commands).map_err(|why| format!("cannot replace Slurm's commands: {why}"))?;
    if let Some(old) = renamed_conf() {
        fs::rename(&old, SITE_CONF).map_err(failure_at(&old))?;
    }
    if is_own(PROFILE) {
        replace_file(PROFILE.as_ref(), &profile, 0o644, None).map_err(|why| why.to_string())?;
    }
    NODED.start(news.identity)?;
    confirm::is_registered(&site, node)?;
    Ok(format!("{}{node} has moved to Muster\n", if is_unchanged { "unchanged: " } else { "" }))
}

/// Without its files or with `auth/slurm`, Slurm's commands need slurmd. So that is stopped last.
fn leave_slurm(node: &str, waits: bool) -> Result<(), String> {
    let slurm = System::slurm()?;
    if slurm.may_switch_off(node)? {
        return Err(format!("Slurm would switch {node} off under Muster's jobs: add it to Slurm's SuspendExcNodes"));
    }
    let fault = empty(&slurm, node, waits, steps_of_slurm)?;
    prepare(&System::muster(), node, fault.as_deref())?;
    if fault.is_some() {
        slurm.leave(node)?;
    }
    replace_file(&Home::of_host().moved(), node, 0o644, None).map_err(|why| why.to_string())?;
    if SLURMD.is_own() { SLURMD.stop() } else { Ok(()) }
}

fn move_back(arguments: &Arguments<'_>) -> Result<String, String> {
    require_root()?;
    let marker = Home::of_host().moved();
    let node = match fs::read_to_string(&marker) {
        Ok(node) => node,
        Err(why) if why.kind() != ErrorKind::NotFound => return Err(failure_at(&marker)(why)),
        Err(_) if NODED.is_on() => {
            return Err("this node was moved by hand: run \"muster node move-in\" first".to_owned());
        }
        Err(_) => return Ok("unchanged: this node is not Muster's\n".to_owned()),
    };
    SLURMD.set_masked(false);
    if !SLURMD.is_own() {
        return Err(format!("Slurm's {} is missing: install Slurm's packages again", SLURMD.0));
    }
    System::slurm()?;
    let (muster, mut fault) = (System::muster(), None);
    if NODED.is_on() {
        if diversions::exist() {
            // If Slurm's package has just replaced muster-client, the last epilogs would find no command.
            diversions::add(&diversions::replaceable()).map_err(|why| why.to_string())?;
        }
        fault = empty(&muster, &node, arguments.has("wait"), Vec::new)?;
        if fault.is_some() {
            muster.leave(&node)?;
        }
        NODED.stop()?;
    }
    diversions::remove().map_err(|why| format!("cannot restore Slurm's commands: {why}"))?;
    if Path::new(PROFILE).exists() && is_own(PROFILE) {
        fs::remove_file(PROFILE).map_err(failure_at(PROFILE.as_ref()))?;
    }
    // The node is still drained in Slurm.
    let resumed = SLURMD.start(false).and_then(|()| Ok(prepare(&System::slurm()?, &node, fault.as_deref())?));
    resumed.map_err(|why| {
        format!("{why}{}", fault.map(|it| format!("\nDrain {node} in Slurm: it is broken ({it})")).unwrap_or_default())
    })?;
    fs::remove_file(&marker).map_err(failure_at(&marker))?;
    Ok(format!("{node} has moved back to Slurm\n"))
}

/// Whether this host can change the file for itself alone.
fn is_own(path: &str) -> bool {
    let is_writable = Path::new(path).parent().is_some_and(|folder| access(folder, AccessFlags::W_OK).is_ok());
    is_writable && shared_files::kind_of(path.as_ref()).is_none()
}

fn require_root() -> Result<(), String> {
    if nix::unistd::geteuid().is_root() { Ok(()) } else { Err("only root can move a node".to_owned()) }
}

/// Drains the node in the `old` system, and returns when that has nothing left there. Returns the reason of a broken node.
fn empty(old: &System, node: &str, waits: bool, steps: fn() -> Vec<String>) -> Result<Option<String>, String> {
    let mut told = Vec::new();
    loop {
        let service = old.service_of(node)?;
        if matches!(service, Service::In) {
            old.leave(node)?;
        }
        let left = Some(old.jobs_on(node)?).filter(|jobs| !jobs.is_empty()).unwrap_or_else(steps);
        if left.is_empty() {
            return Ok(if let Service::Broken(reason) = service { Some(reason) } else { None });
        }
        let text = format!("{node} is drained in {}, which still runs there: {}", old.name, left.join(" "));
        if !waits {
            return Err(format!("{text}. Repeat this command later, or add --wait"));
        }
        if left != told {
            REPORTER.info(&text);
            told = left;
        }
        std::thread::sleep(PAUSE);
    }
}

/// A broken node stays out of service in the `new` system too.
fn prepare(new: &System, node: &str, fault: Option<&str>) -> Result<(), CommandError> {
    match (fault, new.service_of(node)?) {
        (Some(reason), _) => new.drain(node, reason),
        (None, Service::Left) => new.resume(node),
        (None, Service::In | Service::Broken(_)) => Ok(()),
    }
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
