//! The parts of a trace that were not understood, or are not simulated. None is dropped without a message.

use std::collections::BTreeMap;

/// Different warnings about one file. A file that has more is no trace, and they would hide the report.
const KINDS_MAX: usize = 40;
/// Characters of a value that a warning shows. A cell can be as long as the file.
const VALUE_CHARS_MAX: usize = 60;

/// The first example of each kind of warning, by its column and its reason.
#[derive(Debug, Default)]
pub(crate) struct Warnings {
    kinds: BTreeMap<(&'static str, String), Example>,
    /// Warnings that found no room.
    further: usize,
}

#[derive(Debug)]
struct Example {
    line: usize,
    value: String,
    repeats: usize,
}

impl Warnings {
    /// `why` continues a sentence that begins with the column and the value.
    pub(crate) fn add(&mut self, line: usize, column: &'static str, value: &str, why: &str) {
        let kind = (column, why.to_owned());
        if let Some(example) = self.kinds.get_mut(&kind) {
            example.repeats += 1;
        } else if self.kinds.len() == KINDS_MAX {
            self.further += 1;
        } else {
            let value = value.chars().take(VALUE_CHARS_MAX).collect();
            self.kinds.insert(kind, Example { line, value, repeats: 0 });
        }
    }

    /// One message for each kind, in the order of the file.
    pub(crate) fn messages(self) -> Vec<String> {
        let mut kinds = Vec::from_iter(self.kinds);
        kinds.sort_by_key(|(_, example)| example.line);
        let mut messages = Vec::new();
        for ((column, why), Example { line, value, repeats }) in kinds {
            let others = if repeats == 0 { String::new() } else { format!(" (and {repeats} more)") };
            messages.push(format!("line {line}{others}: {column} {value:?} {why}"));
        }
        if self.further > 0 {
            messages.push(format!("{} further warnings are not shown", self.further));
        }
        messages
    }
}
