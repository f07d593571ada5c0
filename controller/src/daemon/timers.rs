//! The timers that `slurm.conf` can set.

use std::ops::RangeInclusive;

use muster_controller::Timers;
use muster_dialect::conf::Config;

const ELECTION_KEY: &str = "muster_election_ms";
/// From the default to a minute.
const ELECTION_MS: RangeInclusive<u64> = 400..=60_000;

/// A wrong value is a warning, because it must not keep a controller from starting.
pub(super) fn of(config: &Config, warnings: &mut Vec<String>) -> Timers {
    let mut timers = Timers::default();
    let Some(text) = config.slurmctld_parameters.get(ELECTION_KEY) else { return timers };
    match text.parse().ok().filter(|ms| ELECTION_MS.contains(ms)) {
        Some(ms) => timers.raft.election_ms = ms,
        None => warnings.push(format!(
            "SlurmctldParameters={ELECTION_KEY}={text} is not a number from {} to {}: {} is used",
            ELECTION_MS.start(),
            ELECTION_MS.end(),
            timers.raft.election_ms
        )),
    }
    timers
}

#[cfg(test)]
mod tests {
    use muster_dialect::conf;

    use super::*;

    #[test]
    fn the_election_time_out_can_be_set_and_a_wrong_one_is_named() {
        let with = |value: &str| {
            let text = format!("ClusterName=c\nSlurmctldHost=h\nSlurmctldParameters=muster_election_ms={value}\n");
            let parsed = conf::parse(&conf::Stored(&[("/e/slurm.conf".to_owned(), text)]), "/e/slurm.conf");
            let mut warnings = Vec::new();
            (of(&parsed.config.unwrap(), &mut warnings).raft.election_ms, warnings.join("\n"))
        };
        assert_eq!(with("2000"), (2_000, String::new()));
        let warning = "SlurmctldParameters=muster_election_ms=2s is not a number from 400 to 60000: 400 is used";
        assert_eq!(with("2s"), (400, warning.to_owned()));
        assert_eq!(with("399").0, 400);
    }
}
