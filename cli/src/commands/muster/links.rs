//! `muster links [DIR]`: gives this program the names of Slurm's commands, where no package has done that.

use std::os::unix::fs::{MetadataExt, symlink};
use std::path::{Path, PathBuf};
use std::{fs, io};

use super::command_line::{Arguments, Subcommand};
use super::{print, told};
use crate::commands::VERBS;
use crate::connect::os_error;

pub(super) const SUBCOMMANDS: &[Subcommand] = &[Subcommand::new("links", run)
    .about("[DIR]", "create sbatch, squeue, … as links to this program, by default in its own directory")];

fn run(arguments: &Arguments<'_>) -> u8 {
    let folder = match arguments.operands[..] {
        [] => own_program().map(|program| program.parent().map(Path::to_owned).unwrap_or_default()),
        [folder] if !folder.is_empty() => Ok(PathBuf::from(folder)),
        _ => Err("the name of the folder is empty".to_owned()),
    };
    match folder.and_then(|folder| create(&folder).map(|()| folder)) {
        Ok(folder) => print(&format!("{} has sbatch, squeue and Slurm's other commands\n", folder.display())),
        Err(why) => told(&why),
    }
}

/// Creates the missing links. Creates none if another file has one of the names: a mix of Slurm's and Muster's commands
/// would talk to two clusters.
pub(super) fn create(folder: &Path) -> Result<(), String> {
    let program = own_program()?;
    let links = VERBS.iter().map(|(name, _)| folder.join(name));
    let (present, missing): (Vec<_>, Vec<_>) = links.partition(|link| link.symlink_metadata().is_ok());
    let foreign = present.iter().filter(|link| !link.is_symlink() || !is_same_file(link, &program));
    let errors: Vec<_> =
        foreign.map(|link| format!("{} exists, and is not a link to {}", link.display(), program.display())).collect();
    if !errors.is_empty() {
        return Err(format!("{}\nno link was created: name another folder, or remove these files", errors.join("\n")));
    }
    // A relative link stays right when the folder moves, or when its `muster` is a link that changes with an upgrade.
    let target = if is_same_file(&folder.join("muster"), &program) { Path::new("muster") } else { &program };
    fs::create_dir_all(folder).map_err(failure_at(folder))?;
    missing.iter().try_for_each(|link| symlink(target, link).map_err(failure_at(link)))
}

/// The path of the running program, with links resolved.
pub(super) fn own_program() -> Result<PathBuf, String> {
    std::env::current_exe().map_err(|error| format!("cannot find the path of this program: {}", os_error(&error)))
}

/// Turns an error into a message that names the file.
pub(super) fn failure_at(path: &Path) -> impl Fn(io::Error) -> String {
    move |error| format!("{}: {}", path.display(), os_error(&error))
}

pub(super) fn is_same_file(one: &Path, other: &Path) -> bool {
    let id = |path: &Path| path.metadata().ok().map(|found| (found.dev(), found.ino()));
    id(one).is_some_and(|found| Some(found) == id(other))
}
