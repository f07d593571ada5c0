//! The lengths of the queue that this controller has seen, for the chart of the web page.

use std::collections::VecDeque;
use std::sync::Mutex;

use schemars::JsonSchema;
use serde::Serialize;

/// Between two samples.
pub(crate) const SAMPLE_S: u64 = 60;
/// Lengths of the queue that a controller keeps: those of one day.
const SAMPLES_MAX: usize = 1_440;

/// The jobs at one moment.
#[derive(Clone, Copy, Serialize, JsonSchema)]
pub(crate) struct QueueSample {
    /// Seconds since the epoch.
    pub(crate) time_s: u64,
    pub(crate) running: u64,
    pub(crate) pending: u64,
}

#[derive(Default)]
pub(crate) struct QueueSamples(Mutex<VecDeque<QueueSample>>);

impl QueueSamples {
    pub(crate) fn add(&self, sample: QueueSample) {
        let mut samples = self.0.lock().expect("no holder of this lock panics");
        if samples.len() == SAMPLES_MAX {
            samples.pop_front();
        }
        samples.push_back(sample);
    }

    /// The oldest first.
    pub(crate) fn all(&self) -> Vec<QueueSample> {
        self.0.lock().expect("no holder of this lock panics").iter().copied().collect()
    }
}
