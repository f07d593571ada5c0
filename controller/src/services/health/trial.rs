//! Tries whether this host can start the programs and load the scripts that a configuration gives to controllers.
//!
//! No program is run. A script is loaded in a worker of its own, and none of its functions is called.

use std::collections::BTreeSet;

use futures::future::join_all;
use muster_dialect::conf::extensions::{self, ExtensionFile};
use muster_dialect::conf::{Config, Feed};

use crate::services::program::{ProgramKind, Programs, reboot_program};
use crate::services::script::Worker;

/// Many sites send no mail, and have no such program.
const DEFAULT_MAIL_PROG: &str = "/bin/mail";

/// A program that cannot be started, or a script that cannot be loaded.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct SiteFailure {
    /// The key of the configuration, or the name of the script.
    pub(crate) key: &'static str,
    /// It names the path.
    pub(crate) why: String,
}

impl SiteFailure {
    /// Whether a controller without this failure should lead instead.
    pub(crate) fn is_needed(&self) -> bool {
        self.key != ProgramKind::Mail.key()
    }
}

/// Tries all programs at the same time, so that one which hangs does not delay the others.
pub(crate) async fn try_programs(programs: &dyn Programs, config: &Config) -> Vec<SiteFailure> {
    let trials = configured(config).into_iter().map(|(kind, pattern)| try_pattern(programs, kind, pattern));
    join_all(trials).await.into_iter().flatten().collect()
}

/// Loads all scripts at the same time.
pub(crate) async fn try_scripts(programs: &dyn Programs, config: &Config) -> Vec<SiteFailure> {
    let mut trials = Vec::new();
    for extension in extensions::ALL {
        if !extension.functions.is_empty() && config.uses(extension) {
            trials.extend(config.extension(extension).map(|file| try_script(programs, file, config)));
        }
    }
    join_all(trials).await.into_iter().flatten().collect()
}

async fn try_pattern(programs: &dyn Programs, kind: ProgramKind, pattern: String) -> Option<SiteFailure> {
    let why = programs.try_start(kind, &pattern).await.err()?;
    Some(SiteFailure { key: kind.key(), why })
}

async fn try_script(programs: &dyn Programs, file: &ExtensionFile, config: &Config) -> Option<SiteFailure> {
    let why = Worker::try_load(programs, file, config).await.err()?;
    Some(SiteFailure { key: file.extension.name, why })
}

fn configured(config: &Config) -> BTreeSet<(ProgramKind, String)> {
    let mut all = BTreeSet::new();
    let mut add = |kind, path: &str| {
        all.insert((kind, path.to_owned()));
    };
    config.scripts.prolog_slurmctld.iter().for_each(|path| add(ProgramKind::Prolog, path));
    config.scripts.epilog_slurmctld.iter().for_each(|path| add(ProgramKind::Epilog, path));
    config.fence.devices.iter().for_each(|device| add(ProgramKind::FenceAgent, &device.agent));
    if config.power.is_on() {
        config.power.suspend_program.iter().for_each(|path| add(ProgramKind::Suspend, path));
        config.power.resume_program.iter().for_each(|path| add(ProgramKind::Resume, path));
        config.power.resume_fail_program.iter().for_each(|path| add(ProgramKind::ResumeFail, path));
    }
    if let Some(path) = reboot_program(config) {
        add(ProgramKind::Reboot, path);
    }
    if let Some(Feed::Program(path)) = config.feed() {
        add(ProgramKind::Feed, &path);
    }
    if !["", DEFAULT_MAIL_PROG].contains(&config.mail_prog.as_str()) {
        add(ProgramKind::Mail, &config.mail_prog);
    }
    all
}
