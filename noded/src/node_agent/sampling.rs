//! Samples what the jobs of this node use, and adds the result to their reports.
//!
//! The samples are taken by a task of their own. The agent only takes a lock that no holder keeps while it waits.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, MutexGuard};
use std::time::Duration;

use futures::future::join_all;
use muster_model::agent::{Agent, AttemptKey, StepKey};
use muster_model::profile::{Recorder, Sample, SampledAttempt, TaskLoad, sampled_attempts};
use muster_proto::durable::{RecordStepExit, Recordings};
use muster_proto::wire::{AttemptGpus, QuietTime, Report, report::Body};
use prost::Message;
use tokio::task::AbortHandle;
use tokio::time::sleep;

use crate::settings::Settings;
use crate::supervisors::Probes;

/// Between two looks for jobs whose sample is due.
const LOOK_AGAIN: Duration = Duration::from_secs(1);
/// Between two writes of the recordings. A daemon that crashes loses the load of the GPUs in this time.
const STORE_AGAIN_MS: u64 = 30_000;

/// The agent's side. The task ends when this is dropped.
pub(super) struct Sampling {
    sampler: Sampler,
    task: AbortHandle,
}

#[derive(Clone)]
struct Sampler {
    settings: Arc<Settings>,
    agent: Arc<Mutex<Agent>>,
    probes: Probes,
    /// The node's API reads it too.
    recorder: Arc<Mutex<Recorder>>,
}

impl Sampling {
    /// Continues the recordings of this boot.
    pub(super) async fn start(
        settings: Arc<Settings>,
        agent: Arc<Mutex<Agent>>,
        probes: Probes,
        recorder: Arc<Mutex<Recorder>>,
    ) -> Self {
        let stored = Recordings::decode(&probes.stored().await[..]).unwrap_or_default();
        let sampler = Sampler { settings, agent, probes, recorder };
        if stored.boot_id == sampler.settings.boot_id {
            *sampler.recorder() = Recorder::of(stored.recordings);
        }
        let task = muster_channel::spawn(sampler.clone().sample_loop()).abort_handle();
        Self { sampler, task }
    }

    /// Adds the use of its GPUs to the end of a step, and the profile to the release of an attempt.
    pub(super) fn complete(&self, report: &mut Report) {
        let now_ms = self.sampler.now_ms();
        let mut recorder = self.sampler.recorder();
        let mut end_step = |it: &mut RecordStepExit| {
            let attempt = AttemptKey { sluid: it.sluid, attempt: it.attempt };
            recorder.end_step(StepKey { attempt, step: it.step_id }, &mut it.exit.usage, now_ms);
        };
        if let Some(Body::StepExit(exit)) = &mut report.body {
            end_step(exit);
        } else if let Some(Body::Released(released)) = &mut report.body {
            released.exit.iter_mut().for_each(end_step);
            if !released.kill_failed {
                let attempt = AttemptKey { sluid: released.sluid, attempt: released.attempt };
                released.profile = recorder.finish(attempt, &self.sampler.settings.node_name).map(Box::new);
            }
        }
    }

    /// For a heartbeat.
    pub(super) fn idle_gpus(&self) -> Vec<QuietTime> {
        self.sampler.recorder().idle_gpus(self.sampler.now_ms())
    }

    /// For a heartbeat.
    pub(super) fn gpu_activity(&self) -> Vec<AttemptGpus> {
        let Some(period) = self.sampler.probes.period() else { return Vec::new() };
        self.sampler.recorder().gpu_activity(self.sampler.now_ms(), period.as_millis() as u64)
    }

    /// For the next daemon.
    pub(super) fn store(&self) {
        self.sampler.store();
    }
}

impl Drop for Sampling {
    fn drop(&mut self) {
        self.task.abort();
    }
}

impl Sampler {
    async fn sample_loop(self) {
        let mut stored_ms = 0;
        loop {
            sleep(LOOK_AGAIN).await;
            let Some(period) = self.probes.period() else { continue };
            let period_ms = period.as_millis() as u64;
            let due = self.due(period_ms);
            if due.is_empty() {
                continue;
            }
            self.sample(&due, period_ms).await;
            if self.now_ms() >= stored_ms + STORE_AGAIN_MS {
                self.store();
                stored_ms = self.now_ms();
            }
        }
    }

    fn due(&self, period_ms: u64) -> Vec<SampledAttempt> {
        let now_ms = self.now_ms();
        let gpu_period_ms = self.probes.gpu_period().map_or(period_ms, |most| period_ms.min(most.as_millis() as u64));
        let agent = self.agent();
        let mut recorder = self.recorder();
        recorder.retain(|key| agent.attempt(key).is_some());
        let is_due = |attempt: &SampledAttempt| {
            recorder.is_due(attempt, now_ms, if attempt.gpus.is_empty() { period_ms } else { gpu_period_ms })
        };
        sampled_attempts(&agent).into_iter().filter(is_due).collect()
    }

    /// The time since the last sample, for each GPU of these attempts.
    fn gpu_periods_ms(&self, due: &[SampledAttempt]) -> BTreeMap<u32, u64> {
        let (now_ms, recorder) = (self.now_ms(), self.recorder());
        let mut periods_ms = BTreeMap::new();
        for attempt in due {
            let period_ms = now_ms.saturating_sub(recorder.sampled_ms(attempt.key).unwrap_or(now_ms));
            periods_ms.extend(attempt.gpus.iter().map(|gpu| (*gpu, period_ms)));
        }
        periods_ms
    }

    async fn sample(&self, due: &[SampledAttempt], period_ms: u64) {
        let gpus = self.probes.gpu_loads(self.gpu_periods_ms(due)).await;
        let now_ms = self.now_ms();
        let loads: BTreeMap<_, _> =
            join_all(due.iter().map(|attempt| self.task_loads(attempt))).await.into_iter().collect();
        let attempts = sampled_attempts(&self.agent());
        let mut recorder = self.recorder();
        for attempt in &attempts {
            if let Some(steps) = loads.get(&attempt.key) {
                recorder.add(attempt, &Sample { now_ms, period_ms, steps, gpus: &gpus });
            }
        }
    }

    async fn task_loads(&self, attempt: &SampledAttempt) -> (AttemptKey, BTreeMap<u32, TaskLoad>) {
        let ask = async |step: u32| Some((step, self.probes.task_load(StepKey { attempt: attempt.key, step }).await?));
        let answers = join_all(attempt.steps.keys().copied().map(ask)).await;
        (attempt.key, answers.into_iter().flatten().collect())
    }

    fn store(&self) {
        let recordings = self.recorder().stored();
        if !recordings.is_empty() {
            self.probes.store(Recordings { boot_id: self.settings.boot_id.clone(), recordings }.encode_to_vec());
        }
    }

    fn now_ms(&self) -> u64 {
        (self.settings.boot_clock_ms)()
    }

    fn agent(&self) -> MutexGuard<'_, Agent> {
        self.agent.lock().expect("no holder of this lock panics")
    }

    fn recorder(&self) -> MutexGuard<'_, Recorder> {
        self.recorder.lock().expect("no holder of this lock panics")
    }
}
