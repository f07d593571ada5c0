//! Another controller asks to be admitted as a replica, reports its new address or version, or asks for a repair.

use muster_dialect::errno;
use muster_model::cluster::Cluster;
use muster_proto::durable::{AdmitReplica, ReplicaRow, StoreDamage, command};
use muster_proto::wire::{JoinCluster, Joined, reply};

use super::call::{ApiResult, Call};
use super::change::answer_of;
use crate::raft_peers::ADDRESS_BYTES_MAX;
use crate::request::Refusal;

/// Longest version of a program, bytes.
const VERSION_BYTES_MAX: usize = 64;

impl Call<'_> {
    /// Admits it. Apply assigns the id, and the leader's membership duty then makes it a member.
    pub(super) async fn join(&self, request: JoinCluster) -> ApiResult {
        self.caller.require_admin()?;
        if self.caller.sender != format!("replica:{}", request.name) {
            return Err(Refusal::slurm(errno::ESLURM_AUTH_CRED_INVALID));
        }
        self.require_leader()?;
        check_fields(&request)?;
        let identity = &self.member.local.identity;
        let joined = |replica, retired| {
            let cluster_id = identity.cluster_id.to_vec().into();
            Joined { replica, cluster_id, generation: identity.generation, retired, is_for_repair: false }
        };
        let is_about_repair = request.damage() != StoreDamage::None || request.predecessor != 0;
        if is_about_repair {
            self.check_may_repair(&request)?;
        }
        let known = |cluster: &Cluster| cluster.replicas.iter().find(|row| row.store_id == request.store_id).cloned();
        if let Some(row) = self.member.local.read(known).filter(|row| row.retired) {
            // Its vote may be needed until the others continue without it.
            let needed = self.member.local.replica.members().iter().any(|member| member.peer.replica == row.replica);
            if needed {
                return Err(Refusal::busy("it is being removed"));
            }
            let is_for_repair = self.member.local.read(|cluster| cluster.awaits_successor(&row));
            if is_for_repair {
                self.check_may_repair(&request)?;
            }
            return Ok(reply::Body::Joined(Joined { is_for_repair, ..joined(row.replica, true) }));
        }
        // Checked after that, so that a removed replica learns of its removal even if its SlurmctldHost line is gone.
        self.check_joiner(&request)?;
        // A controller repeats its request until it has the state, and each command would be an entry of the audit.
        self.read_index().await?;
        let row = self.member.local.read(known);
        if request.damage() != StoreDamage::None {
            return Err(self.begin_repair(row, request.damage()).await);
        }
        match &row {
            Some(row) if is_repeated(&request, row) => return Ok(reply::Body::Joined(joined(row.replica, false))),
            None if request.predecessor != 0 => self.check_predecessor(&request)?,
            _ => {}
        }
        let admit = AdmitReplica {
            name: request.name,
            address: request.address,
            store_id: request.store_id,
            client_address: request.client_address,
            feature_level: request.feature_level,
            version: request.version,
            predecessor: request.predecessor,
        };
        // The caller was checked above, so the leader proposes this as its own command.
        let answer = answer_of(self.member.proposer.propose_as_leader(command::Body::AdmitReplica(admit)).await?)?;
        Ok(reply::Body::Joined(joined(answer.replica, false)))
    }

    fn check_joiner(&self, request: &JoinCluster) -> Result<(), Refusal> {
        let configured = self
            .member
            .config()
            .is_some_and(|config| config.conf.slurmctld_hosts.iter().any(|controller| controller.name == request.name));
        if !configured {
            let why = format!("no SlurmctldHost line of the configuration in force names {}", request.name);
            return Err(Refusal::with(errno::SLURM_ERROR, why));
        }
        self.check_name_is_free(request)
    }

    /// A second controller with a name that is in use must not replace the first one.
    fn check_name_is_free(&self, request: &JoinCluster) -> Result<(), Refusal> {
        let holds = |row: &&ReplicaRow| !row.retired && row.name == request.name && row.store_id != request.store_id;
        let holder = self.member.local.read(|cluster| cluster.replicas.iter().find(holds).map(|row| row.replica));
        let own = self.member.local.identity.replica;
        if !holder.is_some_and(|replica| replica == own || self.member.answers(replica)) {
            return Ok(());
        }
        let name = &request.name;
        let why = format!("another controller already answers as {name}: two controllers cannot have the same name");
        Err(Refusal::with(errno::SLURM_ERROR, why))
    }
}

/// Whether the request would change nothing in the row of its store.
fn is_repeated(request: &JoinCluster, row: &ReplicaRow) -> bool {
    !row.retired
        && (&row.name, &row.address, &row.client_address) == (&request.name, &request.address, &request.client_address)
        && (row.feature_level, &row.version) == (request.feature_level, &request.version)
}

/// Checks the form of the request.
fn check_fields(request: &JoinCluster) -> Result<(), Refusal> {
    let sane = |address: &str| !address.is_empty() && address.len() <= ADDRESS_BYTES_MAX && address.contains(':');
    let short = request.version.len() <= VERSION_BYTES_MAX && request.store_id.len() == 16;
    if short && sane(&request.address) && sane(&request.client_address) {
        Ok(())
    } else {
        Err(Refusal::slurm(errno::SLURM_UNEXPECTED_MSG_ERROR))
    }
}
