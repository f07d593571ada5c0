//! `scrontab -e`.

use std::io::{self, IsTerminal, Write};
use std::process::Command;

use super::{Crontab, fail, read};
use crate::connect::to_stderr;

const EXAMPLE: &str = "\
# Each entry is a recurring batch job. Lines that begin with #SCRON have
# options of sbatch for the next entry. For example:
#
# #SCRON --time=5
# 30 3 * * mon-fri ./nightly.sh
#
# minute (0-59), hour (0-23), day (1-31), month (1-12), day of week (0-7), command
";

/// If the new text is not installed, its file stays.
pub(super) fn run(crontab: &Crontab) -> Result<(), u8> {
    let reporter = crontab.reporter;
    let old = Some(crontab.text()?).filter(|text| !text.is_empty()).unwrap_or_else(|| EXAMPLE.to_owned());
    let path = temporary(&old).map_err(|why| fail(reporter, &format!("cannot create a temporary file: {why}")))?;
    let once = || {
        edit(&path).map_err(|why| fail(reporter, &format!("the editor failed: {why}")))?;
        let new = read(&path, reporter)?;
        if new == old { Ok(()) } else { crontab.install(&new) }
    };
    while let Err(code) = once() {
        if !wants_retry() {
            reporter.info(&format!("edits left in {path}"));
            return Err(code);
        }
    }
    let _gone = std::fs::remove_file(&path);
    Ok(())
}

/// Returns the path of a new file that only this user can read.
fn temporary(text: &str) -> io::Result<String> {
    let (mut file, path) = tempfile::Builder::new().prefix("scrontab-").tempfile()?.keep()?;
    file.write_all(text.as_bytes())?;
    Ok(path.to_string_lossy().into_owned())
}

/// The shell splits the variables, which may have options.
fn edit(path: &str) -> io::Result<()> {
    let status = Command::new("/bin/sh").args(["-c", "exec ${VISUAL:-${EDITOR:-vi}} \"$0\"", path]).status()?;
    if status.success() { Ok(()) } else { Err(io::Error::other(status.to_string())) }
}

fn wants_retry() -> bool {
    if !io::stdin().is_terminal() {
        return false;
    }
    to_stderr("There are errors in your crontab. Do you want to retry the edit? (y/n) ");
    let mut answer = String::new();
    io::stdin().read_line(&mut answer).is_ok() && answer.starts_with(['y', 'Y'])
}
