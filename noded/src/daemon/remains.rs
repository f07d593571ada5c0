//! `muster-noded remains [OPTIONS]`: tells `muster node move-back` what is left of jobs on this node.
//!
//! It has the options of the daemon. It prints a line `open JOB` or `ended JOB` for each job, and `daemon` if one runs.
//!
//! May wait: it runs in a process of its own.

use std::ffi::OsString;
use std::process::ExitCode;

use anyhow::{Context, Result};
use muster_noded::spool::Remains;

use super::configuration::local_slurm_conf;
use super::flags::{Command, Flags};
use super::follower::OwnFiles;

/// Does what the command line says.
pub(crate) fn main(arguments: &[OsString]) -> ExitCode {
    match print(arguments) {
        Ok(()) => ExitCode::SUCCESS,
        Err(why) => {
            eprintln!("{why:#}");
            ExitCode::FAILURE
        }
    }
}

fn print(arguments: &[OsString]) -> Result<()> {
    let flags = match Flags::parse(lexopt::Parser::from_args(arguments))? {
        Command::Run(flags) => flags,
        Command::Print(text) => anyhow::bail!(text),
    };
    let path = local_slurm_conf(&flags)?;
    // The node's line may have been removed from the configuration.
    let as_dynamic = |_| OwnFiles::read(&path, &Flags { dynamic: true, ..flags.clone() });
    let spool = OwnFiles::read(&path, &flags).or_else(as_dynamic)?.configuration.spool;
    let remains = Remains::read(&spool).with_context(|| spool.display().to_string())?;
    for job_id in remains.open {
        println!("open {job_id}");
    }
    for job_id in remains.ended {
        println!("ended {job_id}");
    }
    if remains.has_daemon {
        println!("daemon");
    }
    Ok(())
}
