//! Keeps the trials on the configuration in force, and turns their findings into a health problem and lines of the log.

use std::sync::Arc;
use std::time::Duration;

use muster_channel::outside::{FindingsLog, Thing};
use muster_dialect::conf::Config;
use muster_model::config::InForce;
use muster_proto::wire::{Need, Trouble};
use tokio::time::sleep;

use super::status::Health;
use super::trial;
use crate::services::program::Programs;

/// What the checks must know about their controller.
pub(crate) struct Situation {
    pub(crate) config: Arc<InForce>,
    pub(crate) leads: bool,
}

/// See the module.
pub(crate) struct SiteChecks {
    pub(crate) programs: Arc<dyn Programs>,
    pub(crate) health: Arc<Health>,
    /// `None`: the controller has no configuration of the cluster yet.
    pub(crate) situation: Box<dyn Fn() -> Option<Situation> + Send + Sync>,
    /// The files with the keys for tokens that a configuration names.
    pub(crate) token_keys: Box<dyn Fn(&Config) -> Vec<Thing> + Send + Sync>,
    /// Between two rounds.
    pub(crate) pause: Duration,
}

impl SiteChecks {
    /// Checks for as long as the controller runs. Another configuration and a change of the role are tried at once.
    pub(crate) async fn run(self) {
        let troubles = &self.health.troubles;
        let mut log = FindingsLog::default();
        let mut version = None;
        let mut leads = false;
        let mut needed_keys = Vec::new();
        loop {
            if let Some(now) = (self.situation)() {
                let is_new = version != Some(now.config.version);
                if is_new || leads != now.leads {
                    troubles.trials.configure(self.things(&now.config));
                    needed_keys = trial::needed_keys(&now.config.conf);
                }
                // A duty that has moved to another leader, or that is no longer configured, will never succeed here.
                if is_new || !now.leads {
                    troubles.forget_duties_of_leader();
                }
                version = Some(now.config.version);
                leads = now.leads;
            }
            self.health.add(Need::SitePrograms, self.check_needed(&needed_keys));
            log.update(troubles.findings());
            sleep(self.pause).await;
        }
    }

    fn things(&self, config: &Arc<InForce>) -> Vec<Thing> {
        let mut things = trial::scripts(&self.programs, config);
        if !self.programs.is_simulated() {
            things.extend(trial::programs(&config.conf, self.pause));
            things.extend(trial::files(&config.conf));
            things.extend((self.token_keys)(&config.conf));
        }
        things
    }

    fn check_needed(&self, keys: &[&str]) -> Result<(), String> {
        let mut reasons = Vec::new();
        for finding in self.health.troubles.trials.findings_of_trials() {
            if keys.contains(&finding.subject) && trial::is_failure(&finding) {
                let trouble = Trouble::from(finding);
                reasons.push(format!("{}: {}", trouble.subject, trouble.why));
            }
        }
        if reasons.is_empty() { Ok(()) } else { Err(reasons.join("; ")) }
    }
}
