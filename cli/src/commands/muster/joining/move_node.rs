//! `muster node move-in` and `muster node move-back`: hand this node from Slurm to Muster, and back.
//!
//! Each changes the host only when the old system has no job left on it. Each step can be repeated.

use std::fs;
use std::io::ErrorKind;
use std::path::Path;
use std::time::Duration;

use muster_channel::outside::{Script, programs, steps_of_slurm};
use muster_channel::{Home, replace_file};
use muster_dialect::options::Opt;

use super::super::command_line::{Arguments, Subcommand, flag};
use super::super::links::{failure_at, own_program};
use super::super::{REPORTER, env, shared_files};
use super::join::{NAME, TOKEN_FILE, enroll, token_of};
use super::system::{Service, System};
use super::unit::{NODED, SLURMD};
use super::{confirm, report};
use crate::commands::VERBS;
use crate::commands::diversions::{self, USUAL};
use crate::connect::Site;

const WAIT: Opt = flag("wait", "wait for the node's last job. Without it, the exit code is 1 while a job is left");

pub(in super::super) const SUBCOMMANDS: &[Subcommand] = &[
    Subcommand::new("node move-in", |it| report(move_in(it)))
        .about("[TOKEN]", "drain this node in Slurm, and hand it to Muster after its last job")
        .options(&[TOKEN_FILE, NAME, WAIT]),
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
    let has_moved = home.moved().exists();
    let slurm = if has_moved { None } else { Some(System::slurm()?) };
    let (enrollment, news) = enroll(&token, arguments.value("name").unwrap_or_default())?;
    let node = &enrollment.enrolled.node;
    if node.is_empty() {
        return Err("no NodeName line of Muster names this host. See --name".to_owned());
    }
    let profile = env::for_muster()?;
    if let Some(slurm) = slurm {
        if slurm.may_switch_off(node)? {
            return Err(format!(
                "Slurm would switch {node} off under Muster's jobs: add it to Slurm's SuspendExcNodes"
            ));
        }
        let fault = empty(&slurm, node, arguments.has("wait"), steps_of_slurm)?;
        if SLURMD.is_own() {
            SLURMD.stop()?;
        }
        prepare(&System::muster(), node, fault)?;
        replace_file(&home.moved(), node, 0o644, None).map_err(|why| why.to_string())?;
    }
    let site = Site::read_all_from(&home.conf_copy().to_string_lossy()).map_err(|why| why.to_string())?;
    take_commands(&site)?;
    if shared_files::kind_of(PROFILE.as_ref()).is_none() {
        replace_file(PROFILE.as_ref(), &profile, 0o644, None).map_err(|why| why.to_string())?;
    }
    let has_run = NODED.is_active();
    NODED.start(news.identity)?;
    confirm::is_registered(&site, node)?;
    Ok(format!("{}{node} has moved to Muster\n", if has_moved && has_run { "unchanged: " } else { "" }))
}

fn move_back(arguments: &Arguments<'_>) -> Result<String, String> {
    require_root()?;
    let marker = Home::of_host().moved();
    let node = match fs::read_to_string(&marker) {
        Err(why) if why.kind() == ErrorKind::NotFound && !NODED.is_active() => {
            return Ok("unchanged: this node is not Muster's\n".to_owned());
        }
        read => read
            .map_err(|why| format!("\"muster node move-in\" has not moved this node: {}", failure_at(&marker)(why)))?,
    };
    if !SLURMD.is_own() {
        return Err(format!("Slurm's {} is missing: install Slurm's packages again", SLURMD.0));
    }
    let slurm = System::slurm()?;
    slurm.service_of(&node)?;
    let fault = empty(&System::muster(), &node, arguments.has("wait"), Vec::new)?;
    NODED.stop()?;
    prepare(&slurm, &node, fault)?;
    diversions::remove(command_names(), &own_program()?)
        .map_err(|why| format!("cannot restore Slurm's commands: {why}"))?;
    if Path::new(PROFILE).exists() && shared_files::kind_of(PROFILE.as_ref()).is_none() {
        fs::remove_file(PROFILE).map_err(failure_at(PROFILE.as_ref()))?;
    }
    SLURMD.start(false)?;
    fs::remove_file(&marker).map_err(failure_at(&marker))?;
    Ok(format!("{node} has moved back to Slurm\n"))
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
fn prepare(new: &System, node: &str, fault: Option<String>) -> Result<(), String> {
    match (fault, new.service_of(node)?) {
        (Some(reason), _) => new.drain(node, &reason),
        (None, Service::Left) => new.resume(node),
        (None, Service::In | Service::Broken(_)) => Ok(()),
    }
}

/// Lets the usual paths lead to Muster, and names the scripts that still call Slurm's commands.
fn take_commands(site: &Site) -> Result<(), String> {
    if shared_files::kind_of(USUAL.as_ref()).is_none() {
        diversions::add(command_names(), &own_program()?)
            .map_err(|why| format!("cannot replace Slurm's commands: {why}"))?;
    }
    for (key, pattern) in site.config.node_programs() {
        for path in programs(pattern) {
            for command in Script::read(&path).foreign_commands() {
                REPORTER.error(&format!(
                    "{key} {} calls {}, which stays Slurm's and fails here",
                    path.display(),
                    command.display()
                ));
            }
        }
    }
    Ok(())
}

fn command_names() -> impl Iterator<Item = &'static str> {
    VERBS.iter().map(|(name, _)| *name)
}
