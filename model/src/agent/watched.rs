//! The attempts of this node that have a `--hang-timeout`.

use muster_dialect::step::StepId;

use super::machine::step_key;
use super::{Agent, AttemptKey, Phase, StepKey};

/// An attempt whose progress is measured.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct WatchedAttempt {
    /// Which attempt.
    pub key: AttemptKey,
    /// Its `--hang-timeout`.
    pub hang_timeout_s: u32,
    /// Its steps with tasks that have not ended here.
    pub steps: Vec<StepKey>,
}

impl Agent {
    /// Those that run.
    #[must_use]
    pub fn watched_attempts(&self) -> Vec<WatchedAttempt> {
        let mut watched = Vec::new();
        for row in self.attempts.values().filter(|row| row.phase() == Phase::Prepared && !self.awaits_limit(row)) {
            let spec = row.prepare.as_ref().and_then(|prepare| prepare.spec.as_ref());
            let hang_timeout_s = spec.map_or(0, |spec| spec.hang_timeout_s);
            if hang_timeout_s != 0 {
                let live = row.steps.iter().filter(|step| step.exit.is_none() && step.step != StepId::EXTERN.0);
                let steps = live.map(|step| step_key(row.key(), step.step)).collect();
                watched.push(WatchedAttempt { key: row.key(), hang_timeout_s, steps });
            }
        }
        watched
    }
}
