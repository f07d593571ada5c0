//! The `SLURM_*` variables of jobs, steps and tasks. Every program that sets them takes them from here.
//!
//! | program | variables |
//! |---|---|
//! | prolog and epilog | [`Job::for_hooks`], [`Node::identity`], [`gpus`] |
//! | batch script | [`Job::for_tasks`], [`Node::variables`], [`topology`], [`Request::variables`], [`Layout::variables`], [`launchers`], [`submission`], [`task`] |
//! | task of srun | [`Job::for_tasks`], [`Node::variables`], [`topology`], [`Step::variables`], [`Layout::variables`], [`submission`], [`task`] |
//! | shell of salloc | [`Job::for_tasks`], [`Request::variables`], [`Layout::of_nodes`], [`launchers`], [`submission`] |
//! | sbatch and srun, for what they send along | [`Request::variables`], [`submission`] |
//!
//! Sources: the sections on environment variables of sbatch(1), salloc(1) and srun(1), and the page "Prolog and Epilog Guide".

use crate::sluid::sluid;

/// Name and value.
pub type Variable = (&'static str, String);

/// The variable that chooses the launcher of MPICH or of Intel MPI, and the one with its arguments.
const HYDRA: [(&str, &str); 2] = [
    ("HYDRA_BOOTSTRAP", "HYDRA_LAUNCHER_EXTRA_ARGS"),
    ("I_MPI_HYDRA_BOOTSTRAP", "I_MPI_HYDRA_BOOTSTRAP_EXEC_EXTRA_ARGS"),
];
const EXTERNAL_LAUNCHER: &str = "--external-launcher";

/// With these, `mpirun` starts its daemons with an `srun` that takes no resources. They do not replace the user's
/// variables, which `of_user` looks up. Another launcher, such as ssh, would refuse the argument.
pub fn launchers<'a>(of_user: impl Fn(&str) -> Option<&'a str>, disables_hydra: bool) -> Vec<Variable> {
    let mut all = vec![("OMPI_MCA_plm_slurm_args", EXTERNAL_LAUNCHER), ("PRTE_MCA_plm_slurm_args", EXTERNAL_LAUNCHER)];
    for (launcher, arguments) in HYDRA {
        if of_user(launcher).map_or(!disables_hydra, |chosen| chosen == "slurm") {
            all.extend([(launcher, "slurm"), (arguments, EXTERNAL_LAUNCHER)]);
        }
    }
    all.retain(|(name, _)| of_user(name).is_none());
    all.into_iter().map(|(name, value)| (name, value.to_owned())).collect()
}

/// A job without a time limit is said to end after 365 days, seconds.
const NO_LIMIT_S: u32 = 365 * 24 * 3_600;

/// The variables that keep the job's values in a step with `--preserve-env`.
pub const PRESERVED: [&str; 4] = ["SLURM_NNODES", "SLURM_NTASKS", "SLURM_NPROCS", "SLURM_TASKS_PER_NODE"];

/// A job that has its nodes. An empty text or a 0 means that there is no such thing.
#[derive(Clone, Copy, Debug, Default)]
pub struct Job<'a> {
    /// `ClusterName`.
    pub cluster: &'a str,
    pub id: u32,
    pub name: &'a str,
    pub uid: u32,
    pub gid: u32,
    pub user: &'a str,
    pub group: &'a str,
    pub account: &'a str,
    pub qos: &'a str,
    pub partition: &'a str,
    pub reservation: &'a str,
    /// As `--dependency` has it.
    pub dependency: &'a str,
    pub comment: &'a str,
    pub work_dir: &'a str,
    /// Folded: `n[1-4]`.
    pub nodes: &'a str,
    pub node_count: u32,
    /// For each node: `4(x2),3`.
    pub cpus_per_node: &'a str,
    /// Seconds since the epoch.
    pub start_s: u64,
    /// `None`: unlimited.
    pub time_limit_s: Option<u32>,
    /// How often it was requeued.
    pub restarts: u32,
    /// Only for a job array.
    pub array: Option<ArrayTask>,
    pub sluid: u64,
    pub licenses: &'a str,
    pub extra: &'a str,
    /// As [`exclusive`] gives it.
    pub exclusive: &'a str,
    pub oversubscribes: bool,
    pub segment_size: u32,
}

/// One task of a job array, with facts about the array.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct ArrayTask {
    pub job_id: u32,
    pub task: u32,
    pub count: u32,
    pub min: u32,
    pub max: u32,
    pub step: u32,
}

impl Job<'_> {
    /// For tasks, batch scripts and the shells of salloc.
    #[must_use]
    pub fn for_tasks(&self) -> Vec<Variable> {
        let mut out = self.common();
        out.extend([
            ("SLURM_JOB_UID", self.uid.to_string()),
            ("SLURM_JOB_GID", self.gid.to_string()),
            ("SLURM_JOB_USER", self.user.to_owned()),
            ("SLURM_JOB_NUM_NODES", self.node_count.to_string()),
            ("SLURM_JOB_CPUS_PER_NODE", self.cpus_per_node.to_owned()),
        ]);
        let optional = [
            ("SLURM_JOB_ACCOUNT", self.account),
            ("SLURM_JOB_QOS", self.qos),
            ("SLURM_JOB_DEPENDENCY", self.dependency),
            ("SLURM_JOB_RESERVATION", self.reservation),
        ];
        out.extend(optional.iter().filter(|(_, text)| !text.is_empty()).map(|(name, text)| (*name, text.to_string())));
        out.extend(self.run());
        out.extend(segment_size(self.segment_size));
        if self.restarts > 0 {
            out.push(("SLURM_RESTART_COUNT", self.restarts.to_string()));
        }
        out
    }

    /// For prolog and epilog. Texts are set even if they are empty, because these programs may run under `set -u`.
    #[must_use]
    pub fn for_hooks(&self) -> Vec<Variable> {
        let mut out = self.common();
        out.extend([
            ("SLURM_JOB_UID", self.uid.to_string()),
            ("SLURM_UID", self.uid.to_string()),
            ("SLURM_JOB_GID", self.gid.to_string()),
            ("SLURM_JOB_USER", self.user.to_owned()),
            ("SLURM_JOB_GROUP", self.group.to_owned()),
            ("SLURM_JOB_ACCOUNT", self.account.to_owned()),
            ("SLURM_JOB_WORK_DIR", self.work_dir.to_owned()),
            ("SLURM_JOB_COMMENT", self.comment.to_owned()),
            ("SLURM_JOB_QOS", self.qos.to_owned()),
            ("SLURM_JOB_RESERVATION", self.reservation.to_owned()),
            ("SLURM_JOB_NUM_NODES", self.node_count.to_string()),
            ("SLURM_JOB_CPUS_PER_NODE", self.cpus_per_node.to_owned()),
            ("SLURM_JOB_RESTART_COUNT", self.restarts.to_string()),
        ]);
        out
    }

    /// Variables for all programs of a job.
    fn common(&self) -> Vec<Variable> {
        let id = self.id.to_string();
        let mut out = vec![
            ("SLURM_CLUSTER_NAME", self.cluster.to_owned()),
            ("SLURM_JOB_ID", id.clone()),
            ("SLURM_JOBID", id),
            ("SLURM_JOB_NAME", self.name.to_owned()),
            ("SLURM_JOB_PARTITION", self.partition.to_owned()),
            ("SLURM_JOB_NODELIST", self.nodes.to_owned()),
            ("SLURM_NODELIST", self.nodes.to_owned()),
        ];
        if let Some(array) = self.array {
            out.push(("SLURM_ARRAY_JOB_ID", array.job_id.to_string()));
            out.push(("SLURM_ARRAY_TASK_ID", array.task.to_string()));
            out.extend([
                ("SLURM_ARRAY_TASK_COUNT", array.count.to_string()),
                ("SLURM_ARRAY_TASK_MIN", array.min.to_string()),
                ("SLURM_ARRAY_TASK_MAX", array.max.to_string()),
                ("SLURM_ARRAY_TASK_STEP", array.step.max(1).to_string()),
            ]);
        }
        out
    }

    /// Which run it is, and its times. For tasks and hooks.
    #[must_use]
    pub fn run(&self) -> Vec<Variable> {
        let end_s = self.start_s + u64::from(self.time_limit_s.unwrap_or(NO_LIMIT_S));
        let times = [("SLURM_JOB_START_TIME", self.start_s.to_string()), ("SLURM_JOB_END_TIME", end_s.to_string())];
        let id = (self.sluid != 0).then(|| ("SLURM_JOB_SLUID", sluid(self.sluid)));
        times.into_iter().filter(|_| self.start_s != 0).chain(id).collect()
    }

    /// What it has besides nodes, and how it shares them. For batch scripts and hooks.
    #[must_use]
    pub fn terms(&self) -> Vec<Variable> {
        let all = [
            ("SLURM_JOB_EXCLUSIVE", self.exclusive),
            ("SLURM_JOB_OVERSUBSCRIBE", if self.oversubscribes { "YES" } else { "NO" }),
            ("SLURM_JOB_LICENSES", self.licenses),
            ("SLURM_JOB_EXTRA", self.extra),
        ];
        all.into_iter().filter(|(_, text)| !text.is_empty()).map(|(name, text)| (name, text.to_owned())).collect()
    }
}

/// The variable of `--segment`, if that was given.
#[must_use]
pub fn segment_size(size: u32) -> Option<Variable> {
    (size != 0).then(|| ("SLURM_JOB_SEGMENT_SIZE", size.to_string()))
}

/// The word for a job that has its blocks or its nodes alone, or shares them only with jobs of its user.
#[must_use]
pub fn exclusive(whole_leaves: bool, whole_nodes: bool, user_nodes: bool) -> &'static str {
    match (whole_nodes, user_nodes) {
        _ if whole_leaves => "TOPO",
        (true, _) => "NODE",
        (false, true) => "USER",
        (false, false) => "NO",
    }
}

/// The node that a program runs on.
#[derive(Clone, Copy, Debug, Default)]
pub struct Node<'a> {
    /// `NodeName`.
    pub name: &'a str,
    /// Path of slurm.conf.
    pub slurm_conf: &'a str,
    /// The job's resources on this node.
    pub cpus: u32,
}

impl Node<'_> {
    /// Which node it is.
    #[must_use]
    pub fn identity(&self) -> Vec<Variable> {
        vec![("SLURM_CONF", self.slurm_conf.to_owned()), ("SLURMD_NODENAME", self.name.to_owned())]
    }

    /// For tasks and batch scripts.
    #[must_use]
    pub fn variables(&self) -> Vec<Variable> {
        let mut out = self.identity();
        out.extend([("SLURM_CPUS_ON_NODE", self.cpus.max(1).to_string()), ("SLURM_PRIO_PROCESS", "0".to_owned())]);
        out
    }
}

/// The variables that the libraries of NVIDIA, OpenCL, AMD and Intel read.
pub const VISIBLE_GPUS: [&str; 4] =
    ["CUDA_VISIBLE_DEVICES", "GPU_DEVICE_ORDINAL", "ROCR_VISIBLE_DEVICES", "ZE_AFFINITY_MASK"];
/// The GPUs that a task of srun sees.
pub const STEP_GPUS: &str = "SLURM_STEP_GPUS";
/// The number of GPUs that the job or step has on the node.
pub const GPUS_ON_NODE: &str = "SLURM_GPUS_ON_NODE";

/// The value of `SLURM_GPUS` and its like: `a100:2` for `gres:gpu:a100:2`. `None`: the list has no count of GPUs.
#[must_use]
pub fn requested_gpus(tres: &str) -> Option<String> {
    let items: Vec<&str> = tres.split(',').filter_map(|item| item.strip_prefix("gres:gpu:")).collect();
    (!items.is_empty()).then(|| items.join(","))
}

/// For prolog and epilog: the job's GPUs on this node, by index: `0,2`. Sets no variable if there are none.
#[must_use]
pub fn gpus(indices: &str) -> Vec<Variable> {
    let names = std::iter::once("SLURM_JOB_GPUS").chain(VISIBLE_GPUS).filter(|_| !indices.is_empty());
    names.map(|name| (name, indices.to_owned())).collect()
}

/// The way from the top of the topology to a node. It has either `switches`, such as `top.s1`, or a `block`.
#[must_use]
pub fn topology(switches: &str, block: &str, node: &str) -> Vec<Variable> {
    let (above, kind): (Vec<&str>, _) =
        if block.is_empty() { (switches.split_terminator('.').collect(), "switch.") } else { (vec![block], "block.") };
    let pattern = kind.repeat(above.len()) + "node";
    vec![("SLURM_TOPOLOGY_ADDR", [&above[..], &[node]].concat().join(".")), ("SLURM_TOPOLOGY_ADDR_PATTERN", pattern)]
}

/// Options of sbatch, salloc or srun. An empty text, 0 and `None` mean: not given.
#[derive(Clone, Copy, Debug, Default)]
pub struct Request<'a> {
    pub ntasks: u32,
    pub cpus_per_task: u32,
    pub ntasks_per_node: u32,
    pub ntasks_per_socket: u32,
    pub ntasks_per_core: u32,
    pub threads_per_core: u32,
    pub overcommit: bool,
    /// As `--distribution` has it: `cyclic`, `plane=4`, `block,Pack`.
    pub distribution: &'a str,
    pub mem_per_node_mib: Option<u64>,
    pub mem_per_cpu_mib: Option<u64>,
}

impl Request<'_> {
    /// One variable for each option that was given.
    #[must_use]
    pub fn variables(&self) -> Vec<Variable> {
        let counts = [
            ("SLURM_NTASKS", self.ntasks),
            ("SLURM_NPROCS", self.ntasks),
            ("SLURM_CPUS_PER_TASK", self.cpus_per_task),
            ("SLURM_NTASKS_PER_NODE", self.ntasks_per_node),
            ("SLURM_NTASKS_PER_SOCKET", self.ntasks_per_socket),
            ("SLURM_NTASKS_PER_CORE", self.ntasks_per_core),
            ("SLURM_THREADS_PER_CORE", self.threads_per_core),
            ("SLURM_OVERCOMMIT", u32::from(self.overcommit)),
        ];
        let counts = counts.into_iter().filter(|(_, count)| *count > 0).map(|(name, count)| (name, count.to_string()));
        // `--mem=0` sets no variable.
        let memory = [
            ("SLURM_MEM_PER_NODE", self.mem_per_node_mib.filter(|mib| *mib != 0)),
            ("SLURM_MEM_PER_CPU", self.mem_per_cpu_mib),
        ];
        let memory = memory.into_iter().filter_map(|(name, mib)| Some((name, mib?.to_string())));
        counts.chain(memory).chain(self.distribution()).collect()
    }

    fn distribution(&self) -> Vec<Variable> {
        let Some(name) = self.distribution.split('=').next().filter(|name| !name.is_empty()) else {
            return Vec::new();
        };
        let size = self.distribution.split_once("plane=").map(|(_, size)| ("SLURM_DIST_PLANESIZE", size.to_owned()));
        [("SLURM_DISTRIBUTION", name.to_ascii_lowercase())].into_iter().chain(size).collect()
    }
}

/// Variables about the submit host. They do not replace variables that the user's environment has.
#[must_use]
pub fn submission(directory: &str, host: &str) -> Vec<Variable> {
    let known = [("SLURM_SUBMIT_DIR", directory), ("SLURM_SUBMIT_HOST", host)];
    known.into_iter().filter(|(_, text)| !text.is_empty()).map(|(name, text)| (name, text.to_owned())).collect()
}

/// A step that srun started.
#[derive(Clone, Copy, Debug, Default)]
pub struct Step<'a> {
    pub id: u32,
    /// Folded.
    pub nodes: &'a str,
    pub ntasks: u32,
    pub umask: u32,
    /// As asked for; 0: not asked for.
    pub cpus_per_task: u32,
    pub layout: Layout<'a>,
}

impl Step<'_> {
    /// For the tasks of the step, without those of its layout.
    #[must_use]
    pub fn variables(&self) -> Vec<Variable> {
        let (id, tasks) = (self.id.cast_signed().to_string(), self.ntasks.to_string());
        let mut out = vec![
            ("SLURM_STEP_ID", id.clone()),
            ("SLURM_STEPID", id),
            ("SLURM_STEP_NODELIST", self.nodes.to_owned()),
            ("SLURM_STEP_NUM_NODES", self.layout.node_count.to_string()),
            ("SLURM_STEP_NUM_TASKS", tasks.clone()),
            ("SLURM_STEP_TASKS_PER_NODE", self.layout.tasks_per_node.to_owned()),
            ("SLURM_NTASKS", tasks.clone()),
            ("SLURM_NPROCS", tasks),
            ("SLURM_UMASK", format!("{:04o}", self.umask)),
        ];
        if self.cpus_per_task > 0 {
            out.push(("SLURM_CPUS_PER_TASK", self.cpus_per_task.to_string()));
        }
        out
    }
}

/// How the tasks of a step, or of a batch job, are spread over its nodes.
#[derive(Clone, Copy, Debug, Default)]
pub struct Layout<'a> {
    pub node_count: u32,
    /// For each node: `2(x2),1`.
    pub tasks_per_node: &'a str,
    /// Position of this node, from 0.
    pub node_position: u32,
    /// Numbers of the tasks on this node.
    pub task_ids: &'a [u32],
}

impl Layout<'_> {
    /// The same on all nodes, and for the shell of salloc.
    #[must_use]
    pub fn of_nodes(&self) -> Vec<Variable> {
        vec![("SLURM_NNODES", self.node_count.to_string()), ("SLURM_TASKS_PER_NODE", self.tasks_per_node.to_owned())]
    }

    /// Variables for every task on this node.
    #[must_use]
    pub fn variables(&self) -> Vec<Variable> {
        let ids: Vec<String> = self.task_ids.iter().map(u32::to_string).collect();
        let mut out = self.of_nodes();
        out.extend([("SLURM_NODEID", self.node_position.to_string()), ("SLURM_GTIDS", ids.join(","))]);
        out
    }
}

/// For one task: its number on the node, its number in the step, its process.
#[must_use]
pub fn task(local_id: u32, global_id: u32, pid: u32) -> Vec<Variable> {
    vec![
        ("SLURM_LOCALID", local_id.to_string()),
        ("SLURM_PROCID", global_id.to_string()),
        ("SLURM_TASK_PID", pid.to_string()),
    ]
}

#[cfg(test)]
mod tests {
    use super::*;

    fn lines(variables: Vec<Variable>) -> Vec<String> {
        variables.into_iter().map(|(name, value)| format!("{name}={value}")).collect()
    }

    #[test]
    fn a_request_names_what_was_asked_for_alone() {
        assert_eq!(lines(Request::default().variables()), Vec::<String>::new());
        let request =
            Request { cpus_per_task: 2, mem_per_cpu_mib: Some(0), distribution: "plane=4", ..Request::default() };
        let expected =
            ["SLURM_CPUS_PER_TASK=2", "SLURM_MEM_PER_CPU=0", "SLURM_DISTRIBUTION=plane", "SLURM_DIST_PLANESIZE=4"];
        assert_eq!(lines(request.variables()), expected);
        let packed = Request { distribution: "block,Pack", ..Request::default() };
        assert_eq!(lines(packed.variables()), ["SLURM_DISTRIBUTION=block,pack"]);
    }

    #[test]
    fn hooks_get_empty_texts_and_tasks_do_not() {
        let job = Job { id: 7, ..Job::default() };
        assert!(lines(job.for_hooks()).contains(&"SLURM_JOB_ACCOUNT=".to_owned()));
        assert!(!job.for_tasks().iter().any(|(name, _)| *name == "SLURM_JOB_ACCOUNT"));
    }

    #[test]
    fn an_unlimited_job_ends_after_a_year() {
        let job = Job { start_s: 100, ..Job::default() };
        assert_eq!(lines(job.run()), ["SLURM_JOB_START_TIME=100", "SLURM_JOB_END_TIME=31536100"]);
        let limited = Job { time_limit_s: Some(60), ..job };
        assert_eq!(lines(limited.run()), ["SLURM_JOB_START_TIME=100", "SLURM_JOB_END_TIME=160"]);
    }
}
