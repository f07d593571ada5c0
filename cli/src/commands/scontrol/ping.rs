//! `scontrol ping`: whether each controller answers.

use muster_dialect::conf::show;

use super::Control;
use crate::connect::{block_on, ping_controllers};

pub(super) fn run(control: &Control) -> u8 {
    let site = match control.site() {
        Ok(site) => site,
        Err(code) => return code,
    };
    let reach = match site.reach(control.reporter) {
        Ok(reach) => reach,
        Err(error) => return error.report(control.reporter),
    };
    let answers: Vec<_> = block_on(ping_controllers(&site, &reach)).into_iter().map(|it| (it.name, it.is_up)).collect();
    let code = control.print(&show::ping(&answers));
    // As Slurm: what counts is whether the cluster can be reached.
    if answers.iter().any(|(_, up)| *up) { code } else { 1 }
}
