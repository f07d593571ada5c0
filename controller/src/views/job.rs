//! One job with all its fields, as `scontrol show job` needs it.

use muster_fields::records;
use muster_model::cluster::Job;
use muster_model::inventory::{MemorySetting, Select, Unit};
use muster_model::policy::topology::exclusive_topology;
use muster_model::policy::{has_user_nodes, takes_user_nodes, takes_whole_nodes};
use muster_model::resources::Tres;
use muster_proto::durable::{Attempt, JobKind, JobRow, JobSpec, Request};
use muster_proto::wire::{JobInfo, RequestedTres};

use super::allocation::{self, Nodes};
use super::context::DisplayContext;
use super::dependency;
use super::derived_fields::{default_memory, derived, narrow, requested_tres, shown_tres};
use super::withheld::{buffer, job_spec};
use crate::context::ReplicaContext;

/// For a script of the site.
pub(crate) fn record(member: &ReplicaContext, job: &Job, cluster_name: &str) -> records::Job {
    let context = DisplayContext::of(member);
    records::Job::new(info(&context, job), context.now_ms, &cluster_name.into())
}

pub(super) fn info(context: &DisplayContext, job: &Job) -> JobInfo {
    let (attempt, tres) = (job.shown_attempt(), shown_tres(context, job));
    let (request, (whole_nodes, user_nodes)) = (job.request(), exclusive(context, job));
    let last_partition = context.inventory.partitions.get(&job.row.last_partition);
    JobInfo {
        row: Some(JobRow { spec: Some(Box::new(spec(context, job))), ..row(context, job) }),
        tres: tres.list(&context.inventory.tracked_tres).to_string(),
        batch_host: batch_host(&context.nodes, job, attempt),
        details: allocation::details(&context.nodes, job),
        requested: Some(requested(context, &requested_tres(context, job))),
        billing: tres.billing,
        qos_id: context.accounting.qos.get(&job.spec().policy.qos).map_or(0, |qos| qos.row.qos),
        whole_nodes,
        user_nodes,
        whole_leaves: has_whole_leaves(context, job),
        names_memory: request.mem_per_node_mib.is_some() || request.mem_per_cpu_mib.is_some(),
        select_type: attempt.map_or_else(String::new, |_| select_type(context.inventory.select_in(last_partition))),
        dependency: dependency::text(job),
        cron_schedule: context.cron_schedule(job),
        mail_domain: context.mail_domain.clone(),
        preempt_eligible_ms: context.preempt_eligible_ms(job),
        ..derived(context, job, &tres)
    }
}

fn requested(context: &DisplayContext, tres: &Tres) -> RequestedTres {
    RequestedTres {
        nodes: narrow(tres.nodes),
        cpus: narrow(tres.cpus),
        mem_mib: tres.mem_mib,
        tres: tres.list(&context.inventory.tracked_tres).to_string(),
    }
}

/// Whether it has its nodes alone, and whether it shares them only with its user's jobs.
fn exclusive(context: &DisplayContext, job: &Job) -> (bool, bool) {
    let request = job.request();
    match (job.shown_attempt().and_then(|attempt| attempt.allocation.as_ref()), context.first_partition(job)) {
        (Some(allocation), _) => (allocation.whole_nodes, has_user_nodes(request, allocation)),
        (None, Some(it)) => {
            (takes_whole_nodes(request, &it.rules, context.inventory.select), takes_user_nodes(request, &it.rules))
        }
        (None, None) => (false, false),
    }
}

fn has_whole_leaves(context: &DisplayContext, job: &Job) -> bool {
    match job.shown_attempt().and_then(|attempt| attempt.allocation.as_ref()) {
        Some(allocation) => allocation.exclusive_topology.is_some(),
        None => context.first_partition(job).is_some_and(|it| exclusive_topology(job.request(), it).is_some()),
    }
}

fn select_type(select: Select) -> String {
    let unit = match select.unit {
        Unit::Cpu => "CR_CPU",
        Unit::Core => "CR_CORE",
        Unit::Socket => "CR_SOCKET",
        Unit::Node => "CR_LINEAR",
    };
    [unit, if select.memory { "_MEMORY" } else { "" }].concat()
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
    // Only a listing with `in_detail` has the profile, which may be larger than the rest of the row.
    row.attempts.iter_mut().for_each(|attempt| attempt.profile = None);
    row
}

/// Default memory is shown as if the user had requested it.
pub(super) fn spec(context: &DisplayContext, job: &Job) -> JobSpec {
    let mut spec = job_spec(job);
    show_default_memory(&mut spec.request, default_memory(context, job));
    spec
}

fn show_default_memory(request: &mut Request, default: MemorySetting) {
    if request.mem_per_node_mib.is_some() || request.mem_per_cpu_mib.is_some() || request.mem_per_gres_mib != 0 {
        return;
    }
    match (default.per_node_mib, default.per_cpu_mib) {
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
        let shown = |mut request: Request, (per_node_mib, per_cpu_mib)| {
            show_default_memory(&mut request, MemorySetting { per_node_mib, per_cpu_mib });
            (request.mem_per_node_mib, request.mem_per_cpu_mib)
        };
        assert_eq!(shown(Request::default(), (0, 100)), (None, Some(100)));
        assert_eq!(shown(Request::default(), (500, 0)), (Some(500), None));
        assert_eq!(shown(Request::default(), (0, 0)), (None, None));
        assert_eq!(shown(Request { mem_per_node_mib: Some(7), ..Request::default() }, (0, 100)), (Some(7), None));
    }
}
