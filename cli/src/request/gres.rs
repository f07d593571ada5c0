//! Generic resources: `--gres`, and the `--gpus*` options that are short for it.

use muster_dialect::tres::{GpuBind, GpuBindError, GresRequest};
use muster_proto::durable::Request;

use super::option_error::OptionError;

/// `gres:gpu:2,gres:shard:4`, as the contract and squeue have it.
pub(crate) fn list(text: &str) -> Result<String, OptionError> {
    GresRequest::parse_list(text).map(|items| joined(&items)).map_err(|_| invalid())
}

/// Applies one of the options. `--gres` and `--gpus-per-node` both count for each node.
pub(super) fn apply(request: &mut Request, option: &str, text: &str) -> Result<(), OptionError> {
    if option == "gres" {
        request.tres_per_node = list(text)?;
        return Ok(());
    }
    let gpus = GresRequest::parse_gpus(text).map(|items| joined(&items)).map_err(|_| invalid())?;
    match option {
        "gpus" => request.tres_per_job = gpus,
        "gpus-per-node" => add(&mut request.tres_per_node, &gpus),
        "gpus-per-task" => request.tres_per_task = gpus,
        _ => request.tres_per_socket = gpus,
    }
    Ok(())
}

/// Checks the value of `--gpu-bind`.
pub(super) fn binding(text: &str) -> Result<String, OptionError> {
    GpuBind::parse(text).map(|_| text.to_owned()).map_err(|error| match error {
        GpuBindError::Invalid(_) => OptionError::Refused(error.to_string()),
        GpuBindError::NotBuilt(_) => OptionError::NotBuilt(error.to_string()),
    })
}

/// Gpus that were asked for before, by a weaker source or `--gres`, give way.
fn add(there: &mut String, gpus: &str) {
    let kept = there.split(',').filter(|item| !item.is_empty() && !item.starts_with("gres:gpu:"));
    let all: Vec<&str> = kept.chain(gpus.split(',').filter(|item| !item.is_empty())).collect();
    *there = all.join(",");
}

fn joined(items: &[GresRequest]) -> String {
    let wanted = items.iter().filter(|item| item.count > 0);
    wanted.map(|item| format!("gres:{item}")).collect::<Vec<_>>().join(",")
}

fn invalid() -> OptionError {
    OptionError::Refused("Invalid generic resource (gres) specification".into())
}
