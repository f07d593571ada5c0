//! One folder for each command. The name under which the binary was started selects the command, or `muster COMMAND`.

mod muster;
mod sacct;
mod sacctmgr;
mod salloc;
mod sattach;
mod sbatch;
mod sbcast;
mod scancel;
mod scontrol;
mod scrontab;
mod sdiag;
mod sinfo;
mod sprio;
mod squeue;
mod sreport;
mod srun;
mod sshare;
mod sstat;
mod strigger;

use std::ffi::OsString;

use crate::connect::to_stderr;

/// Runs a command with the words after its name.
type Verb = fn(&[String]) -> u8;

/// Slurm's commands.
const VERBS: &[(&str, Verb)] = &[
    ("sacct", sacct::run),
    ("sacctmgr", sacctmgr::run),
    ("salloc", salloc::run),
    ("sattach", sattach::run),
    ("sbatch", sbatch::run),
    ("sbcast", sbcast::run),
    ("scancel", scancel::run),
    ("scontrol", scontrol::run),
    ("scrontab", scrontab::run),
    ("sdiag", sdiag::run),
    ("sinfo", sinfo::run),
    ("sprio", sprio::run),
    ("squeue", squeue::run),
    ("sreport", sreport::run),
    ("srun", srun::run),
    ("sshare", sshare::run),
    ("sstat", sstat::run),
    ("strigger", strigger::run),
];

/// Runs the command that `args` mean; the first is the program's own name. The exit code.
pub fn run(args: impl IntoIterator<Item = OsString>) -> u8 {
    let mut words = Vec::new();
    for word in args {
        match word.into_string() {
            Ok(word) => words.push(word),
            Err(word) => {
                to_stderr(&format!("muster: error: not UTF-8: {}\n", word.to_string_lossy()));
                return 1;
            }
        }
    }
    let Some((path, rest)) = words.split_first() else { return muster::run(&[]) };
    let name = path.rsplit('/').next().unwrap_or(path);
    match by_name(name, rest) {
        Some(code) => code,
        None => match rest.split_first().and_then(|(name, rest)| by_name(name, rest)) {
            Some(code) => code,
            None => muster::run(rest),
        },
    }
}

fn by_name(name: &str, words: &[String]) -> Option<u8> {
    VERBS.iter().find(|(verb, _)| *verb == name).map(|(_, verb)| verb(words))
}
