//! The leader's part of a repair: it decides whether a store may be set aside, and who may take its place (P15).

use muster_dialect::errno;
use muster_model::cluster::RepairObstacle;
use muster_proto::durable::{ReplicaRow, RetireForRepair, StoreDamage, command};
use muster_proto::wire::JoinCluster;

use super::call::Call;
use super::change::answer_of;
use super::replicas::removal_obstacle;
use crate::request::Refusal;
use crate::services::health::StateStatus;

impl Call<'_> {
    /// A leader of a restored or reverted state must not have a store set aside, which may be newer than its own.
    pub(super) fn check_may_repair(&self, request: &JoinCluster) -> Result<(), Refusal> {
        if request.generation != self.member.local.identity.generation {
            return Err(refused("the cluster was restored or recovered without this controller"));
        }
        if self.controller.health.state_check.status() != StateStatus::Current {
            return Err(refused("the nodes have not confirmed the state of the leader"));
        }
        Ok(())
    }

    /// Retires the replica of `row`, if it may be repaired. The caller has to ask again in any case, until the membership
    /// duty has removed that replica.
    pub(super) async fn begin_repair(&self, row: Option<ReplicaRow>, damage: StoreDamage) -> Refusal {
        let Some(row) = row else { return refused("the cluster does not know this store") };
        self.member.repairs.note(row.replica);
        match self.retire_for_repair(&row, damage).await {
            Ok(()) => Refusal::busy("it is being removed"),
            Err(refusal) => refusal,
        }
    }

    pub(super) fn check_predecessor(&self, request: &JoinCluster) -> Result<(), Refusal> {
        let is_awaited = self.member.local.read(|cluster| {
            cluster.replicas.get(&request.predecessor).is_some_and(|row| cluster.awaits_successor(row))
        });
        if is_awaited { Ok(()) } else { Err(refused("it was removed, or another store has taken its place")) }
    }

    async fn retire_for_repair(&self, row: &ReplicaRow, damage: StoreDamage) -> Result<(), Refusal> {
        self.check_bounds()?;
        if row.replica == self.member.local.identity.replica {
            return Err(refused("it leads, and no other controller is healthier"));
        }
        if damage == StoreDamage::History {
            match self.member.checked_rows() {
                Some(Ok(())) => {}
                Some(Err(_)) => return Err(refused("the leader cannot read all its own rows either")),
                None => return Err(refused("the leader first reads all its own rows")),
            }
        }
        let _one_at_a_time = self.controller.removing.lock().await;
        let voters = self.not_retired(self.voters_after_answers().await);
        if let Some(why) = removal_obstacle(&voters, row.replica) {
            return Err(refused(&why));
        }
        self.check_bounds()?;
        tracing::warn!(name = row.name, ?damage, "a controller is removed, so that it can replace its store");
        let voters = voters.iter().map(|voter| voter.replica).collect();
        let retire = RetireForRepair { replica: row.replica, damage: damage.into(), voters };
        answer_of(self.member.proposer.propose_as_leader(command::Body::RetireForRepair(retire)).await?).map(drop)
    }

    /// Apply checks them again. But a controller asks every second, and each refused command would stay in the log.
    fn check_bounds(&self) -> Result<(), Refusal> {
        let ((voters, _), now_ms) = (self.member.voters(), self.member.now_ms());
        let why = match self.member.local.read(|cluster| cluster.repair_obstacle(&voters, now_ms)) {
            None => return Ok(()),
            Some(RepairObstacle::Upgrade) => "no repair begins during an upgrade".to_owned(),
            Some(RepairObstacle::Unfinished(name)) => format!("the repair of {name} is not complete"),
            Some(RepairObstacle::TooMany(0)) => "a repair needs at least three voters".to_owned(),
            Some(RepairObstacle::TooMany(count)) => {
                format!("repairs replace at most a minority of the voters in seven days, and have replaced {count}")
            }
        };
        Err(refused(&why))
    }
}

fn refused(why: &str) -> Refusal {
    Refusal::with(errno::SLURM_ERROR, why)
}
