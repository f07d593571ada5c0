//! `scontrol completing`: jobs that have ended, with the nodes that have not released them yet.

use std::collections::BTreeMap;

use muster_dialect::{hostlist, time};
use muster_fields::records::Job;
use muster_proto::durable::NodePhase;
use muster_proto::wire::ListJobs;

use super::Control;
use crate::connect::{Reach, Refusal, block_on, local};

pub(super) fn run(control: &Control) -> u8 {
    match control.reach().map(|reach| block_on(lines(&reach))) {
        Ok(Ok(text)) => control.print(&text),
        Ok(Err(refusal)) => control.fail(&format!("slurm_load_jobs error: {}", refusal.text)),
        Err(code) => code,
    }
}

async fn lines(reach: &Reach) -> Result<String, Refusal> {
    let mut list =
        reach.client.jobs(ListJobs { only_placed: true, only_unfinished: true, ..ListJobs::default() }).await?;
    list.jobs.retain(|job| job.completing);
    let rows = reach.client.nodes().await?.nodes.into_iter().filter_map(|node| node.row);
    let names: BTreeMap<u32, String> = rows.map(|row| (row.node, row.name)).collect();
    Ok(Job::all(list.jobs, list.now_ms, &reach.cluster).iter().map(|job| line(job, &names, list.now_ms)).collect())
}

fn line(job: &Job, names: &BTreeMap<u32, String>, now_ms: u64) -> String {
    let nodes = |title: &str, is_meant: fn(NodePhase) -> bool| {
        let parts = job.row.attempts.last().into_iter().flat_map(|attempt| &attempt.nodes);
        let meant = parts.filter(|part| is_meant(part.phase())).filter_map(|part| names.get(&part.node));
        let meant: Vec<&str> = meant.map(String::as_str).collect();
        if meant.is_empty() { String::new() } else { format!("Nodes({title})={} ", hostlist::fold_sorted(&meant)) }
    };
    format!(
        "JobId={} EndTime={} CompletingTime={} {}{}\n",
        job.row.job_id,
        local(job.end_ms()),
        time::long(now_ms.saturating_sub(job.end_ms()) / 1_000),
        nodes("COMPLETING", |phase| !matches!(phase, NodePhase::Released | NodePhase::ProvenDead | NodePhase::Lost)),
        nodes("DOWN", |phase| phase == NodePhase::Lost),
    )
}
