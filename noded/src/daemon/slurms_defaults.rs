//! Slurm's defaults for the tracking of processes and for suspension. Every cluster has them from feature level 15.
//!
//! May wait: it runs before the session begins, or in the lane of the configuration.

use muster_dialect::conf::{Config, NodeConf, parameters};
use muster_noded::containment::try_cgroups;
use tracing::warn;

/// The configuration with these defaults for the keys that it does not set.
pub(super) fn add(mut config: Config, node: &NodeConf) -> Config {
    let grace = &parameters::SUSPEND_GRACE;
    config.preempt_parameters.entry(grace.name.to_owned()).or_insert_with(|| grace.default.to_owned());
    if config.setting("ProctrackType").is_some() || config.uses_cgroups() {
        return config;
    }
    // The site has not asked for cgroups, so a host without them, such as a container, still takes jobs.
    let tracking = config.clone().tracking_in_cgroups();
    match try_cgroups(&tracking, node) {
        Ok(()) => tracking,
        Err(why) => {
            warn!("the processes of steps are tracked in the process tree, because cgroups cannot be used: {why}");
            config
        }
    }
}
