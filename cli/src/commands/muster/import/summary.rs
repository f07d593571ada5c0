//! What the import tells the operator: its progress, and at the end what it took and what it left out.

use std::cell::Cell;
use std::collections::{BTreeMap, BTreeSet};
use std::io::{IsTerminal, stderr};
use std::time::{Duration, Instant};

use super::super::table::aligned;
use crate::connect::show_progress;

/// Names under one heading. Of further ones only the number is printed.
const NAMES_MAX: usize = 1_000;
const PROGRESS_EVERY: Duration = Duration::from_millis(200);
const NEVER: &str = "Never imported: transactions, scripts of ended jobs, and energy.\n";
/// The heading of the commands that the last import prints.
pub(super) const REMOVAL: &str = "Now run these commands of SLURM, so that nothing acts twice";

/// See the module.
#[derive(Default)]
pub(super) struct Summary {
    taken: Vec<Vec<String>>,
    /// By heading: names, and how many more there were.
    left_out: BTreeMap<String, (BTreeSet<String>, u64)>,
    /// Whole lines by heading, most of them for the operator to copy.
    sections: BTreeMap<&'static str, Vec<String>>,
    pub(super) has_refusals: bool,
}

impl Summary {
    pub(super) fn add(&mut self, what: &str, result: String) {
        self.taken.push(vec![format!("  {what}:"), printable(&result)]);
    }

    pub(super) fn add_line(&mut self, heading: &'static str, line: impl AsRef<str>) {
        self.sections.entry(heading).or_default().push(printable(line.as_ref()));
    }

    pub(super) fn refuse(&mut self, what: &str, why: &str) {
        self.has_refusals = true;
        self.add_line("FAILED", format!("{what}: {why}"));
    }

    pub(super) fn leave_out(&mut self, heading: impl Into<String>, name: impl AsRef<str>) {
        let (names, more) = self.left_out.entry(heading.into()).or_default();
        let name: String = printable(name.as_ref()).chars().take(100).collect();
        match names.len() < NAMES_MAX {
            true => _ = names.insert(name),
            false => *more += u64::from(!names.contains(&name)),
        }
    }

    pub(super) fn text(&self, dry_run: bool) -> String {
        if self.taken.is_empty() {
            return String::new();
        }
        let title = if dry_run { "Would be imported (nothing was changed)" } else { "Imported" };
        let mut text = format!("{title}:\n{}", aligned(&self.taken));
        text += if self.left_out.is_empty() { "" } else { "Left out:\n" };
        for (heading, (names, more)) in &self.left_out {
            let more = if *more == 0 { String::new() } else { format!(", and {more} more") };
            text += &format!("  {heading}: {}{more}\n", names.iter().cloned().collect::<Vec<_>>().join(", "));
        }
        text += NEVER;
        for (heading, lines) in &self.sections {
            text += &format!("{heading}:\n  {}\n", lines.join("\n  "));
        }
        text
    }
}

/// Users choose some of these texts, and a terminal obeys control characters.
pub(super) fn printable(text: &str) -> String {
    text.replace(char::is_control, "")
}

/// One line on a terminal, which is removed at the end.
pub(super) struct Progress {
    /// `None`: standard error is no terminal.
    shown: Cell<Option<Instant>>,
}

impl Progress {
    pub(super) fn new() -> Self {
        Self { shown: Cell::new(stderr().is_terminal().then(Instant::now)) }
    }

    pub(super) fn show(&self, text: impl FnOnce() -> String) {
        if self.shown.get().is_some_and(|shown| shown.elapsed() >= PROGRESS_EVERY) {
            self.shown.set(Some(Instant::now()));
            show_progress(&format!("jobs and steps: {}", text()));
        }
    }
}

impl Drop for Progress {
    fn drop(&mut self) {
        if self.shown.get().is_some() {
            show_progress("");
        }
    }
}
