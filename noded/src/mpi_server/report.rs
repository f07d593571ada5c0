//! What the server tells the supervisor when it is ready: the variables of each task, or why it cannot run.
//!
//! Each `NAME=VALUE` ends with a NUL byte, and each task with a second one. An error is its text, without a NUL byte.

use std::collections::BTreeMap;
use std::io::{self, Write};

pub(super) type Variables = BTreeMap<String, String>;

pub(super) fn write_report(mut pipe: impl Write, report: Result<&[Variables], &io::Error>) -> io::Result<()> {
    let of_task =
        |task: &Variables| task.iter().map(|(name, value)| format!("{name}={value}\0")).collect::<String>() + "\0";
    let text = report.map_or_else(ToString::to_string, |tasks| tasks.iter().map(of_task).collect());
    pipe.write_all(text.as_bytes())
}

/// The variables of each of `tasks` tasks.
pub(crate) fn read_report(bytes: &[u8], tasks: usize) -> io::Result<Vec<Variables>> {
    let text = String::from_utf8_lossy(bytes);
    let Some(all) = text.strip_suffix("\0\0") else {
        let why = if text.is_empty() || text.contains('\0') { "its server has ended" } else { &text };
        return Err(io::Error::other(why));
    };
    Ok(all.split("\0\0").take(tasks).map(|task| task.split('\0').filter_map(variable).collect()).collect())
}

/// Reads `NAME=VALUE`.
pub(super) fn variable(text: &str) -> Option<(String, String)> {
    text.split_once('=').map(|(name, value)| (name.to_owned(), value.to_owned()))
}
