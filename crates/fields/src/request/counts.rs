//! The numbers of nodes, tasks and CPUs of a job that follow from what else it requests.

use muster_dialect::hostlist;
use muster_proto::durable::Request;

use super::option_error::OptionError;
use super::{gpu_counts, gres};

/// Fills in the numbers that follow from others, and returns a warning for the user. `gres_types` are those of the site.
pub fn complete(request: &mut Request, gres_types: &[String]) -> Result<Option<String>, OptionError> {
    gres::check_names(request, gres_types)?;
    let warning = limit_nodes(request);
    gpu_counts::complete(request)?;
    Ok(warning)
}

/// Each node has a task.
fn limit_nodes(request: &mut Request) -> Option<String> {
    let (tasks, nodes) = (request.ntasks, request.min_nodes);
    if !request.ntasks_set || !request.required_nodes.is_empty() {
        return None;
    }
    (request.min_nodes, request.max_nodes) = (nodes.min(tasks), request.max_nodes.min(tasks));
    (tasks < nodes).then(|| too_few_tasks(tasks, nodes))
}

/// Without a number of tasks, a job has one for each socket, core and thread that it requests.
pub fn count_tasks_by_shape(request: &mut Request) {
    let shape = [request.sockets_per_node, request.cores_per_socket, request.threads_per_core];
    let each = shape.into_iter().fold(1_u32, |product, count| product.saturating_mul(count.max(1)));
    if each > 1 && !request.ntasks_set && request.ntasks_per_node == 0 {
        (request.ntasks, request.ntasks_set) = (each.saturating_mul(request.min_nodes.max(1)), true);
    }
}

/// The job has all nodes that `-w` names, unless it asks for fewer: then they are a pool. Returns a warning for the user.
/// The cluster refuses an invalid list.
pub fn count_required_nodes(request: &mut Request) -> Result<Option<String>, OptionError> {
    let Ok(mut named) = hostlist::parse(&request.required_nodes) else { return Ok(None) };
    hostlist::sort(&mut named);
    named.dedup();
    let count = u32::try_from(named.len()).unwrap_or(u32::MAX);
    let has_few_tasks = request.max_nodes == 0 && request.ntasks_set && request.ntasks < count;
    if has_few_tasks {
        (request.min_nodes, request.max_nodes) = (request.ntasks, request.ntasks);
    }
    if !(1..count).contains(&request.max_nodes) {
        request.min_nodes = request.min_nodes.max(count);
    } else if request.distribution.starts_with("arbitrary") {
        return Err(OptionError::Refused(format!("invalid number of nodes (-N {count}-{})", request.max_nodes)));
    } else {
        request.options_mut().node_pool = true;
    }
    Ok(has_few_tasks.then(|| too_few_tasks(request.ntasks, count)))
}

/// The warning that a job or step gets fewer nodes than it has asked for.
pub fn too_few_tasks(tasks: u32, nodes: u32) -> String {
    format!("warning: can't run {tasks} processes on {nodes} nodes, setting nnodes to {tasks}")
}
