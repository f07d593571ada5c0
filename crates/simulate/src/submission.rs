//! A job of a trace as its user submitted it, as far as the trace tells.

use std::collections::{BTreeMap, BTreeSet};

use muster_model::inventory::Inventory;
use muster_proto::durable::{Identity, JobSpec, Policy, Request, Timing};

use crate::accounts::owner;
use crate::setting::Setting;
use crate::trace::{Trace, TraceGres, TraceJob, TraceMemory};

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
        let time_limit_s = if job.has_partition_limit { None } else { Some(job.limit_s.unwrap_or(job.run_s)) };
        JobSpec {
            request: request(job, inventory),
            identity: Identity { uid, user_name, group_names: groups.flatten().collect(), ..Identity::default() },
            policy: Policy { account, qos: job.qos.clone(), partitions: partitions.join(","), ..Policy::default() },
            timing: Timing { time_limit_s, ..Timing::default() },
            ..JobSpec::default()
        }
    }
}

/// Warnings about the partitions, devices and licenses that jobs of the trace name, and that a setting lacks.
pub fn unmatched_names(trace: &Trace, settings: &[Setting]) -> Vec<String> {
    let mut lacking: BTreeMap<String, Vec<String>> = BTreeMap::new();
    for (setting, number) in settings.iter().zip(1..) {
        let inventory = setting.cluster.state().inventory();
        let names: BTreeSet<String> = trace.jobs.iter().flat_map(|job| unmatched(job, &inventory)).collect();
        for name in names {
            lacking.entry(name).or_default().push(format!("({number})"));
        }
    }
    lacking.into_iter().map(|(name, numbers)| format!("in {}, there is no {name}", numbers.join(" and "))).collect()
}

/// Each name that the site lacks, with what the job does instead.
fn unmatched(job: &TraceJob, inventory: &Inventory) -> Vec<String> {
    let mut found = Vec::new();
    for name in job.partition.split(',').filter(|name| !name.is_empty() && !inventory.partitions.contains_key(*name)) {
        found.push(format!("partition {name:?}: its jobs use their other partitions, or the default one"));
    }
    for gres in &job.gres {
        if !is_requested(gres, inventory) {
            found.push(format!("GRES {:?}: jobs run without it", gres.name));
        } else if !gres.kind.is_empty() && site_kind(gres, inventory).is_none() {
            found.push(format!("GRES {:?}: jobs take any type", format!("{}:{}", gres.name, gres.kind)));
        }
    }
    for name in job.licenses.keys().filter(|name| site_license(name, inventory).is_none()) {
        found.push(format!("license {name:?}: jobs run without it"));
    }
    found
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

fn request(job: &TraceJob, inventory: &Inventory) -> Request {
    let (mem_per_node_mib, mem_per_cpu_mib) = match job.memory {
        None => (None, None),
        Some(TraceMemory::PerNode(mib)) => (Some(mib), None),
        Some(TraceMemory::PerCpu(mib)) => (None, Some(mib)),
        Some(TraceMemory::Total(mib)) if job.nodes == 0 => (None, Some(mib.div_ceil(job.cpus.into()))),
        Some(TraceMemory::Total(mib)) => (Some(mib.div_ceil(job.nodes.into())), None),
    };
    let min_nodes = job.nodes.max(job.min_nodes);
    // Only GPUs can be requested for a whole job.
    let (gpus, others): (Vec<_>, Vec<_>) =
        job.gres.iter().filter(|gres| is_requested(gres, inventory)).partition(|gres| gres.name == "gpu");
    let license = |(name, count): (&String, &u64)| Some(format!("{}:{count}", site_license(name, inventory)?));
    Request {
        min_nodes,
        max_nodes: job.nodes,
        ntasks: job.cpus,
        ntasks_set: true,
        cpus_per_task: 1,
        mem_per_node_mib,
        mem_per_cpu_mib,
        tres_per_job: gres_list(&gpus, 1, inventory),
        tres_per_node: gres_list(&others, min_nodes.max(1), inventory),
        licenses: job.licenses.iter().filter_map(license).collect::<Vec<_>>().join(","),
        ..Request::default()
    }
}

/// The request for one of `parts` equal parts of the devices.
fn gres_list(all: &[&TraceGres], parts: u32, inventory: &Inventory) -> String {
    let entry = |gres: &&TraceGres| {
        let kind = site_kind(gres, inventory).map(|kind| format!(":{kind}")).unwrap_or_default();
        format!("gres:{}{kind}:{}", gres.name, gres.count.div_ceil(parts.into()))
    };
    all.iter().map(entry).collect::<Vec<_>>().join(",")
}

/// A job with GPUs is useless without them, so a site that has none refuses it, and the report counts that.
fn is_requested(gres: &TraceGres, inventory: &Inventory) -> bool {
    gres.name == "gpu" || inventory.total.gres.keys().any(|known| known.name == gres.name)
}

/// The type as the site spells it. Accounting has names in lower case.
fn site_kind<'a>(gres: &TraceGres, inventory: &'a Inventory) -> Option<&'a str> {
    let of_name = inventory.total.gres.keys().filter(|known| known.name == gres.name && !known.kind.is_empty());
    of_name.map(|known| known.kind.as_str()).find(|kind| kind.eq_ignore_ascii_case(&gres.kind))
}

fn site_license<'a>(name: &str, inventory: &'a Inventory) -> Option<&'a String> {
    inventory.licenses.keys().find(|known| known.eq_ignore_ascii_case(name))
}
