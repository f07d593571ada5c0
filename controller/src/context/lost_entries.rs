//! Finds proof that a node has seen entries of the log that this leader lacks.
//!
//! Leaders tell nodes only what is committed, and Raft gives every later leader all of that. So no election, partition or
//! crash can produce such proof. It takes a majority of disks that went back in time.

use muster_model::cluster::Cluster;
use muster_proto::durable::KnownAttempt;
use muster_proto::wire::FencingToken;

use super::{ControllerContext, ReplicaContext};

impl ReplicaContext {
    /// Marks the state as outdated if the node `name` knows more. A quorum must have confirmed `term` after the node sent
    /// its `newest` token and its `attempts`, because a deposed leader lacks entries too.
    pub(crate) async fn compare_with_node(
        &self,
        controller: &ControllerContext,
        term: u64,
        name: &str,
        newest: &FencingToken,
        attempts: &[KnownAttempt],
    ) {
        let own = self.local.fencing_token(term);
        // A new generation expects to lack entries, and adopts the jobs.
        if newest.cluster_id != own.cluster_id || newest.generation != own.generation {
            return;
        }
        let evidence = if newest.term > term {
            format!("has had a leader in term {}, and this is term {term}", newest.term)
        } else if newest.log_index > self.local.applied() || self.has_other_entry(newest).await {
            format!("has seen an entry {} that the log lacks", newest.log_index)
        } else if self.local.read(|cluster| attempts.iter().any(|attempt| was_never_started(cluster, attempt))) {
            "has a job that this state never started".to_owned()
        } else {
            return;
        };
        controller.health.state_check.set_outdated(format!(
            "the controllers are behind their nodes, as after reverted disks: {name} {evidence}. Running jobs go on, and \
             nothing is changed. See docs/operating/backup.md, Controllers that are behind their nodes"
        ));
    }

    /// The log may have grown again since it went back. An entry of a later term than the token's is not the one that it means.
    async fn has_other_entry(&self, seen: &FencingToken) -> bool {
        seen.log_index != 0 && self.local.replica.term_at(seen.log_index).await.is_some_and(|term| term > seen.term)
    }
}

/// A node can have an order that is newer than the index in its token.
fn was_never_started(cluster: &Cluster, attempt: &KnownAttempt) -> bool {
    let meta = cluster.meta();
    // An earlier generation may have started it.
    if meta.adoption.is_some_and(|adoption| attempt.sluid < adoption.end_sluid) {
        return false;
    }
    match cluster.jobs.get(attempt.sluid) {
        Some(job) => attempt.attempt > job.newest_attempt().map_or(0, |newest| newest.number),
        None => attempt.sluid >= meta.next_sluid,
    }
}
