//! A job of a trace as its user submitted it, as far as the trace tells.

use std::collections::BTreeMap;

use muster_model::inventory::Inventory;
use muster_proto::durable::{Identity, JobSpec, Policy, Request, Timing};

use crate::accounts::owner;
use crate::trace::TraceJob;

/// The uid of the first user.
const FIRST_UID: u32 = 100_000;

/// The uids of the users so far, by name.
#[derive(Default)]
pub(crate) struct Submitters(BTreeMap<String, u32>);

impl Submitters {
    pub(crate) fn spec(&mut self, job: &TraceJob, inventory: &Inventory) -> JobSpec {
        let (account, user_name) = owner(job);
        let next = FIRST_UID + self.0.len() as u32;
        let uid = *self.0.entry(user_name.clone()).or_insert(next);
        let partitions = partitions(job, inventory);
        // The job ran there, so its user is in the right groups.
        let groups = partitions.iter().filter_map(|name| inventory.partitions.get(*name)?.rules.allow_groups.clone());
        JobSpec {
            request: request(job),
            identity: Identity { uid, user_name, group_names: groups.flatten().collect(), ..Identity::default() },
            policy: Policy { account, qos: job.qos.clone(), partitions: partitions.join(","), ..Policy::default() },
            timing: Timing { time_limit_s: Some(job.limit_s.unwrap_or(job.run_s)), ..Timing::default() },
            ..JobSpec::default()
        }
    }
}

/// Those of the job that the site has, else the default partition, else the first one.
fn partitions<'a>(job: &'a TraceJob, inventory: &'a Inventory) -> Vec<&'a str> {
    let mut names: Vec<&str> = job.partition.split(',').filter(|it| inventory.partitions.contains_key(*it)).collect();
    if names.is_empty() {
        let mut all = inventory.partitions.values().map(|partition| &partition.rules);
        let default = all.clone().find(|rules| rules.default).or_else(|| all.next());
        names.extend(default.map(|rules| rules.name.as_str()));
    }
    names
}

fn request(job: &TraceJob) -> Request {
    let mem = |parts: u32| (job.mem_mib != 0).then(|| job.mem_mib.div_ceil(u64::from(parts)));
    Request {
        min_nodes: job.nodes,
        max_nodes: job.nodes,
        ntasks: job.cpus,
        ntasks_set: true,
        cpus_per_task: 1,
        mem_per_node_mib: mem(job.nodes.max(1)).filter(|_| job.nodes != 0),
        mem_per_cpu_mib: mem(job.cpus).filter(|_| job.nodes == 0),
        tres_per_job: if job.gpus == 0 { String::new() } else { format!("gres:gpu:{}", job.gpus) },
        ..Request::default()
    }
}
