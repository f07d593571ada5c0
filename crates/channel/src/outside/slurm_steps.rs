//! Finds the steps that Slurm runs on this host. They outlive slurmd.

use std::fs;
use std::path::Path;

/// Their ids.
///
/// Blocks: it reads /proc.
#[must_use]
pub fn steps_of_slurm() -> Vec<String> {
    let processes = fs::read_dir("/proc").into_iter().flatten().flatten();
    processes.filter_map(|process| slurm_step_of(&process.path())).collect()
}

/// Blocks: it reads the files of a process.
fn slurm_step_of(process: &Path) -> Option<String> {
    let status = fs::read_to_string(process.join("status")).ok()?;
    // Any user can give a process this name.
    if !status.starts_with("Name:\tslurmstepd") || !status.contains("\nUid:\t0\t") {
        return None;
    }
    // A container with a network of its own is another node.
    if fs::read_link(process.join("ns/net")).ok() != fs::read_link("/proc/self/ns/net").ok() {
        return None;
    }
    step_in_title(&fs::read_to_string(process.join("cmdline")).ok()?).map(str::to_owned)
}

/// Slurm's title ends with the step. The supervisors of every release of Muster have the arguments `stepd DIR` after it.
fn step_in_title(command_line: &str) -> Option<&str> {
    command_line.trim_end_matches(['\0', ' ']).strip_prefix("slurmstepd: [")?.strip_suffix(']')
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_step_of_slurm_counts() {
        assert_eq!(step_in_title("slurmstepd: [6.batch]\0\0\0"), Some("6.batch"));
        assert_eq!(step_in_title("slurmstepd: [6.0] /usr/sbin/muster-noded\0stepd\0/spool/steps/6.1.0\0"), None);
        assert_eq!(step_in_title("/usr/sbin/slurmstepd\0infinity\0"), None);
    }
}
