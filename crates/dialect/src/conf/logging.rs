//! The levels of `SlurmctldDebug` and `SlurmdDebug`, and the words of `DebugFlags` that have an effect.

use super::config::Config;
use super::keys::words::DEBUG_FLAGS;

/// Log levels in the order of their numbers.
pub const LEVELS: [&str; 10] =
    ["quiet", "fatal", "error", "info", "verbose", "debug", "debug2", "debug3", "debug4", "debug5"];

/// The flags that act in slurm.conf.
pub(super) const CONFIGURED_FLAGS: &[&str] = &["Agent", "AuditRPCs", "Backfill", "Steps", "TraceJobs", "NO_CONF_HASH"];
/// The flags that add lines to the log of a controller.
const CONTROLLER_FLAGS: &[&str] = &["Agent", "AuditRPCs", "Backfill", "Steps", "TraceJobs"];
/// The flags that add lines to the log of a node.
const NODE_FLAGS: &[&str] = &["Agent", "Steps"];

/// The number of a level, by its name or its number.
pub fn level_number(text: &str) -> Option<usize> {
    let by_name = || LEVELS.iter().position(|level| level.eq_ignore_ascii_case(text));
    text.parse().ok().filter(|number| *number < LEVELS.len()).or_else(by_name)
}

/// A flag for `scontrol setdebugflags`, in the spelling of slurm.conf(5).
///
/// # Errors
/// Slurm does not know the flag, or it would have no effect.
pub fn check_flag(word: &str, on_nodes: bool) -> Result<&'static str, String> {
    let known = DEBUG_FLAGS.iter().find(|flag| flag.eq_ignore_ascii_case(word));
    let flag = known.ok_or_else(|| format!("Invalid DebugFlag: {word}"))?;
    let (acting, daemons) = if on_nodes { (NODE_FLAGS, "nodes") } else { (CONTROLLER_FLAGS, "controllers") };
    if acting.contains(flag) {
        return Ok(flag);
    }
    Err(format!("DebugFlag {flag}: not supported by this version. The flags of {daemons} are {}", acting.join(", ")))
}

impl Config {
    /// The words of `DebugFlags` that add lines to a log.
    pub fn log_flags(&self) -> Vec<&'static str> {
        CONTROLLER_FLAGS.iter().copied().filter(|flag| self.has_debug_flag(flag)).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_level_is_a_name_or_a_number_up_to_nine() {
        assert_eq!(["Debug2", "3", "10", "loud"].map(level_number), [Some(6), Some(3), None, None]);
    }

    #[test]
    fn a_flag_acts_or_is_refused_by_name() {
        assert_eq!(check_flag("tracejobs", false), Ok("TraceJobs"));
        assert_eq!(check_flag("Loud", false), Err("Invalid DebugFlag: Loud".to_owned()));
        let refused = "DebugFlag Backfill: not supported by this version. The flags of nodes are Agent, Steps";
        assert_eq!(check_flag("backfill", true), Err(refused.to_owned()));
        assert!(CONTROLLER_FLAGS.iter().chain(NODE_FLAGS).all(|flag| CONFIGURED_FLAGS.contains(flag)));
    }
}
