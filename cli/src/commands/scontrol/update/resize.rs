//! After a running job has shrunk: scripts that set its new variables, in the current directory, as Slurm writes them.

use std::fs::{self, File};
use std::io::{self, Write};
use std::os::unix::fs::OpenOptionsExt;

use muster_dialect::cpus_per_node;
use muster_fields::records::Job;

use super::super::Control;
use crate::connect::os_error;

/// Variables that were about the tasks on all nodes.
const UNSET: [&str; 3] = ["SLURM_NPROCS", "SLURM_NTASKS", "SLURM_TASKS_PER_NODE"];

/// Does nothing if the job has not shrunk. `Err`: a text for the user.
pub(super) fn write_scripts(control: &Control, job: &Job) -> Result<(), String> {
    let Some(attempt) = job.row.attempts.last().filter(|it| it.resized_ms != 0 && it.end_ms == 0) else {
        return Ok(());
    };
    let cpus: Vec<u32> = attempt.allocation.iter().flat_map(|it| &it.nodes).map(|share| share.cpus).collect();
    let (nodes, count) = (format!("\"{}\"", job.info.nodes), cpus.len().to_string());
    let cpus = format!("\"{}\"", cpus_per_node::print(&cpus));
    let set = [
        ("SLURM_NODELIST", &nodes),
        ("SLURM_JOB_NODELIST", &nodes),
        ("SLURM_NNODES", &count),
        ("SLURM_JOB_NUM_NODES", &count),
        ("SLURM_JOB_CPUS_PER_NODE", &cpus),
    ];
    let stem = format!("slurm_job_{}_resize", job.row.job_id);
    for (shell, export, equals, unset) in [("sh", "export", '=', "unset"), ("csh", "setenv", ' ', "unsetenv")] {
        let lines = set.iter().map(|(name, value)| format!("{export} {name}{equals}{value}\n"));
        let text: String = lines.chain(UNSET.map(|name| format!("{unset} {name}\n"))).collect();
        let path = format!("{stem}.{shell}");
        replace(&path, &text).map_err(|error| format!("Could not create file {path}: {}", os_error(&error)))?;
    }
    control.print(&format!(
        "To reset Slurm environment variables, execute\n  For bash or sh shells:  . ./{stem}.sh\n  \
         For csh shells:         source ./{stem}.csh\n"
    ));
    Ok(())
}

/// Never follows a link: an administrator may be in a user's directory.
fn replace(path: &str, text: &str) -> io::Result<()> {
    let _absent = fs::remove_file(path);
    File::options().write(true).create_new(true).mode(0o700).open(path)?.write_all(text.as_bytes())
}
