//! `cli_filter/user_defaults`: the lines `[command:cluster:]option=value` of `~/.slurm/defaults`.

use muster_dialect::conf::Source;
use muster_dialect::text::{NOT_TEXT, has_bad_byte};
use nix::unistd::{User, getuid};

use super::spelling::is_option;
use crate::connect::{Disk, Reporter};

/// The options and values for this command. Reports invalid lines, and skips them.
pub(super) fn read(cluster: &str, reporter: Reporter) -> Vec<(String, String)> {
    let Ok(Some(user)) = User::from_uid(getuid()) else { return Vec::new() };
    let path = format!("{}/.slurm/defaults", user.dir.display());
    let text = Disk.read_if_present(&path).inspect_err(|why| reporter.error(&format!("cannot read {path}: {why}")));
    let text = text.ok().flatten().unwrap_or_default();
    let default = |(number, line): (u32, &str)| {
        let read = of_line(line.trim(), reporter.program, cluster);
        read.inspect_err(|why| reporter.error(&format!("{path}:{number}: {why}"))).ok()?
    };
    (1..).zip(text.lines()).filter_map(default).collect()
}

fn of_line(line: &str, command: &str, cluster: &str) -> Result<Option<(String, String)>, String> {
    const FORM: &str = "expected option=value or command:cluster:option=value";
    if line.is_empty() || line.starts_with('#') {
        return Ok(None);
    }
    if has_bad_byte(line) {
        return Err(format!("the line {NOT_TEXT}"));
    }
    let (key, value) = line.split_once('=').ok_or(FORM)?;
    let means = |pattern: &str, name| pattern == "*" || pattern.eq_ignore_ascii_case(name);
    let (applies, option) = match key.split(':').map(str::trim).collect::<Vec<_>>()[..] {
        [option] => (true, option),
        [commands, clusters, option] => (means(commands, command) && means(clusters, cluster), option),
        _ => return Err(FORM.to_owned()),
    };
    if applies && !is_option(option) {
        return Err(format!("there is no option --{option}"));
    }
    Ok(applies.then(|| (option.to_owned(), value.trim().to_owned())))
}
