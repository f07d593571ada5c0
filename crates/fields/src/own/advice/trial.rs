//! Tries advice in the words in which it is printed, so that it cannot differ from what was tried.

use jiff::tz::TimeZone;
use muster_dialect::time::long;
use muster_dialect::tres::GPU;
use muster_proto::durable::{Allocation, JobSpec};
use muster_proto::wire::Advice;

use crate::records::Job;
use crate::request::{Input, by_option};

/// Gives what a job would get on the idle cluster. `None`: it would be refused, or would not start.
pub(super) type TryRequest<'a> = &'a dyn Fn(JobSpec) -> Option<Allocation>;

pub(super) struct Trial<'a> {
    pub(super) asked: JobSpec,
    pub(super) try_request: TryRequest<'a>,
}

/// The sums of an allocation.
#[derive(Clone, Copy)]
pub(super) struct Grant {
    pub(super) nodes: u64,
    pub(super) cpus: u64,
    pub(super) mem_mib: u64,
    pub(super) gpus: u64,
}

impl Trial<'_> {
    /// What the job would get with these changes.
    pub(super) fn grant(&self, changes: &[Advice]) -> Option<Grant> {
        let mut spec = self.asked.clone();
        for change in changes {
            let Some(name) = change.option.strip_prefix("--") else { continue };
            let input = Input { name: "advice", value: Some(&change.value), now_ms: 0, zone: || TimeZone::UTC };
            by_option(name)?.set(&mut spec, &input).ok()?;
        }
        let nodes = (self.try_request)(spec)?.nodes;
        Some(Grant {
            nodes: nodes.len() as u64,
            cpus: nodes.iter().map(|node| u64::from(node.cpus)).sum(),
            mem_mib: nodes.iter().map(|node| node.mem_mib).sum(),
            gpus: nodes.iter().flat_map(|node| &node.gres).filter(|it| it.name == GPU).map(|it| it.count).sum(),
        })
    }

    /// sbatch refuses `--cpus-per-task` on a command line that has `--tres-per-task=cpu=`.
    pub(super) fn has_tres_on_line(&self) -> bool {
        self.asked.submit_line.contains("--tres-per-task")
    }
}

/// The job without the CPUs and memory that the site has added to its request.
pub(super) fn asked(job: &Job) -> JobSpec {
    let mut spec = JobSpec::clone(&job.spec);
    if !job.info.names_memory {
        spec.request.mem_per_node_mib = None;
        spec.request.mem_per_cpu_mib = None;
    }
    spec.request.restore_asked();
    spec
}

pub(super) fn time(option: &str, minutes: u64, why: &str) -> Advice {
    Advice { option: option.to_owned(), value: long(minutes * 60), amount: minutes, why: why.to_owned() }
}

pub(super) fn note(why: String) -> Advice {
    Advice { why, ..Advice::default() }
}

/// The next run may need more than this one.
pub(super) fn with_margin(amount: u64) -> u64 {
    amount.saturating_add(amount.div_ceil(4))
}
