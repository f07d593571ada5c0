//! `muster env`: selects Muster's commands in a shell, on a host that also has Slurm's.

use std::path::PathBuf;

use muster_channel::Home;
use muster_dialect::shell::quoted;

use super::command_line::{Arguments, Subcommand, flag};
use super::links::{is_same_file, own_program};
use super::{print, told};
use crate::commands::diversions::{self, USE_SLURM};

pub(super) const SUBCOMMANDS: &[Subcommand] = &[Subcommand::new("env", run)
    .about("", "print PATH and SLURM_CONF for a shell that uses Muster beside Slurm")
    .options(&[flag("slurm", "print the lines that return to Slurm's commands")])
    .details("Use it as: eval \"$(muster env)\"")];

/// Where the package `muster` has `sbatch` and the others, below its prefix.
const PACKAGED_LINKS: &str = "lib/muster/bin";

fn run(arguments: &Arguments<'_>) -> u8 {
    let lines = if arguments.has("slurm") { for_slurm() } else { for_muster() };
    lines.map_or_else(|why| told(&why), |lines| print(&lines))
}

pub(super) fn for_muster() -> Result<String, String> {
    let conf = Home::of_host().conf_copy();
    if !conf.exists() {
        return Err("this host has not joined a cluster: see \"muster join --help\"".to_owned());
    }
    let [folder, conf] = [links_folder()?, conf].map(|path| quoted(&path.to_string_lossy()));
    Ok(format!(
        "export PATH={folder}:\"$PATH\"\nexport SLURM_CONF={conf}\n{}",
        if_diverted(&format!("unset {USE_SLURM}"))
    ))
}

/// The folder goes to the end of `PATH`, because `muster` itself may be there.
fn for_slurm() -> Result<String, String> {
    let links = links_folder()?;
    let path = std::env::var("PATH").map_err(|why| format!("PATH: {why}"))?;
    let mut folders: Vec<&str> = path.split(':').collect();
    folders.sort_by_key(|folder| links.as_os_str() == *folder);
    folders.dedup();
    Ok(format!(
        "export PATH={}\nunset SLURM_CONF\n{}",
        quoted(&folders.join(":")),
        if_diverted(&format!("export {USE_SLURM}=1"))
    ))
}

fn if_diverted(line: &str) -> String {
    if diversions::exist() { format!("{line}\n") } else { String::new() }
}

fn links_folder() -> Result<PathBuf, String> {
    let program = own_program()?;
    let packaged = program.ancestors().nth(2).map(|prefix| prefix.join(PACKAGED_LINKS));
    let mut folders = packaged.into_iter().chain(program.parent().map(PathBuf::from));
    folders
        .find(|folder| is_same_file(&folder.join("sbatch"), &program))
        .ok_or_else(|| format!("there is no sbatch beside {}: run \"muster links\"", program.display()))
}
