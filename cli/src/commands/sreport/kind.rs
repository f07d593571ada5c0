//! The reports that there are, and their names.

use crate::listing::QueryError;

/// A report.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum ReportKind {
    AccountsByUser,
    AccountsByQos,
    UsersByAccount,
    UsersByWckey,
    WckeysByUser,
    Utilization,
    TopUsers,
    JobSizes,
    JobSizesByWckey,
    JobSizesByAccountAndWckey,
    Reservations,
}

/// Name, and the least letters that mean it.
type Name = (&'static str, usize, ReportKind);

/// A group of reports: its name, least letters, reports, and what Slurm says if there is no such report.
type Group = (&'static str, usize, &'static [Name], &'static str);

const GROUPS: [Group; 4] = [
    (
        "cluster",
        2,
        &[
            ("accountutilizationbyuser", 1, ReportKind::AccountsByUser),
            ("accountutilizationbyqos", 21, ReportKind::AccountsByQos),
            ("userutilizationbyaccount", 18, ReportKind::UsersByAccount),
            ("userutilizationbywckey", 18, ReportKind::UsersByWckey),
            ("utilization", 2, ReportKind::Utilization),
            ("wckeyutilizationbyuser", 1, ReportKind::WckeysByUser),
        ],
        "Valid cluster reports are, \"AccountUtilizationByUser\", \"UserUtilizationByAccount\", \
         \"UserUtilizationByWckey\", \"Utilization\", and \"WCKeyUtilizationByUser\"",
    ),
    (
        "job",
        1,
        &[
            ("sizesbyaccount", 1, ReportKind::JobSizes),
            ("sizesbyaccountandwckey", 15, ReportKind::JobSizesByAccountAndWckey),
            ("sizesbywckey", 8, ReportKind::JobSizesByWckey),
        ],
        "Valid job reports are, \"SizesByAccount, SizesByAccountAndWcKey, and  SizesByWckey\"",
    ),
    (
        "reservation",
        1,
        &[("utilization", 1, ReportKind::Reservations)],
        "Valid reservation reports are, \"Utilization\"",
    ),
    ("user", 1, &[("topusage", 1, ReportKind::TopUsers)], "Valid user reports are, \"Top\""),
];

impl ReportKind {
    /// Whether its columns are sizes of jobs.
    pub(super) fn is_of_sizes(self) -> bool {
        matches!(self, Self::JobSizes | Self::JobSizesByWckey | Self::JobSizesByAccountAndWckey)
    }

    /// From the first words: `cluster utilization`. Returns the words after them.
    pub(super) fn read(words: &[String]) -> Result<(Self, &[String]), QueryError> {
        let bare = |text: String| Err(QueryError::Bare(text));
        let Some((group, rest)) = words.split_first() else { return bare("too few arguments".to_owned()) };
        let Some((name, _, reports, valid)) = GROUPS.iter().find(|(name, least, ..)| means(group, name, *least)) else {
            return bare(format!("invalid keyword: {group}"));
        };
        let Some((report, rest)) = rest.split_first() else {
            return bare(format!("too few arguments for keyword:{name}"));
        };
        // Except for the reports of jobs, Slurm compares only the letters that tell them apart, so `topuser` is a report.
        let letters = |least: usize| report.get(..least).filter(|_| *name != "job").unwrap_or(report);
        let meant = reports.iter().filter(|(name, least, _)| means(letters(*least), name, *least));
        match meant.max_by_key(|(_, least, _)| least) {
            Some((_, _, kind)) => Ok((*kind, rest)),
            None => bare(format!("Not valid report {report}\n{valid}")),
        }
    }
}

/// Whether a word is a name, or enough letters of it.
pub(super) fn means(word: &str, name: &str, least: usize) -> bool {
    word.len() >= least && name.starts_with(&word.to_lowercase())
}
