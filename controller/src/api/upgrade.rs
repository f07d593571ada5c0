//! The end of a rolling upgrade: puts the newest feature level in force that all replicas support.

use muster_proto::durable::{RaiseFeatureLevel, command};

use super::call::{ApiResult, Call, done};
use super::change::answer_of;
use crate::context::AdminHosts;
use crate::request::Refusal;

impl Call<'_> {
    /// Apply checks the replicas' levels again. The level in force never falls.
    pub(super) async fn finish_upgrade(&self) -> ApiResult {
        self.require_admin_host()?;
        self.require_current_leader().await?;
        self.require_own_level_reported()?;
        let (now, all) = self.member.local.read(|cluster| {
            let rows = cluster.replicas.iter().filter(|row| !row.retired);
            (cluster.meta().feature_level, rows.map(|row| row.feature_level).min().unwrap_or(0))
        });
        // This replica's row may still have the level of a newer program that was downgraded.
        let all = all.min(self.controller.settings.feature_level());
        if all <= now {
            let message = format!("nothing to finish: feature level {now} is the newest that all controllers support");
            return Ok(done(message, 0, 0));
        }
        AdminHosts::of(self.controller, self.member).require_after_upgrade(self.caller)?;
        // The caller was checked above, so the leader proposes this as its own command.
        let raise = command::Body::RaiseFeatureLevel(RaiseFeatureLevel { level: all });
        let answer = answer_of(self.member.proposer.propose_as_leader(raise).await.map_err(Refusal::from)?)?;
        Ok(done(format!("feature level {all} is in force: you can no longer downgrade"), 1, answer.version))
    }

    /// Just after an upgrade, this controller's row still has the old level, and there would seem to be nothing to finish.
    fn require_own_level_reported(&self) -> Result<(), Refusal> {
        let local = &self.member.local;
        let reported = local.read(|cluster| cluster.replicas.get(&local.identity.replica).map(|row| row.feature_level));
        if reported.is_some_and(|level| level < self.controller.settings.feature_level()) {
            return Err(Refusal::unable("the leader has not yet reported its feature level".to_owned()));
        }
        Ok(())
    }
}
