//! `SLURM_RESUME_FILE`: tells `ResumeProgram` which jobs wait for its nodes, as in Slurm's "Power Saving Guide".

use std::collections::{BTreeMap, BTreeSet};
use std::io::{self, Write};

use muster_dialect::hostlist;
use muster_model::cluster::{Cluster, Job};
use serde_json::{Value, json};
use tempfile::TempPath;

use super::term::Term;
use crate::services::scratch::Scratch;

/// Writes the file for this host list. Only SlurmUser can read it, and it is removed when the path is dropped.
pub(super) async fn write(term: &Term, nodes: &str) -> Option<Scratch<TempPath>> {
    let text = term.member.local.read(|cluster| content(cluster, nodes)).to_string();
    // May wait: `Scratch` runs it in its lane.
    let write = move || -> io::Result<TempPath> {
        let mut file = tempfile::Builder::new().prefix("muster-resume-").tempfile()?;
        file.write_all(text.as_bytes())?;
        Ok(file.into_temp_path())
    };
    let written = Scratch::make(&*term.controller.settings.programs, write).await;
    written.inspect_err(|why| tracing::warn!(%why, "ResumeProgram runs without SLURM_RESUME_FILE")).ok()
}

/// `all_nodes` and `nodes` are the names of Slurm 22.05.
fn content(cluster: &Cluster, list: &str) -> Value {
    let names = hostlist::parse(list).unwrap_or_default();
    let mut resumed: BTreeMap<u64, Vec<&str>> = BTreeMap::new();
    for node in names.iter().filter_map(|name| cluster.nodes.by_name(name)) {
        node.allocations.keys().for_each(|sluid| resumed.entry(*sluid).or_default().push(node.name()));
    }
    let jobs = resumed.iter().filter_map(|(sluid, names)| entry(cluster, cluster.jobs.get(*sluid)?, names));
    json!({ "all_nodes": list, "all_nodes_resume": list, "jobs": jobs.collect::<Vec<_>>() })
}

fn entry(cluster: &Cluster, job: &Job, resumed: &[&str]) -> Option<Value> {
    let allocation = job.live_attempt()?.allocation.as_ref()?;
    let indexes: BTreeSet<u32> = allocation.nodes.iter().map(|share| share.node).collect();
    let all: Vec<&str> = indexes.iter().filter_map(|index| cluster.nodes.get(*index)).map(|node| node.name()).collect();
    let text = |text: &str| if text.is_empty() { Value::Null } else { text.into() };
    let oversubscribe = match (allocation.whole_nodes, allocation.user_nodes) {
        (true, _) => "NO",
        (false, true) => "USER",
        (false, false) => "OK",
    };
    Some(json!({
        "extra": text(&job.spec().extra),
        "features": text(&job.request().features),
        "job_id": job.row.job_id,
        "nodes": hostlist::fold(resumed),
        "nodes_alloc": hostlist::fold(&all),
        "nodes_resume": hostlist::fold(resumed),
        "oversubscribe": oversubscribe,
        "partition": allocation.partition,
        "reservation": text(&allocation.reservation),
    }))
}
