//! `job_rec`: a job that exists.

use std::sync::LazyLock;

use muster_dialect::conf::Config;
use muster_dialect::tres::TresList;
use muster_proto::durable::Request;

use super::description_fields::{arguments, list, path, spank_variables};
use super::value::ScriptValue::{self, Float, Integer};
use super::value::{MEM_PER_CPU, NICE_OFFSET, NO_VAL, NO_VAL64};
use crate::accounts::site::tres_ids;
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

type Take = fn(&Job) -> ScriptValue;

const OTHERS: &[(&str, Take)] = &[
    ("argv", |j| ScriptValue::list(1, arguments(&j.spec).map(|word| word.as_str().into()))),
    ("array_job_id", |j| j.row.array_job_id.into()),
    ("array_task_cnt", |j| {
        j.row
            .pending_tasks
            .iter()
            .map(|it| (it.last - it.first) / it.step.max(1) + 1)
            .reduce(u32::saturating_add)
            .into()
    }),
    ("array_task_id", |j| j.row.array_task.map_or(Integer(NO_VAL), Into::into)),
    ("best_switch", |_| Integer(1)),
    ("derived_ec", |j| j.row.derived_exit.into()),
    ("direct_set_prio", |j| u32::from(j.row.priority_fixed).into()),
    ("exit_code", |j| j.row.exit_status.into()),
    ("extra", |j| ScriptValue::text(&j.spec.extra)),
    ("gres_req", requested_tres),
    ("job_state", |j| j.status().code().into()),
    ("max_cpus", |_| Integer(NO_VAL)),
    ("max_nodes", |j| j.spec.request.max_nodes.into()),
    ("min_mem_per_cpu", |j| j.spec.request.mem_per_cpu_mib.into()),
    ("min_mem_per_node", |j| j.spec.request.mem_per_node_mib.into()),
    ("min_nodes", |j| j.spec.request.min_nodes.into()),
    ("nice", |j| Integer(NICE_OFFSET + i64::from(j.spec.policy.nice))),
    ("pn_min_memory", |j| memory(&j.spec.request)),
    ("resizing", |_| Integer(0)),
    ("script", |j| ScriptValue::text(&j.stored_script)),
    ("site_factor", |j| Integer(j.spec.policy.site_factor.into())),
    ("spank_job_env", |j| list(spank_variables(&j.spec))),
    ("spank_job_env_size", |j| (spank_variables(&j.spec).len() as u64).into()),
    ("std_err", |j| path(&j.spec, &j.spec.exec.std_err)),
    ("time_limit", |j| ScriptValue::minutes(j.info.effective_time_limit_s)),
    ("time_min", |j| ScriptValue::minutes(j.spec.timing.time_min_s)),
    ("total_cpus", |j| if j.is_placed() { j.info.num_cpus } else { 0 }.into()),
    ("total_nodes", |j| if j.is_placed() { j.info.num_nodes } else { 0 }.into()),
    ("tres_fmt_alloc_str", |j| j.is_placed().then_some(j.info.tres.as_str()).into()),
    ("tres_fmt_req_str", requested_tres),
    ("wait4switch", |j| j.spec.request.options().switch_wait_s.into()),
    ("wait4switch_start", |_| Integer(0)),
];

/// Fields such as `1=2,2=100`, each with the field that has the same amounts by their names.
const TRES_BY_IDS: [(&str, &str); 2] = [("tres_req_str", "tres_fmt_req_str"), ("tres_alloc_str", "tres_fmt_alloc_str")];

/// It has `script` only if the job has its `stored_script`.
pub fn job_record(job: &Job) -> ScriptValue {
    ScriptValue::record(names().map(|name| (name, job_field(job, name).unwrap_or_default())))
}

/// The record of a submit filter, which also has the resources by their ids in the site's `config`.
pub fn filter_record(job: &Job, config: &Config) -> ScriptValue {
    let names = names().chain(TRES_BY_IDS.map(|(name, _)| name));
    ScriptValue::record(names.map(|name| (name, filter_field(job, name, config).unwrap_or_default())))
}

/// `None`: there is no such field.
pub fn filter_field(job: &Job, name: &str, config: &Config) -> Option<ScriptValue> {
    let Some((_, by_names)) = TRES_BY_IDS.iter().find(|(known, _)| *known == name) else {
        return job_field(job, name);
    };
    let text = job_field(job, by_names)?.as_text().unwrap_or_default();
    let amounts = TresList::parse(&text).unwrap_or_default().0;
    let items = tres_ids(config).filter_map(|(tres, id)| Some(format!("{id}={}", amounts.get(tres)?)));
    Some(ScriptValue::text(&Vec::from_iter(items).join(",")))
}

fn names() -> impl Iterator<Item = &'static str> {
    COLUMNS.iter().map(|(name, ..)| *name).chain(OTHERS.iter().map(|(name, _)| *name))
}

/// `None`: there is no such field.
fn job_field(job: &Job, name: &str) -> Option<ScriptValue> {
    let Some((_, column, absent)) = COLUMNS.iter().find(|(known, ..)| *known == name) else {
        return OTHERS.iter().find(|(known, _)| *known == name).map(|(_, take)| take(job));
    };
    Some(ScriptValue::of_column(&job.value(column.take)).or(absent))
}

fn requested_tres(job: &Job) -> ScriptValue {
    job.info.requested.as_ref().map(|it| it.tres.as_str()).into()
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
    fn arguments_count_from_1_and_begin_with_the_script() {
        let mut job = Job::default();
        job.spec.set_kind(muster_proto::durable::JobKind::Batch);
        (job.spec.command, job.spec.exec.args) = ("/s".to_owned(), vec!["a".to_owned()]);
        assert_eq!(job_field(&job, "argv"), Some(ScriptValue::list(1, ["/s".into(), "a".into()])));
    }

    #[test]
    fn a_text_without_a_value_is_missing_and_a_number_is_zero() {
        let mut job = Job::default();
        (job.row.submit_ms, job.info.effective_time_limit_s, job.spec.name) = (7_900, 61, "x".to_owned());
        let record = serde_json::Value::from(&job_record(&job));
        let some = ["submit_time", "time_limit", "name", "start_time", "comment"].map(|name| record[name].to_string());
        assert_eq!(some, ["7", "2", "\"x\"", "0", "null"]);
    }
}
