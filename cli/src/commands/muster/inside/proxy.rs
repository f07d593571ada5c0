//! `muster inside --job ID COMMAND`: runs a command against the private cluster of a job, from outside that job.
//!
//! The outer `srun` takes it to one of the job's nodes. There a starter's command line names the private folder.

use std::collections::BTreeMap;
use std::fs;
use std::os::unix::fs::MetadataExt;
use std::os::unix::process::CommandExt;
use std::path::{Path, PathBuf};

use super::super::command_line::Arguments;
use super::super::links::{failure_at, own_program};
use super::super::told;
use super::environment::{inner_command, outer_command};
use super::starter;

/// Help does not list it.
pub(super) const SUBCOMMAND: &str = "inside-proxy";
const ANY_STEP: &str = "any";
/// The step takes nothing away from the inner jobs.
const SRUN_OPTIONS: &str =
    "--job-name=muster-proxy --quiet --overlap --nodes=1 --ntasks=1 --mem=0 --cpu-bind=none --mpi=none --export=ALL";

/// `target`: `JOB` or `JOB.STEP`. Returns only on failure, with the exit code.
pub(super) fn enter(target: &str, words: &[&str]) -> u8 {
    let program = match own_program() {
        Ok(program) => program,
        Err(why) => return told(&why),
    };
    let (job, step) = target.split_once('.').unwrap_or((target, ANY_STEP));
    let mut command = outer_command("srun").into_std();
    command.envs(std::env::var_os("SLURM_TIME_FORMAT").map(|format| ("SLURM_TIME_FORMAT", format)));
    command.args(SRUN_OPTIONS.split(' ')).arg(format!("--jobid={job}"));
    command.arg(program).args([SUBCOMMAND, step]).args(words);
    told(&failure_at("srun".as_ref())(command.exec()))
}

/// The part on the node. The operands are the step and the command.
pub(super) fn run(arguments: &Arguments<'_>) -> u8 {
    let [step, words @ ..] = &arguments.operands[..] else { return 1 };
    told(&match find_folder(step) {
        Ok(folder) if !words.is_empty() => {
            failure_at(words[0].as_ref())(inner_command(words, &folder).into_std().exec())
        }
        Ok(_) => "a command is missing".to_owned(),
        Err(why) => why,
    })
}

fn find_folder(step: &str) -> Result<PathBuf, String> {
    let job = std::env::var("SLURM_JOB_ID").unwrap_or_default();
    let processes = fs::read_dir("/proc").into_iter().flatten().flatten();
    let mut folders: BTreeMap<String, PathBuf> = processes.filter_map(|it| starter_of(&it.path(), &job)).collect();
    folders.retain(|own, _| step == ANY_STEP || own == step);
    let names = Vec::from_iter(folders.keys().map(|step| format!("{job}.{step}")));
    match folders.pop_first() {
        None => Err(format!("no private cluster of yours runs in job {job}")),
        Some((_, folder)) if folders.is_empty() && folder.join("slurm.conf").exists() => Ok(folder),
        Some(_) if folders.is_empty() => Err(format!("the private cluster of job {job} is still starting")),
        Some(_) => Err(format!("the job has several private clusters: give --job one of {}", names.join(", "))),
    }
}

/// The outer step and the folder, if this process is a starter of the caller in `job`.
fn starter_of(process: &Path, job: &str) -> Option<(String, PathBuf)> {
    if process.metadata().ok()?.uid() != nix::unistd::geteuid().as_raw() {
        return None;
    }
    let line = fs::read_to_string(process.join("cmdline")).ok()?;
    let [_, starter::SUBCOMMAND, folder] = Vec::from_iter(line.split_terminator('\0'))[..] else { return None };
    let variables = fs::read(process.join("environ")).ok()?;
    let variables = String::from_utf8_lossy(&variables);
    let value = |start: &str| variables.split('\0').find_map(|pair| pair.strip_prefix(start));
    let step = value("SLURM_STEP_ID=").filter(|_| value("SLURM_JOB_ID=") == Some(job))?;
    Some((step.to_owned(), folder.into()))
}
