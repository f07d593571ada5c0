//! The result of one deep check on one host. A task prints it, and the command reads it back.

use muster_fields::own::doctor::{Advice, Check, Findings, Level};

use crate::connect::to_stdout;

/// Begins each line of a task, because a site's task prolog can print too.
const MARK: &str = "muster-doctor";

#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Verdict {
    Passed(String),
    Failed(String),
    NotTried(String),
}

impl Verdict {
    pub(super) fn print(&self) {
        match self {
            Self::Passed(text) => print_value("passed", text),
            Self::Failed(text) => print_value("failed", text),
            Self::NotTried(text) => print_value("not-tried", text),
        }
    }

    /// Returns the verdicts that tasks have printed.
    pub(super) fn all_in(output: &str) -> Vec<Self> {
        let passed = values(output, "passed").into_iter().map(Self::Passed);
        let failed = values(output, "failed").into_iter().map(Self::Failed);
        let not_tried = values(output, "not-tried").into_iter().map(Self::NotTried);
        passed.chain(failed).chain(not_tried).collect()
    }

    pub(super) fn add_to(&self, findings: &mut Findings, check: Check, host: &str) {
        match self {
            Self::Passed(text) => findings.ok(check, host, text),
            Self::Failed(text) => findings.add(check, Level::Failed, host, text, Advice::NONE),
            Self::NotTried(why) => {
                findings.add(check, Level::Skipped, host, &format!("not tried: {why}"), Advice::NONE)
            }
        }
    }
}

pub(super) fn print_value(key: &str, value: &str) {
    let _ = to_stdout(&format!("{MARK} {key} {value}\n"));
}

/// Returns what tasks have given to [`print_value`] with this key.
pub(super) fn values(output: &str, key: &str) -> Vec<String> {
    let start = format!("{MARK} {key} ");
    output.lines().filter_map(|line| line.split_once(&start)).map(|(_, value)| value.to_owned()).collect()
}
