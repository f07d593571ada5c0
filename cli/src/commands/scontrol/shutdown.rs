//! `scontrol shutdown [slurmctld|controller]`: stops every controller, as SIGTERM does.
//!
//! Node daemons keep running. They hold the leases of the jobs, and find the controllers when these start again.

use muster_channel::CallError;
use muster_proto::wire::{Shutdown, request};

use super::{Control, change};
use crate::connect::{Reach, Refusal, block_on};

pub(super) fn run(control: &Control, words: &[String]) -> u8 {
    match words {
        [] => {}
        [word] if ["slurmctld", "controller"].iter().any(|name| name.eq_ignore_ascii_case(word)) => {}
        [word] => return control.fail(&format!("invalid shutdown argument:{word}")),
        _ => return control.fail("too many arguments for keyword:shutdown"),
    }
    let (controllers, reach) = match control.site().and_then(|site| Ok((site.controllers(), control.reach()?))) {
        Ok(both) => both,
        Err(code) => return code,
    };
    if let Err(refusal) = block_on(change(&reach, request::Body::Shutdown(Shutdown { now: false }))) {
        return control.fail(&format!("slurm_shutdown error:{}", refusal.text));
    }
    let codes = controllers.iter().map(|(name, address)| block_on(stop(control, &reach, name, address)));
    let code = codes.max().unwrap_or(0);
    if words.is_empty() {
        control.reporter.info("the node daemons keep running");
    }
    code
}

/// A controller that does not answer counts as stopped, and is named.
async fn stop(control: &Control, reach: &Reach, name: &str, address: &str) -> u8 {
    match reach.client.call_one(address, request::Body::Shutdown(Shutdown { now: true })).await {
        Ok(_) => 0,
        Err(error @ CallError::Refused(_)) => {
            control.fail(&format!("slurm_shutdown error:{name}: {}", Refusal::of(&error, "").text))
        }
        Err(_) => {
            control.reporter.info(&format!("{name} does not answer"));
            0
        }
    }
}
