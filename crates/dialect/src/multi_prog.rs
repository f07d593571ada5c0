//! The file of `srun --multi-prog`: which tasks run which program (srun(1), MULTIPLE PROGRAM CONFIGURATION).

use std::ops::RangeInclusive;

/// Why a file does not fit a step.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum MultiProgError {
    /// The number of a wrong line, from 1, and Slurm's text for the reason if it has one.
    Line(usize, Option<String>),
    /// No line names this task.
    NoRecord(u32),
}

/// A line that is neither empty nor a comment.
struct Line {
    number: usize,
    ranks: String,
    command: String,
}

/// The command of `task`. `None` if no line names it. `%t` is the task, `%o` its offset in the ranks of its line.
#[must_use]
pub fn command(text: &str, task: u32) -> Option<Vec<String>> {
    lines(text).iter().find_map(|line| Some(words(&line.command, task, offset_in(&line.ranks, task)?)))
}

/// The number of tasks that the file names: its highest rank and one. 0 if it only has `*`.
#[must_use]
pub fn task_count(text: &str) -> u32 {
    let lines = lines(text);
    let ranges = lines.iter().flat_map(|line| line.ranks.split(',')).filter_map(range);
    ranges.map(|ranks| ranks.end().saturating_add(1)).max().unwrap_or(0)
}

/// Checks that each of `ntasks` tasks has exactly one line.
///
/// # Errors
/// The first fault.
pub fn check(text: &str, ntasks: u32) -> Result<(), MultiProgError> {
    let (mut named, mut has_star) = (Vec::new(), false);
    for line in lines(text) {
        let wrong = |why| MultiProgError::Line(line.number, why);
        if line.command.is_empty() {
            return Err(wrong(None));
        }
        has_star |= line.ranks == "*";
        for part in line.ranks.split(',').filter(|_| line.ranks != "*") {
            let ranks = range(part).ok_or_else(|| wrong(Some(format!("Invalid task range specification ({part})"))))?;
            if *ranks.end() >= ntasks {
                return Err(wrong(Some(format!("Invalid task id, {} >= ntasks", ranks.end()))));
            }
            named.push((*ranks.start(), line.number, *ranks.end()));
        }
    }
    named.sort_unstable();
    let mut next = 0;
    for (first, number, last) in named {
        if first < next {
            return Err(MultiProgError::Line(number, Some(format!("Duplicate record for task {first}"))));
        }
        if first > next && !has_star {
            break;
        }
        next = last + 1;
    }
    if has_star || next >= ntasks { Ok(()) } else { Err(MultiProgError::NoRecord(next)) }
}

/// A backslash at the end of a line joins the next one.
fn lines(text: &str) -> Vec<Line> {
    let (mut lines, mut open) = (Vec::new(), String::new());
    for (number, line) in (1..).zip(text.lines().chain([""])) {
        if let Some(part) = line.strip_suffix('\\') {
            open.push_str(part);
            continue;
        }
        let whole = std::mem::take(&mut open) + line;
        let whole = whole.trim();
        if !whole.is_empty() && !whole.starts_with('#') {
            let (ranks, command) = whole.split_once(char::is_whitespace).unwrap_or((whole, ""));
            lines.push(Line { number, ranks: ranks.to_owned(), command: command.to_owned() });
        }
    }
    lines
}

/// `3` or `2-5`.
fn range(text: &str) -> Option<RangeInclusive<u32>> {
    let (first, last) = text.split_once('-').unwrap_or((text, text));
    Some(first.parse().ok()?..=last.parse().ok()?).filter(|ranks| !ranks.is_empty())
}

/// The position of `task` in `0,2-5`. `*` counts from rank 0.
fn offset_in(ranks: &str, task: u32) -> Option<u32> {
    if ranks == "*" {
        return Some(task);
    }
    let mut before = 0;
    for part in ranks.split(',') {
        let ranks = range(part)?;
        if ranks.contains(&task) {
            return Some((task - ranks.start()).saturating_add(before));
        }
        before = (ranks.end() - ranks.start()).saturating_add(1).saturating_add(before);
    }
    None
}

/// Splits words like a shell: quotes keep blanks, a backslash keeps the next character. Single quotes also keep `%t`
/// and `%o`.
fn words(text: &str, task: u32, offset: u32) -> Vec<String> {
    let mut words = Vec::new();
    let mut word: Option<String> = None;
    let mut quote = None;
    let mut characters = text.chars();
    while let Some(c) = characters.next() {
        match (quote, c) {
            (Some(open), c) if c == open => quote = None,
            (Some('\''), c) => word.get_or_insert_default().push(c),
            (_, '\\') => word.get_or_insert_default().extend(characters.next()),
            (_, '%') if characters.as_str().starts_with(['t', 'o']) => {
                let number = if characters.next() == Some('t') { task } else { offset };
                word.get_or_insert_default().push_str(&number.to_string());
            }
            (Some(_), c) => word.get_or_insert_default().push(c),
            (None, '"' | '\'') => {
                quote = Some(c);
                word.get_or_insert_default();
            }
            (None, c) if c.is_whitespace() => words.extend(word.take()),
            (None, c) => word.get_or_insert_default().push(c),
        }
    }
    words.extend(word);
    words
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn ranges_offsets_and_task_numbers_are_filled_in() {
        let text = "# who does what\n0 echo zero %t\n1-2 echo rest %o of %t\n";
        assert_eq!(command(text, 0).unwrap(), ["echo", "zero", "0"]);
        assert_eq!(command(text, 2).unwrap(), ["echo", "rest", "1", "of", "2"]);
        assert_eq!(command(text, 3), None);
    }

    #[test]
    fn quotes_and_backslashes_join_words_and_lines() {
        let text = "* sh -c \\\n 'echo \"a  b\"' x\\ y\n";
        assert_eq!(command(text, 7).unwrap(), ["sh", "-c", "echo \"a  b\"", "x y"]);
    }
}
