//! Says what the start of a private cluster waits for. It gives up only on a node that has reported a fault.

use std::cell::RefCell;
use std::collections::BTreeMap;
use std::path::Path;
use std::time::{Duration, Instant};

use muster_dialect::hostlist;
use muster_dialect::printable::printable;
use tokio::time::sleep;

use super::super::REPORTER;

/// A start that takes longer says what it waits for.
const SLOW_AFTER: Duration = Duration::from_secs(7);
const LOOK_EVERY: Duration = Duration::from_secs(2);
/// The same message is printed again after this time.
const REPEAT_AFTER: Duration = Duration::from_secs(60);
/// A node that is still missing so long after a warning will not come.
const FAULT_MAX: Duration = Duration::from_secs(300);
/// Causes that one message lists.
const CAUSES_MAX: usize = 5;

#[derive(Default)]
pub(in super::super) struct Progress(RefCell<Wait>);

#[derive(Default)]
struct Wait {
    what: String,
    /// The nodes that are missing, by their last warning.
    faults: BTreeMap<String, Vec<String>>,
}

impl Progress {
    /// `what` follows the words "it waits for".
    pub(in super::super) fn waits_for(&self, what: &str) {
        self.0.replace(Wait { what: what.to_owned(), faults: BTreeMap::new() });
    }

    /// `warning_of`: the last warning of a node.
    pub(in super::super) fn waits_for_nodes(&self, nodes: &[&str], warning_of: impl Fn(&str) -> Option<String>) {
        self.waits_for(&format!("{} to register", hostlist::fold_sorted(nodes)));
        for (node, warning) in nodes.iter().filter_map(|node| Some((node, warning_of(node)?))) {
            self.0.borrow_mut().faults.entry(warning).or_default().push((*node).to_owned());
        }
    }

    /// Runs `start`, which keeps this up to date.
    pub(in super::super) async fn watch<T>(&self, start: impl Future<Output = Result<T, String>>) -> Result<T, String> {
        tokio::select! {
            result = start => result,
            why = self.report() => Err(why),
        }
    }

    /// Returns when it gives up.
    async fn report(&self) -> String {
        let (mut told, mut told_at, mut well_at) = (String::new(), Instant::now(), Instant::now());
        sleep(SLOW_AFTER).await;
        loop {
            let (what, faults) = self.describe();
            if faults.is_empty() {
                well_at = Instant::now();
            } else if well_at.elapsed() > FAULT_MAX {
                return format!("the cluster did not start within {} s{faults}", FAULT_MAX.as_secs());
            }
            let text = format!("the start is slow, and goes on: it waits for {what}{faults}");
            if text != told || told_at.elapsed() > REPEAT_AFTER {
                REPORTER.info(&text);
                (told, told_at) = (text, Instant::now());
            }
            sleep(LOOK_EVERY).await;
        }
    }

    /// What it waits for, and a line for each fault.
    fn describe(&self) -> (String, String) {
        let wait = self.0.borrow();
        let line =
            |(why, nodes): (&String, &Vec<String>)| format!("\n  {}: {}", hostlist::fold_sorted(nodes), printable(why));
        (wait.what.clone(), wait.faults.iter().take(CAUSES_MAX).map(line).collect())
    }
}

/// The newest warning or error in the log of a daemon, without its time. Remarks on slurm.conf keep no node from starting.
pub(in super::super) fn last_warning(log: &Path) -> Option<String> {
    let text = std::fs::read_to_string(log).ok()?;
    let mut warnings = text.lines().filter_map(|line| line.split_once(" WARN ").or(line.split_once(" ERROR ")));
    warnings.rfind(|(_, warning)| !warning.contains("slurm.conf:")).map(|(_, warning)| warning.trim().to_owned())
}
