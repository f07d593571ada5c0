//! `job_rec`: a job that exists.

use std::sync::LazyLock;

use muster_proto::durable::Request;

use super::value::ScriptValue::{self, Float, Integer};
use super::value::{MEM_PER_CPU, NICE_OFFSET, NO_VAL, NO_VAL64};
use crate::field::{Field, Record, by_name};
use crate::records::{JOBS, Job};

/// Fields that are columns of squeue, as `field:column`. A text without a value is nil, and a number 0.
const TEXTS: &str = "account:Account admin_comment:admin_comment alloc_node:AllocNodes batch_host:BatchHost burst_buffer:BurstBuffer \
    comment:Comment container:Container cpus_per_tres:cpus-per-tres curr_dependency:Dependency features:Feature gres:tres-per-node \
    licenses:Licenses mcs_label:MCSLabel mem_per_tres:mem-per-tres name:Name nodes:NodeList orig_dependency:Dependency \
    original_sluid:SLUID partition:Partition qos:QOS resv_name:Reservation sluid:SLUID std_in:StdIn std_out:StdOut \
    tres_bind:tres-bind tres_freq:tres-freq tres_per_job:tres-per-job tres_per_node:tres-per-node tres_per_socket:tres-per-socket \
    tres_per_task:tres-per-task user_name:UserName wckey:WCKey work_dir:WorkDir";
const NUMBERS: &str = "delay_boot:DelayBoot end_time:EndTime group_id:GroupID het_job_id:HetJobID het_job_offset:HetJobOffset \
    job_id:JobID min_cpus:NumCPUs pack_job_id:HetJobID pack_job_offset:HetJobOffset pn_min_cpus:MinCpus priority:PriorityLong \
    reboot:Reboot req_switch:ReqSwitch restart_cnt:RestartCnt segment_size:SegmentSize start_time:StartTime submit_time:SubmitTime \
    user_id:UserID";

/// Each field with its column, and its value if the column has none.
static COLUMNS: LazyLock<Vec<(&str, &Field<Job>, ScriptValue)>> = LazyLock::new(|| {
    let rows = |list: &'static str, absent: ScriptValue| {
        let pairs = list.split_whitespace().filter_map(|pair| pair.split_once(':'));
        pairs
            .map(move |(name, column)| (name, by_name(JOBS.fields, column).expect("a test reads them"), absent.clone()))
    };
    rows(TEXTS, ScriptValue::Nil).chain(rows(NUMBERS, Integer(0))).collect()
});

/// It has `script` only if the job has its `stored_script`.
pub fn job_record(job: &Job) -> ScriptValue {
    let columns = COLUMNS.iter().map(|(name, column, absent)| match ScriptValue::of_column(&job.value(column.take)) {
        ScriptValue::Nil => (*name, absent.clone()),
        value => (*name, value),
    });
    ScriptValue::record(columns.chain(requested(job)).chain(progress(job)))
}

fn requested(job: &Job) -> Vec<(&'static str, ScriptValue)> {
    let (spec, request) = (&job.spec, &job.spec.request);
    let tres = job.info.requested.as_ref().map_or("", |it| &it.tres);
    vec![
        ("argv", ScriptValue::list(0, spec.exec.args.iter().map(|word| word.as_str().into()))),
        ("extra", ScriptValue::text(&spec.extra)),
        ("gres_req", ScriptValue::text(tres)),
        ("max_cpus", Integer(NO_VAL)),
        ("max_nodes", request.max_nodes.into()),
        ("min_mem_per_cpu", request.mem_per_cpu_mib.into()),
        ("min_mem_per_node", request.mem_per_node_mib.into()),
        ("min_nodes", request.min_nodes.into()),
        ("nice", Integer(NICE_OFFSET + i64::from(spec.policy.nice))),
        ("pn_min_memory", memory(request)),
        ("script", ScriptValue::text(&job.stored_script)),
        ("site_factor", Integer(spec.policy.site_factor.into())),
        ("std_err", ScriptValue::text(&spec.exec.std_err)),
        ("time_limit", ScriptValue::minutes(job.info.effective_time_limit_s)),
        ("time_min", ScriptValue::minutes(spec.timing.time_min_s)),
        ("tres_fmt_req_str", ScriptValue::text(tres)),
        ("wait4switch", request.options().switch_wait_s.into()),
    ]
}

fn progress(job: &Job) -> Vec<(&'static str, ScriptValue)> {
    let (row, placed) = (&job.row, u32::from(job.is_placed()));
    let tasks: u32 = row.pending_tasks.iter().map(|it| (it.last - it.first) / it.step.max(1) + 1).sum();
    vec![
        ("array_job_id", row.array_job_id.into()),
        ("array_task_cnt", Some(tasks).filter(|count| *count != 0).into()),
        ("array_task_id", row.array_task.map_or(Integer(NO_VAL), Into::into)),
        ("derived_ec", row.derived_exit.into()),
        ("direct_set_prio", u32::from(row.priority_fixed).into()),
        ("exit_code", row.exit_status.into()),
        ("job_state", job.status().code().into()),
        ("total_cpus", (placed * job.info.num_cpus).into()),
        ("total_nodes", (placed * job.info.num_nodes).into()),
        ("tres_fmt_alloc_str", job.is_placed().then_some(job.info.tres.as_str()).into()),
    ]
}

/// `pn_min_memory`
pub(super) fn memory(request: &Request) -> ScriptValue {
    let per_cpu = request.mem_per_cpu_mib.map(|mib| Float(MEM_PER_CPU + mib as f64));
    per_cpu.or(request.mem_per_node_mib.map(Into::into)).unwrap_or(Float(NO_VAL64))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_text_without_a_value_is_missing_and_a_number_is_zero() {
        let mut job = Job::default();
        (job.row.submit_ms, job.info.effective_time_limit_s, job.spec.name) = (7_900, 61, "x".to_owned());
        let record = serde_json::Value::from(&job_record(&job));
        let some = ["submit_time", "time_limit", "name", "start_time", "comment"].map(|name| record[name].to_string());
        assert_eq!(some, ["7", "2", "\"x\"", "0", "null"]);
    }
}
