//! `job_rec`: a job that exists.

use std::sync::LazyLock;

use muster_dialect::conf::Config;
use muster_dialect::tres::TresList;
use muster_proto::durable::Request;

use super::description_fields::{arguments, list, path, spank_variables};
use super::value::ScriptValue::{self, Float, Integer};
use super::value::{MEM_PER_CPU, NICE_OFFSET, NO_VAL, NO_VAL64};
use crate::accounts::site::tres_ids;
use crate::field::{Field, Record};
use crate::records::{JOBS, Job};

/// The fields that are columns of squeue, each with its column.
static COLUMNS: LazyLock<Vec<(&str, &Field<Job>)>> = LazyLock::new(|| {
    let mut columns = Vec::new();
    for column in JOBS.fields {
        columns.extend(column.scripts.names.iter().map(|name| (*name, column)));
    }
    columns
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
    let Some((_, column)) = COLUMNS.iter().find(|(known, ..)| *known == name) else {
        return OTHERS.iter().find(|(known, _)| *known == name).map(|(_, take)| take(job));
    };
    let absent = if column.scripts.is_number { Integer(0) } else { ScriptValue::Nil };
    Some(ScriptValue::of_column(&job.value(column.take)).or(&absent))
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
