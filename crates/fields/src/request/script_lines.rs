//! The `#SBATCH` lines of a script that comes without sbatch. An option that needs the user's files or terminal is refused by name.

use std::collections::BTreeMap;

use jiff::tz::TimeZone;
use muster_dialect::conf::Config;
use muster_dialect::options::{Parsed, parse};
use muster_dialect::{errno, script};
use muster_proto::durable::JobSpec;

use super::array::array_spec;
use super::field::Input;
use super::hint::{BEFORE_HINT, threads_of_hint};
use super::option_error::OptionError;
use super::table::{SBATCH, by_option};
use crate::note::Problem;

/// The job that the lines ask for. Its directory is that of `--chdir`, which may be relative.
pub fn job_of_script(text: &str, config: &Config, now_ms: u64, zone: fn() -> TimeZone) -> Result<JobSpec, Problem> {
    let refused = |why: String| Problem::new(errno::ESLURM_DATA_CONV_FAILED, why, "#/job/script/");
    let (job, errors) = job_of_options(&script_options(text).map_err(refused)?, config, now_ms, zone);
    errors.first().map_or(Ok(job), |why| Err(refused(format!("#SBATCH {why}"))))
}

/// The job with the valid options, and the errors of the others.
pub(crate) fn job_of_options(
    parsed: &Parsed,
    config: &Config,
    now_ms: u64,
    zone: fn() -> TimeZone,
) -> (JobSpec, Vec<String>) {
    let mut job = JobSpec::default();
    let mut errors = Vec::new();
    let mut per_node = BTreeMap::new();
    for found in &parsed.options {
        let input = Input { name: found.means(), value: found.value.as_deref(), now_ms, zone };
        if let Err(why) = set(&mut job, &input, parsed, config) {
            errors.push(format!("--{}: {why}", input.name));
        }
        if matches!(input.name, "gres" | "gpus-per-node") {
            per_node.insert(input.name, std::mem::take(&mut job.request.tres_per_node));
        }
    }
    job.request.tres_per_node = per_node.into_values().filter(|it| !it.is_empty()).collect::<Vec<_>>().join(",");
    (job, errors)
}

/// Absolute; relative ones start at the current directory.
pub fn directory(chdir: Option<&str>, current: &str) -> String {
    match chdir {
        None | Some("") => current.to_owned(),
        Some(path) if path.starts_with('/') => path.to_owned(),
        Some(path) => format!("{}/{path}", current.trim_end_matches('/')),
    }
}

pub(crate) fn script_options(text: &str) -> Result<Parsed, String> {
    script::check(text.as_bytes()).map_err(|why| why.to_string())?;
    let lines = script::directives(text, "#SBATCH").map_err(|why| why.to_string())?;
    let words: Vec<String> = lines.into_iter().flat_map(|(_, words)| words).collect();
    let parsed = parse(&SBATCH, &words).map_err(|why| why.to_string())?;
    let kinds_of_memory =
        ["mem", "mem-per-cpu", "mem-per-gpu"].into_iter().filter_map(|name| parsed.last(name)).count();
    match (parsed.operands.first(), SBATCH.refused(&parsed)) {
        (Some(word), _) if word == "hetjob" => Err("#SBATCH hetjob: describe the components in \"jobs\"".to_owned()),
        (Some(word), _) => Err(format!("Invalid directive found in batch script: {word}")),
        (_, Some((name, why))) => Err(format!("#SBATCH --{name}: {why}")),
        _ if kinds_of_memory > 1 => Err(OptionError::two_kinds_of_memory().to_string()),
        _ => Ok(parsed),
    }
}

fn set(job: &mut JobSpec, input: &Input<'_>, all: &Parsed, config: &Config) -> Result<(), OptionError> {
    let needs_sbatch = || OptionError::Refused("this works only with the command sbatch".to_owned());
    match (input.name, input.text()) {
        ("array", tasks) => job.array = Some(array_spec(tasks, config.max_array_size)?),
        ("chdir", path) => path.clone_into(&mut job.exec.work_dir),
        ("hint", _) if BEFORE_HINT.iter().any(|name| all.last(name).is_some()) => {}
        ("hint", hint) => job.request.threads_per_core = threads_of_hint(hint)?,
        ("kill-on-invalid-dep", "yes") => job.kill_on_invalid_dependency = true,
        ("kill-on-invalid-dep", "no") => job.outlasts_invalid_dependency = true,
        ("clusters", name) if name == config.cluster_name => {}
        // They ask for what happens anyway, or change only what sbatch prints.
        ("export", "ALL") | ("wait-all-nodes" | "ignore-pbs" | "parsable" | "quiet" | "verbose", _) => {}
        ("nodefile" | "bbf", _) => return Err(needs_sbatch()),
        ("nodelist" | "exclude", path) if path.contains('/') => return Err(needs_sbatch()),
        (name, _) => by_option(name).filter(|row| row.is_of_job()).ok_or_else(needs_sbatch)?.set(job, input)?,
    }
    Ok(())
}
