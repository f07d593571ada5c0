//! `RevokeHost`: the keys of a node or controller are no longer accepted. The host returns only with a new key and a new token.

use muster_dialect::errno;
use muster_proto::durable::{EnrollHost, JoinRole, JoinTokenRow, Origin, RefusalCode, RevokeHost, RevokedKey};

use super::trust::check_size;
use crate::cluster::command_result::{CommandResult, Refusal, done, require_admin};
use crate::cluster::tables::cluster::Cluster;

/// The size of `Trust` up to which hosts can be revoked, bytes: about 2,000 keys. Room remains for a replacement of the CA.
const REVOKED_BYTES_MAX: usize = 128 * 1024;
/// The reason with which a revoked node is drained.
const REVOKED: &str = "Key revoked";

impl Cluster {
    /// Changes nothing if it is repeated. A node is drained, so that it gets no job before its silence is noticed.
    pub(crate) fn revoke_host(&mut self, origin: &Origin, command: &RevokeHost) -> CommandResult {
        require_admin(origin)?;
        let name = &command.name;
        let mut keys = self.keys_of_host(name);
        if keys.is_empty() {
            return Err(refused(RefusalCode::HostHasNoKey, name));
        }
        if self.replicas.iter().any(|row| row.name == *name && !row.retired) {
            return Err(refused(RefusalCode::ControllerIsMember, name));
        }
        keys.retain(|it| !self.trust().has_revoked(&it.key));
        if keys.is_empty() {
            return Ok(done());
        }
        let mut trust = self.next_trust();
        for key in keys {
            trust.revoked.push(RevokedKey { version: trust.version, ..key });
        }
        check_size(&trust, REVOKED_BYTES_MAX)?;
        self.put_trust(trust);
        if let Some(node) = self.nodes.by_name(name).filter(|node| !node.row.key.is_empty()) {
            self.drain_by_itself(node.index(), REVOKED);
        }
        Ok(done())
    }

    /// The keys on record for the node and the controllers of this name, also if they have left the cluster.
    fn keys_of_host(&self, name: &str) -> Vec<RevokedKey> {
        let of = |role: JoinRole| RevokedKey { name: name.to_owned(), role: role.into(), ..RevokedKey::default() };
        let mut keys = Vec::new();
        if let Some(row) = self.nodes.by_name(name).map(|node| &node.row).or(self.nodes.deleted.by_name(name)) {
            keys.push(RevokedKey { key: row.key.clone(), ..of(JoinRole::Node) });
        }
        for row in self.replicas.iter().filter(|row| row.name == name) {
            keys.push(RevokedKey { key: row.key.clone(), ..of(JoinRole::Controller) });
        }
        keys.retain(|it| !it.key.is_empty());
        keys.dedup();
        keys
    }

    /// A revoked host may still have the token with which it has joined.
    pub(super) fn check_not_revoked(&self, token: &JoinTokenRow, command: &EnrollHost) -> Result<(), Refusal> {
        let trust = self.trust();
        for (role, name) in names_of(command) {
            if trust.revocation_of(role, name).is_some_and(|revoked| token.trust_version < revoked.version) {
                return Err(refused(RefusalCode::HostIsRevoked, name));
            }
        }
        if trust.has_revoked(&command.node_key) {
            return Err(refused(RefusalCode::HostIsRevoked, &command.node));
        }
        Ok(())
    }

    /// The name of a revoked host is in use again. Its old keys stay revoked.
    pub(super) fn note_rejoined(&mut self, command: &EnrollHost) {
        for (role, name) in names_of(command) {
            if self.trust().revocation_of(role, name).is_none() {
                continue;
            }
            let mut trust = self.next_trust();
            for revoked in trust.revoked.iter_mut().filter(|it| it.role() == role && it.name == name) {
                revoked.has_rejoined = true;
            }
            self.put_trust(trust);
            if let Some(node) = self.nodes.by_name(&command.node) {
                self.lift_drain(node.index(), |cause| cause == REVOKED);
            }
        }
    }
}

fn names_of(command: &EnrollHost) -> [(JoinRole, &str); 2] {
    [(JoinRole::Node, &command.node), (JoinRole::Controller, &command.controller)]
}

fn refused(code: RefusalCode, name: &str) -> Refusal {
    Refusal::coded(errno::SLURM_ERROR, code, [name])
}
