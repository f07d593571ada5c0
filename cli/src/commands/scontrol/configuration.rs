//! `scontrol reconfigure`.

use muster_proto::wire::Reconfigure;

use super::Control;
use crate::connect::{Site, block_on};
use crate::request::new_config::apply_files;

/// Puts the files of this host in force for the whole cluster.
pub(super) fn reconfigure(control: &Control) -> u8 {
    let reach = match control.site().and_then(|site| Ok((site.is_other(), control.reach()?))) {
        Ok((false, reach)) => reach,
        Ok((true, reach)) => {
            let why =
                format!("this host's files are not those of {0}: run this on an admin host of {0}", reach.cluster);
            return control.fail(&format!("slurm_reconfigure error:{why}"));
        }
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
