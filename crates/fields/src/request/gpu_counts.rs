//! `--gpus`, `--gpus-per-node`, `--gpus-per-socket` and `--gpus-per-task` together: what they say about the number of
//! tasks and sockets, and whether they contradict each other. Rules and texts are those of Slurm 22.05.

use muster_dialect::tres::GresRequest;
use muster_proto::durable::Request;

use super::option_error::OptionError;

/// Fills in the numbers that follow from the options.
///
/// # Errors
/// The options contradict each other.
pub(super) fn complete(request: &mut Request) -> Result<(), OptionError> {
    let (job, node) = (gpus(&request.tres_per_job), gpus(&request.tres_per_node));
    let (socket, task) = (gpus(&request.tres_per_socket), gpus(&request.tres_per_task));
    if is_less(job, node) || is_less(job, socket) || is_less(node, socket) {
        return refuse("Failed to ensure --gpus >= --gres=gpu/--gpus-per-node >= --gpus-per-socket");
    }
    if is_less(job, task) || is_less(node, task) {
        return refuse("Failed to ensure --gpus >= --gpus-per-task");
    }
    if is_broken(job, node) {
        return refuse("Failed to validate job spec, --gpus is not multiple of --gres=gpu/--gpus-per-node");
    }
    if is_less(job, request.min_nodes.into()) {
        return refuse("Failed to validate job spec, --gpus < -N");
    }
    if let Some(nodes @ 1..) = job.checked_div(node) {
        count_nodes(request, narrow(nodes))?;
    }
    if request.options().ntasks_per_gpu != 0 {
        return count_tasks_of_gpus(request, job.max(node.saturating_mul(request.min_nodes.max(1).into())));
    }
    let for_each_gpu = [("cpus", u64::from(request.options().cpus_per_gpu)), ("mem", request.mem_per_gres_mib)];
    if [job, node, socket, task] == [0; 4]
        && let Some((what, amount)) = for_each_gpu.into_iter().find(|(_, amount)| *amount != 0)
    {
        return refuse(&format!("Requested {what}_per_tres=gres/gpu:{amount} but did not request any GPU."));
    }
    if socket != 0 {
        count_sockets(request, node, socket)?;
    }
    if task != 0 { count_tasks(request, job, node, task) } else { Ok(()) }
}

/// `nodes` follows from the GPUs of the job and of a node.
fn count_nodes(request: &mut Request, nodes: u32) -> Result<(), OptionError> {
    let (least, most) = (request.min_nodes, request.max_nodes.max(request.min_nodes));
    if least != 0 && !(least..=most).contains(&nodes) {
        return refuse(&format!(
            "Failed to validate job spec. Based on --gpu and --gres=gpu/--gpus-per-node required nodes ({nodes}) \
             doesn't fall between min_nodes ({least}) and max_nodes ({most}) boundaries."
        ));
    }
    (request.min_nodes, request.max_nodes) = (nodes, nodes);
    Ok(())
}

/// `--ntasks-per-gpu`: the tasks follow from the GPUs of the job, or the GPUs from the tasks.
fn count_tasks_of_gpus(request: &mut Request, all: u64) -> Result<(), OptionError> {
    let each = request.options().ntasks_per_gpu;
    let others = [
        ("gpus-per-task", gpus(&request.tres_per_task)),
        ("gpus-per-socket", gpus(&request.tres_per_socket)),
        ("ntasks-per-node", request.ntasks_per_node.into()),
    ];
    if let Some((name, _)) = others.into_iter().find(|(_, count)| *count != 0) {
        return Err(OptionError::Fatal(format!(
            "--{name} is mutually exclusive with --ntasks-per-gpu and SLURM_NTASKS_PER_GPU"
        )));
    }
    match (all, request.ntasks.max(request.min_nodes)) {
        (0, 0) => {
            return refuse("--ntasks-per-tres needs either a GRES GPU specification or a node/ntask specification");
        }
        (0, tasks) if tasks.is_multiple_of(each) => request.tres_per_job = format!("gres:gpu:{}", tasks / each),
        (0, _) => return refuse("Failed to validate job spec, -n/--ntasks has to be a multiple of --ntasks-per-gpu."),
        (_, tasks) => (request.ntasks, request.ntasks_set) = (tasks.max(narrow(all).saturating_mul(each)), true),
    }
    Ok(())
}

fn count_sockets(request: &mut Request, node: u64, socket: u64) -> Result<(), OptionError> {
    let sockets = narrow(node / socket);
    if sockets == 0 && request.sockets_per_node == 0 {
        return refuse("--gpus-per-socket option requires --sockets-per-node specification");
    }
    if is_broken(node, socket) {
        return refuse("Failed to validate job spec, --gres=gpu/--gpus-per-node not multiple of --gpus-per-socket.");
    }
    if sockets != 0 && request.sockets_per_node != 0 && request.sockets_per_node != sockets {
        return refuse(
            "Failed to validate job spec. Based on --gres=gpu/--gpus-per-node and --gpus-per-socket required number \
             of sockets differ from --sockets-per-node.",
        );
    }
    request.sockets_per_node = request.sockets_per_node.max(sockets);
    Ok(())
}

fn count_tasks(request: &mut Request, job: u64, node: u64, task: u64) -> Result<(), OptionError> {
    let given = match (request.ntasks_set, request.min_nodes, request.ntasks_per_node) {
        (true, _, _) => request.ntasks,
        (false, nodes, per_node) if per_node != 0 => nodes.max(1).saturating_mul(per_node),
        (false, nodes, _) => nodes,
    };
    let names_tasks = request.ntasks_set || request.ntasks_per_node != 0;
    if job == 0 && given == 0 {
        return refuse(
            "Failed to validate job spec. --gpus-per-task or --tres-per-task used without either --gpus or -n/--ntasks is not allowed.",
        );
    }
    if is_broken(job, task) {
        return refuse("Failed to validate job spec, --gpus not multiple of --gpus-per-task");
    }
    if is_broken(node, task) {
        return refuse("Failed to validate job spec, --gres=gpu/--gpus-per-node not multiple of --gpus-per-task.");
    }
    if node != 0 {
        let tasks = narrow(node / task);
        if request.ntasks_per_node != 0 && request.ntasks_per_node != tasks {
            return refuse(
                "Failed to validate job spec. Based on --gres=gpu/--gpus-per-node and --gpus-per-task requested \
                 number of tasks per node differ from --ntasks-per-node.",
            );
        }
        request.ntasks_per_node = tasks;
    }
    if job != 0 {
        let tasks = narrow(job / task);
        if given != 0 && given != tasks && names_tasks {
            return refuse(
                "Failed to validate job spec. Based on --gpus and --gpus-per-task number of requested tasks differ \
                 from -n/--ntasks.",
            );
        }
        (request.ntasks, request.ntasks_set) = (tasks, true);
    }
    Ok(())
}

/// Both are given, and `all` is less than `each`.
fn is_less(all: u64, each: u64) -> bool {
    all != 0 && all < each
}

/// Both are given, and `all` is not a multiple of `each`.
fn is_broken(all: u64, each: u64) -> bool {
    all.checked_rem(each).is_some_and(|rest| rest != 0)
}

/// GPUs of all types in one list.
pub fn gpus(list: &str) -> u64 {
    GresRequest::gpus(&GresRequest::parse_list(list).unwrap_or_default())
}

fn narrow(count: u64) -> u32 {
    u32::try_from(count).unwrap_or(u32::MAX)
}

fn refuse(why: &str) -> Result<(), OptionError> {
    Err(OptionError::Refused(format!("{why}\nInvalid generic resource (gres) specification")))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::request::tests::job;

    fn completed(line: &str) -> Result<Request, String> {
        let mut request = job(line).unwrap().request;
        complete(&mut request).map_err(|error| error.to_string())?;
        Ok(request)
    }

    /// What `sbatch` of Slurm 22.05.8 made of the same options.
    #[test]
    fn the_number_of_tasks_follows_from_the_gpus() {
        let tasks = |line: &str| completed(line).map(|r| (r.ntasks, r.ntasks_per_node));
        assert_eq!(tasks("--gpus=2 --gpus-per-task=1"), Ok((2, 0)));
        assert_eq!(tasks("--gpus=4 --gpus-per-task=2 -N2"), Ok((2, 0)));
        assert_eq!(tasks("--gpus=4 --gpus-per-task=1 --gpus-per-node=2"), Ok((4, 2)));
        assert_eq!(tasks("--gpus-per-node=2 --gpus-per-task=1 -n4"), Ok((4, 2)));
        assert_eq!(tasks("--gpus-per-node=2 --gpus-per-task=1 -N2"), Ok((0, 2)));
        assert_eq!(tasks("--gpus-per-task=1 --ntasks-per-node=2"), Ok((0, 2)));
        assert_eq!(tasks("-N2 --gres=gpu:2 --ntasks-per-gpu=2"), Ok((8, 0)));
        assert_eq!(tasks("--gpus=2"), Ok((0, 0)));
        assert_eq!(completed("--gpus-per-socket=1 --gpus-per-node=2").unwrap().sockets_per_node, 2);
    }

    #[test]
    fn contradictions_are_refused_as_slurm_does() {
        for (line, expected) in [
            ("--gpus-per-task=1", "without either --gpus or -n/--ntasks"),
            ("--gpus=4 --gpus-per-task=1 -n2", "differ from -n/--ntasks"),
            ("--gpus=2 --gpus-per-task=1 --ntasks-per-node=1", "differ from -n/--ntasks"),
            ("--gpus=1 --gpus-per-node=2", "--gpus >= --gres=gpu/--gpus-per-node"),
            ("--gpus=3 --gpus-per-node=2", "--gpus is not multiple of --gres=gpu/--gpus-per-node"),
            ("--gpus=3 --gpus-per-task=2", "--gpus not multiple of --gpus-per-task"),
            ("--gpus-per-node=3 --gpus-per-task=2 -n1", "--gres=gpu/--gpus-per-node not multiple"),
            ("--gpus-per-node=1 --gpus-per-task=2 -n1", "--gpus >= --gpus-per-task"),
            ("--gpus-per-node=2 --gpus-per-task=1 --ntasks-per-node=1 -n2", "differ from --ntasks-per-node"),
            ("-G1 -N2", "--gpus < -N"),
            ("--mem-per-gpu=300", "mem_per_tres=gres/gpu:300 but did not request any GPU"),
            ("--cpus-per-gpu=1", "cpus_per_tres=gres/gpu:1 but did not request any GPU"),
            ("-n3 --ntasks-per-gpu=2", "multiple of --ntasks-per-gpu"),
            ("--gpus-per-socket=1 -n1", "requires --sockets-per-node"),
            ("--gpus-per-socket=1 --gpus-per-node=2 --sockets-per-node=1", "differ from --sockets-per-node"),
        ] {
            let why = completed(line).unwrap_err();
            assert!(why.contains(expected), "{line}: {why}");
        }
    }
}
