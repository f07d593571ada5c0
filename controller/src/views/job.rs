//! One job with all its fields, as `scontrol show job` needs it.

use muster_dialect::tres::{TresList, TresName};
use muster_fields::records;
use muster_model::cluster::Job;
use muster_model::resources::Tres;
use muster_proto::durable::{Attempt, JobKind, JobRow, JobSpec, Request, RequestValues, RunValues, SelectUnit};
use muster_proto::wire::{JobInfo, RequestedTres};

use super::allocation::{self, Nodes};
use super::context::DisplayContext;
use super::derived_fields::{derived, narrow};
use super::withheld::{buffer, job_spec};
use super::{dependency, run_values};
use crate::context::ReplicaContext;

/// For a script of the site.
pub(crate) fn record(member: &ReplicaContext, job: &Job, cluster_name: &str) -> records::Job {
    let context = DisplayContext::of(member);
    records::Job::new(info(&context, job), context.now_ms, &cluster_name.into())
}

pub(super) fn info(context: &DisplayContext, job: &Job) -> JobInfo {
    let (attempt, request) = (job.shown_attempt(), job.request());
    let (values, allocated) = (run_values::request(context, job), job.allocated_tres());
    let billing = allocated.as_ref().map_or(values.billing, |tres| tres.billing);
    let (requested, tres) = resources(context, job, &values, allocated.as_ref());
    JobInfo {
        row: Some(JobRow { spec: Some(Box::new(spec_with(job, &values))), ..row(context, job) }),
        tres,
        batch_host: batch_host(&context.nodes, job, attempt),
        details: allocation::details(context, job),
        requested: Some(requested),
        billing,
        qos_id: job.qos_id(&context.accounting),
        whole_nodes: values.whole_nodes,
        user_nodes: values.user_nodes,
        whole_leaves: values.whole_leaves,
        names_memory: request.mem_per_node_mib.is_some() || request.mem_per_cpu_mib.is_some(),
        select_type: attempt.map_or_else(String::new, |_| select_type(&values)),
        dependency: dependency::text(job),
        cron_schedule: context.cron_schedule(job),
        mail_domain: run_values::mail_domain(context, job).to_owned(),
        preempt_eligible_ms: context.preempt_eligible_ms(job),
        ..derived(context, job, &values, allocated.as_ref())
    }
}

/// What the job has requested, and the list of what it has. An imported job gets both from [`super::imported`].
fn resources(
    context: &DisplayContext,
    job: &Job,
    values: &RequestValues,
    allocated: Option<&Tres>,
) -> (RequestedTres, String) {
    if job.row.imported.is_some() {
        return Default::default();
    }
    let requested = requested(values);
    let tres = match allocated {
        Some(tres) => tres.list(&run_values::tracked(context, job)).to_string(),
        None => requested.tres.clone(),
    };
    (requested, tres)
}

fn requested(values: &RequestValues) -> RequestedTres {
    let RequestValues { cpus, mem_mib, nodes, billing, .. } = *values;
    let built_in =
        [(TresName::Cpu, cpus), (TresName::Mem, mem_mib), (TresName::Node, nodes), (TresName::Billing, billing)];
    let others = values.gres_and_licenses.iter().filter_map(|(name, amount)| Some((TresName::parse(name)?, *amount)));
    let list = TresList(built_in.into_iter().chain(others).filter(|(_, amount)| *amount != 0).collect());
    RequestedTres { nodes: narrow(nodes), cpus: narrow(cpus), mem_mib, tres: list.to_string() }
}

fn select_type(values: &RequestValues) -> String {
    let unit = match values.select_unit() {
        SelectUnit::Cpu => "CR_CPU",
        SelectUnit::Core => "CR_CORE",
        SelectUnit::Socket => "CR_SOCKET",
        SelectUnit::Node => "CR_LINEAR",
    };
    [unit, if values.selects_memory { "_MEMORY" } else { "" }].concat()
}

/// The record without its spec.
pub(super) fn row(context: &DisplayContext, job: &Job) -> JobRow {
    let (reason, reason_detail) = context.reason(job);
    let (priority, accrue_ms) = (context.priority(job), context.accrue_ms(job));
    let mut row = JobRow {
        priority,
        accrue_ms,
        reason,
        reason_detail,
        buffer: buffer(job),
        purged_tasks: None,
        ..job.row.clone()
    };
    row.attempts.drain(..row.attempts.len().saturating_sub(1));
    // These may be larger than the rest of the row. Only the history has the pauses, and with `in_detail` the profile.
    for attempt in &mut row.attempts {
        attempt.profile = None;
        attempt.pauses.clear();
    }
    // JSON takes the ids of resources from `tracked`. The other values are in the fields beside the row.
    if let Some(values) = &mut row.run_values {
        **values = RunValues { tracked: std::mem::take(&mut values.tracked), ..RunValues::default() };
    }
    row
}

/// Default memory is shown as if the user had requested it.
pub(super) fn spec(context: &DisplayContext, job: &Job) -> JobSpec {
    spec_with(job, &run_values::request(context, job))
}

fn spec_with(job: &Job, values: &RequestValues) -> JobSpec {
    let mut spec = job_spec(job);
    show_default_memory(&mut spec.request, values);
    spec
}

fn show_default_memory(request: &mut Request, values: &RequestValues) {
    if request.mem_per_node_mib.is_some() || request.mem_per_cpu_mib.is_some() || request.mem_per_gres_mib != 0 {
        return;
    }
    match (values.default_mem_per_node_mib, values.default_mem_per_cpu_mib) {
        (0, 0) => {}
        (0, mib) => request.mem_per_cpu_mib = Some(mib),
        (mib, _) => request.mem_per_node_mib = Some(mib),
    }
}

fn batch_host(nodes: &Nodes, job: &Job, attempt: Option<&Attempt>) -> String {
    let node = attempt
        .filter(|_| job.kind() == JobKind::Batch || job.is_external())
        .and_then(|it| it.batch_node.or(allocation::allocations(it).next().map(|share| share.node)));
    node.map(|node| allocation::name(nodes, job, node).to_owned()).unwrap_or_default()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn default_memory_is_shown_if_none_was_requested() {
        let shown = |mut request: Request, (default_mem_per_node_mib, default_mem_per_cpu_mib)| {
            let values = RequestValues { default_mem_per_node_mib, default_mem_per_cpu_mib, ..Default::default() };
            show_default_memory(&mut request, &values);
            (request.mem_per_node_mib, request.mem_per_cpu_mib)
        };
        assert_eq!(shown(Request::default(), (0, 100)), (None, Some(100)));
        assert_eq!(shown(Request::default(), (500, 0)), (Some(500), None));
        assert_eq!(shown(Request::default(), (0, 0)), (None, None));
        assert_eq!(shown(Request { mem_per_node_mib: Some(7), ..Request::default() }, (0, 100)), (Some(7), None));
    }
}
