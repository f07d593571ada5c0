//! The lift: raises a stored state of an earlier release to the oldest feature level that this program runs.
//!
//! It is no command of the log, because apply has no rules for such a state. Each controller lifts its own store, so
//! the lift reads no clock: equal rows give equal rows. It rewrites no job and no history. What else a level changes is
//! derived when the rows are loaded.

use crate::cluster::level::FEATURE_LEVEL_MIN;
use crate::cluster::tables::changes::Changes;
use crate::cluster::tables::cluster::Cluster;

/// A state below this level has no accounts, not even `root`.
const LEVEL_OF_ACCOUNTS: u32 = 3;

impl Cluster {
    /// Returns the level that the state had, or `None` if it needs no lift. `changes` gets the changed rows.
    ///
    /// The levels in the rows of the replicas do not count: each controller reports its own when it starts.
    pub fn lift(&mut self, changes: &mut Changes) -> Option<u32> {
        let old_level = self.meta.feature_level;
        if !self.is_founded() || old_level >= FEATURE_LEVEL_MIN {
            return None;
        }
        self.meta.feature_level = FEATURE_LEVEL_MIN;
        if old_level < LEVEL_OF_ACCOUNTS {
            self.make_first_accounts();
        }
        self.give_nodes_their_lines();
        self.rebuild_partitions();
        if self.feature_helpers().is_some() {
            self.follow_feature_helpers(false);
        }
        self.collect_changes(changes);
        Some(old_level)
    }
}

#[cfg(test)]
mod tests {
    use muster_proto::durable::{Batch, BeginGeneration, Command, FoundCluster, PurgeRequests, command::Body};

    use super::*;
    use crate::cluster::Outcome;
    use crate::cluster::testing::{CONF, Scene};

    const OLD_LEVEL: u32 = FEATURE_LEVEL_MIN - 1;

    fn batch_of(feature_level: u32, body: Body) -> Batch {
        let command = Command { body: Some(body), ..Command::default() };
        Batch { stamp_ms: u64::MAX / 2, feature_level, commands: vec![command], ..Batch::default() }
    }

    fn purge(feature_level: u32) -> Batch {
        batch_of(feature_level, Body::PurgeRequests(PurgeRequests::default()))
    }

    fn assert_halts_unchanged(cluster: &mut Cluster, batch: &Batch) {
        let (before, mut changes) = (cluster.meta().clone(), Changes::default());
        let why = format!("feature level {OLD_LEVEL} is older than this version");
        let outcomes = cluster.apply(9, batch, &mut changes);
        assert!(matches!(&outcomes[..], [Outcome::Halt(text)] if *text == why), "{outcomes:?}");
        assert_eq!((cluster.meta(), changes.rows.len()), (&before, 0));
    }

    #[test]
    fn a_state_below_the_minimum_applies_nothing_until_it_is_lifted() {
        let mut cluster = Scene::up_at(FEATURE_LEVEL_MIN, CONF).reloaded();
        let digest = cluster.digest();
        cluster.meta.feature_level = OLD_LEVEL;
        assert_halts_unchanged(&mut cluster, &purge(FEATURE_LEVEL_MIN));

        assert_eq!(cluster.lift(&mut Changes::default()), Some(OLD_LEVEL));
        assert_eq!((cluster.digest(), cluster.check()), (digest, vec![]));
        assert_eq!(cluster.lift(&mut Changes::default()), None);
        assert_eq!(cluster.level_below_minimum(&purge(FEATURE_LEVEL_MIN)), None);
    }

    #[test]
    fn no_cluster_is_founded_below_the_minimum() {
        let found = FoundCluster { feature_level: OLD_LEVEL, ..FoundCluster::default() };
        assert_halts_unchanged(&mut Cluster::new(), &batch_of(0, Body::FoundCluster(found)));
    }

    #[test]
    fn a_batch_below_the_minimum_halts_unless_it_names_no_level_or_begins_a_generation() {
        let mut cluster = Scene::up_at(FEATURE_LEVEL_MIN, CONF).reloaded();
        assert_halts_unchanged(&mut cluster, &purge(OLD_LEVEL));
        assert_eq!(cluster.level_below_minimum(&purge(0)), None);
        let begin = batch_of(1, Body::BeginGeneration(BeginGeneration::default()));
        assert_eq!(cluster.level_below_minimum(&begin), None);
    }
}
