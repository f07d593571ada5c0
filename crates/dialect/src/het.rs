//! The variables of heterogeneous jobs. Source: Slurm's page "Heterogeneous Job Support".

/// Components of a heterogeneous job or step, as in Slurm.
pub const COMPONENTS_MAX: u32 = 128;

/// The variables with the number of components. Slurm still sets the older names with `PACK`.
pub const SIZE: [&str; 2] = ["SLURM_HET_SIZE", "SLURM_PACK_SIZE"];

/// Variables that are the same for all components, or have another name that is set for each.
const COMMON: &str = "CLUSTER_NAME JOBID JOB_DEPENDENCY JOB_END_TIME JOB_GID JOB_START_TIME JOB_UID JOB_USER NNODES \
    NODELIST RESTART_COUNT SUBMIT_DIR SUBMIT_HOST";

/// What ends the names of the variables of a component.
#[must_use]
pub fn suffix(offset: usize) -> String {
    format!("_HET_GROUP_{offset}")
}

/// The present and the older name of a variable for one component.
#[must_use]
pub fn names(name: &str, offset: usize) -> [String; 2] {
    [format!("{name}{}", suffix(offset)), format!("{name}_PACK_GROUP_{offset}")]
}

/// Whether each component has a value of its own for this variable of a job.
#[must_use]
pub fn is_set_for_each(name: &str) -> bool {
    name.strip_prefix("SLURM_").is_some_and(|short| COMMON.split(' ').all(|common| common != short))
}
