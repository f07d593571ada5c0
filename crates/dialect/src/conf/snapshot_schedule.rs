//! The `muster_snapshot_*` words of `SlurmctldParameters`.

use std::collections::BTreeMap;
use std::path::PathBuf;

use super::diagnostics::Findings;
use super::globals::Globals;
use crate::time::parse_seconds;

const DIRECTORY: &str = "muster_snapshot_dir";
const INTERVAL: &str = "muster_snapshot_interval";
const COUNT: &str = "muster_snapshot_count";
/// Files of one controller: more than a year of hourly ones. All are listed in one answer.
const COUNT_MAX: usize = 10_000;

/// See the module.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SnapshotSchedule {
    /// Absolute.
    pub directory: PathBuf,
    /// Time between two snapshots, seconds.
    pub interval_s: u64,
    /// Files that each controller keeps.
    pub count: usize,
}

impl SnapshotSchedule {
    /// `None`: the site wants none, or an error was reported.
    pub(super) fn read(globals: &Globals, findings: &mut Findings) -> Option<Self> {
        let found = Self::of(&globals.words("SlurmctldParameters"));
        found.map_err(|why| findings.error(globals.fields.place("SlurmctldParameters"), why)).ok()?
    }

    fn of(words: &BTreeMap<String, String>) -> Result<Option<Self>, String> {
        let wrong = |word: &str, wanted: &str| format!("SlurmctldParameters: {word} must be {wanted}");
        let Some(directory) = words.get(DIRECTORY).map(PathBuf::from) else {
            let has_others = words.contains_key(INTERVAL) || words.contains_key(COUNT);
            return if has_others { Err(wrong(DIRECTORY, "set")) } else { Ok(None) };
        };
        let interval_s = words.get(INTERVAL).map_or(Some(3_600), |text| parse_seconds(text).ok().flatten());
        let count = words.get(COUNT).map_or(Some(24), |text| text.parse().ok());
        Ok(Some(Self {
            directory: Some(directory)
                .filter(|it| it.is_absolute())
                .ok_or_else(|| wrong(DIRECTORY, "an absolute path"))?,
            interval_s: interval_s
                .filter(|it| *it > 0)
                .ok_or_else(|| wrong(INTERVAL, "a time, such as 60 (minutes)"))?,
            count: count
                .filter(|it| (1..=COUNT_MAX).contains(it))
                .ok_or_else(|| wrong(COUNT, &format!("from 1 to {COUNT_MAX}")))?,
        }))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn of(words: &[(&str, &str)]) -> Result<Option<(u64, usize)>, String> {
        let words = words.iter().map(|(word, value)| ((*word).to_owned(), (*value).to_owned())).collect();
        SnapshotSchedule::of(&words).map(|schedule| schedule.map(|it| (it.interval_s, it.count)))
    }

    #[test]
    fn a_directory_is_enough_and_wrong_words_are_named() {
        assert_eq!(of(&[]), Ok(None));
        assert_eq!(of(&[(DIRECTORY, "/b")]), Ok(Some((3_600, 24))));
        assert_eq!(of(&[(DIRECTORY, "/b"), (INTERVAL, "1-0"), (COUNT, "7")]), Ok(Some((86_400, 7))));
        for (word, value) in [(DIRECTORY, "b"), (INTERVAL, "0"), (INTERVAL, "daily"), (COUNT, "0")] {
            assert!(of(&[(DIRECTORY, "/b"), (word, value)]).is_err_and(|why| why.contains(word)), "{word}={value}");
        }
        assert!(of(&[(COUNT, "3")]).is_err_and(|why| why.contains(DIRECTORY)));
    }
}
