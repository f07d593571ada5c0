//! What the web page shows of a job and only a node has: its use until now, and its output.

use muster_channel::Peer;
use muster_model::agent::AttemptKey;
use muster_proto::durable::Profile;
use muster_proto::wire::{FilePart, ReadFilePart, ReadProfile, Signed};
use tonic::Status;

use super::context::NodeApi;

impl NodeApi {
    /// An attempt without a sample has an empty profile.
    pub(super) async fn profile(&self, peer: &Peer, signed: Signed) -> Result<Profile, Status> {
        let (speaker, _open, ReadProfile { sluid, attempt }) = self.open(peer, &signed).await?;
        let key = AttemptKey { sluid, attempt };
        if !self.is_admin(speaker.uid) && self.owner(key).is_none_or(|owner| owner.uid != speaker.uid) {
            return Err(Status::permission_denied("only the owner of a job may read its use"));
        }
        Ok(self.recorder().profile(key, &self.settings.node_name).unwrap_or_default())
    }

    /// The request names a user, so it must come from one who could start any job anyway.
    pub(super) async fn file_part(&self, peer: &Peer, signed: Signed) -> Result<FilePart, Status> {
        let (speaker, _open, request): (_, _, ReadFilePart) = self.open(peer, &signed).await?;
        if !self.is_admin(speaker.uid) {
            return Err(Status::permission_denied("only a controller may have a file read"));
        }
        Ok(self.steps.read_file(request).await)
    }
}
