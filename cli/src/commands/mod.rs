//! One folder for each command. The name under which the binary was started selects the command, or `muster COMMAND`.

mod diversions;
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
mod seff;
mod sgather;
mod sinfo;
mod sprio;
mod squeue;
mod sreport;
mod srun;
mod sshare;
mod sstat;
mod strigger;
mod swait;

use std::ffi::OsString;

use muster_dialect::raw;

use crate::connect::to_stderr;
use crate::request::plugins;

/// Runs a command with the words after its name.
type Verb = fn(&[String]) -> u8;

/// The commands whose paths and arguments may be any bytes.
const TAKE_BYTES: [&str; 3] = ["salloc", "sbatch", "srun"];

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
    ("seff", seff::run),
    ("sgather", sgather::run),
    ("sinfo", sinfo::run),
    ("sprio", sprio::run),
    ("squeue", squeue::run),
    ("sreport", sreport::run),
    ("srun", srun::run),
    ("sshare", sshare::run),
    ("sstat", sstat::run),
    ("strigger", strigger::run),
    ("swait", swait::run),
];

/// Runs the command that `args` mean; the first is the program's own name. The exit code.
pub fn run(args: impl IntoIterator<Item = OsString>) -> u8 {
    let words: Vec<String> = args.into_iter().map(raw::text_of).collect();
    let Some((path, rest)) = words.split_first() else { return muster::run(&[]) };
    let name = path.rsplit('/').next().unwrap_or(path);
    if let Err(why) = diversions::pass_to_slurm(rest) {
        to_stderr(&format!("muster: error: cannot run Slurm's {name}: {why}\n"));
        return 1;
    }
    let verb = if name == "muster" { rest.first().map_or(name, String::as_str) } else { name };
    if let Some(word) = rest.iter().find(|word| !TAKE_BYTES.contains(&verb) && word.contains(raw::is_byte)) {
        to_stderr(&format!("muster: error: not UTF-8: {}\n", raw::name(word).to_string_lossy()));
        return 1;
    }
    match by_name(name, rest) {
        Some(code) => code,
        None => match rest.split_first().and_then(|(name, rest)| by_name(name, rest)) {
            Some(code) => code,
            None => muster::run(rest),
        },
    }
}

fn by_name(name: &str, words: &[String]) -> Option<u8> {
    VERBS.iter().find(|(verb, _)| *verb == name).map(|(_, verb)| verb(words)).inspect(|_| plugins::finish())
}
