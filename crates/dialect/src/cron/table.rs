//! The lines of a crontab: comments, `#SCRON` options, variables and entries.

use std::collections::BTreeMap;
use std::ops::RangeInclusive;

use thiserror::Error;

use super::Schedule;
use crate::script::directives;

/// Size of a crontab, and of one command with its variables filled in, bytes. Controllers keep the text in memory.
pub const TEXT_BYTES_MAX: usize = 64 * 1024;
/// Entries of a crontab. One command of the log submits all their jobs.
pub const ENTRIES_MAX: usize = 100;

/// One recurring job.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Entry {
    /// From its first `#SCRON` line to its own line, counted from 0.
    pub lines: RangeInclusive<u32>,
    /// The words of its `#SCRON` lines.
    pub options: Vec<String>,
    /// For [`Schedule::parse`].
    pub schedule: String,
    /// With the crontab's variables filled in.
    pub command: String,
}

/// A line that is not valid.
#[derive(Clone, Debug, Error, PartialEq, Eq)]
#[error("line {}: {why}", .line + 1)]
pub struct LineError {
    line: u32,
    why: &'static str,
}

/// Reads a crontab.
pub fn entries(text: &str) -> Result<Vec<Entry>, LineError> {
    let (mut all, mut variables, mut options, mut first) = (Vec::new(), BTreeMap::new(), Vec::new(), None);
    for (number, line) in (0..).zip(text.lines().map(str::trim)) {
        let bad = |why| LineError { line: number, why };
        if line.starts_with("#SCRON") {
            let found = directives(line, "#SCRON").map_err(|_| bad("invalid options"))?;
            options.extend(found.into_iter().flat_map(|(_, words)| words));
            first.get_or_insert(number);
        } else if let Some((name, value)) = line.split_once('=').filter(|(name, _)| name.trim().chars().all(is_in_name))
        {
            variables.insert(name.trim(), value.trim().trim_matches(['"', '\'']));
        } else if !line.is_empty() && !line.starts_with('#') {
            if all.len() == ENTRIES_MAX {
                return Err(bad("too many entries"));
            }
            let (schedule, command) = split(line).ok_or_else(|| bad("invalid time, or no command"))?;
            let command = expand(command, &variables).ok_or_else(|| bad("the command is too long"))?;
            let (lines, options) = (first.take().unwrap_or(number)..=number, std::mem::take(&mut options));
            // `@daily` is stored in lower case.
            let schedule = if schedule.starts_with('@') { schedule.to_ascii_lowercase() } else { schedule.to_owned() };
            all.push(Entry { lines, options, schedule, command });
        }
    }
    Ok(all)
}

/// The [comment rule](crate::text::CommentRule) of a crontab. A line of `#SCRON` has options, and is no comment.
pub fn is_in_comment(before: &str) -> bool {
    crate::text::after_hash_word(before.trim_start().trim_prefix("#SCRON"))
}

/// Turns an entry and its options into comments. Variables between them stay.
#[must_use]
pub fn disable(text: &str, lines: &RangeInclusive<u32>) -> String {
    let marked = (0..).zip(text.split_inclusive('\n')).flat_map(|(number, line)| {
        let is_meant = number == *lines.end() || lines.contains(&number) && line.trim_start().starts_with("#SCRON");
        [if is_meant { "#DISABLED: " } else { "" }, line]
    });
    marked.collect()
}

fn is_in_name(letter: char) -> bool {
    letter.is_ascii_alphanumeric() || letter == '_'
}

/// The time fields, and the command.
fn split(line: &str) -> Option<(&str, &str)> {
    let mut command = line;
    for _ in 0..if line.starts_with('@') { 1 } else { 5 } {
        command = command.split_once(char::is_whitespace)?.1.trim_start();
    }
    let schedule = line[..line.len() - command.len()].trim_end();
    Schedule::parse(schedule).map(|_| (schedule, command))
}

/// Fills in `$NAME`. Other names are left to the shell.
fn expand(command: &str, variables: &BTreeMap<&str, &str>) -> Option<String> {
    let mut parts = command.split('$');
    let mut out = parts.next()?.to_owned();
    for part in parts {
        let (name, rest) = part.split_at(part.find(|letter| !is_in_name(letter)).unwrap_or(part.len()));
        out.extend(variables.get(name).filter(|_| !name.is_empty()).map_or(["$", part], |value| [value, rest]));
        if out.len() > TEXT_BYTES_MAX {
            return None;
        }
    }
    Some(out)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_word_for_the_time_is_kept_in_lower_case() {
        assert_eq!(entries("@DAILY /x\n").unwrap()[0].schedule, "@daily");
    }

    #[test]
    fn options_and_commands_are_no_comments() {
        let lines = ["# a", "#SCRON -J a # b", "@daily x # a", "#SCRON -J a", "@daily echo '#"];
        assert_eq!(lines.map(is_in_comment), [true, true, true, false, false]);
    }

    #[test]
    fn options_hold_for_one_entry_and_variables_for_all_later_ones() {
        let text = "#SCRON -J 'a b'\nD=/x\n@daily $D/run $DD\n# note\n1 2 * * *  A=1 $D\n";
        let all = entries(text).unwrap();
        assert_eq!((all[0].options.join("|"), &all[0].command[..]), ("-J|a b".to_owned(), "/x/run $DD"));
        assert_eq!((all[1].options.len(), &all[1].schedule[..], &all[1].command[..]), (0, "1 2 * * *", "A=1 /x"));
        assert_eq!(entries(&disable(text, &all[0].lines)).unwrap(), all[1..]);
        assert_eq!(entries("\n@daily").unwrap_err().to_string(), "line 2: invalid time, or no command");
    }
}
