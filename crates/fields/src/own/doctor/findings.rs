//! What the checks have found. Hosts with the same finding share one line.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use muster_dialect::hostlist;
use schemars::JsonSchema;
use serde::Serialize;

use super::advice::Advice;

/// The findings in the line of `muster doctor --nagios`. Version 2 of NRPE cuts the whole line at 1 KiB.
const SUMMARY_BYTES_MAX: usize = 800;

/// In the order of the output.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Check {
    Munge,
    Controllers,
    Links,
    Clocks,
    Disks,
    Duties,
    Names,
    Certificates,
    Versions,
    Nodes,
    Devices,
    Fencing,
    Automation,
    Clusters,
    Jobs,
    Steps,
    Cpus,
    Memory,
    Processes,
    Gpus,
    Failover,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Level {
    Failed,
    Warning,
    /// A check of `--deep` was not tried.
    Skipped,
    Ok,
}

#[derive(Debug, PartialEq, Eq, PartialOrd, Ord)]
struct Finding {
    check: Check,
    level: Level,
    what: String,
    advice: Advice,
    /// Whether `--nagios` counts it.
    is_monitored: bool,
}

/// The hosts of each finding.
#[derive(Debug)]
pub struct Findings {
    hosts: BTreeMap<Finding, BTreeSet<String>>,
    pub(super) certificate_warn_days: u64,
}

/// What `muster doctor` has found.
#[derive(Serialize, JsonSchema)]
pub struct Report {
    /// No check has failed. Warnings do not count.
    ok: bool,
    findings: Vec<ReportedFinding>,
}

/// One finding, with all hosts that have it.
#[derive(Serialize, JsonSchema)]
struct ReportedFinding {
    check: String,
    /// failed, warning or ok.
    level: String,
    hosts: BTreeSet<String>,
    what: String,
    advice: String,
}

impl Findings {
    /// A certificate that expires within so many days is a warning.
    pub fn new(certificate_warn_days: u64) -> Self {
        Self { hosts: BTreeMap::new(), certificate_warn_days }
    }

    pub fn add(&mut self, check: Check, level: Level, host: &str, what: &str, advice: Advice) {
        // Texts come from other hosts.
        let what = what.chars().map(|letter| if letter.is_control() { ' ' } else { letter }).collect();
        self.insert(Finding { check, level, what, advice, is_monitored: true }, host);
    }

    /// A warning about a setup that a site may have chosen. `--nagios` leaves it out, because it would be an alert for ever.
    pub fn warn_of_choice(&mut self, check: Check, host: &str, what: &str, advice: Advice) {
        let finding = Finding { check, level: Level::Warning, what: what.to_owned(), advice, is_monitored: false };
        self.insert(finding, host);
    }

    fn insert(&mut self, finding: Finding, host: &str) {
        self.hosts.entry(finding).or_default().insert(host.to_owned());
    }

    pub fn ok(&mut self, check: Check, host: &str, what: &str) {
        self.add(check, Level::Ok, host, what, Advice::NONE);
    }

    pub fn has_failed(&self) -> bool {
        self.count(Level::Failed) > 0
    }

    fn count(&self, level: Level) -> usize {
        self.hosts.keys().filter(|finding| finding.level == level).count()
    }

    pub fn as_text(&self) -> String {
        self.as_filtered_text(str::to_owned)
    }

    /// `filter` gets the text of each finding, and returns what may be shown of it.
    pub fn as_filtered_text(&self, filter: impl Fn(&str) -> String) -> String {
        let mut text = String::new();
        for (Finding { check, level, what, advice, .. }, hosts) in &self.hosts {
            let what = filter(what);
            let level = if *level == Level::Failed { "FAILED".to_owned() } else { word(level) };
            text.push_str(&format!("{level:<8} {:<13} {}: {what}\n", word(check), folded(hosts)));
            if *advice != Advice::NONE {
                text.push_str(&format!("{:<23}to do: {}\n", "", advice.text()));
            }
        }
        format!("{text}failed: {}, warnings: {}\n", self.count(Level::Failed), self.count(Level::Warning))
    }

    /// The exit code and the line of a plug-in of Nagios. Its performance data follow the only `|`.
    pub fn as_check(&self, took: Duration) -> (u8, String) {
        let of_level = |level| self.hosts.iter().filter(move |(it, _)| it.level == level && it.is_monitored);
        let failed = of_level(Level::Failed).count();
        let warnings = of_level(Level::Warning).count();
        let (code, state) = match (failed, warnings) {
            (0, 0) => (0, "OK"),
            (0, _) => (1, "WARNING"),
            _ => (2, "CRITICAL"),
        };
        let problems = of_level(Level::Failed).chain(of_level(Level::Warning));
        let problems = problems.map(|(it, hosts)| format!("{} {}: {}", word(&it.check), folded(hosts), it.what));
        let mut summary = if code == 0 { "all checks pass".to_owned() } else { Vec::from_iter(problems).join(", ") };
        summary.truncate(summary.floor_char_boundary(SUMMARY_BYTES_MAX));
        let data = format!("failed={failed};;0;0 warnings={warnings};0;;0 time={:.3}s;;;0", took.as_secs_f64());
        (code, format!("MUSTER {state}: {} | {data}\n", summary.replace('|', "/")))
    }

    pub fn report(&self) -> Report {
        let row = |(it, hosts): (&Finding, &BTreeSet<String>)| ReportedFinding {
            check: word(&it.check),
            level: word(&it.level),
            hosts: hosts.clone(),
            what: it.what.clone(),
            advice: it.advice.text().to_owned(),
        };
        Report { ok: !self.has_failed(), findings: self.hosts.iter().map(row).collect() }
    }
}

fn word(variant: &impl std::fmt::Debug) -> String {
    format!("{variant:?}").to_lowercase()
}

fn folded(hosts: &BTreeSet<String>) -> String {
    hostlist::fold_sorted(&hosts.iter().collect::<Vec<_>>())
}
