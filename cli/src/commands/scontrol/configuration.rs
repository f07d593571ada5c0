//! `scontrol reconfigure`.

use muster_proto::wire::Reconfigure;

use super::Control;
use crate::connect::{Site, block_on};
use crate::request::new_config::apply_files;

/// Puts the files of this host in force for the whole cluster.
pub(super) fn reconfigure(control: &Control) -> u8 {
    let reach = match control.reach() {
        Ok(reach) => reach,
        Err(code) => return code,
    };
    match block_on(apply_files(&reach, control.reporter, &Site::path(), Reconfigure::default())) {
        Ok(()) => 0,
        Err(refusal) => {
            refusal.before.iter().for_each(|line| control.reporter.bare(line));
            control.fail(&format!("slurm_reconfigure error:{}", refusal.text))
        }
    }
}
