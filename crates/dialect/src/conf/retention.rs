//! The `Purge…After` and `Archive…` keys of slurmdbd.conf(5). Muster has no slurmdbd, so they stand in slurm.conf.

use std::collections::{BTreeMap, BTreeSet};
use std::str::FromStr;

use super::diagnostics::Findings;
use super::globals::Globals;

/// A kind of record in the history.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Records {
    /// Runs of jobs. Their steps are purged with them.
    Jobs,
    /// Steps of such runs.
    Steps,
    /// Sums by hour, day and month.
    Usage,
    /// Of nodes, and of the cluster's resources.
    Events,
    /// Times in which reservations held.
    Reservations,
    /// Changes by `sacctmgr`.
    Transactions,
}

impl Records {
    /// Each with the key that purges it, and the key that archives it.
    pub const KEYS: [(Self, &'static str, &'static str); 6] = [
        (Self::Jobs, "PurgeJobAfter", "ArchiveJobs"),
        (Self::Steps, "PurgeStepAfter", "ArchiveSteps"),
        (Self::Usage, "PurgeUsageAfter", "ArchiveUsage"),
        (Self::Events, "PurgeEventAfter", "ArchiveEvents"),
        (Self::Reservations, "PurgeResvAfter", "ArchiveResvs"),
        (Self::Transactions, "PurgeTXNAfter", "ArchiveTXN"),
    ];
}

/// The age at which records are purged. The purge happens at the beginning of each such unit.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum PurgeAge {
    /// `12hours`
    Hours(u16),
    /// `30days`
    Days(u16),
    /// `6months`, or a number alone.
    Months(u16),
}

impl FromStr for PurgeAge {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        let (number, unit) = text.split_at(text.find(|letter: char| !letter.is_ascii_digit()).unwrap_or(text.len()));
        let (number, unit) = (number.parse::<u16>().ok().filter(|number| *number > 0), unit.to_ascii_lowercase());
        let units = [("months", Self::Months as fn(u16) -> Self), ("days", Self::Days), ("hours", Self::Hours)];
        let age = number.zip(units.into_iter().find(|(name, _)| name.starts_with(&unit)));
        age.map(|(number, (_, age))| age(number))
            .ok_or_else(|| format!("must be from 1 to 65535 hours, days or months, such as 90days, and not {text:?}"))
    }
}

/// See the module.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Retention {
    /// Other records are not purged by age.
    pub ages: BTreeMap<Records, PurgeAge>,
    /// These are written to a file before they are purged.
    pub archived: BTreeSet<Records>,
    /// Of these files, on the leader's host. Empty: not set.
    pub directory: String,
}

impl Retention {
    /// Whether this is one of the keys, in any case.
    pub fn is_key(name: &str) -> bool {
        ["purge", "archive"].iter().any(|start| name.to_ascii_lowercase().starts_with(start))
    }

    pub(super) fn read(globals: &Globals, findings: &mut Findings) -> Self {
        let mut retention = Self { directory: globals.text("ArchiveDir"), ..Self::default() };
        let mut refuse = |key: &str, why: &str| findings.error(globals.fields.place(key), format!("{key} {why}"));
        for (records, purge, archive) in Records::KEYS {
            match globals.optional(purge).map(|text| text.parse()) {
                Some(Ok(age)) => _ = retention.ages.insert(records, age),
                Some(Err(why)) => refuse(purge, &why),
                None => {}
            }
            if globals.is_on(archive) {
                retention.archived.insert(records);
                // Slurm's default is /tmp, which loses archives at the next boot.
                if !retention.directory.starts_with('/') {
                    refuse(archive, "needs ArchiveDir, as an absolute path");
                }
            }
        }
        if globals.optional("ArchiveScript").is_some() {
            refuse("ArchiveScript", "is not supported by this version: use ArchiveDir");
        }
        retention
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::conf;

    fn read(lines: &str) -> Result<Retention, String> {
        let text = format!("ClusterName=c\nSlurmctldHost=h\n{lines}\n");
        let parsed = conf::parse(&conf::Stored(&[("/e/slurm.conf".to_owned(), text)]), "/e/slurm.conf");
        let said: Vec<&str> = parsed.diagnostics.iter().map(|found| found.message.as_str()).collect();
        parsed.config.as_ref().map(|config| config.retention.clone()).ok_or_else(|| said.join("; "))
    }

    #[test]
    fn ages_are_months_days_or_hours() {
        let ages = ["12", "1month", "90Days", "36h"].map(|text| text.parse::<PurgeAge>().unwrap());
        assert_eq!(ages, [PurgeAge::Months(12), PurgeAge::Months(1), PurgeAge::Days(90), PurgeAge::Hours(36)]);
        for wrong in ["", "0", "-1", "days", "2years", "5minutes", "70000", "1.5days"] {
            assert!(wrong.parse::<PurgeAge>().is_err(), "{wrong}");
        }
    }

    #[test]
    fn nothing_is_purged_that_should_be_archived_and_cannot_be() {
        assert_eq!(read(""), Ok(Retention::default()));
        let set = read("PurgeJobAfter=2days ArchiveJobs=yes ArchiveDir=/a PurgeStepAfter=NONE").unwrap();
        assert_eq!((set.ages, set.archived), ([(Records::Jobs, PurgeAge::Days(2))].into(), [Records::Jobs].into()));
        assert!(read("ArchiveJobs=yes").unwrap_err().contains("ArchiveJobs needs ArchiveDir"));
        assert!(read("ArchiveScript=/x").unwrap_err().contains("ArchiveScript is not supported"));
        assert!(read("PurgeJobAfter=1year").unwrap_err().contains("PurgeJobAfter must be"));
    }
}
