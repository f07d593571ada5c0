//! What a node records of the use of its jobs: processors, memory and GPUs over time.
//!
//! The daemon takes the samples, and this module adds them up. A quantity that was not measured adds nothing, so it never
//! counts as zero. No sample leaves the node by itself: the release of an attempt carries its whole profile.

mod activity;
mod gpus;
mod idle_parts;
mod recorder;
mod sample;
#[cfg(test)]
mod tests;

pub use recorder::Recorder;
pub use sample::{GpuLoad, Sample, SampledAttempt, TaskLoad, sampled_attempts};
