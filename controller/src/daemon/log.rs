//! Starts the log, as slurmctld's flags and `slurm.conf` say.

use std::io;
use std::path::Path;

use muster_channel::log::{self, Options};
use muster_dialect::conf::Config;
use muster_dialect::conf::logging::level_number;

use super::flags::Flags;

pub(super) fn open(flags: &Flags, config: &Config) -> io::Result<()> {
    log_panics();
    log::open(Options {
        program: "muster-controller",
        file: flags.log.as_deref().or(config.slurmctld_log_file.as_deref().map(Path::new)),
        foreground: flags.foreground,
        json: flags.log_json,
        verbose: flags.verbose,
        level: level_number(&config.slurmctld_debug).unwrap_or_default(),
        flags: &config.log_flags(),
    })
}

/// Logs panics, and the Raft log entry that was being applied, if one was. A panic ends a release build at once.
fn log_panics() {
    let before = std::panic::take_hook();
    std::panic::set_hook(Box::new(move |panic| {
        before(panic);
        let place = panic.location().map(ToString::to_string).unwrap_or_default();
        match muster_raft_store::applying_here() {
            Some(why) => {
                log::fatal(&format!("muster-controller: {why}"));
                tracing::error!(place, "{why}");
            }
            None => tracing::error!(place, "panic: this is a bug in muster-controller"),
        }
        log::flush();
    }));
}
