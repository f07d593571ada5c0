//! Generic resources: `--gres`, and the `--gpus*` options that are short for it.

use muster_dialect::options::Opt;
use muster_dialect::options::Takes::Required;
use muster_dialect::tres::GresRequest;
use muster_proto::durable::{GresBinding, JobField, Request, UpdateJob};

use super::field::{ALL, Input, RequestField, option, put};
use super::json_form::JsonForm;
use super::option_error::{OptionError, count};

pub(super) const FIELDS: &[RequestField] = &[
    option(ALL, Opt::long("cpus-per-gpu", Required).about("n", "CPUs for each GPU"))
        .spelt_if_absent("0")
        .variables(&["SBATCH_CPUS_PER_GPU", "SALLOC_CPUS_PER_GPU", "SLURM_CPUS_PER_GPU"])
        .count(|job| &mut job.request.options_mut().cpus_per_gpu),
    option(ALL, Opt::short('G', "gpus", Required).about("[type:]n", "GPUs of the whole job"))
        .variables(&["SBATCH_GPUS", "SALLOC_GPUS", "SLURM_GPUS"])
        .parsed(|job, input| set_gpus(&mut job.request.tres_per_job, input)),
    option(ALL, Opt::long("gpus-per-node", Required).about("[type:]n", "GPUs on each node"))
        .variables(&["SBATCH_GPUS_PER_NODE", "SALLOC_GPUS_PER_NODE", "SLURM_GPUS_PER_NODE"])
        .parsed(|job, input| {
            job.tuning.get_or_insert_default().names_gpus_per_node = true;
            set_gpus(&mut job.request.tres_per_node, input)
        }),
    option(ALL, Opt::long("gpus-per-socket", Required).about("[type:]n", "GPUs on each socket"))
        .parsed(|job, input| set_gpus(&mut job.request.tres_per_socket, input)),
    option(ALL, Opt::long("gpus-per-task", Required).about("[type:]n", "GPUs for each task"))
        .variables(&["SBATCH_GPUS_PER_TASK", "SALLOC_GPUS_PER_TASK", "SLURM_GPUS_PER_TASK"])
        .parsed(|job, input| set_gpus(&mut job.request.tres_per_task, input)),
    option(ALL, Opt::long("gres", Required).about("name[:type][:n]", "generic resources on each node"))
        .json("tres_per_node", JsonForm::Tres)
        .variables(&["SBATCH_GRES", "SALLOC_GRES", "SLURM_GRES", "SLURM_STEP_GRES"])
        .parsed(|job, input| set_list(&mut job.request.tres_per_node, input))
        .update_with(&["Gr[es]", "TresPerN[ode]"], update_list),
    option(ALL, Opt::long("gres-flags", Required).about("flags", "how generic resources and cores go together"))
        .spelt_if_absent("unset")
        .variables(&["SBATCH_GRES_FLAGS", "SALLOC_GRES_FLAGS", "SLURM_GRES_FLAGS"])
        .parsed(|job, input| input.text().split(',').try_for_each(|flag| set_flag(&mut job.request, flag))),
    option(ALL, Opt::long("ntasks-per-gpu", Required).about("n", "tasks for each GPU"))
        .spelt_if_absent("-2")
        .variables(&["SLURM_NTASKS_PER_GPU"])
        .count(|job| &mut job.request.options_mut().ntasks_per_gpu),
    option(ALL, Opt::long("ntasks-per-tres", Required).about("n", "tasks for each GPU"))
        .json("ntasks_per_tres", JsonForm::Count)
        .variables(&["SLURM_NTASKS_PER_TRES"])
        .count(|job| &mut job.request.options_mut().ntasks_per_gpu),
    option(ALL, Opt::long("tres-per-task", Required).about("list", "resources for each task"))
        .json("tres_per_task", JsonForm::Tres)
        .variables(&["SBATCH_TRES_PER_TASK", "SALLOC_TRES_PER_TASK", "SLURM_TRES_PER_TASK"])
        .parsed(|job, input| set_per_task(&mut job.request, input))
        .update_with(&["TresPerT[ask]"], update_per_task),
    RequestField::without_option()
        .json("tres_per_job", JsonForm::Tres)
        .parsed(|job, input| set_list(&mut job.request.tres_per_job, input))
        .update_with(&["TresPerJ[ob]"], |update, input| {
            put(update, JobField::TresPerJob, valid_list(input.text()), |job, list| job.request.tres_per_job = list)
        }),
    RequestField::without_option()
        .json("tres_per_socket", JsonForm::Tres)
        .parsed(|job, input| set_list(&mut job.request.tres_per_socket, input)),
];

/// Refuses lists that are not valid, and names that `GresTypes` does not have. As in Slurm, after all other options.
pub(super) fn check_names(request: &Request, gres_types: &[String]) -> Result<(), OptionError> {
    let lists = [&request.tres_per_node, &request.tres_per_job, &request.tres_per_task, &request.tres_per_socket];
    let is_known = |item: &GresRequest| item.count == 0 || gres_types.contains(&item.name);
    let is_valid = |list: &String| GresRequest::parse_list(list).is_ok_and(|items| items.iter().all(is_known));
    if lists.into_iter().all(is_valid) { Ok(()) } else { Err(invalid()) }
}

fn set_gpus(list: &mut String, input: &Input<'_>) -> Result<(), OptionError> {
    *list = with_prefix("gres:gpu:", input.text());
    Ok(())
}

fn set_list(list: &mut String, input: &Input<'_>) -> Result<(), OptionError> {
    *list = as_written(input.text());
    Ok(())
}

/// `cpu=2,gres/gpu=1`. What the list does not name stays as it is.
fn set_per_task(request: &mut Request, input: &Input<'_>) -> Result<(), OptionError> {
    let mut others = Vec::new();
    for item in input.text().split(',') {
        match item.strip_prefix("cpu=").or_else(|| item.strip_prefix("cpu:")) {
            Some(cpus) => (request.cpus_per_task, request.cpus_per_task_set) = (count(input.name, cpus)?, true),
            None => others.push(item),
        }
    }
    if !others.is_empty() {
        request.tres_per_task = as_written(&others.join(","));
    }
    Ok(())
}

/// What each task has, as `--tres-per-task` takes it. `gres`: as it is stored.
pub fn tres_per_task(cpus: Option<u32>, gres: &str) -> String {
    let others =
        GresRequest::parse_list(gres).unwrap_or_default().into_iter().filter(|it| it.count != 0).map(|it| it.as_tres());
    cpus.map(|cpus| format!("cpu={cpus}")).into_iter().chain(others).collect::<Vec<_>>().join(",")
}

fn update_list(update: &mut UpdateJob, input: &Input<'_>) -> Option<()> {
    put(update, JobField::Gres, valid_list(input.text()), |job, list| job.request.tres_per_node = list)
}

/// As at a submit, `cpu=2` sets the CPUs of a task.
fn update_per_task(update: &mut UpdateJob, input: &Input<'_>) -> Option<()> {
    let mut named = Request::default();
    set_per_task(&mut named, input).ok()?;
    if named.cpus_per_task_set {
        update.set(JobField::CpusPerTask, |job| job.request.cpus_per_task = named.cpus_per_task);
        if named.tres_per_task.is_empty() {
            return Some(());
        }
    }
    put(update, JobField::TresPerTask, valid_list(&named.tres_per_task), |job, list| job.request.tres_per_task = list)
}

fn valid_list(text: &str) -> Option<String> {
    GresRequest::parse_list(text).ok().map(|_| as_written(text))
}

/// `gres:gpu,gres:shard:4`, as it is stored.
fn as_written(text: &str) -> String {
    match text.eq_ignore_ascii_case("none") {
        true => String::new(),
        false => with_prefix("gres:", &text.replace("gres:", "").replace("gres/", "").replace('=', ":")),
    }
}

fn with_prefix(prefix: &str, text: &str) -> String {
    text.split(',').filter(|item| !item.is_empty()).map(|item| format!("{prefix}{item}")).collect::<Vec<_>>().join(",")
}

fn set_flag(request: &mut Request, flag: &str) -> Result<(), OptionError> {
    match flag.to_ascii_lowercase().as_str() {
        "enforce-binding" => request.options_mut().set_gres_binding(GresBinding::Enforced),
        "disable-binding" => request.options_mut().set_gres_binding(GresBinding::Disabled),
        // srun reads the first for its step. The second always holds: several tasks may use one shared GPU.
        "allow-task-sharing" | "multiple-tasks-per-sharing" => {}
        // The commands warn that it has no effect.
        "one-task-per-sharing" => {}
        // It is new in Slurm 26.11.
        "enforce-links" => return Err(OptionError::NotBuilt("gres-flags=enforce-links".into())),
        _ => return Err(OptionError::Specification("gres-flags")),
    }
    Ok(())
}

fn invalid() -> OptionError {
    OptionError::Refused("Invalid generic resource (gres) specification".into())
}
