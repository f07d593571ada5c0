//! Sends one request, and prints its listing.

use std::collections::{BTreeMap, BTreeSet};

use muster_dialect::errno;
use muster_dialect::jobid::JobSpec;
use muster_fields::json;
use muster_fields::records::{Job, Step};
use muster_fields::request::target;
use muster_fields::text::{Durations, Listing};
use muster_proto::wire::{ListJobs, ListPriorities, ListSteps};

use super::lines::Lines;
use super::query::{ListQuery, Records};
use crate::connect::{Reach, Refusal, Reporter, listing_to_stdout};
use crate::listing::Options;

pub(super) async fn once(reach: &Reach, query: &ListQuery, options: Options<'_>, reporter: Reporter) -> u8 {
    if let Some(name) = unknown_node(reach, &query.filter.nodes).await {
        reporter.error(&format!("Invalid node name {name}"));
        return 1;
    }
    let listed = match &query.records {
        Records::Jobs(listing) => jobs(reach, query, options, listing).await,
        Records::Steps(ids, listing) => steps(reach, query, options, ids, listing).await,
    };
    match listed {
        Ok(code) => code,
        Err(refusal) => {
            refusal.before.iter().for_each(|line| reporter.error(line));
            reporter.bare(&format!("slurm_load_jobs error: {}", refusal.text));
            1
        }
    }
}

/// The first name of `-w` that no node has.
async fn unknown_node<'a>(reach: &Reach, names: &'a BTreeSet<String>) -> Option<&'a String> {
    if names.is_empty() {
        return None;
    }
    let list = reach.client.named_nodes(names).await.ok()?;
    let known: BTreeSet<&String> = list.nodes.iter().filter_map(|node| Some(&node.row.as_ref()?.name)).collect();
    names.iter().find(|name| !known.contains(name))
}

async fn jobs(reach: &Reach, query: &ListQuery, options: Options<'_>, listing: &Listing<Job>) -> Result<u8, Refusal> {
    let question = ListJobs {
        targets: query.jobs.iter().map(target).collect(),
        users: query.users.clone(),
        one_row_a_task: query.one_row_a_task,
        brief: (query.notation.is_none() || query.is_only_state) && query.is_brief(),
        without_hidden: query.without_hidden,
        // A named job that has ended is not an unknown one.
        only_unfinished: query.jobs.is_empty() && !query.filter.takes_finished(),
        only_placed: query.jobs.is_empty() && !query.filter.nodes.is_empty(),
        ..ListJobs::default()
    };
    let packed = reach.client.packed_jobs(question, &reach.cluster).await?;
    // A single unknown id is an error. Among several ids, and with --only-job-state, it is ignored.
    if packed.is_empty() && query.jobs.len() == 1 && query.users.is_empty() && !query.is_only_state {
        return Err(Refusal::of_failure(errno::ESLURM_INVALID_JOB_ID.code, ""));
    }
    let priorities = if query.by_partition { priorities(reach, query).await? } else { BTreeMap::new() };
    let lines = Lines { packed, query, listing, priorities, expands_patterns: options.parsed.has("expand-patterns") };
    match query.notation {
        Some(notation) => lines.print_data(reach, notation),
        None => lines.print(&options.printer(lines.packed.now_ms, Durations::Short)),
    }
}

/// Empty if the cluster has no priorities by partition, as with `priority/basic`.
async fn priorities(reach: &Reach, query: &ListQuery) -> Result<BTreeMap<(u32, String), u32>, Refusal> {
    let list = reach.client.priorities(ListPriorities { jobs: Vec::new(), users: query.users.clone() }).await?;
    Ok(list.priorities.into_iter().map(|it| ((it.job_id, it.partition), it.priority)).collect())
}

async fn steps(
    reach: &Reach,
    query: &ListQuery,
    options: Options<'_>,
    ids: &[JobSpec],
    listing: &Listing<Step>,
) -> Result<u8, Refusal> {
    let targets = ids.iter().chain(&query.jobs).map(target).collect();
    let without_hidden = ids.is_empty() && query.without_hidden;
    let question = ListSteps { targets, users: query.users.clone(), without_hidden, ..ListSteps::default() };
    let list = reach.client.steps(question).await?;
    let is_meant = |step: &Step| ids.iter().any(|id| id.step.is_none_or(|id| id.0 == step.spec.step_id));
    let mut steps: Vec<Step> = list.steps.into_iter().map(|info| Step::new(info, &reach.cluster)).collect();
    steps.retain(|step| (ids.is_empty() || is_meant(step)) && query.filter.takes_step(step));
    steps.sort_by_key(Step::order);
    listing.sort(&mut steps);
    Ok(match query.notation {
        Some(notation) => notation.print(reach, |out| json::steps(out, &steps, list.now_ms)),
        None => u8::from(!listing_to_stdout([listing.print(&steps, &options.printer(list.now_ms, Durations::Short))])),
    })
}
