//! Options that Slurm has, and that this version refuses by name.

use muster_dialect::options::Takes::{No, Optional, Required};
use muster_dialect::options::{Opt, Takes};

use super::field::{ALL, ALLOC, RUN, RequestField, option};

pub(super) const FIELDS: &[RequestField] = &[
    option(
        ALL,
        Opt::long("autocomplete", Required)
            .about("word", "completions for a shell")
            .refused("`muster manuals` writes completions for shells"),
    ),
    option(
        ALL,
        Opt::long("cluster-constraint", Required)
            .about("[!]list", "clusters of a federation by their features")
            .refused("there are no federations"),
    ),
    option(
        ALL,
        Opt::long("container-id", Required)
            .about("id", "id of that container")
            .refused("only --container names a container"),
    )
    .variables(&["SBATCH_CONTAINER_ID", "SALLOC_CONTAINER_ID", "SRUN_CONTAINER_ID"]),
    option(
        ALL,
        Opt::long("container-type", Required)
            .about("type", "type of that container")
            .refused("only --container names a container"),
    )
    .variables(&["SBATCH_CONTAINER_TYPE", "SALLOC_CONTAINER_TYPE", "SRUN_CONTAINER_TYPE"]),
    option(
        RUN,
        Opt::long("debugger-test", No)
            .about("", "act as under a debugger")
            .refused("start srun under the debugger itself"),
    ),
    option(
        ALLOC,
        Opt::long("get-user-env", Optional)
            .about("value", "load the environment of a login of the user")
            .refused("Slurm 26.05 has removed it"),
    )
    .inherited()
    .spelt_if_absent("unset")
    .in_any_context(),
    option(
        RUN,
        Opt::short('Z', "no-allocate", No)
            .about("", "run without an allocation; for administrators only")
            .refused("nothing runs without a job"),
    )
    .spelt_if_absent("unset"),
    option(
        ALL,
        Opt::long("power", Required).about("flags", "how power is managed").refused("Slurm 26.05 has removed it"),
    ),
    option(
        ALL,
        Opt::long("resources", Required)
            .about("names", "resources of the hierarchy to use")
            .refused("there are no hierarchical resources"),
    ),
    option(ALL, of_later_slurm("kv", Required)),
    option(ALL, of_later_slurm("layout", Optional)),
    option(ALL, of_later_slurm("max-pids", Required)),
    option(RUN, of_later_slurm("step-dependency", Required)),
];

/// An option of Slurm 26.11. It cannot be shortened, so the abbreviations of Slurm 26.05 keep their meaning.
const fn of_later_slurm(name: &'static str, takes: Takes) -> Opt {
    Opt::long(name, takes).about("value", "see the manual of Slurm 26.11").exact().refused("it is new in Slurm 26.11")
}
