//! The options of sbatch that give a job's stored values.

use muster_dialect::memory::print_mib_unconverted;
use muster_dialect::time::TimeLimit;
use muster_dialect::{hostlist, mail};
use muster_proto::durable::{GresBinding, JobSpec, Sharing};

/// `None`: the job does not have the option.
type Getter = fn(&JobSpec) -> Option<String>;

/// A value that can follow from other options comes after them.
pub(super) const STORED_OPTIONS: &[(&str, Getter)] = &[
    ("job-name", |job| text(&job.name)),
    ("comment", |job| text(&job.comment)),
    ("extra", |job| text(&job.extra)),
    ("account", |job| text(&job.policy.account.to_lowercase())),
    ("partition", |job| text(&job.policy.partitions)),
    ("qos", |job| text(&job.policy.qos.to_lowercase())),
    ("wckey", |job| text(&job.policy.wckey)),
    ("reservation", |job| text(&job.policy.reservation)),
    ("nice", |job| number(job.policy.nice)),
    ("dependency", |job| text(&job.dependency_text)),
    ("mail-type", |job| (job.notify.mail_types != 0).then(|| mail::print(job.notify.mail_types))),
    ("mail-user", |job| text(&job.notify.mail_user)),
    ("time", |job| time(job.timing.time_limit_s?)),
    ("time-min", |job| time(job.timing.time_min_s)),
    ("signal", signal),
    ("chdir", |job| text(&job.exec.work_dir)),
    ("input", |job| text(&job.exec.std_in)),
    ("output", |job| text(&job.exec.std_out)),
    ("error", |job| text(&job.exec.std_err)),
    ("open-mode", |job| job.exec.append.then(|| "append".to_owned())),
    ("get-user-env", |job| flag(job.export_none)),
    ("container", |job| text(&job.exec.task_options.as_ref()?.container)),
    ("mem-bind", |job| text(&job.exec.task_options.as_ref()?.mem_bind)),
    ("cpu-freq", |job| text(&job.exec.task_options.as_ref()?.cpu_frequency)),
    ("acctg-freq", |job| Some(job.exec.task_options.as_ref()?.sample_s?.to_string())),
    ("gpu-bind", |job| text(&job.tuning.as_ref()?.gpu_bind)),
    ("segment", |job| number(job.tuning.as_ref()?.segment_size)),
    ("requeue", |job| flag(job.requeue == Some(true))),
    ("no-requeue", |job| flag(job.requeue == Some(false))),
    ("no-kill", |job| flag(job.no_kill)),
    ("auto-resume", |job| flag(job.auto_resume)),
    ("max-restarts", |job| Some(job.max_restarts?.to_string())),
    ("hang-timeout", |job| Some(format!("0:{}", number(job.hang_timeout_s)?))),
    ("network", |job| text(&job.network)),
    ("licenses", |job| text(&job.request.licenses)),
    ("constraint", |job| text(&job.request.features)),
    ("prefer", |job| text(&job.request.options().prefer)),
    ("nodelist", |job| hosts(&job.request.required_nodes)),
    ("exclude", |job| hosts(&job.request.excluded_nodes)),
    ("exclusive", exclusive),
    ("oversubscribe", |job| flag(job.request.sharing() == Sharing::Shared)),
    ("contiguous", |job| flag(job.request.contiguous)),
    ("overcommit", |job| flag(job.request.overcommit)),
    ("spread-job", |job| flag(job.request.options().spread_job)),
    ("switches", |job| number(job.request.options().switches)),
    ("distribution", |job| text(&job.request.distribution)),
    ("core-spec", |job| number(job.request.core_spec)),
    ("tmp", |job| number(job.request.tmp_disk_mib)),
    ("mem", |job| job.request.mem_per_node_mib.map(print_mib_unconverted)),
    ("mem-per-cpu", |job| job.request.mem_per_cpu_mib.map(print_mib_unconverted)),
    ("mem-per-gpu", |job| number(job.request.mem_per_gres_mib)),
    ("gpus-per-node", gpus_per_node),
    ("gres", |job| sorted(&job.request.tres_per_node.replace("gres:", ""))),
    ("gres-flags", gres_binding),
    ("gpus-per-socket", |job| text(&job.request.tres_per_socket.replace("gres:gpu:", ""))),
    ("tres-per-task", |job| text(&job.request.tres_per_task.replace("gres:", "gres/"))),
    ("ntasks-per-gpu", |job| number(job.request.options().ntasks_per_gpu)),
    ("gpus", |job| text(&job.request.tres_per_job.replace("gres:gpu:", ""))),
    ("cpus-per-gpu", |job| number(job.request.options().cpus_per_gpu)),
    ("cpus-per-task", |job| job.request.cpus_per_task_set.then(|| job.request.cpus_per_task.to_string())),
    ("mincpus", |job| number(job.request.min_cpus_per_node)),
    ("threads-per-core", |job| number(job.request.threads_per_core)),
    ("cores-per-socket", |job| number(job.request.cores_per_socket)),
    ("sockets-per-node", |job| number(job.request.sockets_per_node)),
    ("ntasks-per-core", |job| number(job.request.ntasks_per_core)),
    ("ntasks-per-socket", |job| number(job.request.ntasks_per_socket)),
    ("ntasks-per-node", |job| number(job.request.ntasks_per_node)),
    ("nodes", nodes),
    ("ntasks", |job| job.request.ntasks_set.then(|| job.request.ntasks.to_string())),
];

fn text(text: &str) -> Option<String> {
    if text.is_empty() { None } else { Some(text.to_owned()) }
}

fn number(number: impl Into<i128>) -> Option<String> {
    let number: i128 = number.into();
    if number == 0 { None } else { Some(number.to_string()) }
}

fn flag(is_set: bool) -> Option<String> {
    is_set.then(String::new)
}

fn time(seconds: u32) -> Option<String> {
    if seconds == 0 { None } else { Some(TimeLimit::from_field(seconds).to_string()) }
}

fn sorted(list: &str) -> Option<String> {
    let mut items: Vec<&str> = list.split(',').collect();
    items.sort_unstable();
    text(&items.join(","))
}

fn hosts(list: &str) -> Option<String> {
    text(&hostlist::fold_sorted(&hostlist::parse(list).ok()?))
}

fn signal(job: &JobSpec) -> Option<String> {
    let warning = job.timing.warn.as_ref()?;
    let receiver = if warning.batch_only { "B:" } else { "" };
    Some(format!("{receiver}{}@{}", number(warning.signal)?, warning.seconds_before))
}

fn exclusive(job: &JobSpec) -> Option<String> {
    match job.request.sharing() {
        Sharing::Partition | Sharing::Shared => None,
        Sharing::Exclusive => flag(true),
        Sharing::User => text("user"),
        Sharing::Topo => text("topo"),
    }
}

/// Unlike `--gres`, it gives the script `SLURM_GPUS_PER_NODE`.
fn gpus_per_node(job: &JobSpec) -> Option<String> {
    let list = job.request.tres_per_node.replace("gres:gpu:", "");
    if job.tuning.as_ref()?.names_gpus_per_node && !list.contains("gres:") { text(&list) } else { None }
}

fn gres_binding(job: &JobSpec) -> Option<String> {
    match job.request.options().gres_binding() {
        GresBinding::Preferred => None,
        GresBinding::Enforced => text("enforce-binding"),
        GresBinding::Disabled => text("disable-binding"),
    }
}

fn nodes(job: &JobSpec) -> Option<String> {
    match (job.request.min_nodes.max(1), job.request.max_nodes) {
        (least, most) if least < most => Some(format!("{least}-{most}")),
        (_, most) => number(most),
    }
}
