//! Checks the extensions of a configuration before it is proposed. Apply refuses none of them.

use muster_dialect::conf::extensions::{self, ExtensionFile};
use muster_dialect::conf::{Config, late_settings};
use muster_dialect::errno;
use muster_model::cluster::Feature;
use muster_proto::durable::ConfigFiles;

use crate::config;
use crate::context::ControllerContext;
use crate::request::Refusal;
use crate::services::feed;
use crate::services::script::Worker;

/// Returns warnings for the operator, each after a line break. `may_drop`: the files may lack one that is in force and still used.
pub(super) async fn check(
    controller: &ControllerContext,
    files: &ConfigFiles,
    may_drop: bool,
) -> Result<String, Refusal> {
    let Some(new) = config::parse(files).config else { return Ok(String::new()) };
    let in_force = controller.member().and_then(|member| member.config());
    let level = controller.member().map(|member| member.local.read(|cluster| cluster.meta().feature_level));
    let (mut warnings, refused) = (String::new(), |why| Refusal::with(errno::SLURM_ERROR, why));
    if let Some(feed) = new.feed().filter(|feed| in_force.as_ref().and_then(|it| it.conf.feed()).as_ref() != Some(feed))
    {
        feed::check(&feed).map_err(refused)?;
        if in_force.is_some() && level < Some(Feature::CompletionFeed.level()) {
            warnings += &format!("\nwarning: JobCompType needs feature level {}", Feature::CompletionFeed.level());
        }
    }
    warnings.extend(new.check_topologies().ok().flatten().map(|why| format!("\nwarning: {why}")));
    let needs_level = new.extension(&extensions::TOPOLOGY_YAML).is_some()
        || new.partitions.iter().any(|it| it.exclusive_topo)
        || new.nodes.iter().any(|it| it.topology.is_some());
    if in_force.is_some() && level < Some(Feature::Topologies.level()) && needs_level {
        warnings += &format!(
            "\nwarning: topology.yaml, Topology and Exclusive=TOPO need feature level {}",
            Feature::Topologies.level()
        );
    }
    for extension in extensions::ALL.iter().filter(|it| new.uses(it)) {
        let (name, old) = (extension.name, in_force.as_ref().and_then(|it| it.conf.extension(extension)));
        match new.extension(extension) {
            Some(file) if old.is_some_and(|old| old.text == file.text) => {}
            Some(file) => check_file(controller, file, &new).await.map_err(refused)?,
            // No key turns it on, so a site turns it off by removing it.
            None if old.is_some() && *extension == extensions::PLUGSTACK => {
                warnings += &format!("\nwarning: {name} is missing, so hosts that fetch their configuration lose it");
            }
            None if old.is_some() && !may_drop => {
                return Err(refused(format!(
                    "{name} is in force, and these files lack it: it cannot be read, or this host's commands are older"
                )));
            }
            None if *extension == extensions::CLI_FILTER => {
                warnings += &format!("\nwarning: {name} is missing: hosts with their own slurm.conf need it to submit");
            }
            None if name.ends_with(".lua") => warnings += &format!("\nwarning: {name} is missing, so it is not run"),
            None if *extension == extensions::FEATURE_HELPERS => {
                warnings += &format!("\nwarning: {name} is missing, so no feature can change")
            }
            None => {}
        }
        let needed = if *extension == extensions::BURST_BUFFER {
            Feature::BurstBuffers.level()
        } else {
            Feature::SubmitFilters.level()
        };
        if in_force.is_some() && level < Some(needed) && !extension.functions.is_empty() {
            warnings += &format!("\nwarning: {name} needs feature level {needed}: run \"muster upgrade status\"");
        }
    }
    if in_force.is_some() && level < Some(Feature::PrivateTmp.level()) && new.uses(&extensions::JOB_CONTAINER) {
        warnings += &format!("\nwarning: a private /tmp needs feature level {}", Feature::PrivateTmp.level());
    }
    if in_force.is_some() && level < Some(Feature::FeatureHelpers.level()) && new.uses(&extensions::FEATURE_HELPERS) {
        warnings += &format!("\nwarning: NodeFeaturesPlugins needs feature level {}", Feature::FeatureHelpers.level());
    }
    let buffers = controller.member().map_or(0, |member| member.local.read(|cluster| cluster.jobs.buffers().count()));
    if buffers != 0 && new.extension(&extensions::BURST_BUFFER).is_none() {
        warnings += &format!("\nwarning: {buffers} jobs have a burst buffer, which needs burst_buffer.lua");
    }
    Ok(warnings)
}

/// Loads the scripts in force that begin to act when the feature level rises `from` one `to` another.
pub(super) async fn try_late_scripts(controller: &ControllerContext, from: u32, to: u32) -> Result<(), Refusal> {
    let Some(in_force) = controller.member().and_then(|member| member.config()) else { return Ok(()) };
    let late: Vec<_> = late_settings::after(from).filter(|it| it.level <= to).filter_map(|it| it.file).collect();
    for extension in late {
        let Some(file) = in_force.conf.extension(extension) else { continue };
        if let Err(why) = check_file(controller, file, &in_force.conf).await {
            let why = format!("{} would begin to act, and the leader cannot load it: {why}", file.extension.name);
            return Err(Refusal::with(errno::SLURM_ERROR, why));
        }
    }
    Ok(())
}

/// Loads a script of the controllers. All that needs no controller was checked with the files.
async fn check_file(controller: &ControllerContext, file: &ExtensionFile, config: &Config) -> Result<(), String> {
    if !file.extension.functions.is_empty() {
        Worker::start(&*controller.settings.programs, file, config).await?;
    }
    Ok(())
}
