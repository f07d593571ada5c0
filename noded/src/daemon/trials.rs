//! The programs, files and folders that the configuration gives to this node, as things for its trials.
//!
//! May wait: the list is made before the session begins or in the lane of the configuration, and the trials run in a lane.

use std::io::{self, ErrorKind};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use muster_channel::outside::{self, Script, TRIAL_PAUSE, Thing, check_by_writing, check_library, nearest_folder};
use muster_channel::tls::Tls;
use muster_dialect::conf::{Config, JobContainer, OciConf};
use muster_noded::devices;
use muster_noded::host::TRIALS;
use muster_noded::meters::MeterSettings;
use muster_spank::{Entry, Plugstack};

use super::configuration::Configuration;

/// The pause between two trials grows by this time for each node. So a file server sees at most 100 nodes in a second.
const PAUSE_PER_NODE: Duration = Duration::from_millis(10);
/// `MaxNodeCount` may be far above the real number of nodes.
const PAUSE_MAX: Duration = Duration::from_secs(300);
/// A word with one of these is not a path until a shell or a job has expanded it.
const EXPANDED: &str = "%$`\"'\\*?[{;&|<>()";

/// Begins to try the files that the daemon has taken at its start, and all others.
pub(super) fn start(configuration: &Configuration, meters: &MeterSettings, tls: Option<&Arc<Tls>>) {
    let mut things = vec![Thing::folder_of("SlurmdPidFile", &configuration.pid_file)];
    things.extend(muster_channel::log::thing("SlurmdLogFile"));
    things.extend(tls.map(Tls::thing));
    TRIALS.add_permanent(paced(things, &configuration.config));
    configure(configuration, meters);
}

/// Replaces the things of the previous configuration.
pub(super) fn configure(configuration: &Configuration, meters: &MeterSettings) {
    let config = &configuration.config;
    let mut things = programs(configuration);
    things.extend(config.node_programs().into_iter().map(|(key, pattern)| calls_of_slurm(key, pattern)));
    things.push(Thing::folder("TmpFS", &config.tmp_fs));
    let pmix_directory = config.mpi().directory;
    if !pmix_directory.is_empty() {
        things.push(Thing::folder("PMIxCliTmpDirBase", &pmix_directory));
    }
    things.extend(meters.inlet_thing());
    things.extend(device_files(configuration));
    things.extend(plugins(configuration.plugins().plugstack));
    things.extend(config.oci.iter().flat_map(container_runtime));
    match config.job_container(&configuration.node) {
        Ok(container) => things.extend(container.iter().flat_map(namespace)),
        Err(why) => things.push(Thing::new("job_container.conf", "", move || Err(why.clone()))),
    }
    let mut things = paced(things, config);
    things.extend(muster_noded::pmix_probe(&config.mpi_default));
    TRIALS.configure(things);
}

/// Each node has another pause, so that nodes which began together drift apart.
fn paced(things: Vec<Thing>, config: &Config) -> Vec<Thing> {
    let nodes = config.nodes.len() as f64 + config.room_for_nodes() as f64;
    let pause = PAUSE_PER_NODE.mul_f64(nodes).clamp(TRIAL_PAUSE, PAUSE_MAX);
    let pause = pause.mul_f64(rand::random_range(1.0..1.25));
    things.into_iter().map(|thing| thing.every(pause)).collect()
}

fn programs(configuration: &Configuration) -> Vec<Thing> {
    let config = &configuration.config;
    let scripts = &config.scripts;
    let mut things = Vec::new();
    things.extend(scripts.prolog.iter().map(|pattern| Thing::program("Prolog", pattern)));
    things.extend(scripts.epilog.iter().map(|pattern| Thing::program("Epilog", pattern)));
    things.extend(scripts.task_prolog.iter().filter_map(|path| Thing::program_of_anybody("TaskProlog", path)));
    things.extend(scripts.task_epilog.iter().filter_map(|path| Thing::program_of_anybody("TaskEpilog", path)));
    things.extend(config.unkillable_step_program.iter().map(|path| Thing::program("UnkillableStepProgram", path)));
    let check = &config.health_check;
    if check.interval_s != 0 || check.node_states.iter().any(|it| it == "START_ONLY" || it == "REBOOT_ONLY") {
        things.extend(check.program.iter().map(|path| Thing::program("HealthCheckProgram", path)));
    }
    if !config.slurmctld_parameters.contains_key("reboot_from_controller") {
        things.extend(config.reboot_program.iter().filter_map(|line| shell_command("RebootProgram", line)));
    }
    for (_, line) in configuration.feature_helpers().of_node(&configuration.node.name) {
        things.push(Thing::program("Helper of helpers.conf", &line.helper));
    }
    things
}

/// Slurm's commands fail with Muster's configuration, and a script may take their silence for an answer.
fn calls_of_slurm(key: &'static str, pattern: &str) -> Thing {
    let owned = pattern.to_owned();
    Thing::new("Slurm's commands", pattern, move || {
        let describe = |path: PathBuf| {
            let command = Script::read(&path).foreign_commands().pop_first()?;
            Some(format!("{key} {} calls {}, which is not Muster's", path.display(), command.display()))
        };
        let found = Vec::from_iter(outside::programs(&owned).into_iter().filter_map(describe));
        if found.is_empty() { Ok(()) } else { Err(found.join("; ")) }
    })
}

/// The program of a command line, if the line begins with its path.
fn shell_command(key: &'static str, line: &str) -> Option<Thing> {
    let word = line.split_whitespace().next()?;
    if word.contains(|letter| EXPANDED.contains(letter)) {
        return None;
    }
    Thing::program_of_anybody(key, word)
}

/// A device is never opened, because that would wake a GPU.
fn device_files(configuration: &Configuration) -> Vec<Thing> {
    let exists = |path: &Path| path.metadata().map(drop);
    let mut things = Vec::new();
    for line in devices::lines_of(&configuration.config, &configuration.node.name) {
        things.extend(line.files.iter().map(|path| Thing::at("File of gres.conf", path, exists)));
        things.extend(line.multiple_files.iter().map(|path| Thing::at("MultipleFiles of gres.conf", path, exists)));
    }
    things
}

/// The daemon takes its configuration again when the list of plug-ins changes.
fn plugins(plugstack: Plugstack) -> Vec<Thing> {
    let entries = plugstack.entries(&mut drop).unwrap_or_default();
    let mut things: Vec<Thing> = entries.into_iter().map(|entry| plugin(plugstack.clone(), entry)).collect();
    things.push(Thing::new("PlugStackConfig", plugstack.path.clone(), move || {
        let mut bad_line = None;
        plugstack.entries(&mut |why| bad_line = Some(why)).map_err(|why| why.to_string())?;
        bad_line.map_or(Ok(()), Err)
    }));
    things
}

fn plugin(plugstack: Plugstack, entry: Entry) -> Thing {
    let (key, target) = if entry.path.starts_with('/') {
        ("PlugStackConfig", entry.path.clone())
    } else {
        ("PluginDir", format!("{} in {}", entry.path, plugstack.directories))
    };
    Thing::new(key, target.clone(), move || match plugstack.find(&entry) {
        Some(path) => check_library(&path).map_err(|why| format!("{}: {why}", path.display())),
        None if entry.is_required => Err(format!("the required plug-in {target} does not exist")),
        None => Ok(()),
    })
}

fn container_runtime(oci: &OciConf) -> Vec<Thing> {
    let commands = [
        ("RunTimeCreate", &oci.create),
        ("RunTimeDelete", &oci.delete),
        ("RunTimeKill", &oci.kill),
        ("RunTimeQuery", &oci.query),
        ("RunTimeRun", &oci.run),
        ("RunTimeStart", &oci.start),
    ];
    let mut things: Vec<Thing> = commands.into_iter().filter_map(|(key, line)| shell_command(key, line)).collect();
    if oci.container_path.starts_with('/') {
        things.push(Thing::at("ContainerPath", &oci.container_path, check_container_path));
    }
    things
}

/// The job's user creates the folder. Where the path depends on the job, only the part before that can be tried.
fn check_container_path(pattern: &Path) -> io::Result<()> {
    let fixed = pattern.ancestors().find(|path| !path.to_string_lossy().contains('%')).unwrap_or(pattern);
    let result = match nearest_folder(fixed) {
        Ok(folder) if fixed == pattern => check_by_writing(folder),
        found => found.map(drop),
    };
    match result {
        // A file server may give root fewer rights than users.
        Err(why) if why.kind() == ErrorKind::PermissionDenied => Ok(()),
        result => result,
    }
}

fn namespace(container: &JobContainer) -> Vec<Thing> {
    let is_created = container.auto_base_path;
    let base = Thing::at("BasePath", &container.base_path, move |path| {
        check_by_writing(if is_created { nearest_folder(path)? } else { path })
    });
    let mut things = vec![base];
    things.extend(container.dirs.iter().map(|path| Thing::folder("Dirs of job_container.conf", path)));
    for script in [&container.init_script, &container.clone_script, &container.clone_epilog].into_iter().flatten() {
        things.push(Thing::program(script.key, &script.path));
    }
    things
}
