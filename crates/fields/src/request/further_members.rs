//! Members of a job's description that have another form than their option of sbatch, or no option.

use jiff::tz::TimeZone;
use muster_dialect::conf::Config;
use muster_dialect::tres::{GpuBind, GresRequest};
use muster_proto::durable::{JobSpec, RLimit, Request};

use super::field::Input;
use super::member::{Amount, Member, Warnings};
use super::missing_effects::missing_effect;
use super::table::by_option;
use crate::note::Problem;

const RESOURCE_LIMITS: [&str; 10] =
    ["cpu", "fsize", "data", "stack", "core", "rss", "nproc", "nofile", "memlock", "as"];

/// Puts the member into the job. Returns false if it is none of these.
pub(super) fn read(job: &mut JobSpec, member: &Member<'_>, warnings: &mut Warnings) -> Result<bool, Problem> {
    let mut count = || member.count(warnings).map(|count| count.filter(|count| *count != 0));
    match member.key {
        "delay_boot" => job.timing.delay_boot_s = count()?.unwrap_or(0),
        "required_switches" => count()?.into_iter().for_each(|count| require_switches(job, count)),
        "wait_for_switch" => count()?.into_iter().for_each(|seconds| job.request.options_mut().switch_wait_s = seconds),
        "distribution_plane_size" => {
            count()?.into_iter().try_for_each(|size| set(job, member, "distribution", &format!("plane={size}")))?
        }
        "nodes" if member.value.is_array() => {
            set(job, member, "nodes", &member.texts(&mut Warnings::default())?.join("-"))?
        }
        "cpus_per_tres" => set(job, member, "cpus-per-gpu", &for_each_gpu(member, warnings)?)?,
        "memory_per_tres" => set(job, member, "mem-per-gpu", &for_each_gpu(member, warnings)?)?,
        "container" => {
            let bundle = Some(member.text(warnings)?).filter(|path| path.starts_with('/'));
            job.exec.task_options.get_or_insert_default().container =
                bundle.ok_or_else(|| member.unconvertible("an absolute path"))?;
        }
        "tres_bind" => {
            let text = member.text(warnings)?;
            let of_gpus = text.strip_prefix("gres/gpu:").filter(|it| GpuBind::parse(it).is_ok());
            job.tuning.get_or_insert_default().gpu_bind =
                of_gpus.ok_or_else(|| member.unconvertible("gres/gpu:TYPE"))?.to_owned();
        }
        "tres_freq" => {
            let text = member.text(warnings)?;
            set(job, member, "gpu-freq", text.strip_prefix("gpu:").ok_or_else(|| member.unconvertible("gpu:VALUE"))?)?;
        }
        "spank_environment" => {
            let plain = |pair: &String| pair.strip_prefix("SPANK_").unwrap_or(pair).to_owned();
            job.exec.task_options.get_or_insert_default().spank_variables =
                member.texts(warnings)?.iter().map(plain).collect();
        }
        "rlimits" => member.members()?.iter().try_for_each(|limit| add_limit(job, limit, warnings))?,
        _ => return Ok(false),
    }
    Ok(true)
}

/// Warns of a member whose option Slurm would carry out on this site, and Muster does not.
pub(super) fn warn_of_missing_effect(member: &Member<'_>, config: &Config, warnings: &mut Warnings) {
    let option = match member.key {
        "mcs_label" => "mcs-label",
        "tres_freq" => "gpu-freq",
        "network" | "profile" => member.key,
        _ => return,
    };
    let value = member.texts(&mut Warnings::default()).unwrap_or_default().join(",");
    if let Some(why) = missing_effect(option, &value, config) {
        warnings.add(format!("This field has no effect: {why}"), &member.path);
    }
}

/// As in slurmrestd, `ntasks_per_tres` without any other count asks for the tasks of one GPU.
pub(super) fn assume_one_gpu(request: &mut Request) {
    let tasks = request.options().ntasks_per_gpu;
    let has_devices = !request.tres_per_job.is_empty() || !request.tres_per_node.is_empty();
    if tasks != 0 && !has_devices && request.ntasks == 0 && request.min_nodes == 0 {
        request.ntasks = tasks;
        request.ntasks_set = true;
    }
}

/// The CPUs that the tasks of a job need.
pub(crate) fn cpus_of_tasks(request: &Request) -> u32 {
    let by_nodes = request.min_nodes.max(1).saturating_mul(request.ntasks_per_node.max(1));
    let tasks = if request.ntasks == 0 { by_nodes } else { request.ntasks };
    tasks.saturating_mul(request.cpus_per_task.max(1))
}

/// A job has no least number of CPUs. If its tasks need fewer than `wanted`, each of its nodes has to give more.
pub(crate) fn require_cpus(request: &mut Request, wanted: u32) {
    if wanted > cpus_of_tasks(request) {
        request.min_cpus_per_node = request.min_cpus_per_node.max(wanted.div_ceil(request.min_nodes.max(1)));
    }
}

fn set(job: &mut JobSpec, member: &Member<'_>, name: &'static str, value: &str) -> Result<(), Problem> {
    let input = Input { name, value: Some(value), now_ms: 0, zone: || TimeZone::UTC };
    let row = by_option(name).expect("a test uses each option that this file names");
    row.set(job, &input).map_err(|_| member.unconvertible(&format!("a value of --{name}")))
}

/// Without `wait_for_switch`, the job waits as long as the site allows.
fn require_switches(job: &mut JobSpec, count: u32) {
    let options = job.request.options_mut();
    options.switches = count;
    if options.switch_wait_s == 0 {
        options.switch_wait_s = u32::MAX;
    }
}

/// The number in `gres/gpu:2`.
fn for_each_gpu(member: &Member<'_>, warnings: &mut Warnings) -> Result<String, Problem> {
    let items = GresRequest::parse_list(&member.text(warnings)?.replace("gres/", "gres:").replace('=', ":"));
    let count = items.ok().map(|items| GresRequest::gpus(&items)).filter(|count| *count != 0);
    count.map(|count| count.to_string()).ok_or_else(|| member.unconvertible("gres/gpu:NUMBER"))
}

fn add_limit(job: &mut JobSpec, limit: &Member<'_>, warnings: &mut Warnings) -> Result<(), Problem> {
    if !RESOURCE_LIMITS.contains(&limit.key) {
        limit.ignore(warnings);
        return Ok(());
    }
    let soft = match limit.amount(warnings)? {
        Amount::Unset => return Ok(()),
        Amount::Infinite => u64::MAX,
        Amount::Number(number) => number.try_into().map_err(|_| limit.unconvertible("a count"))?,
    };
    job.exec.rlimits.push(RLimit { name: limit.key.to_ascii_uppercase(), soft });
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::request::SBATCH;

    /// The options of sbatch whose row names no member, by the way in which a description says the same.
    const OTHERWISE: [(&str, &str); 6] = [
        (
            "a member that is read by hand",
            "array chdir container cpus-per-gpu delay-boot gid mail-type mem-per-gpu no-kill no-requeue \
          propagate requeue signal switches gpu-freq tres-bind uid wrap export export-file",
        ),
        (
            "a word of `flags` or `shared`",
            "consolidate-segments exclusive external gres-flags kill-on-invalid-dep oversubscribe spread-job \
          spread-segments use-min-nodes",
        ),
        (
            "short for other options",
            "bbf extra-node-info gpu-bind gpus gpus-per-node gpus-per-socket gpus-per-task hint nodefile \
          ntasks-per-gpu tasks-per-node",
        ),
        ("without effect on a batch job", "mem-bind mem-update profile stepmgr wait-all-nodes"),
        (
            "about the command, not the job",
            "get-user-env help ignore-pbs parsable quiet test-only usage verbose version wait",
        ),
        (
            "refused by sbatch too, or needs another cluster",
            "autocomplete cluster cluster-constraint clusters container-id \
          container-type kv layout max-pids power relay-io resources resv-ports x11",
        ),
    ];

    #[test]
    fn each_option_of_sbatch_has_a_member_or_a_reason() {
        let has_reason = |name: &str| OTHERWISE.iter().any(|(_, names)| names.split_whitespace().any(|it| it == name));
        let names = SBATCH.options.iter().map(|option| option.long);
        let missing: Vec<_> =
            names.filter(|name| by_option(name).unwrap().json.is_none() && !has_reason(name)).collect();
        assert_eq!(missing, [""; 0]);
    }

    #[test]
    fn members_in_another_form_reach_the_job() {
        let body = serde_json::json!({
            "nodes": [1, 2], "cpus_per_tres": "gres/gpu:3", "memory_per_tres": "gres/gpu:200", "wait_for_switch": 60,
            "required_switches": 1, "distribution_plane_size": 4, "spank_environment": ["SPANK_A=1"],
            "rlimits": {"nofile": {"set": true, "number": 99}}, "tres_bind": "gres/gpu:closest",
        });
        let (mut job, mut warnings) = (JobSpec::default(), Warnings::default());
        for member in Member::root(&body).members().unwrap() {
            assert!(read(&mut job, &member, &mut warnings).unwrap());
        }
        let (request, options) = (&job.request, job.request.options());
        assert_eq!((request.min_nodes, request.max_nodes, &request.distribution[..]), (1, 2, "plane=4"));
        assert_eq!(
            (options.cpus_per_gpu, request.mem_per_gres_mib, options.switches, options.switch_wait_s),
            (3, 200, 1, 60)
        );
        assert_eq!(job.exec.rlimits, [RLimit { name: "NOFILE".into(), soft: 99 }]);
        assert_eq!(job.exec.task_options.unwrap().spank_variables, ["A=1"]);
        assert_eq!((&job.tuning.unwrap().gpu_bind[..], warnings.0.len()), ("closest", 0));
    }
}
