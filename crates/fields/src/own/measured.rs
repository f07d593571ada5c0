//! What the records of a run prove about its use, and what they leave open.
//!
//! Memory has two sources. Samples miss a short peak, so they give a lower bound. The kernel's peak misses nothing, but
//! it includes cached files, which a job does not need.

use std::collections::BTreeMap;
use std::fmt;

use muster_dialect::memory::print_mib;
use muster_dialect::state::JobState;
use muster_dialect::step::StepId;
use muster_proto::durable::measure::Kind;
use muster_proto::durable::{EndCause, JobMemory, Measure, MemoryLimit, StepNode, StepProgress, StepState};

use super::efficiency::{gpus, profile};
use crate::records::Job;

/// Cached files are worth a remark from this size, and from a tenth of the peak. Every program loads some.
const NOTABLE_CACHE_MIB: u64 = 32;

/// The most memory that a run has had on one node.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Peak {
    pub(super) mib: u64,
    /// False: `mib` was enough for the run.
    pub(super) is_lower_bound: bool,
    /// Whether cached files may be a notable part of `mib`.
    has_cache: bool,
}

/// A run or one of its steps has run out of memory.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Shortage {
    /// `None`: no step of srun.
    pub(super) step: Option<StepId>,
    /// `Step` and `Unknown` are only for a step that had less than its job.
    pub(super) limit: MemoryLimit,
    /// The memory of the step on the node, or that of the job if the job's limit has acted.
    pub(super) limit_mib: u64,
    /// The memory of the job on the node.
    pub(super) job_mib: u64,
}

struct Step<'a> {
    id: StepId,
    tasks: u32,
    nodes: &'a [StepNode],
    progress: &'a StepProgress,
}

impl fmt::Display for Peak {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        let before = if self.is_lower_bound { "at least " } else { "" };
        let after = if self.has_cache { " (with cached files)" } else { "" };
        write!(out, "{before}{}{after}", print_mib(self.mib))
    }
}

/// `None`: nothing was measured.
pub(super) fn node_memory(job: &Job) -> Option<Peak> {
    let of_steps = steps(job).filter_map(|step| step.node_resident_mib());
    let sampled = profile(job).map(|it| it.peak_node_mem_mib);
    let uncached = uncached_peaks(job).into_iter().map(|it| u64::from(it.uncached_mib));
    let used_mib = of_steps.chain(sampled).chain(uncached).max().filter(|mib| *mib != 0)?;
    if !has_all_peaks(job) || shortage(job).is_some() {
        return Some(Peak { mib: used_mib, is_lower_bound: true, has_cache: false });
    }
    let mib = kernel_peaks(job).map(|it| u64::from(it.peak_mib)).fold(used_mib, u64::max);
    Some(Peak { mib, is_lower_bound: false, has_cache: mib - used_mib >= NOTABLE_CACHE_MIB.max(mib / 10) })
}

/// The peak of all nodes together, without cached files.
pub(super) fn used_mem_bytes(job: &Job) -> Option<u64> {
    let of_steps = steps(job).filter_map(|step| Some(step.resident()?.total));
    let sampled = profile(job).map(|it| it.total().mem_mib << 20);
    let uncached = uncached_peaks(job).into_iter().map(|it| u64::from(it.total_uncached_mib) << 20);
    of_steps.chain(sampled).chain(uncached).max().filter(|bytes| *bytes != 0)
}

/// Whether the run may have needed more than [`used_mem_bytes`]. A large cache can hide an earlier peak, and the peaks
/// of nodes are added up only within a step.
pub(super) fn is_memory_lower_bound(job: &Job) -> bool {
    let has_all_nodes = uncached_peaks(job).iter().any(|it| it.nodes >= job.info.num_nodes);
    !has_all_nodes || node_memory(job).is_none_or(|peak| peak.is_lower_bound || peak.has_cache)
}

/// The shortage of the script, which decides the state of the job, or else that of the first step.
pub(super) fn shortage(job: &Job) -> Option<Shortage> {
    let killed =
        steps(job).filter(|it| it.progress.usage.out_of_memory || it.progress.cause() == EndCause::OutOfMemory);
    let step = killed.min_by_key(|step| (step.id.is_normal(), step.progress.end_ms));
    if step.is_none() && job.status().base != JobState::OutOfMemory {
        return None;
    }
    let reached = step.as_ref().map_or(MemoryLimit::Unknown, |step| step.progress.usage.reached_limit());
    let place = step.as_ref().and_then(Step::failed_node);
    let id = step.map(|step| step.id).filter(|id| id.is_normal());
    let mean_mib = job.info.mem_mib / u64::from(job.info.num_nodes.max(1));
    let job_mib = place.and_then(|place| allocated_mib(job, place.node)).unwrap_or(mean_mib);
    let step_mib = place.map_or(0, |place| place.mem_mib);
    let has_less_than_job = id.is_some() && (step_mib < job_mib || job_mib == 0) && step_mib != 0;
    let (limit, limit_mib) = match reached {
        MemoryLimit::Step | MemoryLimit::Unknown if has_less_than_job => (reached, step_mib),
        MemoryLimit::Step | MemoryLimit::Unknown | MemoryLimit::Job if job_mib != 0 => (MemoryLimit::Job, job_mib),
        // A job without allocated memory may use that of the node.
        MemoryLimit::Step | MemoryLimit::Unknown | MemoryLimit::Job | MemoryLimit::Node => (MemoryLimit::Node, job_mib),
    };
    Some(Shortage { step: id, limit, limit_mib, job_mib })
}

/// The GPUs that had no load and no change of memory. `None` unless that is known for all GPUs of the run.
pub(super) fn idle_gpus(job: &Job) -> Option<u64> {
    let profile = profile(job).filter(|it| u64::from(it.gpus) == gpus(job))?;
    // Older releases name no GPU, and count one as idle although its memory changes.
    let named: usize = profile.idle_nodes.iter().map(|node| node.gpus.len()).sum();
    let memory = || profile.intervals.iter().filter_map(|it| it.gpu_mem_mib);
    if named < profile.idle_gpus as usize && memory().min() != memory().max() {
        return None;
    }
    Some(profile.idle_gpus.into())
}

/// False if tasks have not reported, for example because their node has failed. CPU time is then a lower bound.
pub(super) fn is_cpu_time_complete(job: &Job) -> bool {
    steps(job).filter(Step::has_run_tasks).all(|step| {
        let expected = if step.id.is_normal() { step.tasks } else { 0 };
        step.progress.usage.measures.iter().any(|measure| measure.tasks >= expected)
    })
}

/// A node reads the peak when a step ends there, so every step must have ended with one.
fn has_all_peaks(job: &Job) -> bool {
    let has_peaks = |step: Step<'_>| {
        let is_whole = step.progress.usage.job_memory.is_some_and(|it| it.nodes as usize >= step.nodes.len());
        is_whole && step.progress.state() == StepState::Ended
    };
    kernel_peaks(job).next().is_some() && steps(job).filter(Step::has_run_tasks).all(has_peaks)
}

fn kernel_peaks(job: &Job) -> impl Iterator<Item = JobMemory> {
    steps(job).filter_map(|step| step.progress.usage.job_memory)
}

/// A step does not see a cache that was gone before its start. So of the steps that have read the same peak, the one
/// with the largest cache is right. The extern step takes no samples of the cache.
fn uncached_peaks(job: &Job) -> Vec<JobMemory> {
    let mut peaks: Vec<JobMemory> =
        steps(job).filter(Step::has_run_tasks).filter_map(|step| step.progress.usage.job_memory).collect();
    peaks.sort_by_key(|peak| peak.uncached_mib);
    let mut least_by_peak = BTreeMap::new();
    for peak in &mut peaks {
        let least_mib: u32 = *least_by_peak.entry(peak.peak_mib).or_insert(peak.uncached_mib);
        peak.total_uncached_mib = peak.total_uncached_mib.saturating_sub(peak.uncached_mib - least_mib);
        peak.uncached_mib = least_mib;
    }
    peaks
}

fn allocated_mib(job: &Job, node: u32) -> Option<u64> {
    Some(job.attempt()?.allocation.as_ref()?.nodes.iter().find(|it| it.node == node)?.mem_mib)
}

fn steps(job: &Job) -> impl Iterator<Item = Step<'_>> {
    job.info.steps.iter().filter_map(|info| {
        let record = info.step.as_ref()?;
        let spec = record.spec.as_ref()?;
        Some(Step {
            id: StepId(spec.step_id),
            tasks: spec.ntasks,
            nodes: &record.nodes,
            progress: record.progress.as_ref()?,
        })
    })
}

impl<'a> Step<'a> {
    fn has_run_tasks(&self) -> bool {
        self.id != StepId::EXTERN && (self.progress.start_ms != 0 || !self.progress.usage.measures.is_empty())
    }

    fn resident(&self) -> Option<&'a Measure> {
        self.progress.usage.measures.iter().find(|it| it.kind() == Kind::ResidentBytes)
    }

    /// The fullest node has at least the mean, and at least the largest task. An imported step has no list of nodes.
    fn node_resident_mib(&self) -> Option<u64> {
        let resident = self.resident()?;
        let mean_bytes = resident.total.checked_div(self.nodes.len() as u64).unwrap_or(0);
        Some(mean_bytes.max(resident.max).div_ceil(1 << 20))
    }

    fn failed_node(&self) -> Option<&'a StepNode> {
        self.nodes.get(self.progress.first_failure.as_ref().map_or(0, |task| task.node as usize))
    }
}

#[cfg(test)]
mod tests {
    use super::super::testing::{add_step, ended};
    use super::*;

    /// The samples have seen 82 MiB.
    fn with_peak(peak_mib: u32, uncached_mib: u32) -> Job {
        let memory = JobMemory { nodes: 1, peak_mib, uncached_mib, total_uncached_mib: uncached_mib };
        ended(JobState::Completed, |job| add_step(job, 1, 82).usage.job_memory = Some(memory))
    }

    fn memory(job: &Job) -> String {
        let used_mib = used_mem_bytes(job).unwrap() >> 20;
        format!("{}, {used_mib}, {}", node_memory(job).unwrap(), is_memory_lower_bound(job))
    }

    #[test]
    fn only_the_peak_of_the_kernel_is_exact_and_cached_files_are_no_use() {
        assert_eq!(memory(&with_peak(330, 325)), "330M, 325, false");
        assert_eq!(memory(&with_peak(900, 10)), "900M (with cached files), 82, true");
        let sampled = ended(JobState::Completed, |job| add_step(job, 1, 82).usage.job_memory = None);
        assert_eq!(memory(&sampled), "at least 82M, 82, true");
        assert_eq!(node_memory(&ended(JobState::Completed, |_| {})), None);
    }

    #[test]
    fn a_cache_that_only_one_step_has_seen_is_no_use() {
        let mut job = with_peak(900, 900);
        job.info.steps.extend(with_peak(900, 10).info.steps);
        assert_eq!(memory(&job), "900M (with cached files), 82, true");
    }

    #[test]
    fn a_node_that_has_not_reported_leaves_lower_bounds() {
        let mut job = with_peak(330, 325);
        assert!(is_cpu_time_complete(&job));
        let step = job.info.steps[0].step.as_mut().unwrap();
        step.nodes = vec![StepNode::default(); 2];
        step.spec.as_mut().unwrap().ntasks = 2;
        assert_eq!(memory(&job), "at least 325M, 325, true");
        assert!(!is_cpu_time_complete(&job));
    }

    #[test]
    fn the_limit_of_a_step_is_named_only_if_it_has_acted_and_is_below_that_of_the_job() {
        for (reached, mem_mib, expected) in [
            (MemoryLimit::Step, 50, (MemoryLimit::Step, 50)),
            (MemoryLimit::Step, 4_000, (MemoryLimit::Job, 4_000)),
            (MemoryLimit::Step, 0, (MemoryLimit::Job, 4_000)),
            (MemoryLimit::Job, 50, (MemoryLimit::Job, 4_000)),
            (MemoryLimit::Node, 50, (MemoryLimit::Node, 4_000)),
            (MemoryLimit::Unknown, 50, (MemoryLimit::Unknown, 50)),
        ] {
            let job = ended(JobState::Failed, |job| {
                let step = add_step(job, 1, 51);
                step.set_cause(EndCause::OutOfMemory);
                step.usage.set_reached_limit(reached);
                job.info.steps[0].step.as_mut().unwrap().nodes = vec![StepNode { mem_mib, ..StepNode::default() }];
            });
            assert_eq!(shortage(&job).map(|it| (it.limit, it.limit_mib)), Some(expected));
            assert_eq!(memory(&job), "at least 51M, 51, true");
        }
    }
}
