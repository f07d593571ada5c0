//! Names the running jobs that reach into a maintenance. They go to stderr, because tools parse the line on stdout.

use std::collections::BTreeMap;

use muster_dialect::printable::printable;
use muster_fields::own::{Holder, Maintenances, holders};
use muster_fields::records::Job;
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
    let all = Maintenances::of(reach.client.reservations().await?);
    let Some(maintenance) = all.0.into_iter().find(|it| it.name == name) else { return Ok(Vec::new()) };
    let nodes = reach.client.nodes().await?.nodes.into_iter().filter_map(|node| node.row);
    let by_index: BTreeMap<u32, String> =
        nodes.filter(|node| maintenance.nodes.contains(&node.name)).map(|node| (node.node, node.name)).collect();
    let list = reach.client.jobs(ListJobs { only_placed: true, only_unfinished: true, ..ListJobs::default() }).await?;
    let all = Job::all(list.jobs, list.now_ms, &reach.cluster).into_iter();
    let mut jobs = holders(all.filter(|job| maintenance.is_met_by(job)), &by_index);
    jobs.reverse();
    Ok(jobs)
}
