//! Starts the log, as slurmd's flags and `slurm.conf` say.

use anyhow::{Context, Result};
use muster_channel::log::{self, Options};
use muster_dialect::conf::Config;
use muster_dialect::conf::logging::level_number;

use super::configuration::Configuration;
use super::flags::Flags;

/// A file that a version of the cluster names does not keep the daemon from starting. `own`: by this host's own files.
pub(super) fn start(configuration: &mut Configuration, own: &Configuration, flags: &Flags) -> Result<()> {
    let options = Options {
        program: "muster-noded",
        file: configuration.log.as_deref(),
        foreground: flags.foreground,
        json: flags.log_json,
        verbose: flags.verbose,
        level: level(&configuration.config),
        flags: &configuration.config.log_flags(),
    };
    if let Err(why) = log::open(options) {
        if !configuration.is_from_cluster(own, |it| &it.log) {
            return Err(why).context("log file");
        }
        log::open(Options { file: None, ..options }).context("log")?;
        tracing::warn!("cannot open SlurmdLogFile, so this daemon logs as without that key: {why}");
        configuration.log = None;
    }
    if flags.change_directory {
        log::enter_directory(&configuration.spool);
    }
    Ok(())
}

/// Takes over `SlurmdDebug` and `DebugFlags` of a new configuration.
pub(super) fn reconfigure(config: &Config) {
    log::configure(level(config), &config.log_flags());
}

fn level(config: &Config) -> usize {
    level_number(&config.slurmd_debug).unwrap_or_default()
}
