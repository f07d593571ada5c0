//! `TaskPluginParam=SlurmdOffSpec`: keeps this daemon off the cores that are set aside. What it starts inherits that.

use std::sync::atomic::{AtomicBool, Ordering};
use std::{fs, io};

use muster_dialect::conf::parameters::SPEC_CORES_FIRST;
use muster_dialect::conf::{Config, NodeConf};
use nix::errno::Errno;
use tracing::warn;

use crate::host::affinity::set_affinity;
use crate::host::topology;
use crate::step_protocol::confinement::Processor;

/// A daemon that was never bound here keeps the affinity that its service has given it.
static IS_BOUND: AtomicBool = AtomicBool::new(false);

/// Binds the daemon as the configuration says, or takes an earlier binding back.
pub(super) fn follow(config: &Config, node: &NodeConf, processors: &[Processor]) {
    let kept = node.spec_cores(config.has_word(&SPEC_CORES_FIRST));
    let binds = config.task_parameters.contains_key("slurmdoffspec") && !kept.is_empty();
    let was_bound = IS_BOUND.swap(binds, Ordering::Relaxed);
    let cpus: Vec<u32> = match (binds, was_bound) {
        (true, _) => processors.iter().filter(|it| !kept.contains(&it.core)).map(|it| it.host_number).collect(),
        (false, true) => topology::threads().iter().map(|thread| thread.number).collect(),
        (false, false) => return,
    };
    if let Err(e) = bind_threads(&cpus) {
        warn!("SlurmdOffSpec: cannot bind this daemon: {e}");
    }
}

fn bind_threads(cpus: &[u32]) -> io::Result<()> {
    for entry in fs::read_dir("/proc/self/task")? {
        let Ok(thread) = entry?.file_name().to_string_lossy().parse() else { continue };
        match set_affinity(thread, cpus.iter().copied()) {
            Ok(()) | Err(Errno::ESRCH) => {}
            Err(errno) => return Err(errno.into()),
        }
    }
    Ok(())
}
