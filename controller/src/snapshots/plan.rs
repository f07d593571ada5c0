//! Where and when a controller saves snapshots: as the site has set, or else daily, beside its state.

use std::path::{Path, PathBuf};

use muster_dialect::conf::parameters::NO_DAILY_SNAPSHOTS;
use muster_dialect::conf::{Config, SnapshotSchedule};

const DAY_S: u64 = 86_400;
/// Daily snapshots that a controller keeps.
const DAILY_COUNT: usize = 2;

/// See the module.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Plan {
    pub(super) schedule: SnapshotSchedule,
    /// Only for daily snapshots: their time of day, in seconds from midnight UTC. They give way to the state.
    pub(super) daily_at_s: Option<u64>,
}

/// The directory of the daily snapshots. It is outside that of the state, which an operator may have to empty.
pub fn daily_snapshot_dir(state_dir: &Path) -> PathBuf {
    state_dir.components().as_path().with_added_extension("snapshots")
}

impl Plan {
    /// `None`: the site wants no snapshots.
    pub(super) fn of(config: &Config, controller: &str, state_dir: &Path) -> Option<Self> {
        if let Some(schedule) = &config.snapshots {
            return Some(Self { schedule: schedule.clone(), daily_at_s: None });
        }
        if config.has_word(&NO_DAILY_SNAPSHOTS) {
            return None;
        }
        // The controllers share the day equally.
        let hosts = &config.slurmctld_hosts;
        let place = hosts.iter().position(|host| host.name == controller).unwrap_or(0);
        let daily_at_s = Some(DAY_S * place as u64 / hosts.len().max(1) as u64);
        let schedule =
            SnapshotSchedule { directory: daily_snapshot_dir(state_dir), interval_s: DAY_S, count: DAILY_COUNT };
        Some(Self { schedule, daily_at_s })
    }

    /// When the snapshot after one of the time `saved_s` is due.
    pub(super) fn next_s(&self, saved_s: u64) -> u64 {
        match self.daily_at_s {
            None => saved_s + self.schedule.interval_s,
            Some(at_s) => saved_s + DAY_S - (saved_s + DAY_S - at_s) % DAY_S,
        }
    }
}

#[cfg(test)]
mod tests {
    use muster_dialect::conf;

    use super::*;

    fn plan(words: &str, controller: &str) -> Option<Plan> {
        let text = format!(
            "ClusterName=c\nSlurmctldHost=a\nSlurmctldHost=b\nSlurmctldHost=c\nNodeName=n1\nSlurmctldParameters={words}\n"
        );
        let config = conf::parse(&conf::Stored(&[("/e/slurm.conf".to_owned(), text)]), "/e/slurm.conf").config.unwrap();
        Plan::of(&config, controller, Path::new("/state/c/b.example/"))
    }

    #[test]
    fn each_controller_has_its_own_time_of_day() {
        let next_hour = |controller, hour: u64| plan("cloud_dns", controller).unwrap().next_s(hour * 3_600) / 3_600;
        assert_eq!(["a", "b", "c"].map(|name| next_hour(name, 34)), [48, 56, 40]);
        assert_eq!(next_hour("b", 56), 80);
        assert_eq!(plan("cloud_dns", "b").unwrap().schedule.directory, Path::new("/state/c/b.example.snapshots"));
    }

    #[test]
    fn a_site_can_turn_them_off_or_have_its_own_schedule() {
        assert_eq!(plan("muster_no_daily_snapshots", "a"), None);
        let own = plan("muster_snapshot_dir=/backup", "a").unwrap();
        assert_eq!((own.next_s(100), own.daily_at_s), (3_700, None));
    }
}
