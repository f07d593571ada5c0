//! `CreateJoinToken`, `RevokeJoinToken`, `EnrollHost`: which hosts may get certificates of the cluster's authority.

use muster_dialect::{errno, hostlist};
use muster_proto::durable::{Answer, CreateJoinToken, EnrollHost, JoinRole, JoinTokenRow, Origin, RevokeJoinToken};
use muster_proto::join_token::{HASH_BYTES, id_of};

use crate::cluster::command_result::{CommandResult, Refusal, done, require_admin};
use crate::cluster::tables::changes::Changes;
use crate::cluster::tables::cluster::Cluster;

/// Join tokens that have not expired. One token serves any number of hosts.
const JOIN_TOKENS_MAX: usize = 256;
/// The host list of a join token, bytes. It is expanded for each host that joins.
const TOKEN_NODES_BYTES_MAX: usize = 64 * 1024;

impl Cluster {
    /// Returns the token's id in `message`. Also removes the tokens that have expired.
    pub(crate) fn create_join_token(&mut self, origin: &Origin, command: &CreateJoinToken) -> CommandResult {
        require_admin(origin)?;
        check_form(command).map_err(|why| Refusal::new(errno::SLURM_ERROR, why))?;
        let (id, now) = (id_of(&command.hash), self.now_ms());
        let (expired, valid): (Vec<_>, Vec<_>) =
            self.join_tokens.iter().cloned().partition(|row| has_expired(row, now));
        if valid.len() >= JOIN_TOKENS_MAX {
            return Err(denied(format!("there are {JOIN_TOKENS_MAX} tokens already: revoke some")));
        }
        if valid.iter().any(|row| row.id == id) {
            return Err(denied(format!("token {id} exists already")));
        }
        for row in expired {
            self.join_tokens.remove(&row.id, &mut self.changed);
        }
        let row = JoinTokenRow {
            id: id.clone(),
            hash: command.hash.clone(),
            role: command.role,
            expires_ms: if command.ttl_s == 0 { 0 } else { now.saturating_add(command.ttl_s.saturating_mul(1_000)) },
            nodes: command.nodes.clone(),
            created_ms: now,
            uses: 0,
            trust_version: self.trust().version,
        };
        self.join_tokens.put(id.clone(), row, &mut self.changed);
        Ok(Answer { message: id, ..done() })
    }

    /// Hosts that have joined with the token stay.
    pub(crate) fn revoke_join_token(&mut self, origin: &Origin, command: &RevokeJoinToken) -> CommandResult {
        require_admin(origin)?;
        match self.join_tokens.remove(&command.id, &mut self.changed) {
            Some(_) => Ok(done()),
            None => Err(Refusal::new(errno::SLURM_ERROR, "no such token: see \"muster token list\"")),
        }
    }

    /// Voids the tokens of a snapshot before a new store begins with it. This is no part of apply, so it needs no feature
    /// level. `changes` gets the removed rows.
    pub fn void_join_tokens_of_snapshot(&mut self, changes: &mut Changes) {
        self.void_join_tokens();
        self.collect_changes(changes);
    }

    /// A restored state lacks the newest revocations, so any of its tokens may have been revoked.
    pub(crate) fn void_join_tokens(&mut self) {
        while let Some(id) = self.join_tokens.first_key() {
            self.join_tokens.remove(&id, &mut self.changed);
        }
    }

    /// Checks the token, and binds the node's name to its key. An older key of the node then registers no more.
    pub(crate) fn enroll_host(&mut self, command: &EnrollHost) -> CommandResult {
        let token = self.join_token(&command.token_hash, self.now_ms()).map_err(denied)?.clone();
        if !command.controller.is_empty() && token.role() != JoinRole::Controller {
            return Err(denied(format!("token {} is for nodes, and gives no controller a certificate", token.id)));
        }
        self.check_not_revoked(&token, command)?;
        if !command.node.is_empty() {
            self.enroll_node(&token, command)?;
        }
        self.note_rejoined(command);
        self.join_tokens.edit(&token.id, &mut self.changed, |row| row.uses += 1);
        Ok(done())
    }

    /// The token with this hash, if it is valid at `now_ms`.
    ///
    /// # Errors
    /// Why it is not valid, for the operator.
    pub fn join_token(&self, hash: &[u8], now_ms: u64) -> Result<&JoinTokenRow, String> {
        let id = id_of(hash);
        let advice = "make another one on a controller with \"muster token create\"";
        match self.join_tokens.get(&id).filter(|row| row.hash == hash) {
            None => Err(format!("token {id} is not known: it was revoked, has expired, or was mistyped; {advice}")),
            Some(row) if has_expired(row, now_ms) => Err(format!("token {id} has expired: {advice}")),
            Some(row) => Ok(row),
        }
    }

    fn enroll_node(&mut self, token: &JoinTokenRow, command: &EnrollHost) -> Result<(), Refusal> {
        let name = &command.node;
        let node = self.nodes.by_name(name).filter(|node| !node.row.removed);
        let node = node.ok_or_else(|| denied(format!("{name} is not a node of this cluster")))?;
        if !token.nodes.is_empty() && !hostlist::parse(&token.nodes).is_ok_and(|names| names.contains(name)) {
            return Err(denied(format!("token {} is only for {}, and not for {name}", token.id, token.nodes)));
        }
        if command.node_key.is_empty() || node.row.key == command.node_key {
            return Ok(());
        }
        if command.silent_epoch != Some(node.row.epoch) {
            return Err(denied(format!(
                "another machine runs as node {name}, and answers. If this one replaces it, stop muster-noded there first"
            )));
        }
        self.edit_node(node.index(), |row| {
            row.has_revoked_keys |= row.is_transient && !row.key.is_empty();
            row.key = command.node_key.clone();
        });
        Ok(())
    }
}

fn check_form(command: &CreateJoinToken) -> Result<(), String> {
    if command.hash.len() != HASH_BYTES || JoinRole::try_from(command.role).is_err() {
        return Err("a token has a hash and a role".to_owned());
    }
    if command.nodes.is_empty() {
        return Ok(());
    }
    if command.role() == JoinRole::Controller {
        return Err("only a token for nodes can have a list of nodes".to_owned());
    }
    if command.nodes.len() > TOKEN_NODES_BYTES_MAX {
        return Err(format!("the list of nodes is longer than {TOKEN_NODES_BYTES_MAX} bytes"));
    }
    hostlist::parse(&command.nodes).map(drop).map_err(|why| format!("the list of nodes: {why}"))
}

fn has_expired(row: &JoinTokenRow, now_ms: u64) -> bool {
    row.expires_ms != 0 && row.expires_ms <= now_ms
}

fn denied(why: String) -> Refusal {
    Refusal::new(errno::ESLURM_ACCESS_DENIED, why)
}
