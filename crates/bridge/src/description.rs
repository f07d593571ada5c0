//! From pods and the annotations of slurm-bridge to the description of a job. Each pod is one task.

use std::collections::BTreeMap;

use anyhow::{Context, Result, bail, ensure};
use kube::api::ObjectMeta;
use muster_dialect::tres::GresRequest;
use serde_json::{Value as Json, json};

use crate::options::Options;
use crate::pod::Pod;
use crate::quantity::thousandths;

const PREFIX: &str = "slurmjob.slinky.slurm.net/";
/// Pods of one job. Their UIDs have to fit into its `AdminComment`.
const PODS_MAX: usize = 800;
/// Annotations, each with its member of the description.
const TEXTS: [(&str, &str); 10] = [
    ("account", "account"),
    ("constraints", "constraints"),
    ("group-id", "group_id"),
    ("job-name", "name"),
    ("licenses", "licenses"),
    ("partition", "partition"),
    ("qos", "qos"),
    ("reservation", "reservation"),
    ("user-id", "user_id"),
    ("wckey", "wckey"),
];
const NUMBERS: [(&str, &str); 4] = [
    ("max-nodes", "maximum_nodes"),
    ("min-nodes", "minimum_nodes"),
    ("priority", "priority"),
    ("timelimit", "time_limit"),
];
/// The bridge submits as an administrator, so the cluster does not check these.
const PRIVILEGED: [&str; 3] = ["group-id", "priority", "user-id"];

/// The resources that several jobs on a node can have. Muster counts all but the last one.
const SHAREABLE: [&str; 5] = ["cpu", "memory", "nvidia.com/gpu", "amd.com/gpu", "ephemeral-storage"];

/// Without their prefix. Each is removed when it is read.
type Annotations<'a> = BTreeMap<&'a str, &'a str>;

pub struct Description {
    pub job: Json,
    /// It has GPUs, and not whole nodes.
    pub shares_gpu_nodes: bool,
}

/// `workload`: the Job, or the only pod. `Err`: the reason for its user.
pub fn describe(
    pods: &[&Pod],
    workload: &ObjectMeta,
    namespace: &ObjectMeta,
    options: &Options,
) -> Result<Description> {
    ensure!(pods.len() <= PODS_MAX, "at most {PODS_MAX} pods start together");
    if let Some(field) = pods.iter().find_map(|pod| pod.unsupported_field()) {
        bail!("{field} is not supported");
    }
    let mut all: Annotations = annotations(&pods[0].metadata).chain(annotations(workload)).collect();
    if let Some(key) = PRIVILEGED.iter().find(|key| all.contains_key(*key) && !options.trusts_pods) {
        bail!("only a namespace may have {PREFIX}{key}");
    }
    annotations(namespace).for_each(|(key, value)| _ = all.entry(key).or_insert(value));
    let mut job = json!({
        "flags": ["EXTERNAL_JOB"], "tasks": pods.len(), "name": workload.name,
        "comment": namespace.name, "user_id": options.user, "partition": options.partition,
    });
    copy_annotations(&mut job, &mut all)?;
    ensure!(job["user_id"].as_str().is_some_and(|it| !it.is_empty()), "the namespace needs {PREFIX}user-id");
    add_cpus_and_memory(&mut job, pods, &mut all)?;
    let has_gpus = add_gres(&mut job, pods, all.remove("gres"))?;
    let is_exclusive: bool = all.remove("exclusive").map_or(Ok(true), str::parse).context("exclusive")?;
    if let Some(name) =
        pods.iter().flat_map(|pod| pod.resources()).find(|name| !is_exclusive && !SHAREABLE.contains(name))
    {
        bail!("{name} is not counted, so the pod needs whole nodes");
    }
    job["shared"] = json!(is_exclusive.then_some(["none"]));
    match all.keys().next() {
        Some(key) => bail!("{PREFIX}{key} is not supported"),
        None => Ok(Description { job, shares_gpu_nodes: has_gpus && !is_exclusive }),
    }
}

fn annotations(of: &ObjectMeta) -> impl Iterator<Item = (&str, &str)> {
    of.annotations.iter().flatten().filter_map(|(key, value)| Some((key.strip_prefix(PREFIX)?, value.as_str())))
}

fn copy_annotations(job: &mut Json, all: &mut Annotations) -> Result<()> {
    for (key, member) in TEXTS {
        all.remove(key).into_iter().for_each(|text| job[member] = text.into());
    }
    for (key, member) in NUMBERS {
        if let Some(text) = all.remove(key) {
            job[member] = text.parse::<u32>().context(key)?.into();
        }
    }
    Ok(())
}

/// An annotation can only raise what a pod needs.
fn add_cpus_and_memory(job: &mut Json, pods: &[&Pod], all: &mut Annotations) -> Result<()> {
    let mut amount = |resource, key: &'static str| {
        let asked = all.remove(key).map_or(Ok(0), thousandths).context(key)?;
        anyhow::Ok(u64::try_from(asked.div_ceil(1_000))?.max(largest_need(pods, resource)?))
    };
    let (cpus, mem_mib) = (amount("cpu", "cpu-per-task")?.max(1), amount("memory", "mem-per-node")?.div_ceil(1 << 20));
    job["cpus_per_task"] = cpus.into();
    match (mem_mib, pods.len()) {
        (0, _) => {}
        (_, 1) => job["memory_per_node"] = mem_mib.into(),
        _ => job["memory_per_cpu"] = mem_mib.div_ceil(cpus).into(),
    }
    Ok(())
}

/// Returns whether the pods have GPUs.
fn add_gres(job: &mut Json, pods: &[&Pod], annotation: Option<&str>) -> Result<bool> {
    let gpus = largest_need(pods, "nvidia.com/gpu")?.saturating_add(largest_need(pods, "amd.com/gpu")?);
    let Some(list) = annotation.map(str::to_owned).or((gpus > 0).then(|| format!("gpu:{gpus}"))) else {
        return Ok(false);
    };
    let requests = GresRequest::parse_list(&list).context("gres")?;
    ensure!(GresRequest::gpus(&requests) >= gpus, "{PREFIX}gres has fewer GPUs than a pod");
    let entry = |it: &GresRequest| {
        let kind = it.kind.as_ref().map(|kind| format!(":{kind}")).unwrap_or_default();
        format!("gres/{}{kind}={}", it.name, it.count)
    };
    job["tres_per_task"] = requests.iter().map(entry).collect::<Vec<_>>().join(",").into();
    Ok(gpus > 0)
}

/// In whole units.
fn largest_need(pods: &[&Pod], resource: &str) -> Result<u64> {
    pods.iter().try_fold(0, |most, pod| Ok(u64::try_from(pod.need(resource)?.div_ceil(1_000))?.max(most)))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn described(key: &str, value: &str) -> Result<Json, String> {
        let cpu = |cpu: &str| json!({ "requests": { "cpu": cpu } });
        let pod = Pod::of(json!({
            "metadata": { "annotations": { format!("{PREFIX}{key}"): value } },
            "spec": {
                "initContainers": [{ "restartPolicy": "Always", "resources": cpu("500m") }, { "resources": cpu("2") }],
                "containers": [{ "resources": { "limits": { "cpu": "1", "memory": "3Gi", "nvidia.com/gpu": "2" } } }],
            },
        }));
        let options = Options { user: Some("alice".into()), ..Options::default() };
        let result = describe(&[&pod, &pod], &pod.metadata, &ObjectMeta::default(), &options);
        result.map(|it| it.job).map_err(|why| why.to_string().replace(PREFIX, ""))
    }

    #[test]
    fn a_task_has_at_least_the_peak_of_its_pod() {
        let job = described("cpu-per-task", "1").unwrap();
        let members = ["tasks", "cpus_per_task", "memory_per_cpu", "tres_per_task", "shared"].map(|key| &job[key]);
        assert_eq!(json!(members), json!([2, 3, 1024, "gres/gpu=2", ["none"]]));
        assert_eq!(described("gres", "gpu:a100:2").unwrap()["tres_per_task"], "gres/gpu:a100=2");
    }

    #[test]
    fn a_bad_annotation_is_refused_by_name() {
        assert_eq!(described("user-id", "0").unwrap_err(), "only a namespace may have user-id");
        assert_eq!(described("gres", "gpu:1").unwrap_err(), "gres has fewer GPUs than a pod");
        assert_eq!(described("time-limit", "5").unwrap_err(), "time-limit is not supported");
        assert_eq!(described("timelimit", "1h").unwrap_err(), "timelimit");
    }
}
