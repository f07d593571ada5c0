//! The programs, scripts, files and folders that a configuration gives to controllers, as things for the trials.
//!
//! No program is run. A script is loaded in a worker of its own, and none of its functions is called.

use std::collections::BTreeSet;
use std::io::{self, ErrorKind};
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use muster_channel::outside::{Fault, Finding, TRIAL_PAUSE, Thing, check_by_writing, check_writable, nearest_folder};
use muster_dialect::conf::extensions::{self, ExtensionFile};
use muster_dialect::conf::{Config, Feed};
use muster_model::config::InForce;

use crate::services::fence_agents::password_thing;
use crate::services::program::{ProgramKind, Programs, reboot_program};
use crate::services::script::{Worker, one_line};

/// Many sites send no mail, and have no such program.
const DEFAULT_MAIL_PROG: &str = "/bin/mail";
/// A program whose trial has waited for so long cannot be started.
const TRIAL_MAX: Duration = Duration::from_secs(5);
/// Pause between two trials of a script. Each starts a process and runs the script's top level.
const SCRIPTS_PAUSE: Duration = Duration::from_secs(15);
/// The same pause while a script cannot be loaded.
const FAILED_SCRIPTS_PAUSE: Duration = Duration::from_secs(3);
/// Each node may have its own `PasswordFile`. The pause between two trials grows by this time for each.
const PAUSE_PER_PASSWORD: Duration = Duration::from_millis(100);

/// Whether the finding says that the thing cannot be used now.
pub(super) fn is_failure(finding: &Finding) -> bool {
    match finding.fault {
        Fault::Fails(_) => true,
        Fault::Hangs => finding.lasted >= TRIAL_MAX,
        Fault::IsSlow(_) => false,
    }
}

/// The keys of the programs and scripts without which a controller should leave the lead to another one.
pub(super) fn needed_keys(config: &Config) -> Vec<&'static str> {
    let is_needed = |kind: &ProgramKind| *kind != ProgramKind::Mail && !ProgramKind::OF_EVENTS.contains(kind);
    let kinds = configured(config).into_iter().map(|(kind, _)| kind).filter(is_needed);
    let mut keys: Vec<&str> = kinds.map(ProgramKind::key).collect();
    keys.dedup();
    keys.extend(script_files(config).map(|file| file.extension.name));
    keys
}

/// Leadership depends on programs, so they are tried with the `pause` of the health checks.
pub(super) fn programs(config: &Config, pause: Duration) -> Vec<Thing> {
    configured(config).into_iter().map(|(kind, pattern)| Thing::program(kind.key(), &pattern).every(pause)).collect()
}

pub(super) fn scripts(programs: &Arc<dyn Programs>, config: &Arc<InForce>) -> Vec<Thing> {
    let scripts = script_files(&config.conf).map(|file| script(programs.clone(), file.clone(), config.clone()));
    let missing = config
        .conf
        .missing_submit_filter()
        .map(|why| Thing::new("JobSubmitPlugins", "its filters", move || Err(format!("all jobs are refused. {why}"))));
    scripts.chain(missing).collect()
}

/// The feed and the snapshots soon report a write that fails. The next archive may be weeks away, so only that trial writes.
pub(super) fn files(config: &Config) -> Vec<Thing> {
    let mut things = passwords(config);
    if let Some(Feed::File(path)) = config.feed() {
        // May wait: a trial runs in a lane.
        things.push(Thing::at(ProgramKind::Feed.key(), path, check_feed_file));
    }
    if let Some(schedule) = &config.snapshots {
        // May wait: a trial runs in a lane.
        things.push(Thing::at("muster_snapshot_dir", &schedule.directory, |it| check_writable(nearest_folder(it)?)));
    }
    if !config.retention.archived.is_empty() {
        // May wait: a trial runs in a lane.
        things.push(Thing::at("ArchiveDir", &config.retention.directory, check_by_writing));
    }
    things
}

fn script_files(config: &Config) -> impl Iterator<Item = &ExtensionFile> {
    let used = extensions::ALL.iter().filter(|extension| !extension.functions.is_empty() && config.uses(extension));
    used.filter_map(|extension| config.extension(extension))
}

fn script(programs: Arc<dyn Programs>, file: ExtensionFile, config: Arc<InForce>) -> Thing {
    let thing = Thing::bounded(file.extension.name, file.path.clone(), move || {
        let programs = programs.clone();
        let file = file.clone();
        let config = config.clone();
        Box::pin(async move { Worker::try_load(&*programs, &file, &config.conf).await.map_err(one_line) })
    });
    thing.every(SCRIPTS_PAUSE).after_failure(FAILED_SCRIPTS_PAUSE)
}

fn passwords(config: &Config) -> Vec<Thing> {
    let paths: BTreeSet<&String> = config.fence.devices.iter().filter_map(|it| it.password_file.as_ref()).collect();
    let pause = TRIAL_PAUSE.max(PAUSE_PER_PASSWORD.mul_f64(paths.len() as f64));
    paths.into_iter().map(|path| password_thing(path).every(pause)).collect()
}

/// The file is created when it is first written. The error names the feed, because it stands for the feed's own failure.
///
/// Blocks: it asks the file system.
fn check_feed_file(path: &Path) -> io::Result<()> {
    let checked = match check_writable(path) {
        Err(why) if why.kind() == ErrorKind::NotFound => check_writable(path.parent().unwrap_or(path)),
        result => result,
    };
    checked.map_err(|why| io::Error::new(why.kind(), format!("cannot write the completion feed: {why}")))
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
        config.power.suspend_program.iter().for_each(|path| add(ProgramKind::Suspend, config.power.path_of(path)));
        config.power.resume_program.iter().for_each(|path| add(ProgramKind::Resume, config.power.path_of(path)));
        config
            .power
            .resume_fail_program
            .iter()
            .for_each(|path| add(ProgramKind::ResumeFail, config.power.path_of(path)));
    }
    if let Some(path) = reboot_program(config) {
        add(ProgramKind::Reboot, path);
    }
    if let Some(Feed::Program(path)) = config.feed() {
        add(ProgramKind::Feed, &path);
    }
    for kind in ProgramKind::OF_EVENTS {
        if let Some(path) = kind.path_in(config) {
            add(kind, &path);
        }
    }
    if !["", DEFAULT_MAIL_PROG].contains(&config.mail_prog.as_str()) {
        add(ProgramKind::Mail, &config.mail_prog);
    }
    all
}
