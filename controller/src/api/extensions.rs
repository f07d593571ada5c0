//! Checks the extensions of a configuration before it is proposed. Apply refuses none of them.

use muster_dialect::conf::extensions::{self, ExtensionFile};
use muster_dialect::conf::{Config, file_name, late_settings};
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
    }
    warnings.extend(new.check_topologies().ok().flatten().map(|why| format!("\nwarning: {why}")));
    let lacks_includes = in_force.is_some() && level.is_some_and(|level| !Feature::ExtensionIncludes.is_in(level));
    for extension in extensions::ALL.iter().filter(|it| new.uses(it)) {
        let (name, old) = (extension.name, in_force.as_ref().and_then(|it| it.conf.extension(extension)));
        match new.extension(extension) {
            Some(file) if old.is_some_and(|old| old.text == file.text) => {}
            // Older nodes take the line for an error.
            Some(file) if file.has_includes() && lacks_includes && *extension != extensions::MPI => {
                let needed = Feature::ExtensionIncludes.level();
                return Err(refused(format!(
                    "Include in {name} needs feature level {needed}: run \"muster upgrade status\""
                )));
            }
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
    if let Some(level) = level.filter(|_| in_force.is_some()) {
        warnings.extend(level_warnings(&new, level));
    }
    let buffers = controller.member().map_or(0, |member| member.local.read(|cluster| cluster.jobs.buffers().count()));
    if buffers != 0 && new.extension(&extensions::BURST_BUFFER).is_none() {
        warnings += &format!("\nwarning: {buffers} jobs have a burst buffer, which needs burst_buffer.lua");
    }
    Ok(warnings)
}

fn lacking(name: &str) -> String {
    format!("{name} is in force, and these files lack it: it cannot be read, or this host's commands are older")
}

/// One for each setting that does not act yet at this feature level.
fn level_warnings(config: &Config, level: u32) -> impl Iterator<Item = String> {
    let waiting = late_settings::after(level).filter(|it| !it.acts_at_once && it.is_set(config));
    waiting.map(|it| format!("\nwarning: {} needs feature level {}: run \"muster upgrade status\"", it.name, it.level))
}

/// Loads a script of the controllers. All that needs no controller was checked with the files.
pub(super) async fn check_file(
    controller: &ControllerContext,
    file: &ExtensionFile,
    config: &Config,
) -> Result<(), String> {
    if !file.extension.functions.is_empty() {
        Worker::start(&*controller.settings.programs, file, config).await?;
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_setting_above_the_level_gets_a_warning() {
        let text = "ClusterName=c\nSlurmctldHost=a\nJobCompType=jobcomp/filetxt\nNamespaceType=namespace/tmpfs\n";
        let files: ConfigFiles = [("/e/slurm.conf".to_owned(), text.to_owned())].into_iter().collect();
        let config = config::parse(&files).config.unwrap();
        let warnings = |level| level_warnings(&config, level).collect::<String>();
        let of_feed = "\nwarning: JobCompType needs feature level 8: run \"muster upgrade status\"";
        let of_tmp = "\nwarning: job_container.conf needs feature level 9: run \"muster upgrade status\"";
        assert_eq!([7, 8, 9].map(warnings), [format!("{of_feed}{of_tmp}"), of_tmp.to_owned(), String::new()]);
    }
}
