//! The checks of one node: a job runs, and is kept to its CPUs, its memory and its life.

use muster_dialect::conf::Config;
use muster_fields::own::doctor::{Check, serves};
use muster_proto::wire::NodeInfo;

use super::super::test_jobs::is_busy;
use super::super::verdict::Verdict::{self, NotTried, Passed};
use super::super::verdict::values;
use super::gpus;
use super::job::{self, MEMORY_MIB, TestJob};
use super::trial::{Trial, name_of};

/// What the step asks for that then exceeds its memory.
const STEP_MIB: u64 = 64;
/// By how much that step exceeds its limit.
const EXCESS_MIB: u64 = 32;
/// The exit code of `env` for a program that it does not find.
const NOT_FOUND: i32 = 127;

/// An error is the only verdict of its check.
type Verdicts = Result<Vec<Verdict>, Verdict>;

pub(super) async fn check(trial: &Trial<'_>, node: &NodeInfo) {
    let verdict = run_jobs(trial, node).await.err().unwrap_or_else(|| Passed("a test job has run".into()));
    trial.note(Check::Jobs, name_of(node), &verdict);
}

pub(super) fn note_all(trial: &Trial<'_>, check: Check, name: &str, verdicts: Verdicts) {
    for verdict in verdicts.unwrap_or_else(|only| vec![only]) {
        trial.note(check, name, &verdict);
    }
}

pub(super) fn has_task_plugin(config: &Config, name: &str) -> bool {
    config.task_plugins.iter().any(|plugin| plugin == name)
}

async fn run_jobs(trial: &Trial<'_>, node: &NodeInfo) -> Result<(), Verdict> {
    let Some(row) = node.row.as_ref().filter(|row| serves(row)) else {
        return Err(NotTried("it is out of service, or powered down".into()));
    };
    if is_busy(node) {
        return Err(NotTried("it is busy or reserved".into()));
    }
    if row.version != env!("CARGO_PKG_VERSION") {
        return Err(NotTried("it has another version than this command".into()));
    }
    let job = TestJob::start(trial, job::spec(trial, &[node], MEMORY_MIB)).await?;
    let result = run_steps(&job, node).await;
    job.cancel().await;
    result?;
    gpus::check(trial, node).await;
    Ok(())
}

async fn run_steps(job: &TestJob<'_>, node: &NodeInfo) -> Result<(), Verdict> {
    let name = name_of(node);
    let output = job.task(name, &[], &["host"]).await?;
    if output.code == Some(NOT_FOUND) {
        return Err(NotTried("the command muster is not installed there".into()));
    }
    let description = values(&output.stdout, "host").pop().ok_or_else(|| output.failure())?;
    job.trial.hosts.borrow_mut().insert(name.to_owned(), description);
    if let Some(home) = &job.trial.options.home {
        note_all(job.trial, Check::Jobs, name, job.verdicts(name, &[], &["home", home]).await);
    }
    note_all(job.trial, Check::Cpus, name, cpus(job, node).await);
    note_all(job.trial, Check::Processes, name, detached_child(job, name).await);
    note_all(job.trial, Check::Memory, name, memory(job, name).await);
    Ok(())
}

async fn cpus(job: &TestJob<'_>, node: &NodeInfo) -> Verdicts {
    let config = &job.trial.config;
    let count = job.info.num_cpus.to_string();
    if job.info.num_cpus >= node.cpus {
        Err(NotTried("a job gets all its CPUs".into()))
    } else if has_task_plugin(config, "task/cgroup") && config.cgroup.constrain_cores {
        job.verdicts(name_of(node), &[], &["cpuset", &count]).await
    } else if has_task_plugin(config, "task/affinity") {
        job.verdicts(name_of(node), &["--cpu-bind=threads"], &["cpus", &count]).await
    } else {
        Err(NotTried("neither task/affinity nor ConstrainCores is configured".into()))
    }
}

async fn detached_child(job: &TestJob<'_>, name: &str) -> Verdicts {
    let output = job.task(name, &[], &["detach"]).await?;
    let pid = values(&output.stdout, "pid").pop().ok_or_else(|| output.failure())?;
    job.verdicts(name, &[], &["detached", &pid]).await
}

async fn memory(job: &TestJob<'_>, name: &str) -> Verdicts {
    let Some(limit_mib) = step_limit_mib(&job.trial.config) else {
        return Err(NotTried("neither ConstrainRAMSpace nor OverMemoryKill is configured".into()));
    };
    let fill_mib = limit_mib + EXCESS_MIB;
    if fill_mib + EXCESS_MIB > job.info.mem_mib.min(MEMORY_MIB) {
        return Err(NotTried("the test would need more memory than its job has".into()));
    }
    let options: [&str; 2] = [&format!("--mem={STEP_MIB}M"), "--acctg-freq=task=1"];
    let output = job.task(name, &options, &["memory", &limit_mib.to_string(), &fill_mib.to_string()]).await?;
    let verdicts = Verdict::all_in(&output.stdout);
    if !verdicts.is_empty() {
        Ok(verdicts)
    } else if output.code.is_some() && !values(&output.stdout, "filling").is_empty() {
        Ok(vec![Passed("a task is stopped above its memory".into())])
    } else {
        Err(output.failure())
    }
}

/// An upper bound of the resident memory that the site allows a step of [`STEP_MIB`]. `None`: there is no limit.
fn step_limit_mib(config: &Config) -> Option<u64> {
    let cgroup = &config.cgroup;
    let part = |ppm: u64| STEP_MIB.saturating_mul(ppm).div_ceil(1_000_000);
    let constrains = has_task_plugin(config, "task/cgroup");
    if constrains && cgroup.constrain_ram_space {
        Some(part(cgroup.allowed_ram_ppm).max(cgroup.min_ram_mib))
    } else if constrains && cgroup.constrain_swap_space {
        Some(STEP_MIB.max(cgroup.min_ram_mib) + part(cgroup.allowed_swap_ppm))
    } else if config.over_memory_kill && config.task_sample_s > 0 {
        Some(STEP_MIB)
    } else {
        None
    }
}
