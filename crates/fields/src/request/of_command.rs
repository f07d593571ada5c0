//! Options that the command carries out itself, or that are about a step.

use muster_dialect::options::Opt;
use muster_dialect::options::Takes::{No, Optional, Required};

use super::field::{ALL, ALLOC, BATCH, RUN, RequestField, option};

pub(super) const FIELDS: &[RequestField] = &[
    option(
        RUN,
        Opt::long("accel-bind", Required)
            .about("options", "bind each task to the GPUs and network ports near its CPUs"),
    ),
    option(RUN, Opt::long("async", No).about("", "return when the step is made; its output goes to files"))
        .spelt_if_absent("unset"),
    option(RUN, Opt::long("bcast", Optional).about("dest", "copy the program to the nodes before it is run"))
        .variables(&["SLURM_BCAST"]),
    option(
        RUN,
        Opt::long("bcast-exclude", Required)
            .about("paths", "libraries under these directories are not copied with the program"),
    )
    .spelt_if_absent("/lib,/usr/lib,/lib64,/usr/lib64")
    .variables(&["SLURM_BCAST_EXCLUDE"]),
    option(ALLOC, Opt::long("bell", No).about("", "ring the bell of the terminal when the allocation is there"))
        .spelt_if_absent("bell-after-delay")
        .switches(&["SALLOC_BELL"]),
    option(ALL, Opt::long("cluster", Required).alias_of("clusters")),
    option(ALL, Opt::short('M', "clusters", Required).about("names", "send the request to these clusters"))
        .inherited()
        .variables(&["SLURM_CLUSTERS", "SBATCH_CLUSTERS", "SALLOC_CLUSTERS"]),
    option(RUN, Opt::long("compress", Optional).about("library", "compress the file on its way"))
        .spelt_if_absent("none")
        .variables(&["SLURM_COMPRESS"]),
    option(ALL, Opt::long("container", Required).about("path", "OCI bundle in which the job runs")).variables(&[
        "SBATCH_CONTAINER",
        "SALLOC_CONTAINER",
        "SRUN_CONTAINER",
    ]),
    option(RUN, Opt::long("cpu-bind", Required).about("[quiet|verbose,]type", "bind tasks to CPUs"))
        .variables(&["SLURM_CPU_BIND"]),
    option(RUN, Opt::long("cpu_bind", Required).alias_of("cpu-bind")),
    option(
        RUN,
        Opt::short('X', "disable-status", No).about("", "the first Ctrl-C ends the step, without a list of its tasks"),
    )
    .inherited()
    .spelt_if_absent("unset")
    .switches(&["SLURM_DISABLE_STATUS"]),
    option(RUN, Opt::long("epilog", Required).about("program", "run this program where srun runs, after the step"))
        .variables(&["SLURM_EPILOG"]),
    option(RUN, Opt::long("exact", No).about("", "the step uses only what it asks for, others may use the rest"))
        .spelt_if_absent("unset")
        .switches(&["SLURM_EXACT"]),
    option(
        BATCH | RUN,
        Opt::long("export", Required).about("ALL|NIL|NONE|names", "environment variables that the job gets"),
    )
    .inherited()
    .variables(&["SBATCH_EXPORT", "SLURM_EXPORT_ENV", "SRUN_EXPORT_ENV"]),
    option(
        BATCH,
        Opt::long("export-file", Required).about("file|fd", "read the environment from a file or an open descriptor"),
    )
    .inherited(),
    option(RUN, Opt::long("external-launcher", Optional).about("args", "a step for a launcher of its own"))
        .spelt_if_absent("unset"),
    option(BATCH, Opt::long("get-user-env", Optional).about("value", "load the environment of a login of the user"))
        .inherited()
        .spelt_if_absent("unset")
        .in_any_context()
        .switches(&["SBATCH_GET_USER_ENV"]),
    option(ALL, Opt::long("gid", Required).about("group", "group of the job; for root only"))
        .spelt_if_absent("99")
        .in_any_context(),
    option(ALL, Opt::long("tres-bind", Required).about("gres/gpu:type", "bind tasks to GPUs")).variables(&[
        "SBATCH_TRES_BIND",
        "SALLOC_TRES_BIND",
        "SLURM_TRES_BIND",
    ]),
    option(ALL, Opt::long("gpu-bind", Required).about("type", "bind tasks to GPUs")).variables(&[
        "SBATCH_GPU_BIND",
        "SALLOC_GPU_BIND",
        "SLURM_GPU_BIND",
    ]),
    option(ALL, Opt::short('h', "help", No).about("", "show this text")),
    option(RUN, Opt::long("het-group", Required).about("expression", "components of a heterogeneous job to run in")),
    option(ALL, Opt::long("hint", Required).about("type", "bind tasks as suits this kind of program")).variables(&[
        "SLURM_HINT",
        "SBATCH_HINT",
        "SALLOC_HINT",
    ]),
    option(BATCH, Opt::long("ignore-pbs", No).about("", "do not read #PBS lines"))
        .inherited()
        .spelt_if_absent("unset")
        .switches(&["SBATCH_IGNORE_PBS"]),
    option(
        ALLOC | RUN,
        Opt::short('I', "immediate", Optional).about("seconds", "give up if there are no resources within this time"),
    )
    .inherited()
    .spelt_if_absent("0")
    .spelt_if_bare("1")
    .in_any_context()
    .variables(&["SALLOC_IMMEDIATE", "SLURM_IMMEDIATE"]),
    option(RUN, Opt::long("interactive", No).about("", "the interactive step of an salloc")),
    option(RUN, Opt::long("jobid", Required).about("id", "the job to work in"))
        .spelt_if_absent("unset")
        .in_any_context(),
    option(
        ALLOC,
        Opt::short('K', "kill-command", Optional).about("signal", "end the command when the allocation ends"),
    )
    .spelt_if_absent("0")
    .in_any_context()
    .variables(&["SALLOC_KILL_CMD"]),
    option(RUN, Opt::long("ignore-signals", Required).about("list", "signals that srun neither acts on nor passes on"))
        .spelt_if_absent("unset")
        .in_any_context(),
    option(RUN, Opt::short('K', "kill-on-bad-exit", Optional).about("0|1", "end the step when a task fails"))
        .inherited()
        .spelt_if_absent("-2")
        .spelt_if_bare("1")
        .in_any_context()
        .variables(&["SLURM_KILL_BAD_EXIT"]),
    option(
        BATCH,
        Opt::long("kill-on-invalid-dep", Required).about("yes|no", "cancel the job if its dependency can never be met"),
    )
    .inherited()
    .spelt_if_absent("unset")
    .in_any_context(),
    option(RUN, Opt::short('l', "label", No).about("", "put the number of the task before each line"))
        .inherited()
        .spelt_if_absent("unset")
        .switches(&["SLURM_LABELIO"]),
    option(ALL, Opt::long("mem-bind", Required).about("[quiet|verbose,]type", "bind memory to tasks"))
        .spelt_if_absent("unset")
        .variables(&["SBATCH_MEM_BIND", "SALLOC_MEM_BIND", "SLURM_MEM_BIND"]),
    option(RUN, Opt::long("mpi", Required).about("type", "how MPI programs find each other"))
        .inherited()
        .variables(&["SLURM_MPI_TYPE"]),
    option(RUN, Opt::long("multi-prog", No).about("", "a program of its own for each task, from a file"))
        .spelt_if_absent("unset"),
    option(ALLOC, Opt::long("no-bell", No).about("", "do not ring the bell"))
        .spelt_if_absent("bell-after-delay")
        .switches(&["SALLOC_NO_BELL"]),
    option(ALLOC, Opt::long("no-shell", No).about("", "return as soon as the allocation is there")),
    option(RUN, Opt::long("overlap", Optional).about("value", "the step shares its CPUs with other steps"))
        .spelt_if_absent("unset")
        .switches(&["SLURM_OVERLAP"]),
    option(RUN, Opt::long("pack-group", Required).alias_of("het-group")),
    option(BATCH, Opt::long("parsable", No).about("", "print the job id alone, and the cluster after a semicolon"))
        .inherited()
        .spelt_if_absent("unset")
        .in_any_context(),
    option(RUN, Opt::long("parsable", No).about("", "with --async: print the id of the step alone"))
        .inherited()
        .spelt_if_absent("unset")
        .in_any_context(),
    option(RUN, Opt::short('E', "preserve-env", No).about("", "keep the counts of nodes and tasks of the environment"))
        .spelt_if_absent("unset"),
    option(RUN, Opt::long("prolog", Required).about("program", "run this program where srun runs, before the step"))
        .variables(&["SLURM_PROLOG"]),
    option(BATCH | RUN, Opt::long("propagate", Optional).about("limits", "resource limits that the tasks take over"))
        .inherited()
        .spelt_if_bare("ALL"),
    option(RUN, Opt::long("pty", Optional).about("fd", "give the first task a terminal")).spelt_if_bare(""),
    option(ALL, Opt::short('Q', "quiet", No).about("", "say less")).inherited().spelt_if_absent("0").spelt_if_bare("1"),
    option(RUN, Opt::long("quit-on-interrupt", No).about("", "one Ctrl-C ends the step"))
        .inherited()
        .spelt_if_absent("unset"),
    option(RUN, Opt::short('r', "relative", Required).about("n", "begin at this node of the allocation"))
        .spelt_if_absent("-2"),
    option(ALL, Opt::long("resv-ports", Optional).about("n", "reserve ports of MpiParams for the step; for srun only"))
        .spelt_if_absent("unset")
        .variables(&["SLURM_RESV_PORTS"]),
    option(RUN, Opt::long("send-libs", Optional).about("yes|no", "copy the libraries of the program too"))
        .variables(&["SLURM_SEND_LIBS"]),
    option(RUN, Opt::long("slurmd-debug", Required).about("level", "how much the node logs to standard error"))
        .inherited()
        .spelt_if_absent("error"),
    option(RUN, Opt::long("task-epilog", Required).about("program", "run this program after each task"))
        .inherited()
        .variables(&["SLURM_TASK_EPILOG"]),
    option(RUN, Opt::long("task-prolog", Required).about("program", "run this program before each task"))
        .inherited()
        .variables(&["SLURM_TASK_PROLOG"]),
    option(BATCH | RUN, Opt::long("test-only", No).about("", "say when the job would start, and do not submit it"))
        .inherited()
        .spelt_if_absent("unset"),
    option(
        RUN,
        Opt::short('T', "threads", Required).about("n", "threads that start the tasks").met("one thread starts a step"),
    )
    .spelt_if_absent("60")
    .variables(&["SLURM_THREADS"]),
    option(RUN, Opt::long("treewidth", Required).about("n", "how many nodes are reached directly"))
        .spelt_if_absent("0"),
    option(ALL, Opt::long("uid", Required).about("user", "user of the job; for root only"))
        .inherited()
        .spelt_if_absent("99")
        .in_any_context(),
    option(RUN, Opt::short('u', "unbuffered", No).about("", "do not wait for whole lines of output"))
        .inherited()
        .spelt_if_absent("unset")
        .switches(&["SLURM_UNBUFFEREDIO"]),
    option(ALL, Opt::long("usage", No).about("", "show the options in brief")),
    option(ALL, Opt::short('v', "verbose", No).about("", "say more; may be given again"))
        .inherited()
        .spelt_if_absent("0")
        .variables(&["SBATCH_DEBUG", "SALLOC_DEBUG", "SLURM_DEBUG"]),
    option(ALL, Opt::short('V', "version", No).about("", "print the version")),
    option(
        BATCH | ALLOC,
        Opt::long("wait-all-nodes", Required)
            .about("0|1", "start when all nodes are ready to use")
            .met("a job starts when all its nodes are ready"),
    )
    .inherited()
    .spelt_if_absent("65534")
    .variables(&["SBATCH_WAIT_ALL_NODES", "SALLOC_WAIT_ALL_NODES"]),
    option(BATCH, Opt::short('W', "wait", No).about("", "do not return before the job ends"))
        .inherited()
        .spelt_if_absent("unset")
        .switches(&["SBATCH_WAIT"]),
    option(RUN, Opt::short('W', "wait", Required).about("seconds", "end the step so long after its first task ended"))
        .inherited()
        .spelt_if_absent("unset")
        .variables(&["SLURM_WAIT"]),
    option(RUN, Opt::long("wait-for-children", No).about("", "a task has ended when all of its processes have"))
        .spelt_if_absent("unset"),
    option(RUN, Opt::long("whole", No).about("", "the step gets all of its nodes that the job has")),
    option(BATCH, Opt::long("wrap", Required).about("command", "a command instead of a script")),
    option(ALLOC | RUN, Opt::long("x11", Optional).about("all|first|last", "forward X11 from these nodes of the job"))
        .spelt_if_absent("unset")
        .spelt_if_bare("all")
        .in_any_context(),
];
