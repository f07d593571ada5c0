//! `seff`: what a job has used of what it requested, in the lines that the manuals of sites show, and what to request next.

use muster_dialect::errno;
use muster_dialect::jobid::JobSpec;
use muster_dialect::options::tables::SEFF;
use muster_dialect::printable::printable;
use muster_dialect::time::long;
use muster_fields::own::{Efficiency, IdleGpusOfNode, IdleParts, JobRecords, NextRun};
use muster_fields::records::Job;
use muster_fields::request::target;
use muster_proto::durable::JobTarget;

use crate::connect::{BlockTitles, Clusters, Reach, Reporter, block_on, to_stderr, to_stdout, wanted_clusters};
use crate::request::command_line;

/// The exit code for a job that does not exist.
const NOT_FOUND: u8 = 2;
/// Follows a figure, so that scripts still find the number in its place.
const LOWER_BOUND: &str = " (lower bound)";

/// Runs the command with the words after its name.
pub(crate) fn run(words: &[String]) -> u8 {
    let (parsed, reporter) = match command_line::read(&SEFF, words) {
        Ok(read) => read,
        Err(code) => return code,
    };
    let id = match &parsed.operands[..] {
        [word] => JobSpec::parse(word).ok().filter(|id| id.step.is_none()),
        _ => None,
    };
    let Some(id) = id else {
        reporter.error("give one job id, such as 12, 12_3 or 12+1");
        return 1;
    };
    let Ok(mut clusters) = Clusters::open(wanted_clusters(&parsed, "clusters").as_deref(), reporter) else { return 1 };
    let job = target(&id);
    clusters.narrow_to_job(&job);
    let titles = if clusters.answering.len() > 1 { BlockTitles::Names } else { BlockTitles::None };
    let code = block_on(clusters.each(titles, async |reach| show(reach, &job, reporter).await));
    clusters.exit_code(code)
}

async fn show(reach: &Reach, job: &JobTarget, reporter: Reporter) -> u8 {
    match reach.client.job_records(job, &reach.cluster).await {
        Ok(Some(mut records)) => {
            let warning = add_running_steps(reach, &mut records).await.unwrap_or_default();
            u8::from(!to_stdout(&(report(&records) + &warning)))
        }
        Ok(None) => {
            to_stderr("Job not found.\n");
            NOT_FOUND
        }
        Err(refusal) => refusal.report(reporter, &refusal.text),
    }
}

/// Returns a warning if the figures still lack any.
async fn add_running_steps(reach: &Reach, records: &mut JobRecords) -> Option<String> {
    let why = match reach.client.live_use(records.live_question()?).await {
        Ok(live) => match records.add_live(live).as_str() {
            "" => return None,
            nodes => format!("no measures came from {nodes}"),
        },
        Err(refusal) if refusal.error == errno::ESLURM_ACCESS_DENIED => {
            "you are not allowed to see them, because you may not cancel this job".to_owned()
        }
        Err(refusal) => refusal.text,
    };
    Some(format!("WARNING: The figures lack running steps: {why}.\n"))
}

/// The components of a heterogeneous job differ, so each has its own lines. The tasks of an array are summed up.
fn report(records: &JobRecords) -> String {
    if records.is_group() && records.is_array() {
        let counts: Vec<String> = records.counts().iter().map(|(state, count)| format!("{count} {state}")).collect();
        let ids = format!("Job ID: {0}\nArray Job ID: {0}_*", records.job_id());
        return lines(&ids, &format!("{} ({})", records.state(), counts.join(", ")), records.members());
    }
    records.members().iter().map(of_job).collect::<Vec<_>>().join("\n")
}

fn of_job(job: &Job) -> String {
    let mut ids = format!("Job ID: {}", job.row.job_id);
    if job.row.array_job_id != 0 {
        ids += &format!("\nArray Job ID: {}", job.id());
    }
    let state = job.status().base;
    let exit =
        if state.is_finished() { format!(" (exit code {})", job.row.exit_status >> 8 & 0xff) } else { String::new() };
    lines(&ids, &format!("{}{exit}", state.long()), std::slice::from_ref(job))
}

fn lines(ids: &str, state: &str, jobs: &[Job]) -> String {
    let job = jobs.iter().find(|job| !job.info.nodes.is_empty()).unwrap_or(&jobs[0]);
    let owner = &job.spec.identity;
    let mut lines = vec![
        ids.to_owned(),
        format!("Cluster: {}", job.cluster),
        format!("User/Group: {}/{}", printable(&owner.user_name), printable(&owner.group_name)),
        format!("State: {state}"),
    ];
    if job.info.num_cpus == 1 {
        lines.push("Cores: 1".to_owned());
    } else {
        lines.push(format!("Nodes: {}", job.info.num_nodes));
        lines.push(format!("Cores per node: {}", job.info.num_cpus / job.info.num_nodes.max(1)));
    }
    if job.info.nodes.is_empty() {
        let again = if job.row.restarts == 0 { "" } else { " again. `sacct -D` shows the earlier runs" };
        lines.push(format!("Efficiency not available for jobs that have not started{again}."));
        return lines.join("\n") + "\n";
    }
    let used = Efficiency::of(jobs);
    lines.extend(of_cpus(&used));
    lines.extend(of_memory(&used, job));
    lines.extend(of_gpus(&used));
    lines.extend(of_idle_parts(&used.idle));
    if jobs.iter().any(|job| !job.status().base.is_finished()) {
        lines.push("WARNING: Efficiency statistics may be misleading for RUNNING jobs.".to_owned());
    }
    lines.extend(of_next_run(&NextRun::of(jobs)));
    lines.join("\n") + "\n"
}

fn of_cpus(used: &Efficiency) -> [String; 3] {
    let share = |ms: u64| percent(ms as f64 / 1_000.0, used.allocated_cpu_s as f64);
    let efficiency = |ms| format!("{} of {} core-walltime", share(ms), long(used.allocated_cpu_s));
    let remark = if used.is_cpu_lower_bound { LOWER_BOUND } else { "" };
    [
        format!("CPU Utilized: {}", known(used.used_cpu_ms.map(|ms| long((ms + 500) / 1_000) + remark))),
        format!("CPU Efficiency: {}", known(used.used_cpu_ms.map(efficiency))),
        format!("Job Wall-clock time: {}", long(used.elapsed_s)),
    ]
}

fn of_memory(used: &Efficiency, job: &Job) -> [String; 2] {
    let given = (job.info.mem_mib << 20) as f64;
    let each = match job.spec.request.mem_per_cpu_mib {
        Some(_) => format!("{}/core", size(given / f64::from(job.info.num_cpus.max(1)))),
        None => format!("{}/node", size(given / f64::from(job.info.num_nodes.max(1)))),
    };
    let remark = if used.is_mem_lower_bound {
        LOWER_BOUND
    } else if job.info.num_tasks > 1 {
        " (estimated maximum)"
    } else {
        ""
    };
    let bytes = used.used_mem_bytes.map(|bytes| bytes as f64);
    [
        format!("Memory Utilized: {}", known(bytes.map(|bytes| size(bytes) + remark))),
        format!(
            "Memory Efficiency: {}",
            known(bytes.map(|it| format!("{} of {} ({each})", percent(it, given), size(given))))
        ),
    ]
}

fn of_gpus(used: &Efficiency) -> Vec<String> {
    if used.gpus == 0 {
        return Vec::new();
    }
    let memory = |(peak_mib, capacity_mib): (u64, u64)| {
        format!("{} of {} (the fullest GPU)", size((peak_mib << 20) as f64), size((capacity_mib << 20) as f64))
    };
    let remark = if used.has_unmeasured_gpus { " (not all GPUs were measured)" } else { "" };
    vec![
        format!("GPUs: {}", used.gpus),
        format!("GPU Efficiency: {}", known(used.gpu_load.map(|load| percent(load, 1.0) + remark))),
        format!("GPU Memory Utilized: {}", known(used.gpu_mem_mib.map(memory))),
    ]
}

fn of_idle_parts(idle: &IdleParts) -> Vec<String> {
    let more = if idle.may_have_more { " (and perhaps more)" } else { "" };
    let of_node = |it: &IdleGpusOfNode| {
        let indices: Vec<String> = it.indices.iter().map(u32::to_string).collect();
        format!("{} on {}", indices.join(","), it.node)
    };
    let mut lines = Vec::new();
    if !idle.gpus.is_empty() {
        let nodes: Vec<String> = idle.gpus.iter().map(of_node).collect();
        lines.push(format!("Idle GPUs: index {}{more}", nodes.join("; ")));
    }
    if !idle.cpu_nodes.is_empty() {
        lines.push(format!("Idle CPUs: all on {}{more}", idle.cpu_nodes));
    }
    lines
}

fn of_next_run(next: &NextRun) -> Vec<String> {
    let mut lines: Vec<String> =
        next.advice.iter().map(|it| format!("Next time: {}={}. {}", it.option, it.value, it.why)).collect();
    if lines.len() > 1 {
        lines.push(format!("Change them together: {}", next.options()));
    }
    lines.extend(next.advice_notes.iter().map(|note| format!("Note: {note}")));
    lines
}

fn known(text: Option<String>) -> String {
    text.unwrap_or_else(|| "unknown".to_owned())
}

fn percent(part: f64, whole: f64) -> String {
    if whole > 0.0 { format!("{:.2}%", 100.0 * part / whole) } else { known(None) }
}

/// In powers of 1,024.
fn size(bytes: f64) -> String {
    let mut amount = bytes / f64::from(1 << 20);
    for unit in ["MB", "GB", "TB"] {
        if amount < 1_024.0 {
            return format!("{amount:.2} {unit}");
        }
        amount /= 1_024.0;
    }
    format!("{amount:.2} PB")
}
