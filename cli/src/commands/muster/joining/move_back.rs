//! `muster node move-back`: hands this node back to Slurm, from any state of `muster node move-in`.
//!
//! The host's own spool decides whether Muster has finished here, so no controller has to answer.

use std::fs::{self, File, TryLockError};
use std::io::ErrorKind;
use std::path::Path;
use std::time::Duration;

use muster_channel::Home;
use muster_proto::import::LEFT_TO_SLURM;

use super::super::REPORTER;
use super::super::command_line::Arguments;
use super::super::links::failure_at;
use super::move_node::{
    PROFILE, Progress, is_own, remove_if_present, require_root, restore_site_conf, still_runs, until_done,
};
use super::remains::Remains;
use super::system::{CommandError, Drained, System};
use super::unit::{NODED, SLURMD};
use crate::commands::diversions;

/// Enough for a failover. After this time the command goes on without the controllers.
const CONTROLLERS_ANSWER_WITHIN: Duration = Duration::from_secs(20);

/// What Muster's controllers say about the node, or why they could not be told.
type Answer = Result<Drained, CommandError>;

pub(super) fn run(arguments: &Arguments<'_>) -> Result<String, String> {
    require_root()?;
    let home = Home::of_host();
    let Some(node) = moved_node(&home)? else {
        if NODED.is_on() {
            return Err("this node was moved by hand: run \"muster node move-in\" first".to_owned());
        }
        return Ok("unchanged: this node is not Muster's\n".to_owned());
    };
    require_no_move_in(&home)?;
    let has_left_slurm = home.moved().exists() || NODED.is_on();
    if has_left_slurm {
        require_slurmd()?;
    }
    System::slurm()?;
    if NODED.is_on() && diversions::exist() {
        // If Slurm's package has just replaced muster-client, the last epilogs would find no command.
        diversions::add(&diversions::replaceable()).map_err(|why| why.to_string())?;
    }
    let muster = System::muster().with_timeout(CONTROLLERS_ANSWER_WITHIN);
    let answer = until_done(arguments.has("wait"), || try_to_stop(&muster, &node))?;
    let fault = match answer {
        Ok(drained) if has_left_slurm => drained.fault,
        // Slurm still has the node, and knows best whether it is broken.
        Ok(_) => None,
        Err(why) => {
            warn_of_controllers(&node, &why);
            None
        }
    };
    if has_left_slurm {
        restore_host()?;
    }
    // The node is still drained in Slurm.
    System::slurm()?.take(&node, fault.as_deref())?;
    if fault.is_some()
        && let Err(why) = muster.leave(&node)
    {
        warn_of_controllers(&node, &why);
    }
    remove_if_present(&home.moving())?;
    remove_if_present(&home.moved())?;
    Ok(format!("{node} has moved back to Slurm\n"))
}

/// The name of this node, if `move-in` has begun here.
fn moved_node(home: &Home) -> Result<Option<String>, String> {
    for marker in [home.moved(), home.moving()] {
        match fs::read_to_string(&marker) {
            Ok(node) => return Ok(Some(node)),
            Err(why) if why.kind() == ErrorKind::NotFound => {}
            Err(why) => return Err(failure_at(&marker)(why)),
        }
    }
    Ok(None)
}

/// A `move-in` that waits would drain the node again.
fn require_no_move_in(home: &Home) -> Result<(), String> {
    let is_locked = |file: File| matches!(file.try_lock(), Err(TryLockError::WouldBlock));
    if File::open(home.moving()).is_ok_and(is_locked) {
        return Err("\"muster node move-in\" still runs on this host: end it first".to_owned());
    }
    Ok(())
}

fn require_slurmd() -> Result<(), String> {
    let was_masked = SLURMD.is_masked();
    SLURMD.set_masked(false);
    let is_installed = SLURMD.is_own();
    SLURMD.set_masked(was_masked);
    if !is_installed {
        return Err(format!("Slurm's {} is missing: install Slurm's packages again", SLURMD.0));
    }
    Ok(())
}

/// Drains the node, and stops its daemon if Muster has nothing left here.
fn try_to_stop(muster: &System, node: &str) -> Result<Progress<Answer>, String> {
    let answer = muster.drain_for_move(node);
    if let Some(text) = obstacle(node, &answer, &Remains::read(node)?) {
        return Ok(Progress::Busy(text));
    }
    let was_on = NODED.is_on();
    if was_on {
        NODED.stop()?;
    }
    // A node that could not be drained may have been given a job meanwhile.
    let mut remains = Remains::read(node)?;
    if remains.has_daemon {
        return Err(format!("muster-noded runs outside of {}: stop it first", NODED.0));
    }
    remains.has_daemon = was_on;
    let Some(text) = obstacle(node, &answer, &remains) else { return Ok(Progress::Done(answer)) };
    if was_on {
        NODED.start(false)?;
    }
    Ok(Progress::Busy(text))
}

/// Says which jobs keep the node in Muster, if any do.
fn obstacle(node: &str, answer: &Answer, remains: &Remains) -> Option<String> {
    let mut text = match answer {
        Ok(drained) if !drained.jobs.is_empty() => still_runs("Muster", node, &drained.jobs),
        // The cluster lists no job here, so it has confirmed all that have ended.
        Ok(_) if remains.open.is_empty() => return None,
        Ok(_) => still_runs("Muster", node, &remains.open),
        Err(_) if remains.open.is_empty() && remains.ended.is_empty() => return None,
        Err(why) => {
            let jobs = [&remains.open[..], &remains.ended].concat().join(" ");
            format!("{why}\n{node} has jobs whose end Muster's controllers have not confirmed: {jobs}")
        }
    };
    if !remains.has_daemon {
        text.push_str(". Start muster-noded, which has to report their end");
    }
    Some(text)
}

/// Undoes the changes of `move-in` to this host, and starts slurmd.
fn restore_host() -> Result<(), String> {
    diversions::remove().map_err(|why| format!("cannot restore Slurm's commands: {why}"))?;
    if is_own(PROFILE) {
        remove_if_present(Path::new(PROFILE))?;
    }
    restore_site_conf()?;
    SLURMD.set_masked(false);
    SLURMD.start(false)
}

fn warn_of_controllers(node: &str, why: &CommandError) {
    REPORTER.info(&format!(
        "{why}\nMuster's controllers do not know that {node} returns to Slurm, and may fence it under Slurm's jobs. \
         As soon as they answer, run this on one of them:\n  \
         scontrol update NodeName={node} State=DRAIN Reason={LEFT_TO_SLURM}\n\
         If Muster's \"squeue -w {node}\" then lists a job, also remove {node} from fence.conf: \
         muster config edit fence.conf"
    ));
}
