//! `/metrics/scheduler`: the numbers of `sdiag`, and how long jobs waited. Slurm's times are microseconds.

use muster_dialect::state::JobState;
use muster_model::cluster::tables::queue_times::QUEUE_TIME_LIMITS_S;
use muster_proto::durable::{Counters, QueueTimes};

use super::text::Text;
use crate::context::{ControllerContext, ReplicaContext};
use crate::views::JobCounts;

pub(super) fn write(text: &mut Text, controller: &ControllerContext, member: &ReplicaContext, jobs: &JobCounts) {
    let (meta, queued) = member.local.read(|cluster| (cluster.meta().clone(), cluster.jobs.startable_count() as u64));
    let counters = meta.counters.unwrap_or_default();
    of_cycles(text, &counters, queued);
    let (orders, calls) = (member.sessions.frames_waiting() as u64, controller.limits.calls_in_progress() as u64);
    let rest = [
        ("slurm_backfilled_jobs", "Jobs that were backfilled.", counters.backfilled),
        ("slurm_sdiag_jobs_submitted", "Jobs submitted since sdiag -r.", counters.submitted),
        ("slurm_sdiag_jobs_started", "Jobs started since sdiag -r.", counters.started),
        ("slurm_sdiag_jobs_completed", "Jobs completed since sdiag -r.", counters.completed),
        ("slurm_sdiag_jobs_canceled", "Jobs cancelled since sdiag -r.", counters.cancelled),
        ("slurm_sdiag_jobs_failed", "Jobs failed since sdiag -r.", counters.failed),
        ("slurm_sdiag_jobs_pending", "Jobs that are pending now.", jobs.in_state(JobState::Pending)),
        ("slurm_sdiag_jobs_running", "Jobs that are running now.", jobs.in_state(JobState::Running)),
        ("slurm_agent_queue_size", "Orders on their way to nodes.", orders),
        ("slurm_server_thread_cnt", "Requests in progress.", calls),
        ("slurm_slurmdbd_queue_size", "0: accounting is part of each commit.", 0),
        ("slurm_sched_stats_timestamp", "When this page was made.", member.now_ms() / 1_000),
    ];
    rest.into_iter().for_each(|(name, help, value)| text.gauge(name, help, value));
    of_queue_times(text, &meta.queue_times.unwrap_or_default());
}

/// One cycle does the work of Slurm's main scheduler and of its backfill, so both have the same numbers.
fn of_cycles(text: &mut Text, it: &Counters, queued: u64) {
    let mean = |total: u64| total.checked_div(it.plans).unwrap_or(0);
    let both = [
        ("schedule_cycle_cnt", "bf_cycle_cnt", "Cycles that made a plan.", it.plans),
        ("schedule_cycle_last", "bf_cycle_last", "Time of the last cycle.", it.plan_us_last),
        ("schedule_cycle_max", "bf_cycle_max", "Time of the longest cycle.", it.plan_us_max),
        ("schedule_cycle_tot", "bf_cycle_tot", "Time of all cycles.", it.plan_us_total),
        ("sched_mean_cycle", "bf_mean_cycle", "Mean time of a cycle.", mean(it.plan_us_total)),
        ("schedule_cycle_depth", "bf_depth_tot", "Jobs that all cycles considered.", it.plan_depth_total),
        ("sched_mean_depth_cycle", "bf_depth_mean", "Mean of the jobs of a cycle.", mean(it.plan_depth_total)),
        ("schedule_queue_len", "bf_queue_len", "Records that wait for resources.", queued),
    ];
    for (main, backfill, help, value) in both {
        [main, backfill].into_iter().for_each(|name| text.gauge(&format!("slurm_{name}"), help, value));
    }
    text.gauge("slurm_bf_last_depth", "Jobs that the last cycle considered.", it.plan_depth_last);
}

fn of_queue_times(text: &mut Text, times: &QueueTimes) {
    const NAME: &str = "muster_job_wait_seconds";
    text.family(NAME, "histogram", "Time for which jobs have waited, from being eligible to their start.");
    let limits = QUEUE_TIME_LIMITS_S.iter().map(|limit_s| format!("{limit_s}.0")).chain(["+Inf".to_owned()]);
    for (at, limit) in limits.enumerate() {
        text.sample(&format!("{NAME}_bucket"), &[("le", &limit)], times.jobs.iter().take(at + 1).sum::<u64>());
    }
    text.sample(&format!("{NAME}_sum"), &[], times.total_ms as f64 / 1e3);
    text.sample(&format!("{NAME}_count"), &[], times.jobs.iter().sum::<u64>());
}
