//! The time between two heartbeats of a node.

use std::time::Duration;

use muster_dialect::conf::Config;
use muster_dialect::timing::leased_heartbeat_ms;

/// Short enough for `SlurmdTimeout` and for the lease: a hanging session may cost at most half of the lease.
pub(crate) fn heartbeat_ms(at_most: Duration, conf: &Config) -> u32 {
    let at_most = u32::try_from(at_most.as_millis()).unwrap_or(u32::MAX);
    at_most.min(leased_heartbeat_ms(conf.slurmd_timeout_s, conf.fence.lease_s))
}

#[cfg(test)]
mod tests {
    use muster_dialect::conf;

    use super::*;

    #[test]
    fn heartbeats_are_frequent_enough_for_a_short_slurmd_timeout_and_a_short_lease() {
        let beat = |slurmd_timeout: u32, fence: &str| {
            let slurm = format!("ClusterName=c\nSlurmctldHost=h\nNodeName=n1\nSlurmdTimeout={slurmd_timeout}\n");
            let files = [("/e/slurm.conf".to_owned(), slurm), ("/e/fence.conf".to_owned(), fence.to_owned())];
            let parsed = conf::parse(&conf::Stored(&files), "/e/slurm.conf");
            heartbeat_ms(Duration::from_secs(5), &parsed.config.expect("it has no errors"))
        };
        assert_eq!([beat(300, ""), beat(6, ""), beat(0, "")], [5_000, 1_000, 5_000]);
        assert_eq!(beat(300, "ProofOfDeath=lease LeaseSec=20"), 2_500);
        assert_eq!(beat(300, "ProofOfDeath=lease LeaseSec=120"), 5_000);
    }
}
