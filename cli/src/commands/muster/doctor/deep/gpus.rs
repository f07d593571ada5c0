//! Gives each free GPU of a node to a test job of its own.

use muster_dialect::conf::parameters::DISABLE_GPU_ACCT;
use muster_fields::own::doctor::Check;
use muster_proto::durable::Device;
use muster_proto::wire::NodeInfo;

use super::super::verdict::Verdict::NotTried;
use super::job::{self, TestJob};
use super::node::{has_task_plugin, note_all};
use super::trial::{Trial, name_of};

/// A context of CUDA needs some hundred MiB of the host's memory.
const MEMORY_MIB: u64 = 1_024;

pub(super) async fn check(trial: &Trial<'_>, node: &NodeInfo) {
    let name = name_of(node);
    let found = node.row.iter().flat_map(|row| &row.hardware).flat_map(|hardware| &hardware.gres);
    let gpus: Vec<String> = found.filter(|it| it.name == "gpu").flat_map(|it| &it.devices).map(argument).collect();
    if gpus.is_empty() {
        return trial.note(Check::Gpus, name, &NotTried("it has no GPU with a device file".into()));
    }
    let mut spec = job::spec(trial, &[node], MEMORY_MIB);
    spec.request.tres_per_node = "gres:gpu:1".into();
    // Each job stays until the end, so that the next one gets another GPU.
    let mut jobs = Vec::new();
    while jobs.len() < gpus.len() {
        match TestJob::start(trial, spec.clone()).await {
            Ok(job) => {
                run_steps(&job, name, &gpus).await;
                jobs.push(job);
            }
            Err(NotTried(why)) => {
                let left = gpus.len() - jobs.len();
                trial.note(Check::Gpus, name, &NotTried(format!("{left} of its GPUs, because {why}")));
                break;
            }
            Err(verdict) => {
                trial.note(Check::Gpus, name, &verdict);
                break;
            }
        }
    }
    for job in jobs {
        job.cancel().await;
    }
}

async fn run_steps(job: &TestJob<'_>, name: &str, gpus: &[String]) {
    let config = &job.trial.config;
    let skip = |why: &str| job.trial.note(Check::Gpus, name, &NotTried(why.into()));
    let mut tests = Vec::new();
    if has_task_plugin(config, "task/cgroup") && config.cgroup.constrain_devices {
        tests.push("gpu-files");
    } else {
        skip("access to other GPUs, because ConstrainDevices is not configured");
    }
    if config.task_sample_s > 0 && !config.has_word(&DISABLE_GPU_ACCT) {
        tests.push("gpu-load");
    } else {
        tests.push("gpu-uuid");
        skip("the load, because the site takes no samples of GPUs");
    }
    for test in tests {
        let words: Vec<&str> = [test].into_iter().chain(gpus.iter().map(String::as_str)).collect();
        let verdicts = job.verdicts(name, &["--gres=gpu:1", "--acctg-freq=task=1"], &words).await;
        note_all(job.trial, Check::Gpus, name, verdicts);
    }
}

fn argument(gpu: &Device) -> String {
    [&[gpu.index.to_string(), gpu.uuid.clone()], &gpu.files[..]].concat().join(",")
}
