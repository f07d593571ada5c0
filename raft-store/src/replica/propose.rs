//! Founds the cluster, and proposes batches of commands.

use std::time::Duration;

use muster_model::cluster::Outcome;
use muster_proto::durable::{Batch, command::Body};
use openraft::errors::{ClientWriteError, InitializeError, RaftError};

use super::Replica;
use crate::command::{Command, Outcomes};
use crate::errors::ProposeError;
use crate::identity::Peer;
use crate::raft::{Member, Types};

/// Largest batch, bytes. Larger blobs are sent before it in chunks.
pub const ENTRY_BYTES_MAX: usize = 1 << 20;

/// Smallest size at which a waiting proposal counts, in bytes. So the limit on bytes also limits the number of
/// proposals.
const PROPOSAL_BYTES_MIN: usize = 8 << 10;

/// The result of a batch that was committed and applied.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Proposed {
    /// Its log index.
    pub index: u64,
    /// One for each command, in the same order.
    pub outcomes: Vec<Outcome>,
    /// How long this replica took to apply the batch, without writing the rows.
    pub took: Duration,
}

impl Replica {
    /// Founds the cluster with this replica as its only voter, and proposes the batch with `FoundCluster`. If an
    /// earlier attempt was interrupted, continues it.
    pub async fn found(&self, first: Batch, my_address: String) -> Result<Proposed, ProposeError> {
        let founds = first.commands.iter().any(|command| matches!(command.body, Some(Body::FoundCluster(_))));
        if !founds {
            return Err(ProposeError::Refused("the first batch does not found a cluster".into()));
        }
        let members = std::collections::BTreeMap::from([(self.inner.identity.replica, Member { address: my_address })]);
        match self.inner.raft.initialize(members).await {
            Ok(()) | Err(RaftError::APIError(InitializeError::NotAllowed(_))) => {}
            Err(RaftError::APIError(error)) => return Err(ProposeError::Refused(error.to_string())),
            Err(RaftError::Fatal(error)) => return Err(ProposeError::Unavailable(error.to_string())),
        }
        let limit = Duration::from_millis(self.inner.timers.propose_ms_max);
        let mut leadership = self.leadership();
        let leads = leadership.wait_for(|leadership| leadership.leads());
        // `matches!` drops the reference that `wait_for` returns. It would block the task that updates the leadership.
        let leads = matches!(tokio::time::timeout(limit, leads).await, Ok(Ok(_)));
        if leads { self.propose(first).await } else { Err(self.not_leader()) }
    }

    /// Waits until the batch is committed and applied, and returns the outcome of each command. It fails on followers.
    pub async fn propose(&self, batch: Batch) -> Result<Proposed, ProposeError> {
        let command = self.checked(batch)?;
        if let Some(why) = self.inner.fault.why().or_else(|| self.inner.disagreement.why()) {
            return Err(ProposeError::Unavailable(why));
        }
        if self.is_deserted() {
            return Err(ProposeError::NotLeader { leader: None });
        }
        let cost = command.bytes().len().max(PROPOSAL_BYTES_MIN) as u32;
        let Ok(_waiting) = self.inner.proposals.try_acquire_many(cost) else {
            return Err(ProposeError::Unavailable("too many proposals are waiting".into()));
        };
        let limit = Duration::from_millis(self.inner.timers.propose_ms_max);
        match tokio::time::timeout(limit, self.inner.raft.client_write(command)).await {
            Ok(Ok(written)) => {
                let Outcomes { each, took } = written.data;
                Ok(Proposed { index: written.log_id.index, outcomes: each, took })
            }
            Ok(Err(RaftError::APIError(error))) => Err(self.refusal(error)),
            Ok(Err(RaftError::Fatal(error))) => Err(ProposeError::Unknown(error.to_string())),
            Err(_) => Err(ProposeError::Unknown(format!("not committed within {limit:?}"))),
        }
    }

    /// The batch as a command of the log, if it can be applied.
    fn checked(&self, batch: Batch) -> Result<Command, ProposeError> {
        if batch.commands.iter().any(|command| command.body.is_none()) {
            return Err(ProposeError::Refused("a command without a body".into()));
        }
        if batch.feature_level > self.inner.feature_level_max {
            let why = format!("feature level {} is newer than this version", batch.feature_level);
            return Err(ProposeError::Refused(why));
        }
        let command = Command::new(batch);
        if command.bytes().len() > ENTRY_BYTES_MAX {
            return Err(ProposeError::Refused(format!("{} bytes in one batch", command.bytes().len())));
        }
        Ok(command)
    }

    fn refusal(&self, error: ClientWriteError<Types>) -> ProposeError {
        match error {
            ClientWriteError::ForwardToLeader(forward) => ProposeError::NotLeader {
                leader: forward
                    .leader_id
                    .zip(forward.leader_node)
                    .filter(|(replica, _)| *replica != self.inner.identity.replica)
                    .map(|(replica, member)| Peer { replica, address: member.address }),
            },
            ClientWriteError::LogEntryDiscarded(_) => ProposeError::Unknown("the leader changed".into()),
            ClientWriteError::ChangeMembershipError(error) => ProposeError::Unavailable(error.to_string()),
            ClientWriteError::PreconditionFailed(error) => ProposeError::Unavailable(error.to_string()),
        }
    }
}
