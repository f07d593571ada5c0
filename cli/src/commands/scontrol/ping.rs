//! `scontrol ping`: whether each controller answers.

use std::time::Instant;

use muster_dialect::conf::show;
use muster_fields::json::ControllerPing;
use muster_proto::wire::{Ping, request};

use super::Control;
use crate::connect::{Reach, Site, block_on};

pub(super) fn run(control: &Control) -> u8 {
    let site = match control.site() {
        Ok(site) => site,
        Err(code) => return code,
    };
    let reach = match site.reach(control.reporter) {
        Ok(reach) => reach,
        Err(error) => return error.report(control.reporter),
    };
    let answers: Vec<_> = block_on(all(&site, &reach)).into_iter().map(|it| (it.name, it.is_up)).collect();
    let code = control.print(&show::ping(&answers));
    // As Slurm: what counts is whether the cluster can be reached.
    if answers.iter().any(|(_, up)| *up) { code } else { 1 }
}

/// In the order of the configuration.
pub(super) async fn all(site: &Site, reach: &Reach) -> Vec<ControllerPing> {
    let mut answers = Vec::new();
    for (name, address) in site.controllers() {
        let sent = Instant::now();
        let is_up = reach.client.call_one(&address, request::Body::Ping(Ping {})).await.is_ok();
        answers.push(ControllerPing {
            name,
            is_up,
            latency_us: sent.elapsed().as_micros().try_into().unwrap_or(u64::MAX),
        });
    }
    answers
}
