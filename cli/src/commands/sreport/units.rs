//! `-t`: how time is printed.

use crate::listing::QueryError;

/// See the module.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Units {
    /// "Minutes", and their seconds; `None`: only percent.
    amount: Option<(&'static str, u64)>,
    /// Part of what the cluster had.
    is_part: bool,
}

const MINUTES: (&str, u64) = ("Minutes", 60);
const KNOWN: [(&str, Units); 7] = [
    ("seconds", Units { amount: Some(("Seconds", 1)), is_part: false }),
    ("minutes", Units { amount: Some(MINUTES), is_part: false }),
    ("hours", Units { amount: Some(("Hours", 3_600)), is_part: false }),
    ("percent", Units::PERCENT),
    ("secper", Units { amount: Some(("Seconds", 1)), is_part: true }),
    ("minper", Units { amount: Some(MINUTES), is_part: true }),
    ("hourper", Units { amount: Some(("Hours", 3_600)), is_part: true }),
];

impl Units {
    pub(super) fn read(word: Option<&str>) -> Result<Self, QueryError> {
        let word = word.unwrap_or("minutes");
        let is_meant = |name: &str| name.starts_with(&word.to_lowercase());
        let found = KNOWN.iter().find(|(name, _)| is_meant(name)).map(|(_, units)| *units);
        found.ok_or_else(|| QueryError::Bare(format!("unknown time format {word}")))
    }

    /// Only a part.
    pub(super) const PERCENT: Self = Self { amount: None, is_part: true };

    /// Plain numbers.
    pub(super) const JOBS: Self = Self { amount: Some(("Jobs", 1)), is_part: false };

    /// "CPU Minutes", "Percentage of Total", "TRES Hours/Percentage of Total". `of`: "CPU ".
    pub(super) fn title(self, of: &str) -> String {
        match (self.amount, self.is_part) {
            (Some((name, _)), false) => format!("{of}{name}"),
            (Some((name, _)), true) => format!("{of}{name}/Percentage of Total"),
            (None, _) => "Percentage of Total".to_owned(),
        }
    }

    /// Width of a column with both.
    pub(super) fn width(self, usual: usize) -> usize {
        if self.amount.is_some() && self.is_part { 17 } else { usual }
    }

    /// `seconds` of `total`: "662", "0.72%", "662(0.72%)".
    pub(super) fn text(self, seconds: u64, total: u64) -> String {
        let part = || if total == 0 { 0.0 } else { seconds as f64 * 100.0 / total as f64 };
        match (self.amount, self.is_part) {
            (Some((_, unit)), false) => amount(seconds, unit),
            (Some((_, unit)), true) => format!("{}({:.2}%)", amount(seconds, unit), part()),
            (None, _) => format!("{:.2}%", part()),
        }
    }
}

fn amount(seconds: u64, unit: u64) -> String {
    format!("{:.0}", seconds as f64 / unit as f64)
}
