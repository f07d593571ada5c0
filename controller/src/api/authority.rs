//! `muster ca`, and what controllers ask each other while the certificate authority (CA) is replaced.

use std::time::Duration;

use muster_channel::Home;
use muster_channel::joining::{JoinError, find_authority_key, store_next_key};
use muster_channel::tls::{KeyId, Role, Successor};
use muster_dialect::{errno, hostlist};
use muster_proto::durable::AuthorityStage::{self, Prepared, Single, Switched};
use muster_proto::durable::{EnterAuthorityStage, NodeBase, RecordControllerKey, ReplicaRow, command};
use muster_proto::wire::{AdvanceAuthority, AuthorityKey, FetchAuthorityKey, ReportTrust, TrustStatus, reply};

use super::call::{ApiResult, Call, done};
use super::change::answer_of;
use super::enroll::{READ_MAX, SECRETS};
use crate::request::Refusal;

/// An idle node without a session counts as away after this silence. Until then it may be looking for a new leader.
const AWAY_AFTER: Duration = Duration::from_secs(10);
/// A node of these releases cannot renew its certificate after the switch.
const VERSIONS_WITH_ONE_CA: [&str; 3] = ["0.1.", "0.2.", "0.3."];

impl Call<'_> {
    pub(super) async fn show_trust(&self) -> ApiResult {
        self.caller.require_admin()?;
        self.require_current_leader().await?;
        self.require_own_authority()?;
        let mut trust = self.member.local.read(|cluster| cluster.trust().clone());
        if trust.authorities.is_empty() {
            trust.authorities.extend(self.current_authority().await?.map(|it| it.certificate().der.clone().into()));
        }
        let mut status = self.nodes_behind(trust.version);
        status.awaited.extend(self.member.local.read(|cluster| cluster.controllers_behind(trust.version)));
        status.awaited.sort();
        status.awaited.dedup();
        Ok(reply::Body::TrustStatus(TrustStatus { trust: Some(trust), ..status }))
    }

    /// Apply checks the order of the stages, and that the controllers have followed. Only the leader knows that of the nodes.
    pub(super) async fn advance_authority(&self, request: AdvanceAuthority) -> ApiResult {
        self.require_admin_host()?;
        self.require_current_leader().await?;
        self.require_own_authority()?;
        let wanted =
            AuthorityStage::try_from(request.stage).map_err(|_| Refusal::slurm(errno::SLURM_UNEXPECTED_MSG_ERROR))?;
        let (stage, since) = self.member.local.read(|cluster| (cluster.trust().stage(), cluster.trust().stage_version));
        if matches!((stage, wanted), (Prepared, Switched) | (Switched, Single)) {
            self.check_nodes_have(since)?;
        }
        let command = match wanted {
            Prepared => self.make_successor().await?,
            Switched | Single => EnterAuthorityStage { stage: request.stage, ..EnterAuthorityStage::default() },
        };
        self.change(command::Body::EnterAuthorityStage(command)).await
    }

    pub(super) async fn report_trust(&self, request: ReportTrust) -> ApiResult {
        self.require_current_leader().await?;
        let (row, key) = self.calling_controller()?;
        if row.replica != request.replica {
            return Err(Refusal::denied());
        }
        if row.key[..] != key || row.trust_version != request.version {
            let command =
                RecordControllerKey { replica: row.replica, key: key.to_vec().into(), trust_version: request.version };
            answer_of(self.member.proposer.propose_as_leader(command::Body::RecordControllerKey(command)).await?)?;
        }
        Ok(done(String::new(), 1, 0))
    }

    pub(super) async fn fetch_authority_key(&self, request: FetchAuthorityKey) -> ApiResult {
        // The caller may just have been revoked.
        self.read_index().await?;
        let (row, _) = self.calling_controller()?;
        let id = KeyId::try_from(&request.id[..]).map_err(|_| Refusal::slurm(errno::SLURM_UNEXPECTED_MSG_ERROR))?;
        let found = self.with_files(move |home| find_authority_key(home, id)).await?;
        let pem = found.ok_or_else(Refusal::any_controller)?.pem();
        tracing::info!(controller = row.name, address = self.caller.address, "the key of the CA was handed over");
        Ok(reply::Body::AuthorityKey(AuthorityKey { pem }))
    }

    /// The folder of this controller's keys.
    pub(super) fn require_own_authority(&self) -> Result<&Home, Refusal> {
        let Some(home) = &self.controller.settings.home else {
            return Err(failed(
                "this cluster has no CA of \"muster init\". For certificates from files, see \"muster pki --help\"",
            ));
        };
        Ok(home)
    }

    /// The new key is on this controller's disk before the log names its certificate.
    async fn make_successor(&self) -> Result<EnterAuthorityStage, Refusal> {
        let current = self.current_authority().await?.ok_or_else(Refusal::any_controller)?;
        let now_s = (self.controller.platform.wall_ms)() / 1000;
        let Successor { key, certificate, cross_certificate } = current.successor(now_s).map_err(failed)?;
        self.with_files(move |home| store_next_key(home, &key)).await?;
        Ok(EnterAuthorityStage {
            stage: Prepared.into(),
            current: current.certificate().der.clone().into(),
            next: certificate.der.into(),
            cross_certificate: cross_certificate.into(),
        })
    }

    fn check_nodes_have(&self, version: u64) -> Result<(), Refusal> {
        let awaited = self.nodes_behind(version).awaited;
        if awaited.is_empty() {
            return Ok(());
        }
        Err(failed(format!(
            "these nodes have not followed the last stage: {}. Their logs say why. Set a node DOWN that has \
             failed with jobs, and try again",
            hostlist::fold_sorted(&awaited)
        )))
    }

    /// A silent node is awaited while it has jobs, because their steps and its witnesses may still reach it.
    fn nodes_behind(&self, version: u64) -> TrustStatus {
        let nodes = self.member.local.take(|cluster| cluster.nodes.iter().cloned().collect());
        let trust = self.member.local.read(|cluster| cluster.trust().clone());
        let heartbeats = &self.member.heartbeats;
        let mut status = TrustStatus::default();
        for node in nodes {
            // It may still have a session, but it cannot renew its certificate.
            if node.is_retired() {
                continue;
            }
            let has_session = self.member.sessions.link(node.index()).is_some();
            let has_version = heartbeats.of(node.index()).map_or(0, |it| it.trust_version) >= version;
            if has_version || trust.has_revoked(&node.row.key) || (node.row.key.is_empty() && !has_session) {
                continue;
            }
            let is_recent = heartbeats.silence(node.index()).is_none_or(|(_, silence)| silence < AWAY_AFTER);
            let is_too_old = VERSIONS_WITH_ONE_CA.iter().any(|old| node.row.version.starts_with(old));
            let cannot_follow_later = is_recent || is_too_old || !node.allocations.is_empty();
            if has_session || (cannot_follow_later && node.row.base() != NodeBase::Down) {
                status.awaited.push(node.name().to_owned());
            } else if !node.row.removed {
                status.away.push(node.name().to_owned());
            }
        }
        status
    }

    /// The member of the cluster whose certificate the caller has shown, and the key in it.
    fn calling_controller(&self) -> Result<(ReplicaRow, KeyId), Refusal> {
        self.caller.require_admin()?;
        self.require_own_authority()?;
        let certificate = self.caller.certificate.as_ref().filter(|(shown, _)| shown.role == Role::Replica);
        let (shown, key) = certificate.ok_or_else(Refusal::denied)?;
        Ok((self.replica_named(&shown.name).ok_or_else(Refusal::denied)?, *key))
    }

    async fn with_files<T: Send + 'static>(
        &self,
        work: impl FnOnce(&Home) -> Result<T, JoinError> + Send + 'static,
    ) -> Result<T, Refusal> {
        let home = self.require_own_authority()?.clone();
        let result = SECRETS.call("the key of the authority", READ_MAX, move || work(&home)).await;
        result.map_err(|_| Refusal::any_controller())?.map_err(failed)
    }
}

fn failed(why: impl ToString) -> Refusal {
    Refusal::with(errno::SLURM_ERROR, why.to_string())
}
