//! Options that Slurm has, and that this version refuses by name.

use muster_dialect::options::Opt;
use muster_dialect::options::Takes::{No, Optional, Required};

use super::field::{ALL, ALLOC, BATCH, RUN, RequestField, option};

pub(super) const FIELDS: &[RequestField] = &[
    option(RUN, Opt::long("async", No).about("", "return at once, and run the steps in the background").refused()),
    option(ALL, Opt::long("autocomplete", Required).about("word", "completions for a shell").refused()),
    option(
        BATCH,
        Opt::long("batch", Required).about("list", "features that the node of the batch script must have").refused(),
    )
    .variables(&["SBATCH_BATCH"]),
    option(ALL, Opt::long("bb", Required).about("spec", "burst buffer to use").refused())
        .variables(&["SALLOC_BURST_BUFFER", "SLURM_BURST_BUFFER"]),
    option(ALL, Opt::long("bbf", Required).about("file", "file that describes the burst buffer").refused()),
    option(
        ALL,
        Opt::long("cluster-constraint", Required)
            .about("[!]list", "clusters of a federation by their features")
            .refused(),
    ),
    option(ALL, Opt::long("consolidate-segments", No).about("", "put segments on as few blocks as possible").refused()),
    option(ALL, Opt::long("container-id", Required).about("id", "id of that container").refused()).variables(&[
        "SBATCH_CONTAINER_ID",
        "SALLOC_CONTAINER_ID",
        "SRUN_CONTAINER_ID",
    ]),
    option(ALL, Opt::long("container-type", Required).about("type", "type of that container").refused()).variables(&[
        "SBATCH_CONTAINER_TYPE",
        "SALLOC_CONTAINER_TYPE",
        "SRUN_CONTAINER_TYPE",
    ]),
    option(ALL, Opt::long("context", Required).about("label", "label for command-line filters or SELinux").refused()),
    option(RUN, Opt::long("debugger-test", No).about("", "act as under a debugger").refused()),
    option(BATCH, Opt::long("external", No).about("", "a job that another system runs").refused()),
    option(
        ALLOC,
        Opt::long("get-user-env", Optional).about("value", "load the environment of a login of the user").refused(),
    ),
    option(RUN, Opt::long("ignore-signals", Required).about("list", "signals that srun leaves alone").refused()),
    option(ALL, Opt::long("mem-update", Required).about("margin@delay", "shrink the memory to what is used").refused()),
    option(RUN, Opt::long("msg-timeout", Required).about("seconds", "how long messages may take").refused()),
    option(
        RUN,
        Opt::short('Z', "no-allocate", No).about("", "run without an allocation; for administrators only").refused(),
    ),
    option(
        RUN,
        Opt::long("parsable", No).about("", "print the job id alone, and the cluster after a semicolon").refused(),
    ),
    option(ALL, Opt::long("power", Required).about("flags", "how power is managed").refused()),
    option(ALL, Opt::long("resources", Required).about("names", "resources of the hierarchy to use").refused()),
    option(ALL, Opt::long("resv-ports", Optional).about("n", "reserve ports for the step").refused())
        .variables(&["SLURM_RESV_PORTS"]),
    option(ALL, Opt::long("spread-segments", No).about("", "put each segment on a block of its own").refused()),
    option(ALL, Opt::long("thread-spec", Required).about("n", "threads to set aside for the system").refused())
        .variables(&["SBATCH_THREAD_SPEC", "SALLOC_THREAD_SPEC", "SLURM_THREAD_SPEC"]),
    option(RUN, Opt::long("wait-for-children", No).about("", "a step is over when all of its processes are").refused()),
    option(ALLOC | RUN, Opt::long("x11", Optional).about("all|first|last", "forward X11").refused()),
];
