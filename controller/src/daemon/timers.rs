//! The timers that `slurm.conf` can set.

use muster_controller::Timers;
use muster_dialect::conf::Config;
use muster_dialect::conf::parameters::ELECTION_MS;

pub(super) fn of(config: &Config) -> Timers {
    let mut timers = Timers::default();
    if let Some(ms) = config.word_number(&ELECTION_MS) {
        timers.raft.election_ms = ms;
    }
    timers
}

#[cfg(test)]
mod tests {
    use muster_dialect::conf;

    use super::*;

    #[test]
    fn the_election_time_out_can_be_set_and_a_wrong_one_gives_the_default() {
        let with = |value: &str| {
            let text = format!("ClusterName=c\nSlurmctldHost=h\nSlurmctldParameters=muster_election_ms={value}\n");
            let parsed = conf::parse(&conf::Stored(&[("/e/slurm.conf".to_owned(), text)]), "/e/slurm.conf");
            of(&parsed.config.unwrap()).raft.election_ms
        };
        assert_eq!(with("2000"), 2_000);
        assert_eq!(["2s", "399"].map(with), [Timers::default().raft.election_ms; 2]);
    }
}
