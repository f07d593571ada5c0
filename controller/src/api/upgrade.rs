//! The end of a rolling upgrade: puts the newest feature level in force that all replicas support.

use muster_dialect::conf::Feed;
use muster_dialect::conf::late_settings::{self, LateSetting};
use muster_dialect::errno;
use muster_proto::durable::{RaiseFeatureLevel, command};
use muster_proto::wire::Need;

use super::call::{ApiResult, Call, done};
use super::change::answer_of;
use super::extensions::check_file;
use crate::request::Refusal;
use crate::services::health::try_feed_file;

impl Call<'_> {
    /// Apply checks the replicas' levels again. The level in force never falls.
    pub(super) async fn finish_upgrade(&self) -> ApiResult {
        self.require_admin_host()?;
        self.require_current_leader().await?;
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
        self.try_late_settings(now, all).await.map_err(|why| Refusal::with(errno::SLURM_ERROR, why))?;
        // The caller was checked above, so the leader proposes this as its own command.
        let raise = command::Body::RaiseFeatureLevel(RaiseFeatureLevel { level: all });
        let answer = answer_of(self.member.proposer.propose_as_leader(raise).await.map_err(Refusal::from)?)?;
        Ok(done(format!("feature level {all} is in force: you can no longer downgrade"), 1, answer.version))
    }

    /// Tries the settings in force that begin to act when the feature level rises `from` one `to` another.
    async fn try_late_settings(&self, from: u32, to: u32) -> Result<(), String> {
        let Some(in_force) = self.member.config() else { return Ok(()) };
        let config = &in_force.conf;
        let late: Vec<_> = late_settings::after(from).filter(|it| it.level <= to && it.is_set(config)).collect();
        for file in late.iter().filter_map(|it| config.extension(it.file?)) {
            if let Err(why) = check_file(self.controller, file, config).await {
                return Err(format!(
                    "{} would begin to act, and the leader cannot load it: {why}",
                    file.extension.name
                ));
            }
        }
        if let Some(Feed::File(path)) = config.feed()
            && late.iter().any(|it| it.name == "JobCompType")
        {
            try_feed_file(path).await.map_err(|why| format!("JobCompType would begin to act, and the leader {why}"))?;
        }
        match late.into_iter().find(|it| runs_on_controllers(it)) {
            Some(setting) => self
                .check_site_programs()
                .await
                .map_err(|why| format!("{} would begin to act, and {why}", setting.name)),
            None => Ok(()),
        }
    }

    /// Each controller keeps trying all programs and scripts of the configuration, whatever the feature level is.
    async fn check_site_programs(&self) -> Result<(), String> {
        // A controller that has just started was not asked yet.
        self.member.peer_health.refresh(&self.member.transport, &self.member.peers()).await;
        let mut reports = vec![(self.controller.name().to_owned(), Some(self.controller.health.problems()))];
        for peer in self.member.peers() {
            reports.push((self.member.name_of(peer.replica), self.member.peer_health.problems(peer.replica)));
        }
        for (name, problems) in reports {
            let Some(problems) = problems else {
                return Err(format!("{name} has not said whether it can run it: start that controller, or remove it"));
            };
            if let Some(problem) = problems.iter().find(|it| it.need() == Need::SitePrograms) {
                return Err(format!("{name} cannot run a program or script of the site: {}", problem.why));
            }
        }
        Ok(())
    }
}

/// Whether the setting names a script or a program that a leader runs.
fn runs_on_controllers(setting: &LateSetting) -> bool {
    setting.name == "JobCompType" || setting.file.is_some_and(|file| !file.functions.is_empty())
}
