//! The table of options that `-v` prints.

use muster_dialect::time::{self, UNLIMITED_S};

use super::draft::Draft;
use crate::connect::Reporter;

const RULE: &str = "-------------------- --------------------";

impl Draft {
    /// Prints the options of all sources, with `-v`.
    pub(crate) fn report_options(&self, reporter: Reporter) {
        let reporter = self.client.reporter(reporter);
        if reporter.verbosity > 0 {
            let line = |(name, value): (&&str, &Option<String>)| {
                format!("{name:<20}: {}\n", self.shown(name, value.as_deref()))
            };
            let lines: String = self.values.iter().map(line).collect();
            reporter.verbose(&format!("defined options\n{RULE}\n{lines}{RULE}\nend of defined options"));
        }
    }

    fn shown(&self, name: &str, value: Option<&str>) -> String {
        match (name, self.job.timing.time_limit_s) {
            ("verbose", _) => self.client.verbose.to_string(),
            ("time", Some(UNLIMITED_S)) => "UNLIMITED".to_owned(),
            ("time", Some(seconds)) => time::long(seconds.into()),
            _ => value.unwrap_or("set").to_owned(),
        }
    }
}
