//! Checks the extensions of a configuration before it is proposed. Apply refuses none of them.

use muster_dialect::conf::extensions::{self, ExtensionFile};
use muster_dialect::conf::{Config, file_name};
use muster_dialect::errno;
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
    let (mut warnings, refused) = (String::new(), |why| Refusal::with(errno::SLURM_ERROR, why));
    if let Some(feed) = new.feed().filter(|feed| in_force.as_ref().and_then(|it| it.conf.feed()).as_ref() != Some(feed))
    {
        feed::check(&feed).map_err(refused)?;
    }
    warnings.extend(new.check_topologies().ok().flatten().map(|why| format!("\nwarning: {why}")));
    for extension in extensions::ALL.iter().filter(|it| new.uses(it)) {
        let (name, old) = (extension.name, in_force.as_ref().and_then(|it| it.conf.extension(extension)));
        match new.extension(extension) {
            Some(file) if old.is_some_and(|old| old.text == file.text) => {}
            Some(file) => check_file(controller, file, &new).await.map_err(refused)?,
            // No key turns it on, so a site turns it off by removing it.
            None if old.is_some() && *extension == extensions::PLUGSTACK => {
                warnings += &format!("\nwarning: {name} is missing, so hosts that fetch their configuration lose it");
            }
            // The public form of a version lacks the scripts of the controllers.
            None if old.is_some() && (!may_drop || !extension.functions.is_empty()) => {
                return Err(refused(lacking(name)));
            }
            None if *extension == extensions::CLI_FILTER => {
                warnings += &format!("\nwarning: {name} is missing: a host that lacks it cannot submit jobs");
            }
            None if *extension == extensions::JOB_SUBMIT => {}
            None if *extension == extensions::BURST_BUFFER => {
                warnings += &format!("\nwarning: {name} is missing, so jobs that need a burst buffer are refused");
            }
            None if name.ends_with(".lua") => warnings += &format!("\nwarning: {name} is missing, so it is not run"),
            None if *extension == extensions::FEATURE_HELPERS => {
                warnings += &format!("\nwarning: {name} is missing, so no feature can change")
            }
            None => {}
        }
    }
    warnings.extend(new.missing_submit_filter().map(|why| format!("\nwarning: all jobs are refused. {why}")));
    for script in new.sent_scripts(files.root()) {
        let name = file_name(&script);
        let is_in = |version: &ConfigFiles| version.iter().any(|(path, _)| file_name(path) == name);
        if !may_drop && !is_in(files) && in_force.as_ref().is_some_and(|it| is_in(&it.files)) {
            return Err(refused(lacking(name)));
        }
    }
    let buffers = controller.member().map_or(0, |member| member.local.read(|cluster| cluster.jobs.buffers().count()));
    if buffers != 0 && new.extension(&extensions::BURST_BUFFER).is_none() {
        warnings += &format!("\nwarning: {buffers} jobs have a burst buffer, which needs burst_buffer.lua");
    }
    Ok(warnings)
}

fn lacking(name: &str) -> String {
    format!("{name} is in force, and these files lack it: check that it can be read on this host")
}

/// Loads a script of the controllers. All that needs no controller was checked with the files.
async fn check_file(controller: &ControllerContext, file: &ExtensionFile, config: &Config) -> Result<(), String> {
    if !file.extension.functions.is_empty() {
        Worker::start(&*controller.settings.programs, file, config).await?;
    }
    Ok(())
}
