//! `--hang-timeout`: measures for how long the steps of each watched attempt have made no progress. Heartbeats carry the
//! result, and the leader decides.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use muster_model::agent::{Agent, AttemptKey, WatchedAttempt};
use muster_proto::wire::QuietTime;
use tokio::task::JoinHandle;
use tokio::time::{Instant, sleep};

use crate::step_protocol::messages::Quiet;
use crate::supervisors::Steps;

/// Measurements during one `--hang-timeout`. Progress is noticed up to one pause late.
const MEASUREMENTS_IN_TIMEOUT: u32 = 40;
const PAUSE_MIN: Duration = Duration::from_millis(500);
/// A measurement reads a few files of each process. More than one for each heartbeat would be of no use.
const PAUSE_MAX: Duration = Duration::from_secs(5);

/// For each attempt: when it was measured, and for how long it had been quiet then.
type Measurements = Arc<Mutex<BTreeMap<AttemptKey, (Instant, Quiet)>>>;

pub(super) struct Progress {
    agent: Arc<Mutex<Agent>>,
    steps: Arc<dyn Steps>,
    measurements: Measurements,
    /// It runs only while an attempt is watched.
    measuring: Option<JoinHandle<()>>,
}

impl Progress {
    pub(super) fn new(agent: Arc<Mutex<Agent>>, steps: Arc<dyn Steps>) -> Self {
        Self { agent, steps, measurements: Measurements::default(), measuring: None }
    }

    /// Begins to measure, if an attempt is watched and that has not begun.
    pub(super) fn follow(&mut self) {
        let is_idle = self.measuring.as_ref().is_none_or(JoinHandle::is_finished);
        if is_idle && !watched(&self.agent).is_empty() {
            self.measuring = Some(muster_channel::spawn(measure_loop(
                self.agent.clone(),
                self.steps.clone(),
                self.measurements.clone(),
            )));
        }
    }

    /// The newest measurements.
    pub(super) fn quiet_times(&self) -> Vec<QuietTime> {
        let measurements = self.measurements.lock().expect("no holder of this lock panics");
        let as_message = |(key, (at, quiet)): (&AttemptKey, &(Instant, Quiet))| QuietTime {
            sluid: key.sluid,
            attempt: key.attempt,
            quiet_ms: quiet.since_activity_ms,
            unclear_ms: quiet.since_progress_ms.saturating_sub(quiet.since_activity_ms),
            age_ms: at.elapsed().as_millis() as u64,
        };
        measurements.iter().map(as_message).collect()
    }
}

impl Drop for Progress {
    fn drop(&mut self) {
        if let Some(measuring) = &self.measuring {
            measuring.abort();
        }
    }
}

fn watched(agent: &Mutex<Agent>) -> Vec<WatchedAttempt> {
    agent.lock().expect("no holder of this lock panics").watched_attempts()
}

async fn measure_loop(agent: Arc<Mutex<Agent>>, steps: Arc<dyn Steps>, measurements: Measurements) {
    loop {
        let attempts = watched(&agent);
        let mut found = BTreeMap::new();
        for attempt in &attempts {
            let asked = Instant::now();
            if let Some(mut quiet) = quiet_time(&*steps, attempt).await {
                let waited_ms = asked.elapsed().as_millis() as u64;
                quiet.since_activity_ms = quiet.since_activity_ms.saturating_sub(waited_ms);
                quiet.since_progress_ms = quiet.since_progress_ms.saturating_sub(waited_ms);
                found.insert(attempt.key, (asked, quiet));
            }
        }
        *measurements.lock().expect("no holder of this lock panics") = found;
        let Some(timeout_s) = attempts.iter().map(|attempt| attempt.hang_timeout_s).min() else { return };
        sleep((Duration::from_secs(timeout_s.into()) / MEASUREMENTS_IN_TIMEOUT).clamp(PAUSE_MIN, PAUSE_MAX)).await;
    }
}

/// Without a step, the attempt has always been quiet here. `None`: a supervisor has not answered.
async fn quiet_time(steps: &dyn Steps, attempt: &WatchedAttempt) -> Option<Quiet> {
    let mut shortest = Quiet::of(u64::MAX);
    for step in &attempt.steps {
        let quiet = steps.quiet_time(*step).await?;
        shortest.since_activity_ms = shortest.since_activity_ms.min(quiet.since_activity_ms);
        shortest.since_progress_ms = shortest.since_progress_ms.min(quiet.since_progress_ms);
    }
    Some(shortest)
}
