//! Which messages are written.

use std::collections::{BTreeMap, BTreeSet};

use tracing::level_filters::LevelFilter;
use tracing_subscriber::filter::Targets;

/// Levels are Slurm's numbers: 0 is `quiet`, 3 `info`, 9 `debug5`.
#[derive(Clone, Debug, Default, PartialEq)]
pub(super) struct Verbosity {
    pub(super) configured_level: usize,
    pub(super) configured_flags: BTreeSet<String>,
    /// Each `-v` adds one to the configured level.
    pub(super) verbose: u8,
    /// By `scontrol setdebug`. It replaces both.
    pub(super) changed_level: Option<usize>,
    pub(super) changed_flags: BTreeMap<String, bool>,
}

impl Verbosity {
    /// Libraries say less than Muster. Raft says least: a dead replica causes thirty of its warnings a second.
    pub(super) fn filter(&self) -> Targets {
        use LevelFilter as L;
        let (ours, libraries, raft) = match self.level() {
            0 => (L::OFF, L::OFF, L::OFF),
            1 | 2 => (L::ERROR, L::ERROR, L::ERROR),
            3 => (L::INFO, L::WARN, L::ERROR),
            4 | 5 => (L::DEBUG, L::WARN, L::WARN),
            _ => (L::TRACE, L::INFO, L::INFO),
        };
        let flags = self.flags().into_iter().map(|flag| (format!("flag::{flag}"), L::DEBUG));
        let targets = Targets::new().with_default(libraries).with_target("openraft", raft).with_target("muster_", ours);
        targets.with_targets(flags)
    }

    pub(super) fn level(&self) -> usize {
        self.changed_level.unwrap_or(self.configured_level + usize::from(self.verbose))
    }

    pub(super) fn flags(&self) -> BTreeSet<&str> {
        let named = self.configured_flags.iter().chain(self.changed_flags.keys());
        named.filter(|flag| self.changed_flags.get(*flag) != Some(&false)).map(String::as_str).collect()
    }
}

#[cfg(test)]
mod tests {
    use tracing::Level;

    use super::*;

    #[test]
    fn a_change_at_run_time_goes_before_the_configuration_and_the_command_line() {
        let configured_flags = ["Steps".to_owned(), "Agent".to_owned()].into();
        let start = Verbosity { configured_level: 3, verbose: 1, configured_flags, ..Verbosity::default() };
        let changed_flags = [("Steps".to_owned(), false), ("Backfill".to_owned(), true)].into();
        let changed = Verbosity { changed_level: Some(2), changed_flags, ..start.clone() };
        let targets = ["muster_noded::hooks", "h2", "flag::Steps", "flag::Agent", "flag::Backfill"];
        let shown = |it: &Verbosity| targets.map(|target| it.filter().would_enable(target, &Level::DEBUG));
        assert_eq!(shown(&start), [true, false, true, true, false]);
        assert_eq!(shown(&changed), [false, false, false, true, true]);
    }
}
