//! `muster revoke`.

use std::sync::atomic::Ordering;

use muster_channel::tls::Role;
use muster_dialect::errno;
use muster_proto::durable::{Command, JoinRole, RevokeHost, command};

use super::call::{ApiResult, Call, done};
use crate::request::Refusal;

/// The name of a host, bytes. A certificate cannot have a longer one.
const NAME_BYTES_MAX: usize = 255;

impl Call<'_> {
    /// A controller is removed first, because the change of membership may need its vote.
    pub(super) async fn revoke_host(&self, request: RevokeHost) -> ApiResult {
        self.require_admin_host()?;
        self.require_current_leader().await?;
        self.require_own_authority()?;
        let name = &request.name;
        if name.is_empty() || name.len() > NAME_BYTES_MAX {
            return Err(Refusal::with(errno::SLURM_ERROR, "give the name of one node or controller"));
        }
        if self.caller.certificate.as_ref().is_some_and(|(shown, _)| shown.name == *name) {
            let why = format!("{name} cannot revoke itself: run this on another controller");
            return Err(Refusal::with(errno::SLURM_ERROR, why));
        }
        if self.member.local.read(|cluster| cluster.replicas.iter().any(|row| row.name == *name && !row.key.is_empty()))
        {
            self.remove_replica(name, false).await?;
        }
        // The removal has used the id of this request. The command needs none, because a repeat changes nothing.
        let command = self.caller.command(&self.caller_name().await, command::Body::RevokeHost(request));
        self.proposed.store(true, Ordering::Relaxed);
        self.send(Command { request: None, ..command }).await?;
        Ok(done(String::new(), 1, 0))
    }

    /// TLS refuses a revoked key. A revoked controller can sign another one for itself, so its name is refused too.
    pub(super) fn check_not_revoked(&self) -> Result<(), Refusal> {
        let Some((shown, _)) = self.caller.certificate.as_ref().filter(|(shown, _)| shown.role == Role::Replica) else {
            return Ok(());
        };
        let name = &shown.name;
        if self.member.local.read(|cluster| cluster.trust().revocation_of(JoinRole::Controller, name).is_none()) {
            return Ok(());
        }
        Err(Refusal::with(errno::SLURM_ERROR, format!("controller {name} is revoked: join again with a new token")))
    }
}
