//! The memory of a node that inner jobs do not get. The outer system limits them together with Muster and COMMAND.

use muster_dialect::memory::print_mib;

/// For COMMAND and a controller, unless that is more than half of the node's memory.
const OWN_MIB_DEFAULT: u64 = 1_024;
/// For the node daemon.
const DAEMON_MIB: u64 = 64;
/// For the supervisors of a job and its step.
const PER_CPU_MIB: u64 = 4;

#[derive(Debug, thiserror::Error)]
#[error("--own-mem leaves no memory for jobs: the node has {}", print_mib(*.all_mib))]
pub(super) struct NothingLeft {
    all_mib: u64,
}

/// Returns what is left for jobs on a node that runs neither COMMAND nor a controller.
pub(super) fn beside_node_daemon(all_mib: u64, cpus: u64) -> u64 {
    all_mib - daemons_mib(cpus).min(all_mib / 2)
}

/// Returns the same for the other nodes. `own_mib`: the value of `--own-mem`.
pub(super) fn beside_command(all_mib: u64, cpus: u64, own_mib: Option<u64>) -> Result<u64, NothingLeft> {
    match own_mib {
        None => Ok(all_mib - (OWN_MIB_DEFAULT + daemons_mib(cpus)).min(all_mib / 2)),
        Some(own_mib) => beside_node_daemon(all_mib, cpus)
            .checked_sub(own_mib)
            .filter(|left| *left > 0)
            .ok_or(NothingLeft { all_mib }),
    }
}

fn daemons_mib(cpus: u64) -> u64 {
    DAEMON_MIB + PER_CPU_MIB * cpus
}
