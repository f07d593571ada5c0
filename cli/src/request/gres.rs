//! Generic resources: `--gres`, and the `--gpus*` options that are short for it.

use muster_dialect::tres::{GpuBind, GresRequest};
use muster_proto::durable::{GresBinding, Request};

use super::draft::{Draft, GivenOption};
use super::option_error::{OptionError, count};
use crate::connect::Site;

/// Takes the option if it is one of these.
pub(super) fn apply(draft: &mut Draft, given: GivenOption<'_>) -> Result<bool, OptionError> {
    let (request, client, text) = (&mut draft.request, &mut draft.client, given.text());
    match given.name {
        "gres" if text == "help" => return Err(help()),
        "gres" => client.gres = as_written(text),
        "gpus-per-node" => client.gpus_per_node = with_prefix("gres:gpu:", text),
        "gpus" => request.tres_per_job = with_prefix("gres:gpu:", text),
        "gpus-per-task" => request.tres_per_task = with_prefix("gres:gpu:", text),
        "gpus-per-socket" => request.tres_per_socket = with_prefix("gres:gpu:", text),
        "tres-per-task" => request.tres_per_task = as_written(text),
        "cpus-per-gpu" => request.options_mut().cpus_per_gpu = count(given.name, text)?,
        "ntasks-per-gpu" | "ntasks-per-tres" => request.options_mut().ntasks_per_gpu = count(given.name, text)?,
        "gres-flags" => text.split(',').try_for_each(|flag| set_flag(request, flag))?,
        "gpu-bind" => draft.step.gpu_bind = binding(text)?,
        "accel-bind" => draft.step.gpu_bind = accel_binding(text)?,
        _ => return Ok(false),
    }
    // Both count for each node. For the same type `--gres` wins, as in Slurm.
    request.tres_per_node = format!("{},{}", client.gpus_per_node, client.gres).trim_matches(',').to_owned();
    Ok(true)
}

/// Refuses lists that are not valid, and names that `GresTypes` does not have. As in Slurm, after all other options.
pub(super) fn check_names(request: &Request, site: &Site) -> Result<(), OptionError> {
    let lists = [&request.tres_per_node, &request.tres_per_job, &request.tres_per_task, &request.tres_per_socket];
    let is_known = |item: &GresRequest| item.count == 0 || site.config.gres_types.contains(&item.name);
    let is_valid = |list: &String| GresRequest::parse_list(list).is_ok_and(|items| items.iter().all(is_known));
    if lists.into_iter().all(is_valid) { Ok(()) } else { Err(invalid()) }
}

/// A checked list for a request.
pub(crate) fn list(text: &str) -> Result<String, OptionError> {
    GresRequest::parse_list(text).map(|_| as_written(text)).map_err(|_| invalid())
}

/// `gres:gpu,gres:shard:4`, as the contract and squeue have it.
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
        // Both always hold: each task can open all devices of its step, and several may use one shared GPU.
        "allow-task-sharing" | "multiple-tasks-per-sharing" => {}
        "one-task-per-sharing" => return Err(OptionError::NotBuilt(format!("gres-flags={flag}"))),
        _ => return Err(OptionError::Specification("gres-flags")),
    }
    Ok(())
}

fn binding(text: &str) -> Result<String, OptionError> {
    GpuBind::parse(text).map(|_| text.to_owned()).map_err(|error| OptionError::Refused(error.to_string()))
}

/// `--accel-bind` in the form of `--gpu-bind`.
fn accel_binding(letters: &str) -> Result<String, OptionError> {
    match ['g', 'v', 'n'].map(|letter| letters.contains(letter)) {
        [true, false, false] => Ok("closest".to_owned()),
        [true, true, false] => Ok(format!("{}closest", GpuBind::VERBOSE)),
        [false, false, false] => Err(OptionError::Specification("accel-bind")),
        _ => Err(OptionError::NotBuilt(format!("accel-bind={letters}"))),
    }
}

fn help() -> OptionError {
    let types = Site::read().map(|site| site.config.gres_types.clone()).unwrap_or_default();
    let lines: String = types.iter().map(|name| format!("{name}[[:type]:count]\n")).collect();
    OptionError::Help(format!("Valid gres options are:\n{lines}"))
}

fn invalid() -> OptionError {
    OptionError::Refused("Invalid generic resource (gres) specification".into())
}
