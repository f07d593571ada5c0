//! Repeats the trial of the site's programs and scripts, and writes the beginning and the end of each trouble to the log.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use muster_model::config::InForce;
use muster_proto::wire::Need;
use tokio::sync::watch;
use tokio::time::{Instant, sleep};

use super::status::Health;
use super::trial::{SiteFailure, try_programs, try_scripts};
use super::troubles::Witness;
use crate::services::program::Programs;

/// Pause between two trials of the scripts. Each starts a process and runs the script's top level.
const SCRIPTS_PAUSE: Duration = Duration::from_secs(15);
/// The same pause while a script cannot be loaded.
const FAILED_SCRIPTS_PAUSE: Duration = Duration::from_secs(3);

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
    /// Between two rounds.
    pub(crate) pause: Duration,
}

type Found = watch::Sender<Vec<SiteFailure>>;

impl SiteChecks {
    /// Checks for as long as the controller runs. A trial that hangs delays neither the other one nor the reports.
    pub(crate) async fn run(self) {
        let of_programs = Found::default();
        let of_scripts = Found::default();
        tokio::join!(self.programs(&of_programs), self.scripts(&of_scripts), self.report([&of_programs, &of_scripts]));
    }

    async fn programs(&self, found: &Found) {
        loop {
            if let Some(now) = (self.situation)() {
                found.send_replace(try_programs(&*self.programs, &now.config.conf).await);
            }
            sleep(self.pause).await;
        }
    }

    /// Another configuration and a change of the role are tried at once.
    async fn scripts(&self, found: &Found) {
        let mut tried = None;
        let mut due = Instant::now();
        loop {
            if let Some(now) = (self.situation)()
                && (tried != Some((now.config.version, now.leads)) || due <= Instant::now())
            {
                let failures = try_scripts(&*self.programs, &now.config.conf).await;
                tried = Some((now.config.version, now.leads));
                due = Instant::now() + if failures.is_empty() { SCRIPTS_PAUSE } else { FAILED_SCRIPTS_PAUSE };
                found.send_replace(failures);
            }
            sleep(self.pause).await;
        }
    }

    async fn report(&self, found: [&Found; 2]) {
        let mut logged = BTreeSet::new();
        let mut version = None;
        loop {
            if let Some(now) = (self.situation)() {
                // A duty that has moved to another leader, or that is no longer configured, will never succeed here.
                if version.replace(now.config.version) != Some(now.config.version) || !now.leads {
                    self.health.troubles.retain(Witness::Leader, |_| false);
                }
            }
            let failures: Vec<SiteFailure> = found.iter().flat_map(|found| found.borrow().clone()).collect();
            self.publish(&failures);
            logged = self.log_changes(&logged);
            sleep(self.pause).await;
        }
    }

    fn publish(&self, failures: &[SiteFailure]) {
        let troubles = &self.health.troubles;
        troubles.retain(Witness::Trial, |key| failures.iter().any(|failure| failure.key == key));
        let mut needed = Vec::new();
        for failure in failures {
            troubles.record(Witness::Trial, failure.key, Err(failure.why.clone()));
            if failure.is_needed() {
                needed.push(format!("{}: {}", failure.key, failure.why));
            }
        }
        self.health.add(Need::SitePrograms, if needed.is_empty() { Ok(()) } else { Err(needed.join("; ")) });
    }

    /// Returns the subjects that are in trouble now.
    fn log_changes(&self, logged: &BTreeSet<String>) -> BTreeSet<String> {
        let mut subjects = BTreeSet::new();
        for trouble in self.health.troubles.list() {
            if subjects.insert(trouble.subject.clone()) && !logged.contains(&trouble.subject) {
                let verb = if trouble.is_hang { "hangs" } else { "fails" };
                tracing::warn!(why = trouble.why, "{} {verb}", trouble.subject);
            }
        }
        for subject in logged.difference(&subjects) {
            tracing::info!("{subject} no longer hangs or fails on this controller");
        }
        subjects
    }
}
