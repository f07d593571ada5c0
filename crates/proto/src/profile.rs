//! The arithmetic of a [`Profile`]: a node adds its samples, and the cluster adds the profiles of the nodes.
//!
//! When the intervals are used up, each two become one. So a profile has the same small size for a minute and for a month.

use std::ops::Range;

use prost::Message;

use crate::durable::{Profile, ProfileInterval};

/// Intervals of a profile. A chart has at least half as many points, and a stored profile less than 1 KiB.
pub const INTERVALS_MAX: usize = 32;
/// Idle nodes that a profile names. They are stored with each job, and a few are enough to find the cause.
pub const IDLE_NODES_MAX: usize = 16;
/// One stored entry about an idle node. It has room for a long name and 128 GPUs.
const IDLE_NODE_BYTES_MAX: usize = 400;
/// The length of the intervals of a young job.
const FIRST_RESOLUTION_S: u32 = 2;
/// The longest interval of a profile. All of them together cover 17 years.
const RESOLUTION_S_MAX: u32 = 1 << 24;

impl Profile {
    /// The profile of one node, before its first sample.
    #[must_use]
    pub fn of_node() -> Self {
        Self { resolution_s: FIRST_RESOLUTION_S, nodes: 1, ..Self::default() }
    }

    /// Spreads a sample over the intervals that it covers. `span_ms` counts from the start of the attempt.
    pub fn add_sample(&mut self, span_ms: Range<u64>, sample: &ProfileInterval) {
        if span_ms.is_empty() {
            return;
        }
        while span_ms.end > self.interval_ms() * INTERVALS_MAX as u64 {
            if self.resolution_s >= RESOLUTION_S_MAX {
                return;
            }
            self.coarsen();
        }
        let interval_ms = self.interval_ms();
        let end = span_ms.end.div_ceil(interval_ms);
        self.reach(end as usize);
        for at in span_ms.start / interval_ms..end {
            let from_ms = (at * interval_ms).max(span_ms.start) - span_ms.start;
            let to_ms = ((at + 1) * interval_ms).min(span_ms.end) - span_ms.start;
            self.intervals[at as usize].extend(&sample.part(from_ms..to_ms, span_ms.end - span_ms.start));
        }
    }

    /// Adds the profile of other nodes. One that breaks the limits is left out, whatever a node reports.
    pub fn add_nodes(&mut self, other: &Self) {
        let is_valid = other.resolution_s.is_power_of_two()
            && other.resolution_s <= RESOLUTION_S_MAX
            && other.intervals.len() <= INTERVALS_MAX
            && other.idle_nodes.len() <= IDLE_NODES_MAX
            && other.idle_nodes.iter().all(|node| node.encoded_len() <= IDLE_NODE_BYTES_MAX);
        if !is_valid {
            return;
        }
        if self.resolution_s == 0 {
            return self.clone_from(other);
        }
        let mut other = other.clone();
        while other.resolution_s < self.resolution_s {
            other.coarsen();
        }
        while self.resolution_s < other.resolution_s {
            self.coarsen();
        }
        self.reach(other.intervals.len());
        for (own, more) in self.intervals.iter_mut().zip(&other.intervals) {
            own.combine(more, u64::saturating_add);
        }
        self.nodes = self.nodes.saturating_add(other.nodes);
        self.gpus = self.gpus.saturating_add(other.gpus);
        self.idle_gpus = self.idle_gpus.saturating_add(other.idle_gpus);
        self.peak_node_mem_mib = self.peak_node_mem_mib.max(other.peak_node_mem_mib);
        self.peak_gpu_mem_mib = self.peak_gpu_mem_mib.max(other.peak_gpu_mem_mib);
        self.gpu_capacity_mib = self.gpu_capacity_mib.max(other.gpu_capacity_mib);
        self.idle_nodes.append(&mut other.idle_nodes);
        self.idle_nodes.truncate(IDLE_NODES_MAX);
    }

    /// All intervals as one.
    #[must_use]
    pub fn total(&self) -> ProfileInterval {
        joined(&self.intervals)
    }

    fn interval_ms(&self) -> u64 {
        u64::from(self.resolution_s.max(1)) * 1_000
    }

    fn reach(&mut self, length: usize) {
        if self.intervals.len() < length {
            self.intervals.resize(length, ProfileInterval::default());
        }
    }

    fn coarsen(&mut self) {
        self.intervals = self.intervals.chunks(2).map(joined).collect();
        self.resolution_s = self.resolution_s.max(1) * 2;
    }
}

fn joined(intervals: &[ProfileInterval]) -> ProfileInterval {
    let mut all = ProfileInterval::default();
    for interval in intervals {
        all.extend(interval);
    }
    all
}

impl ProfileInterval {
    /// Adds another time of the same nodes.
    fn extend(&mut self, other: &Self) {
        self.combine(other, u64::max);
    }

    /// Times add up. `of_memory` combines two amounts of memory.
    fn combine(&mut self, other: &Self, of_memory: fn(u64, u64) -> u64) {
        self.measured_ms = self.measured_ms.saturating_add(other.measured_ms);
        self.cpu_ms = self.cpu_ms.saturating_add(other.cpu_ms);
        self.gpu_measured_ms = self.gpu_measured_ms.saturating_add(other.gpu_measured_ms);
        self.gpu_busy_ms = self.gpu_busy_ms.saturating_add(other.gpu_busy_ms);
        self.mem_mib = of_memory(self.mem_mib, other.mem_mib);
        self.gpu_mem_mib = self.gpu_mem_mib.into_iter().chain(other.gpu_mem_mib).reduce(of_memory);
    }

    /// What falls into a part of its time. The parts add up to the whole exactly.
    fn part(&self, part_ms: Range<u64>, whole_ms: u64) -> Self {
        let until = |amount: u64, ms: u64| (u128::from(amount) * u128::from(ms) / u128::from(whole_ms)) as u64;
        let share = |amount| until(amount, part_ms.end) - until(amount, part_ms.start);
        Self {
            measured_ms: share(self.measured_ms),
            cpu_ms: share(self.cpu_ms),
            gpu_measured_ms: share(self.gpu_measured_ms),
            gpu_busy_ms: share(self.gpu_busy_ms),
            ..*self
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// A node with 128 busy processors and eight GPUs, sampled each 30 s.
    fn busy_node(length_s: u64) -> Profile {
        let sample = ProfileInterval {
            measured_ms: 30_000,
            cpu_ms: 128 * 30_000,
            mem_mib: 900_000,
            gpu_measured_ms: 8 * 30_000,
            gpu_busy_ms: 7 * 30_000,
            gpu_mem_mib: Some(600_000),
        };
        let mut profile = Profile::of_node();
        for start_s in (0..length_s).step_by(30) {
            profile.add_sample(start_s * 1_000..(start_s + 30) * 1_000, &sample);
        }
        profile
    }

    #[test]
    fn a_month_on_a_thousand_nodes_stays_small_and_loses_nothing() {
        let month_s = 30 * 86_400;
        let node = busy_node(month_s);
        let mut job = Profile::default();
        for _ in 0..1_000 {
            job.add_nodes(&node);
        }
        assert!((INTERVALS_MAX / 2..=INTERVALS_MAX).contains(&job.intervals.len()));
        assert!(job.encoded_len() < 1_024, "{} bytes", job.encoded_len());
        assert_eq!(job.total().cpu_ms, 1_000 * 128 * month_s * 1_000);
        assert_eq!(job.total().mem_mib, 1_000 * 900_000);
    }

    #[test]
    fn nodes_with_different_intervals_add_up_in_either_order() {
        let (mut one, mut other) = (busy_node(60), busy_node(6_000));
        one.add_nodes(&busy_node(6_000));
        other.add_nodes(&busy_node(60));
        assert_eq!(one, other);
        assert_eq!(one.total().measured_ms, 6_060_000);
    }

    #[test]
    fn only_the_first_idle_nodes_are_named() {
        let node = Profile { idle_nodes: vec![crate::durable::IdleNode::default()], ..Profile::of_node() };
        let mut job = Profile::default();
        for _ in 0..100 {
            job.add_nodes(&node);
        }
        assert_eq!((job.nodes, job.idle_nodes.len()), (100, IDLE_NODES_MAX));
    }

    #[test]
    fn a_profile_beyond_the_limits_is_left_out() {
        let long = vec![ProfileInterval::default(); INTERVALS_MAX + 1];
        let mut job = busy_node(60);
        for wrong in [Profile { intervals: long, ..Profile::of_node() }, Profile { resolution_s: 3, ..job.clone() }] {
            job.add_nodes(&wrong);
        }
        assert_eq!(job, busy_node(60));
    }
}
