//! The state of this daemon, for `scontrol show slurmd`.

use muster_channel::Peer;
use muster_dialect::step::StepId;
use muster_proto::wire::{DaemonStatus, Signed};
use tonic::Status;

use super::context::NodeApi;

impl NodeApi {
    /// Users see their own steps.
    pub(super) async fn status(&self, peer: &Peer, signed: Signed) -> Result<DaemonStatus, Status> {
        let (speaker, _open, ()) = self.open::<()>(peer, &signed).await?;
        let may_see =
            |attempt| self.is_admin(speaker.uid) || self.owner(attempt).is_some_and(|it| it.uid == speaker.uid);
        let steps = self.live_steps().into_iter().filter(|(step, _)| may_see(step.attempt));
        Ok(DaemonStatus {
            steps: steps.map(|(step, job_id)| format!("{job_id}.{}", StepId(step.step))).collect(),
            hardware: Some(self.settings.present_hardware()),
            start_ms: self.start_ms,
            contact_ms: *self.contact_ms.borrow(),
            pid: std::process::id(),
        })
    }
}
