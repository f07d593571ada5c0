//! The recordings of all attempts of a node.

use std::collections::BTreeMap;

use muster_proto::durable::{Measure, Profile, ProfileInterval, Recording, Usage};
use muster_proto::measures::cpu_ms;
use muster_proto::wire::{AttemptGpus, QuietTime};

use super::{Sample, SampledAttempt, activity, gpus, idle_parts};
use crate::agent::{AttemptKey, StepKey};

/// The shortest pause between two samples. A shorter job costs no sample, and has no profile.
const PAUSE_MS_MIN: u64 = 2_000;
/// A young job is sampled whenever it has become older by one part in so many.
const PAUSES_IN_AGE: u64 = 4;

/// See the module. All times are those of the boot-time clock.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Recorder(BTreeMap<AttemptKey, Recording>);

impl Recorder {
    /// Continues stored recordings. One whose times are damaged is left out.
    #[must_use]
    pub fn of(recordings: Vec<Recording>) -> Self {
        let sound = recordings.into_iter().filter(|it| it.began_ms <= it.sampled_ms.min(it.cpu_counted_ms));
        Self(sound.map(|it| (AttemptKey { sluid: it.sluid, attempt: it.attempt }, it)).collect())
    }

    /// The recordings that are worth storing.
    #[must_use]
    pub fn stored(&self) -> Vec<Recording> {
        self.0.values().filter(|it| it.profile.is_some()).cloned().collect()
    }

    /// Keeps only the recordings of attempts that the node still knows.
    pub fn retain(&mut self, is_known: impl Fn(AttemptKey) -> bool) {
        self.0.retain(|key, _| is_known(*key));
    }

    /// Whether the attempt needs a sample. The first call begins its recording.
    pub fn is_due(&mut self, attempt: &SampledAttempt, now_ms: u64, period_ms: u64) -> bool {
        let began_ms = if attempt.running_since_ms == 0 { now_ms } else { attempt.running_since_ms.min(now_ms) };
        let recording = self.0.entry(attempt.key).or_insert_with(|| Recording {
            sluid: attempt.key.sluid,
            attempt: attempt.key.attempt,
            began_ms,
            sampled_ms: began_ms,
            cpu_counted_ms: began_ms,
            ..Recording::default()
        });
        let age_ms = recording.sampled_ms - recording.began_ms;
        let pause_ms = (age_ms / PAUSES_IN_AGE).max(PAUSE_MS_MIN).min(period_ms);
        now_ms >= recording.sampled_ms + pause_ms
    }

    /// Adds a sample. `attempt` is as it is now: a step that has ended meanwhile was counted at its end.
    pub fn add(&mut self, attempt: &SampledAttempt, sample: &Sample<'_>) {
        let Some(recording) = self.0.get_mut(&attempt.key).filter(|it| it.sampled_ms < sample.now_ms) else { return };
        recording.profile.get_or_insert_with(Profile::of_node);
        add_tasks(recording, attempt, sample);
        recording.gpu_activity = activity::after_sample(recording, &attempt.gpus, sample);
        add_gpus(recording, attempt, sample);
        recording.sampled_ms = sample.now_ms;
    }

    /// The time of an attempt's last sample, or else of its start.
    #[must_use]
    pub fn sampled_ms(&self, key: AttemptKey) -> Option<u64> {
        self.0.get(&key).map(|recording| recording.sampled_ms)
    }

    /// Counts the rest of a step that has ended, and adds the use of its GPUs to `usage`.
    pub fn end_step(&mut self, step: StepKey, usage: &mut Usage, now_ms: u64) {
        usage.gpu_measures = self.gpu_measures(step, &usage.measures);
        let Some(recording) = self.0.get_mut(&step.attempt) else { return };
        let counted_ms = recording.steps.remove(&step.step).map_or(0, |it| it.cpu_ms);
        recording.uncounted_cpu_ms += cpu_ms(usage).saturating_sub(counted_ms);
        if !usage.measures.is_empty() {
            recording.step_ended_ms = now_ms;
        }
    }

    /// Ends the recording of an attempt. `None`: it has had no sample.
    pub fn finish(&mut self, key: AttemptKey, node_name: &str) -> Option<Profile> {
        let mut recording = self.0.remove(&key)?;
        let end_ms = recording.step_ended_ms;
        count_processor_time(&mut recording, end_ms);
        idle_parts::profile(&recording, node_name)
    }

    /// The profile of an attempt up to its last sample.
    #[must_use]
    pub fn profile(&self, key: AttemptKey, node_name: &str) -> Option<Profile> {
        idle_parts::profile(self.0.get(&key)?, node_name)
    }

    /// The use of a step's GPUs until now. `others` are its other measures on this node.
    #[must_use]
    pub fn gpu_measures(&self, step: StepKey, others: &[Measure]) -> Vec<Measure> {
        let recording = self.0.get(&step.attempt).and_then(|it| it.steps.get(&step.step));
        recording.zip(others.first()).map_or_else(Vec::new, |(step, tasks)| gpus::measures(&step.gpus, tasks))
    }

    /// Says for each GPU with a recent sample whether it is idle.
    #[must_use]
    pub fn gpu_activity(&self, now_ms: u64, period_ms: u64) -> Vec<AttemptGpus> {
        self.0.values().filter_map(|it| activity::report(it, now_ms, period_ms)).collect()
    }

    /// The attempts whose GPUs were all idle in their last samples.
    #[must_use]
    pub fn idle_gpus(&self, now_ms: u64) -> Vec<QuietTime> {
        let as_message = |it: &Recording| QuietTime {
            sluid: it.sluid,
            attempt: it.attempt,
            quiet_ms: it.idle_ms,
            age_ms: now_ms.saturating_sub(it.sampled_ms),
            unclear_ms: 0,
        };
        self.0.values().filter(|it| it.idle_ms != 0).map(as_message).collect()
    }
}

/// Processor time is a running total. If a step does not answer, the next complete sample covers this time too.
fn add_tasks(recording: &mut Recording, attempt: &SampledAttempt, sample: &Sample<'_>) {
    if !attempt.steps.keys().all(|step| sample.steps.contains_key(step)) {
        return;
    }
    let mut resident_bytes = 0;
    for (step, load) in sample.steps.iter().filter(|(step, _)| attempt.steps.contains_key(step)) {
        let counted_ms = &mut recording.steps.entry(*step).or_default().cpu_ms;
        recording.uncounted_cpu_ms += load.cpu_ms.saturating_sub(*counted_ms);
        *counted_ms = load.cpu_ms.max(*counted_ms);
        resident_bytes += load.resident_bytes;
    }
    recording.mem_mib = resident_bytes.div_ceil(1 << 20);
    count_processor_time(recording, sample.now_ms);
}

fn count_processor_time(recording: &mut Recording, until_ms: u64) {
    let Some(profile) = recording.profile.as_mut().filter(|_| until_ms > recording.cpu_counted_ms) else { return };
    let sample = ProfileInterval {
        measured_ms: until_ms - recording.cpu_counted_ms,
        cpu_ms: std::mem::take(&mut recording.uncounted_cpu_ms),
        mem_mib: recording.mem_mib,
        ..ProfileInterval::default()
    };
    profile.add_sample(recording.cpu_counted_ms - recording.began_ms..until_ms - recording.began_ms, &sample);
    profile.peak_node_mem_mib = profile.peak_node_mem_mib.max(recording.mem_mib);
    recording.cpu_counted_ms = until_ms;
}

/// The load of a GPU stands for the time since the last sample, but not for a longer gap.
fn add_gpus(recording: &mut Recording, attempt: &SampledAttempt, sample: &Sample<'_>) {
    let gap_ms = sample.now_ms - recording.sampled_ms;
    let length_ms = gap_ms.min(2 * sample.period_ms.max(PAUSE_MS_MIN));
    let stays_idle = length_ms == gap_ms && gpus::are_idle(&recording.gpus, &attempt.gpus, sample.gpus);
    recording.idle_ms = if stays_idle { recording.idle_ms + length_ms } else { 0 };
    for (step, indices) in &attempt.steps {
        gpus::record(&mut recording.steps.entry(*step).or_default().gpus, indices, sample.gpus, length_ms);
    }
    let sum = gpus::record(&mut recording.gpus, &attempt.gpus, sample.gpus, length_ms);
    let Some(profile) = &mut recording.profile else { return };
    let age_ms = sample.now_ms - recording.began_ms;
    profile.add_sample(age_ms - length_ms..age_ms, &sum);
    profile.peak_gpu_mem_mib = recording.gpus.values().filter_map(|it| it.peak_mem_mib).max().unwrap_or(0);
    let capacities = attempt.gpus.iter().filter_map(|index| sample.gpus.get(index)?.capacity_mib);
    profile.gpu_capacity_mib = capacities.fold(profile.gpu_capacity_mib, u64::max);
}
