//! A controller that runs with the authentication and TLS of its last start says so, until the configuration asks for them again.

use std::sync::Arc;

use muster_fields::own::doctor::PROTECTION_SUBJECT;
use muster_proto::wire::Problem;

use super::ControllerContext;
use crate::services::health::Witness;
use crate::settings::Fallback;

impl ControllerContext {
    /// Restricts the controller at once, if it has a fallback. The future follows the versions for as long as the controller runs.
    pub(crate) fn follow_fallback(self: &Arc<Self>) -> impl Future<Output = ()> + use<> {
        if let Some(fallback) = &self.settings.fallback {
            self.publish_fallback(Some(fallback));
        }
        let controller = self.clone();
        async move {
            if let Some(fallback) = &controller.settings.fallback {
                controller.fallback_loop(fallback).await;
            }
        }
    }

    async fn fallback_loop(&self, fallback: &Fallback) {
        let mut seen = None;
        let mut holds = true;
        loop {
            tokio::time::sleep(self.settings.timers.health_check).await;
            // After a restart, the state shows older versions until the log is applied again.
            if let Some(member) = self.member()
                && member.config().map(|config| config.version) != seen
                && member.local.replica.read_index().await.is_ok()
                && let Some(config) = member.config()
            {
                seen = Some(config.version);
                holds = !(fallback.is_ended_by)(&config.files);
            }
            self.publish_fallback(holds.then_some(fallback));
        }
    }

    fn publish_fallback(&self, fallback: Option<&Fallback>) {
        let problem = fallback.and_then(|it| Some(Problem { need: it.lacks?.into(), why: it.why.clone() }));
        self.health.restriction.send_replace(problem);
        self.health.troubles.record(
            Witness::Controller,
            PROTECTION_SUBJECT,
            fallback.map_or(Ok(()), |it| Err(it.why.clone())),
        );
    }
}
