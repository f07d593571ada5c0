//! Names of files and directories in the spool.

use std::path::{Path, PathBuf};

use muster_model::agent::StepKey;

pub(crate) const LAUNCH: &str = "launch";
pub(crate) const LOCK: &str = "lock";
pub(crate) const SOCKET: &str = "socket";
pub(crate) const EXIT: &str = "exit";
/// The exit record until it is complete. It exists from the start of the step on, so that the record has room.
pub(crate) const EXIT_NEXT: &str = "exit.new";
pub(crate) const LOG: &str = "log";
pub(crate) const LEASE: &str = "lease";
/// In the directory of an extern step: the variables of the job's X11 display, each as `NAME=value\0`.
pub(crate) const X11: &str = "x11";
/// With `enable_nss_slurm`: the entries of the step's user and groups.
pub(crate) const NSS: &str = "nss";
/// It exists once `UnkillableStepProgram` was started for the step.
pub(crate) const UNKILLABLE: &str = "unkillable";
/// In the directory of a step with PMIx: a link that names the step's `pmix.JOB.STEP`.
pub(crate) const PMIX_LINK: &str = "pmix";

/// The directory of all steps.
pub(crate) fn steps(spool: &Path) -> PathBuf {
    spool.join("steps")
}

/// The directory of one step.
pub(crate) fn step(spool: &Path, step: StepKey) -> PathBuf {
    steps(spool).join(step.to_string())
}

/// The directory of a batch script. Each attempt has its own: the files of the previous attempt may still exist.
pub(crate) fn job(spool: &Path, job_id: u32, attempt: u32) -> PathBuf {
    match attempt {
        0 | 1 => spool.join(format!("job{job_id:05}")),
        later => spool.join(format!("job{job_id:05}.{later}")),
    }
}

#[cfg(test)]
mod tests {
    use muster_model::agent::AttemptKey;

    use super::*;

    /// A daemon that was upgraded finds what supervisors of the previous version left.
    #[test]
    fn names_in_the_spool_do_not_change_between_versions() {
        let attempt = AttemptKey { sluid: 7, attempt: 2 };
        let key = StepKey { attempt, step: 3 };
        assert_eq!(step(Path::new("/s"), key).to_str(), Some("/s/steps/7.2.3"));
        assert_eq!([LAUNCH, LOCK, SOCKET, EXIT, LOG, LEASE], ["launch", "lock", "socket", "exit", "log", "lease"]);
    }
}
