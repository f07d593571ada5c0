//! `muster config edit`: one file of the active version, in the user's editor.

use std::fs::{self, Permissions};
use std::io::{self, IsTerminal};
use std::os::unix::fs::PermissionsExt;
use std::path::{Path, PathBuf};
use std::process::Command;

use muster_dialect::conf::{self, Stored, directory_of, file_name};

use super::{REPORTER, refused};
use crate::connect::{Reach, Refusal, os_error, to_stderr};
use crate::request::new_config::{apply_version, check_additions, in_force, is_stale, texts};

type Files = Vec<(String, String)>;

/// `name`: an include or a sister file; `None`: slurm.conf. If the edit is not put in force, its file is kept.
pub(super) async fn run(reach: &Reach, name: Option<&str>, why: Option<String>) -> Result<u8, Refusal> {
    let base = in_force(reach).await?;
    let mut files = texts(&base);
    let index = find(&mut files, name)?;
    let (directory, draft) = write_draft(&files[index]).map_err(|why| failed(&std::env::temp_dir(), &why))?;
    let applied = match edit(&draft, files, index) {
        Ok(Some(files)) => {
            let why = why.unwrap_or_else(|| "muster config edit".to_owned());
            match check_additions(&files, &[], &base) {
                Ok(()) => apply_version(reach, REPORTER, &base, files.into_iter().collect(), why).await,
                Err(refusal) => Err(Refusal { text: "nothing has changed".to_owned(), ..refusal }),
            }
        }
        Ok(None) => {
            REPORTER.info("the file is the same, and nothing has changed");
            Ok(())
        }
        Err(refusal) => Err(refusal),
    };
    let Err(mut refusal) = applied else {
        let _ = fs::remove_dir_all(directory);
        return Ok(0);
    };
    if !is_stale(&refusal) {
        refusal.before.push(refusal.text);
    }
    Err(Refusal { text: format!("your edit is kept in {}", draft.display()), ..refusal })
}

/// The index of the file with this path or name. A sister file that the version lacks is added.
fn find(files: &mut Files, name: Option<&str>) -> Result<usize, Refusal> {
    let root = files.first().map(|(path, _)| path.clone()).ok_or_else(|| refused("the version has no files".into()))?;
    let Some(name) = name else { return Ok(0) };
    let meant: Vec<usize> =
        (0..files.len()).filter(|at| [&files[*at].0[..], file_name(&files[*at].0)].contains(&name)).collect();
    match meant[..] {
        [index] => Ok(index),
        [] if conf::extensions::optional_files().any(|known| known == name) => {
            files.push((format!("{}{name}", directory_of(&root)), String::new()));
            Ok(files.len() - 1)
        }
        _ => {
            let paths: Vec<&str> = files.iter().map(|(path, _)| &path[..]).collect();
            Err(refused(format!("{name} does not name one file of the version in force: {}", paths.join(", "))))
        }
    }
}

/// Returns a new directory that only this user can enter, and the file in it.
fn write_draft((path, text): &(String, String)) -> io::Result<(PathBuf, PathBuf)> {
    let private = Permissions::from_mode(0o700);
    let directory = tempfile::Builder::new().prefix("muster-config-").permissions(private).tempdir()?.keep();
    let draft = directory.join(file_name(path));
    fs::write(&draft, muster_dialect::raw::bytes(text))?;
    Ok((directory, draft))
}

/// Runs the editor until the files have no errors. `None`: the user has changed nothing.
fn edit(draft: &Path, mut files: Files, index: usize) -> Result<Option<Files>, Refusal> {
    let before = files[index].1.clone();
    loop {
        run_editor(draft)?;
        files[index].1 = muster_channel::read_configuration(draft).map_err(|why| failed(draft, &why))?;
        let parsed = conf::parse(&Stored(&files), &files[0].0);
        if files[index].1 == before || parsed.config.is_some() {
            return Ok((files[index].1 != before).then_some(parsed.files));
        }
        REPORTER.error(&parsed.errors().join("\n"));
        if !wants_to_edit_again() {
            return Err(refused("the file has errors, and nothing has changed".to_owned()));
        }
    }
}

fn run_editor(draft: &Path) -> Result<(), Refusal> {
    let chosen = ["VISUAL", "EDITOR"].iter().filter_map(|name| std::env::var(name).ok()).find(|it| !it.is_empty());
    let editor = chosen.unwrap_or_else(|| "vi".to_owned());
    // The variable may have options too.
    match Command::new("/bin/sh").args(["-c", &format!("{editor} \"$0\"")]).arg(draft).status() {
        Ok(status) if status.success() => Ok(()),
        Ok(status) => Err(refused(format!("{editor} has failed ({status}), and nothing has changed"))),
        Err(why) => Err(failed(Path::new("/bin/sh"), &why)),
    }
}

fn wants_to_edit_again() -> bool {
    if !io::stdin().is_terminal() {
        return false;
    }
    to_stderr("Edit again? [Y/n] ");
    let mut answer = String::new();
    io::stdin().read_line(&mut answer).is_ok_and(|bytes| bytes > 0) && !answer.trim().starts_with(['n', 'N'])
}

fn failed(path: &Path, why: &io::Error) -> Refusal {
    refused(format!("{}: {}", path.display(), os_error(why)))
}
