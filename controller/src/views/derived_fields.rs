//! Fields of a job that are not in its record, but follow from it.

use muster_dialect::jobid::print_ids;
use muster_dialect::state::{JobFlags, JobState};
use muster_model::cluster::{Job, began_ms};
use muster_model::resources::{Tres, UNLIMITED, array};
use muster_proto::durable::{Attempt, Request, RequestValues};
use muster_proto::wire::JobInfo;

use super::allocation;
use super::context::DisplayContext;

/// Tasks in the text of an array. The commands cut it much earlier.
const TASKS_NAMED_MAX: usize = 1_000_000;

/// The derived fields that `squeue` shows by default. The others are empty. `allocated`: see [`Job::allocated_tres`].
pub(super) fn derived(
    context: &DisplayContext,
    job: &Job,
    values: &RequestValues,
    allocated: Option<&Tres>,
) -> JobInfo {
    let (attempt, flags) = (job.shown_attempt(), job.flags());
    let nodes =
        attempt.map(|it| allocation::fold(&context.nodes, job, allocation::allocations(it).map(|share| share.node)));
    let (num_nodes, cpus, mem_mib) = match allocated {
        Some(tres) => (narrow(tres.nodes), tres.cpus, tres.mem_mib),
        None if values.nodes_for_tasks != 0 => (values.nodes_for_tasks, values.cpus, values.mem_mib),
        None => (narrow(values.nodes), values.cpus, values.mem_mib),
    };
    let time_limit_s = job.spec().timing.time_limit_s.or(values.default_time_limit_s).unwrap_or(UNLIMITED);
    JobInfo {
        nodes: nodes.unwrap_or_default(),
        num_nodes,
        num_cpus: narrow(cpus),
        num_tasks: num_tasks(job.request(), num_nodes),
        mem_mib,
        completing: flags.contains(JobFlags::COMPLETING),
        configuring: flags.contains(JobFlags::CONFIGURING),
        effective_time_limit_s: time_limit_s,
        effective_partition: job.shown_partitions().to_owned(),
        array_pending: array_pending(job),
        end_estimate_ms: end_estimate_ms(job, attempt, time_limit_s),
        run_ms: attempt.map_or(0, |attempt| run_ms(attempt, job.row.end_ms, context.now_ms)),
        ..JobInfo::default()
    }
}

fn num_tasks(request: &Request, nodes: u32) -> u32 {
    if request.ntasks_set {
        request.ntasks.max(1)
    } else {
        request.ntasks.max(nodes.saturating_mul(request.ntasks_per_node.max(1))).max(1)
    }
}

/// For fields of 32 bits.
pub(super) fn narrow(count: u64) -> u32 {
    u32::try_from(count).unwrap_or(u32::MAX)
}

fn end_estimate_ms(job: &Job, attempt: Option<&Attempt>, limit: u32) -> u64 {
    if job.row.end_ms != 0 && job.state() != JobState::Pending {
        return job.row.end_ms;
    }
    match attempt {
        Some(attempt) if attempt.preempt_end_ms != 0 => attempt.preempt_end_ms,
        Some(attempt) if limit != UNLIMITED && attempt.placed_ms != 0 => {
            began_ms(attempt) + u64::from(limit) * 1_000 + attempt.suspended_ms
        }
        _ => 0,
    }
}

/// Elapsed time without suspensions. Once the run is over, it is the difference of whole seconds, as its usage is.
fn run_ms(attempt: &Attempt, job_end_ms: u64, now_ms: u64) -> u64 {
    match if attempt.end_ms == 0 { job_end_ms } else { attempt.end_ms } {
        0 => now_ms.saturating_sub(began_ms(attempt)).saturating_sub(attempt.suspended_until(now_ms)),
        _ if attempt.start_ms == 0 => 0,
        end_ms => attempt.running_s(attempt.start_ms..end_ms) * 1_000,
    }
}

/// "[3-20%4]", in full length: the command cuts it.
fn array_pending(job: &Job) -> String {
    if !job.is_array() {
        return String::new();
    }
    let limit = if job.row.array_limit == 0 { String::new() } else { format!("%{}", job.row.array_limit) };
    format!("[{}{limit}]", pending_tasks(job))
}

/// The tasks of an array that have no record yet, as in "3-20".
pub(super) fn pending_tasks(job: &Job) -> String {
    let ids: Vec<u32> = array::tasks(&job.row.pending_tasks).take(TASKS_NAMED_MAX).collect();
    print_ids(&ids, 0)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn elapsed_time_does_not_include_suspensions() {
        let attempt = Attempt { start_ms: 1_000, suspended_ms: 300, suspended_since_ms: 2_000, ..Attempt::default() };
        assert_eq!(run_ms(&attempt, 0, 3_000), 700);
        let ended = Attempt { end_ms: 2_500, suspended_since_ms: 0, ..attempt };
        assert_eq!(run_ms(&ended, 2_500, 9_000), 1_000);
    }

    #[test]
    fn a_run_that_is_over_took_its_end_less_its_start_and_no_time_if_it_never_began() {
        let ended = Attempt { placed_ms: 500, start_ms: 1_900, end_ms: 3_100, ..Attempt::default() };
        assert_eq!(run_ms(&ended, 3_100, 9_000), 2_000);
        assert_eq!(run_ms(&Attempt { start_ms: 0, ..ended }, 3_100, 9_000), 0);
    }
}
