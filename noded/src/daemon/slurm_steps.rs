//! Keeps a node that comes from Slurm out of the cluster until Slurm's steps there have ended.
//!
//! Those steps outlive slurmd. The daemon waits before it registers, because a drain would arrive after the first job, and
//! because both systems use the same cgroups.

use std::fs;
use std::path::Path;
use std::time::Duration;

use muster_channel::outside::steps_of_slurm;
use muster_channel::{Home, SITE_CONF, sd_notify};
use tracing::{info, warn};

use super::flags::Flags;

const POLL_INTERVAL: Duration = Duration::from_secs(1);

/// Whether this daemon has the whole machine. Trial clusters, private clusters and benchmarks share it with Slurm on
/// purpose: they are not root, or name their nodes and have a configuration of their own.
pub(super) fn owns_machine(flags: &Flags, slurm_conf: &Path) -> bool {
    let is_joined_copy = std::env::var_os("MUSTER_HOME").is_none() && slurm_conf == Home::of_host().conf_copy();
    let is_of_host = is_joined_copy || slurm_conf == Path::new(SITE_CONF);
    rustix::process::geteuid().is_root() && (is_of_host || flags.node_name.is_none())
}

/// Blocks: it reads /proc, until no step of Slurm is left. SIGTERM ends the daemon meanwhile.
pub(super) fn await_end(spool: &Path) {
    // Muster's own steps need their daemon.
    if fs::read_dir(spool.join("steps")).is_ok_and(|mut steps| steps.next().is_some()) {
        return;
    }
    let steps = steps_of_slurm();
    if steps.is_empty() {
        return;
    }
    let why = format!("this node registers when these steps of Slurm have ended: {}", steps.join(" "));
    warn!("{why}");
    // systemd would give up on a start that takes hours.
    sd_notify(&format!("READY=1\nSTATUS={why}"));
    while !steps_of_slurm().is_empty() {
        std::thread::sleep(POLL_INTERVAL);
    }
    info!("the steps of Slurm have ended");
    sd_notify("STATUS=");
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_named_node_with_its_own_configuration_shares_the_machine() {
        let flags = Flags { node_name: Some("n1".to_owned()), ..Flags::default() };
        assert!(!owns_machine(&flags, Path::new("/tmp/trial/slurm.conf")));
        assert_eq!(owns_machine(&flags, Path::new(SITE_CONF)), rustix::process::geteuid().is_root());
    }
}
