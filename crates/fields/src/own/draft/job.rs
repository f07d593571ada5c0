//! From a draft to the job that sbatch would submit.

use jiff::tz::TimeZone;
use muster_dialect::binding::MemBind;
use muster_dialect::conf::Config;
use muster_dialect::options::{Found, Parsed};
use muster_dialect::tres::GpuBind;
use muster_proto::durable::JobSpec;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::options::{Merged, Options, Setting};
use super::{environment, submit_line};
use crate::request::{
    DescribedJob, Export, SBATCH, complete, count_required_nodes, count_tasks_by_shape, directory, job_of_options,
};

/// sbatch carries these options out itself, and so does this module.
const OF_COMMAND: [&str; 8] =
    ["container", "export", "get-user-env", "gid", "gpu-bind", "mem-bind", "propagate", "tres-bind"];
const UMASK: u32 = 0o022;

/// What sbatch would be called with.
#[derive(Clone, Default, Serialize, Deserialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
#[schemars(rename = "JobDraft")]
pub struct Draft {
    pub(super) script: String,
    /// Options of sbatch by their long names, such as "mem": "4G". One without a value has an empty text.
    pub(super) options: Options,
    /// The arguments of the script.
    pub(super) arguments: Vec<String>,
    /// Further variables, each as NAME=VALUE.
    pub(super) variables: Vec<String>,
    /// The directory from which it is submitted.
    pub(super) directory: String,
}

/// What the meaning of an option depends on.
pub struct SubmitContext<'a> {
    pub config: &'a Config,
    pub now_ms: u64,
    pub zone: fn() -> TimeZone,
}

/// A job with the options that are valid.
pub(super) struct Built {
    pub(super) spec: JobSpec,
    errors: Vec<String>,
    warnings: Vec<String>,
}

impl Draft {
    /// Returns the job and warnings. `before` is the draft of the job `old`. `inherited` has variables as they are stored.
    pub fn into_job(
        self,
        before: &Self,
        old: Option<&JobSpec>,
        inherited: &[u8],
        context: &SubmitContext<'_>,
    ) -> Result<(DescribedJob, Vec<String>), String> {
        if !self.directory.starts_with('/') {
            return Err("The working directory must be an absolute path".to_owned());
        }
        let merged = Merged::of(&self, before)?;
        let command = old.map_or("", |old| &old.command);
        let Built { mut spec, errors, warnings } = self.build(&merged, command, context);
        if let Some(error) = errors.into_iter().next() {
            return Err(error);
        }
        // The file does not have an edited script.
        if self.script == before.script {
            command.clone_into(&mut spec.command);
        }
        spec.submit_line = submit_line::write(&self, &merged, &spec.command);
        spec.exec.umask = old.map_or(UMASK, |old| old.exec.umask);
        spec.exec.rlimits = old.map(|old| old.exec.rlimits.clone()).unwrap_or_default();
        let environment = environment::of(&self, before, &merged, &spec.request, inherited)?;
        spec.exec.args = self.arguments;
        let group = merged.value("gid").unwrap_or_default().to_owned();
        Ok((DescribedJob { spec, script: self.script, environment, user: String::new(), group }, warnings))
    }

    /// The option that gives this error of [`Draft::into_job`] by itself.
    pub fn option_with(&self, error: &str, context: &SubmitContext<'_>) -> Option<&str> {
        let gives_it = |(name, value): &(&String, &String)| {
            let alone = Self { options: [((*name).clone(), (*value).clone())].into(), ..Self::default() };
            let merged = Merged::with_lines(Options::new(), &alone, &Self::default());
            alone.build(&merged, "", context).errors.iter().any(|it| it == error)
        };
        self.options.iter().find(gives_it).map(|(name, _)| name.as_str())
    }

    /// `command` is the path of the script, which gives the job its default name.
    pub(super) fn build(&self, merged: &Merged, command: &str, context: &SubmitContext<'_>) -> Built {
        let of_job = merged.in_force.iter().filter(|setting| !OF_COMMAND.contains(&setting.name.as_str()));
        let parsed = Parsed { options: of_job.filter_map(as_found).collect(), operands: Vec::new() };
        let (spec, errors) = job_of_options(&parsed, context.config, context.now_ms, context.zone);
        let mut built = Built { spec, errors, warnings: Vec::new() };
        built.errors.extend(SBATCH.refused(&parsed).map(|(name, why)| format!("--{name}: {why}")));
        built.add_command_options(merged, &self.directory);
        built.complete_counts(&parsed, context.config);
        if !parsed.has("open-mode") {
            built.spec.exec.append = context.config.job_file_append;
        }
        if built.spec.name.is_empty() {
            command.rsplit_once('/').map_or("sbatch", |(_, file)| file).clone_into(&mut built.spec.name);
        }
        built
    }
}

impl Built {
    fn add_command_options(&mut self, merged: &Merged, current: &str) {
        let spec = &mut self.spec;
        spec.exec.work_dir = directory(merged.value("chdir"), current);
        let export = Export::parse(merged.value("export").unwrap_or_default());
        spec.export_none = export.wants_login() || merged.value("get-user-env").is_some();
        if let Some(path) = merged.value("container") {
            spec.exec.task_options.get_or_insert_default().container = directory(Some(path), current);
        }
        if let Some(binding) = merged.value("mem-bind") {
            self.errors.extend(MemBind::parse(binding).err().map(|why| why.to_string()));
            binding.clone_into(&mut spec.exec.task_options.get_or_insert_default().mem_bind);
        }
        let mut of_tres = merged.value("tres-bind").unwrap_or_default().split('+');
        if let Some(binding) = merged.value("gpu-bind").or(of_tres.find_map(|it| it.strip_prefix("gres/gpu:"))) {
            if GpuBind::parse(binding).is_err() {
                self.errors.push(format!("{binding} is not a binding of GPUs"));
            }
            binding.clone_into(&mut spec.tuning.get_or_insert_default().gpu_bind);
        }
    }

    fn complete_counts(&mut self, parsed: &Parsed, config: &Config) {
        let request = &mut self.spec.request;
        let completed = complete(request, &config.gres_types);
        if parsed.has("nodes") || parsed.has("extra-node-info") {
            count_tasks_by_shape(request);
        }
        for result in [completed, count_required_nodes(request)] {
            match result {
                Ok(warning) => self.warnings.extend(warning),
                Err(why) => self.errors.push(why.to_string()),
            }
        }
    }
}

fn as_found(setting: &Setting) -> Option<Found> {
    let value = if setting.value.is_empty() { None } else { Some(setting.value.clone()) };
    Some(Found { opt: SBATCH.find(&setting.name)?, value })
}
