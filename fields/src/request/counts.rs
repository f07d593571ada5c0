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
    (tasks < nodes).then(|| format!("Warning: can't run {tasks} processes on {nodes} nodes, setting nnodes to {tasks}"))
}

/// Without a number of tasks, a job has one for each socket, core and thread that it requests.
pub fn count_tasks_by_shape(request: &mut Request) {
    let shape = [request.sockets_per_node, request.cores_per_socket, request.threads_per_core];
    let each = shape.into_iter().fold(1_u32, |product, count| product.saturating_mul(count.max(1)));
    if each > 1 && !request.ntasks_set && request.ntasks_per_node == 0 {
        (request.ntasks, request.ntasks_set) = (each.saturating_mul(request.min_nodes.max(1)), true);
    }
}

/// The job needs at least as many nodes as `-w` names. The cluster refuses an invalid list.
pub fn count_required_nodes(request: &mut Request) -> Result<(), OptionError> {
    let Ok(mut named) = hostlist::parse(&request.required_nodes) else { return Ok(()) };
    hostlist::sort(&mut named);
    named.dedup();
    let count = u32::try_from(named.len()).unwrap_or(u32::MAX);
    if count <= request.min_nodes {
        return Ok(());
    }
    if request.max_nodes > 0 && request.max_nodes < count {
        return Err(OptionError::Refused(format!("invalid number of nodes (-N {count}-{})", request.max_nodes)));
    }
    request.min_nodes = count;
    Ok(())
}
