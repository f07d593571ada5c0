//! The variables of COMMAND, and those of the outer system's commands.

use std::env;
use std::fs::File;
use std::io::Read;
use std::path::Path;

use muster_dialect::shell::Shebang;
use muster_dialect::variables::VISIBLE_GPUS;
use tokio::process::Command;

/// The beginnings of variables that describe the outer job, or that srun takes for options. Whole families are removed,
/// because the outer system may be newer than this program.
const JOB_VARIABLES: [&str; 4] = ["SLURM_", "SLURMD_", "SRUN_", "PMI_"];
/// The beginnings of variables with which a command finds the outer cluster and job.
const OUTER_ADDRESS: [&str; 8] = [
    "SLURM_CLUSTER_NAME",
    "SLURM_CONF",
    "SLURM_HET_SIZE",
    "SLURM_JOB_ID",
    "SLURM_JWT",
    "SLURM_SACK",
    "SLURM_STEPMGR",
    "SLURM_WORKING_CLUSTER",
];
/// Settings of the user or the site that hold for inner jobs too.
const PREFERENCES: [&str; 3] = ["SLURM_MPI_TYPE", "SLURM_TIME_FORMAT", "SLURM_TMPDIR"];

/// A command of the outer system.
pub(super) fn outer_command(program: &str) -> Command {
    let mut command = Command::new(program);
    remove_job_variables(&mut command, &OUTER_ADDRESS);
    // On another node, the same numbers may mean the GPUs of another job.
    for name in VISIBLE_GPUS {
        command.env_remove(name);
    }
    command
}

/// The user's command, which sees only the private cluster.
pub(super) fn inner_command(words: &[&str], folder: &Path) -> Command {
    let words =
        [login_words(words[0], folder).unwrap_or_default(), words.iter().map(ToString::to_string).collect()].concat();
    let mut command = Command::new(&words[0]);
    command.args(&words[1..]);
    remove_job_variables(&mut command, &PREFERENCES);
    command.env_remove("MUSTER_STEP");
    if let Some(id) = env::var_os("SLURM_JOB_ID") {
        command.env("MUSTER_OUTER_JOB_ID", id);
    }
    let mut path = folder.join("bin:").into_os_string();
    path.push(env::var_os("PATH").unwrap_or_else(|| "/usr/bin:/bin".into()));
    command.env("PATH", path);
    command.env("SLURM_CONF", folder.join("slurm.conf"));
    command.env("MUSTER_CONF", folder.join("slurm.conf"));
    command.env("MUSTER_HOME", folder.join("home"));
    command
}

/// The words before a script for a login shell.
fn login_words(program: &str, folder: &Path) -> Option<Vec<String>> {
    let path = Path::new(program);
    if !program.contains('/') || !path.is_file() {
        return None;
    }
    let mut head = [0; Shebang::BYTES_MAX];
    let length = File::open(path).ok()?.read(&mut head).ok()?;
    Shebang::parse(&head[..length])?.words_inside(&folder.to_string_lossy())
}

pub(super) fn remove_job_variables(command: &mut Command, kept: &[&str]) {
    for (name, _) in env::vars_os() {
        let is_among = |starts: &[&str]| starts.iter().any(|start| name.to_string_lossy().starts_with(start));
        if is_among(&JOB_VARIABLES) && !is_among(kept) {
            command.env_remove(&name);
        }
    }
}
