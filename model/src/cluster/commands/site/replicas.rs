//! The controllers of the cluster: their admission, retirement and health. Their ids are assigned here, and never reused.

use muster_dialect::errno;
use muster_proto::durable::{
    AdmitReplica, Answer, RecordReplicaHealth, Repair, ReplicaCondition, ReplicaHealth, ReplicaRow, RetireForRepair,
};

use crate::cluster::command_result::{CommandResult, Refusal, done};
use crate::cluster::tables::changes::Event;
use crate::cluster::tables::cluster::Cluster;

/// Replicas that are not retired.
pub const REPLICAS_MAX: usize = 9;

impl Cluster {
    pub(crate) fn admit_replica(&mut self, command: &AdmitReplica) -> CommandResult {
        if command.store_id.len() != 16 {
            return Err(Refusal::new(errno::ESLURM_NOT_SUPPORTED, "a store id has 16 bytes"));
        }
        let level = self.meta.feature_level;
        if knows(command) < level {
            let why = format!("the cluster is at feature level {level}: {} is too old for it", of(&command.version));
            return Err(Refusal::new(errno::SLURM_PROTOCOL_VERSION_ERROR, why));
        }
        let known = self.replicas.iter().find(|row| row.store_id == command.store_id).cloned();
        match known {
            Some(row) if row.retired => Err(Refusal::new(errno::ESLURM_ACCESS_DENIED, "this store was retired")),
            Some(row) => {
                let ReplicaRow { replica, key, trust_version, condition, .. } = row;
                self.set_replica(ReplicaRow { replica, key, trust_version, condition, ..row_of(command) });
                Ok(Answer { replica, ..done() })
            }
            None if self.replicas.iter().filter(|row| !row.retired).count() >= REPLICAS_MAX => {
                Err(Refusal::new(errno::ESLURM_NOT_SUPPORTED, format!("{REPLICAS_MAX} replicas are the most")))
            }
            None => {
                let replica = self.meta.next_replica;
                let mut row = ReplicaRow { replica, ..row_of(command) };
                if command.predecessor != 0 {
                    self.mark_successor(command.predecessor, &mut row)?;
                }
                self.meta.next_replica += 1;
                self.set_replica(row);
                Ok(Answer { replica, ..done() })
            }
        }
    }

    fn mark_successor(&self, predecessor: u64, successor: &mut ReplicaRow) -> Result<(), Refusal> {
        let awaits = |row: &ReplicaRow| row.name == successor.name && self.awaits_successor(row);
        if !self.replicas.get(&predecessor).is_some_and(awaits) {
            return Err(errno::ESLURM_ACCESS_DENIED.into());
        }
        successor.condition = Some(ReplicaCondition { health: ReplicaHealth::InRepair.into(), changes_ms: Vec::new() });
        Ok(())
    }

    /// A replica that was retired for a repair then gets no successor.
    pub(crate) fn retire_replica(&mut self, replica: u64) -> CommandResult {
        let Some(row) = self.replicas.get(&replica).cloned() else {
            return Err(Refusal::new(errno::ESLURM_NOT_SUPPORTED, format!("no replica {replica}")));
        };
        let repair = row.repair.map(|repair| Repair { is_cancelled: true, ..repair });
        self.set_replica(ReplicaRow { retired: true, repair, ..row });
        Ok(done())
    }

    pub(crate) fn retire_for_repair(&mut self, command: &RetireForRepair) -> CommandResult {
        let row = self.member_row(command.replica)?;
        if self.repair_obstacle(&command.voters, self.now_ms()).is_some() {
            return Err(errno::ESLURM_DISABLED.into());
        }
        let repair = Repair { began_ms: self.now_ms(), generation: self.meta.generation, is_cancelled: false };
        self.set_replica(ReplicaRow { retired: true, repair: Some(repair), ..row });
        Ok(done())
    }

    pub(crate) fn record_replica_health(&mut self, command: &RecordReplicaHealth) -> CommandResult {
        let row = self.member_row(command.replica)?;
        let (changes_ms, _) = self.with_health_change(&row);
        self.set_replica(ReplicaRow {
            condition: Some(ReplicaCondition { health: command.health, changes_ms }),
            ..row
        });
        Ok(done())
    }

    fn member_row(&self, replica: u64) -> Result<ReplicaRow, Refusal> {
        let row = self.replicas.get(&replica).filter(|row| !row.retired);
        row.cloned().ok_or_else(|| errno::ESLURM_ALREADY_DONE.into())
    }

    pub(crate) fn retire_all_but(&mut self, kept: u64) {
        let others: Vec<ReplicaRow> = self.replicas.iter().filter(|row| row.replica != kept).cloned().collect();
        for row in others {
            self.set_replica(ReplicaRow { retired: true, ..row });
        }
    }

    pub(crate) fn set_replica(&mut self, row: ReplicaRow) {
        if self.replicas.get(&row.replica) == Some(&row) {
            return;
        }
        self.replicas.put(row.replica, row, &mut self.changed);
        self.events.push(Event::ReplicasChanged);
    }
}

/// A program that does not report a level supports the first one.
fn knows(command: &AdmitReplica) -> u32 {
    command.feature_level.max(1)
}

/// A program's version, for messages.
fn of(version: &str) -> String {
    if version.is_empty() { "this program".to_owned() } else { format!("version {version}") }
}

fn row_of(command: &AdmitReplica) -> ReplicaRow {
    ReplicaRow {
        replica: 0,
        name: command.name.clone(),
        address: command.address.clone(),
        store_id: command.store_id.clone(),
        retired: false,
        client_address: command.client_address.clone(),
        feature_level: knows(command),
        version: command.version.clone(),
        ..ReplicaRow::default()
    }
}
