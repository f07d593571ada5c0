//! The variables of a job from the form.

use std::collections::BTreeMap;

use muster_dialect::raw;
use muster_proto::durable::Request;

use super::job::Draft;
use super::options::{Merged, lines};
use crate::request::{Export, directory, tres_per_task};

/// Variables that begin so describe the old request. The node sets most of them for the new one.
const OUTDATED: [&str; 9] = [
    "SLURM_CPUS_PER_TASK",
    "SLURM_CPU_FREQ_REQ",
    "SLURM_DIST",
    "SLURM_MEM_",
    "SLURM_NPROCS",
    "SLURM_NTASKS",
    "SLURM_OVERCOMMIT",
    "SLURM_THREADS_PER_CORE",
    "SLURM_TRES_PER_TASK",
];

/// A user's shell may have set these variables for srun. They stay if neither job has the option.
const OF_SHELL: [(&str, &str); 3] =
    [("distribution", "SLURM_DISTRIBUTION"), ("export", "SLURM_EXPORT_ENV"), ("hint", "SLURM_HINT")];
/// sbatch derives the variables that begin so from these options. They stay if none of the options has changed.
const DERIVED: [(&str, &[&str]); 2] = [
    ("SLURM_MEM_BIND", &["mem-bind"]),
    ("SLURM_TRES_BIND", &["gpu-bind", "gpus-per-task", "ntasks-per-gpu", "tres-bind", "tres-per-task"]),
];
const SUBMIT_DIR: &str = "SLURM_SUBMIT_DIR";

/// The script and its steps learn these options only from their variables.
const PASSED_ON: [(&str, &str); 18] = [
    ("acctg-freq", "SLURM_ACCTG_FREQ"),
    ("container", "SLURM_CONTAINER"),
    ("cpus-per-gpu", "SLURM_CPUS_PER_GPU"),
    ("dependency", "SLURM_JOB_DEPENDENCY"),
    ("export", "SLURM_EXPORT_ENV"),
    ("gpu-bind", "SLURM_GPU_BIND"),
    ("gpu-freq", "SLURM_GPU_FREQ"),
    ("gpus", "SLURM_GPUS"),
    ("gpus-per-node", "SLURM_GPUS_PER_NODE"),
    ("gpus-per-socket", "SLURM_GPUS_PER_SOCKET"),
    ("gpus-per-task", "SLURM_GPUS_PER_TASK"),
    ("hint", "SLURM_HINT"),
    ("mem-bind", "SLURM_MEM_BIND"),
    ("network", "SLURM_NETWORK"),
    ("ntasks-per-gpu", "SLURM_NTASKS_PER_GPU"),
    ("oom-kill-step", "SLURM_OOM_KILL_STEP"),
    ("open-mode", "SLURM_OPEN_MODE"),
    ("tres-bind", "SLURM_TRES_BIND"),
];

/// Each as `NAME=VALUE`. The variables of the draft win over all others.
pub(super) fn of(
    draft: &Draft,
    before: &Draft,
    merged: &Merged,
    request: &Request,
    inherited: &[u8],
) -> Result<Vec<String>, String> {
    let export = Export::parse(merged.value("export").unwrap_or_default());
    let old = Merged::with_lines(lines(before).unwrap_or_default(), before, before);
    let mut inherited = decode(inherited);
    let mut variables = export.select(&without_old_options(inherited.clone(), &old));
    // With --chdir, the directory of the old draft may be a guess.
    if draft.directory != before.directory || !variables.contains_key(SUBMIT_DIR) {
        variables.insert(SUBMIT_DIR.to_owned(), draft.directory.clone());
    }
    for (option, name) in PASSED_ON {
        match merged.value(option) {
            None => variables.remove(name),
            path if option == "container" => variables.insert(name.to_owned(), directory(path, &draft.directory)),
            Some(value) => variables.insert(name.to_owned(), value.to_owned()),
        };
    }
    for (option, name) in OF_SHELL {
        if merged.value(option).or(old.value(option)).is_none() {
            variables.extend(inherited.remove_entry(name));
        }
    }
    for (start, options) in DERIVED {
        if options.iter().all(|option| merged.value(option) == old.value(option)) {
            let kept = inherited.iter().filter(|(name, _)| name.starts_with(start));
            variables.extend(kept.map(|(name, value)| (name.clone(), value.clone())));
        }
    }
    let per_task = tres_per_task(request.cpus_per_task_set.then_some(request.cpus_per_task), &request.tres_per_task);
    if !per_task.is_empty() {
        variables.insert("SLURM_TRES_PER_TASK".to_owned(), per_task);
    }
    if request.mem_per_gres_mib != 0 {
        variables.insert("SLURM_MEM_PER_GPU".to_owned(), request.mem_per_gres_mib.to_string());
    }
    for variable in &draft.variables {
        match variable.split_once('=') {
            Some((name, value)) if !name.is_empty() && !name.contains(' ') && !variable.contains('\0') => {
                variables.insert(name.to_owned(), value.to_owned());
            }
            _ => return Err(format!("The variable \"{variable}\" does not have the form NAME=VALUE")),
        }
    }
    Ok(variables.iter().map(|(name, value)| format!("{name}={value}")).collect())
}

fn decode(inherited: &[u8]) -> BTreeMap<String, String> {
    let text = raw::text(inherited);
    let pairs = text.split('\0').filter_map(|variable| variable.split_once('='));
    pairs.map(|(name, value)| (name.to_owned(), value.to_owned())).collect()
}

fn without_old_options(mut variables: BTreeMap<String, String>, old: &Merged) -> BTreeMap<String, String> {
    variables.retain(|name, _| !OUTDATED.iter().any(|start| name.starts_with(start)));
    let assigned = Export::parse(old.value("export").unwrap_or_default()).select(&BTreeMap::new());
    variables.retain(|name, value| assigned.get(name) != Some(&*value));
    variables
}
