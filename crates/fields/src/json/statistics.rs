//! The document of `sdiag`. Muster's one scheduling cycle also backfills, so it is shown under both names.

use muster_proto::wire::{RpcStat, StatsText};
use serde_json::{Value as Json, json};

use super::shape::optional;
use super::writer::Writer;
use crate::records::Cycles;

/// Slurm's reasons to end a cycle early, for its main scheduler and for backfill. Muster has none of them.
const EXITS: [&[&str]; 2] = [
    &["default_queue_depth", "max_job_start", "max_rpc_cnt", "max_sched_time", "licenses"],
    &["bf_max_job_start", "bf_max_job_test", "bf_max_time", "bf_node_space_size", "state_changed"],
];
/// Counters of parts that Muster does not have.
const ABSENT: [&str; 6] = [
    "agent_thread_count",
    "dbd_agent_queue_size",
    "bf_backfilled_het_jobs",
    "bf_table_size",
    "bf_table_size_sum",
    "bf_table_size_mean",
];

pub fn statistics(out: &mut Writer<'_>, stats: &StatsText) {
    let (counters, cycles) = (stats.counters.unwrap_or_default(), Cycles::of(stats));
    let numbers = [
        (&["server_thread_count"][..], stats.calls_under_way.into()),
        (&["agent_queue_size"], stats.orders_waiting.into()),
        (&["agent_count"], stats.connections.into()),
        (&["gettimeofday_latency"], stats.clock_calls_us),
        (&["jobs_submitted"], counters.submitted),
        (&["jobs_started"], counters.started),
        (&["jobs_completed"], counters.completed),
        (&["jobs_canceled"], counters.cancelled),
        (&["jobs_failed"], counters.failed),
        (&["jobs_pending"], stats.pending.into()),
        (&["jobs_running"], stats.running.into()),
        (&["bf_backfilled_jobs", "bf_last_backfilled_jobs"], counters.backfilled),
        (&["schedule_cycle_total", "bf_cycle_counter"], counters.plans),
        (&["schedule_cycle_per_minute"], cycles.per_minute),
        (&["schedule_cycle_last", "bf_cycle_last"], counters.plan_us_last),
        (&["schedule_cycle_max", "bf_cycle_max"], counters.plan_us_max),
        (&["schedule_cycle_sum", "bf_cycle_sum"], counters.plan_us_total),
        (&["schedule_cycle_mean", "bf_cycle_mean"], cycles.mean_us),
        (&["schedule_queue_length", "bf_queue_len", "bf_last_depth", "bf_last_depth_try"], counters.plan_depth_last),
        (&["schedule_cycle_depth", "bf_queue_len_sum", "bf_depth_sum", "bf_depth_try_sum"], counters.plan_depth_total),
        (&["schedule_cycle_mean_depth", "bf_queue_len_mean", "bf_depth_mean", "bf_depth_mean_try"], cycles.mean_depth),
        (&ABSENT, 0),
    ];
    let [schedule_exit, bf_exit] = EXITS
        .map(|names| names.iter().map(|name| (*name, 0)).chain([("end_job_queue", counters.plans)]).collect::<Json>());
    let mut all = json!({
        "req_time": optional(Some(stats.now_ms / 1_000)),
        "req_time_start": optional(Some(stats.since_ms / 1_000)),
        "job_states_ts": optional(Some(stats.now_ms / 1_000)),
        "bf_when_last_cycle": optional(Some(stats.last_cycle_ms / 1_000)),
        "bf_active": false,
        "schedule_exit": schedule_exit,
        "bf_exit": bf_exit,
        "rpcs_by_message_type": stats.rpcs.iter().map(of_kind).collect::<Json>(),
        "rpcs_by_user": stats.users.iter().map(|it| requests(it, "user_id", "user")).collect::<Json>(),
        "pending_rpcs": [],
        "pending_rpcs_by_hostlist": [],
    });
    for (names, number) in numbers {
        names.iter().for_each(|name| all[name] = number.into());
    }
    if out.version.0 <= 44 {
        all["parts_packed"] = 0.into();
    }
    out.key("statistics").tree(&all);
}

/// Muster has no queue for each kind of request.
fn of_kind(stat: &RpcStat) -> Json {
    let mut all = requests(stat, "type_id", "message_type");
    ["queued", "dropped", "cycle_last", "cycle_max"].into_iter().for_each(|name| all[name] = 0.into());
    all
}

fn requests(stat: &RpcStat, id: &str, name: &str) -> Json {
    let mean = optional(stat.total_us.checked_div(stat.count));
    json!({ id: stat.number, name: stat.name, "count": stat.count, "total_time": stat.total_us, "average_time": mean })
}
