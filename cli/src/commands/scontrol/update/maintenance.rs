//! Names the running jobs that reach into a maintenance. They go to stderr, because tools parse the line on stdout.

use std::collections::BTreeMap;

use muster_dialect::hostlist;
use muster_dialect::printable::printable;
use muster_fields::own::{Holder, holders};
use muster_fields::records::Job;
use muster_proto::durable::ReservationFlag;
use muster_proto::wire::ListJobs;

use crate::connect::{Reach, Refusal, Reporter, local};

/// Jobs that are named. The others are counted.
const NAMED_MAX: usize = 20;

pub(super) async fn warn_of_jobs(reach: &Reach, name: &str, reporter: Reporter) {
    let jobs = match jobs_reaching_into(reach, name).await {
        Ok(jobs) => jobs,
        Err(refusal) => return reporter.info(&format!("warning: the running jobs were not checked: {}", refusal.text)),
    };
    for job in jobs.iter().take(NAMED_MAX) {
        let end = job.end_ms.map_or_else(|| "has no known end".to_owned(), |ms| format!("may run until {}", local(ms)));
        let user = printable(&job.user);
        reporter.info(&format!(
            "warning: job {} of {user} on {} reaches into the maintenance: it {end}",
            job.id, job.nodes
        ));
    }
    if jobs.len() > NAMED_MAX {
        reporter.info(&format!("warning: {} jobs reach into the maintenance in all", jobs.len()));
    }
}

/// Empty unless the reservation has the flag MAINT. The job that ends last comes first.
async fn jobs_reaching_into(reach: &Reach, name: &str) -> Result<Vec<Holder>, Refusal> {
    let all = reach.client.reservations().await?.reservations;
    let found = all.into_iter().filter_map(|info| Some((info.row?, info.nodes))).find(|(row, _)| row.name == name);
    let Some((row, nodes)) = found else { return Ok(Vec::new()) };
    if !row.flags().any(|flag| flag == ReservationFlag::Maint) {
        return Ok(Vec::new());
    }
    let mut reserved = hostlist::parse(&nodes).unwrap_or_default();
    reserved.sort_unstable();
    let nodes = reach.client.nodes().await?.nodes.into_iter().filter_map(|node| node.row);
    let by_index: BTreeMap<u32, String> =
        nodes.filter(|node| reserved.binary_search(&node.name).is_ok()).map(|node| (node.node, node.name)).collect();
    let list = reach.client.jobs(ListJobs { only_unfinished: true, ..ListJobs::default() }).await?;
    let others = Job::all(list.jobs, list.now_ms, &reach.cluster).into_iter().filter(|job| job.reservations() != name);
    let mut jobs = holders(others, &by_index);
    // Commands print the end of a job in whole seconds.
    jobs.retain(|job| job.end_ms.is_none_or(|end_ms| end_ms / 1_000 > row.start_ms / 1_000));
    jobs.reverse();
    Ok(jobs)
}
