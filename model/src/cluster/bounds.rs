//! Limits for the size of a job and of a step: one table for all texts and lists that users provide,
//! with the reason of each limit.
//!
//! Every controller keeps the records of jobs in memory, and writes a record to disk with each change. Large data
//! (scripts, environments) is stored separately. The limits are far above normal use.

use muster_dialect::errno;
use muster_proto::durable::{CancelJobs, ChangeAccounting, JobSpec, PutReservation, RegisterNode, Request, StepSpec};

use crate::cluster::command_result::Refusal;

/// The limit of one text or list.
pub struct Bound<T: 'static> {
    /// Its name in the error message.
    pub what: &'static str,
    /// Bytes of a text, entries of a list.
    pub max: usize,
    /// The reason of the limit.
    pub why: &'static str,
    size: fn(&T) -> usize,
}

/// Longest path in Linux, bytes.
const PATH_BYTES_MAX: usize = 4_096;
/// Names such as those of accounts and partitions, which are keys of tables.
const WORD_BYTES_MAX: usize = 1_024;
/// Comments and notes of people or programs.
const NOTE_BYTES_MAX: usize = 32 * 1024;
/// The host list of a very large cluster with irregular names.
const HOSTS_BYTES_MAX: usize = 64 * 1024;
/// One record.
const JOB_BYTES_MAX: usize = 256 * 1024;
/// Jobs that one job may wait for. So many fit into a record, with their text.
pub(crate) const DEPENDENCY_TERMS_MAX: usize = 5_000;
/// The same, summed over all waiting jobs of one user. When a job ends, every dependency on it is checked.
pub(crate) const USER_TERMS_MAX: u64 = 100_000;
/// The submit line is only displayed, so a longer one is cut.
const SUBMIT_LINE_BYTES_MAX: usize = 4_096;
/// Average size of a record. Multiplied by `MaxJobCount`, it limits the records of one user.
const MEAN_JOB_BYTES: u64 = 8 * 1024;
/// The same limit for the largest sites, as every controller keeps the records in memory.
const USER_BYTES_MAX: u64 = 1 << 30;

const PATH: &str = "PATH_MAX of Linux";
const KEY: &str = "a name, kept in indexes";
const SHOWN: &str = "written with each change of the job";
const EXPRESSION: &str = "evaluated for each node in each scheduling cycle";
const HOSTS: &str = "65,536 nodes, folded";

macro_rules! bound {
    ($what:expr, $max:expr, $why:expr, $size:expr) => {
        Bound { what: $what, max: $max, why: $why, size: $size }
    };
}

/// For a job, at submit and after each update.
pub(crate) const JOB: &[Bound<JobSpec>] = &[
    bound!("name", WORD_BYTES_MAX, KEY, |job| job.name.len()),
    bound!("account", WORD_BYTES_MAX, KEY, |job| job.policy.account.len()),
    bound!("QOS", WORD_BYTES_MAX, KEY, |job| job.policy.qos.len()),
    bound!("wckey", WORD_BYTES_MAX, KEY, |job| job.policy.wckey.len()),
    bound!("partition list", WORD_BYTES_MAX, EXPRESSION, |job| job.policy.partitions.len()),
    bound!("comment", NOTE_BYTES_MAX, SHOWN, |job| job.comment.len()),
    bound!("administrator's comment", NOTE_BYTES_MAX, SHOWN, |job| job.admin_comment.len()),
    bound!("extra text", NOTE_BYTES_MAX, SHOWN, |job| job.extra.len()),
    bound!("working directory", PATH_BYTES_MAX, PATH, |job| job.exec.work_dir.len()),
    bound!("standard input", PATH_BYTES_MAX, PATH, |job| job.exec.std_in.len()),
    bound!("standard output", PATH_BYTES_MAX, PATH, |job| job.exec.std_out.len()),
    bound!("standard error", PATH_BYTES_MAX, PATH, |job| job.exec.std_err.len()),
    bound!("command", PATH_BYTES_MAX, PATH, |job| job.command.len()),
    bound!("mail address", WORD_BYTES_MAX, SHOWN, |job| job.notify.mail_user.len()),
    bound!("constraint", PATH_BYTES_MAX, EXPRESSION, |job| job.request.features.len()),
    bound!("preferred features", PATH_BYTES_MAX, EXPRESSION, |job| job.request.options().prefer.len()),
    bound!("batch features", WORD_BYTES_MAX, EXPRESSION, |job| job.request.options().batch_features.len()),
    bound!("distribution", NOTE_BYTES_MAX, "-m arbitrary lists the tasks", |job| job.request.distribution.len()),
    bound!("list of node counts", muster_dialect::hostlist::NODE_COUNTS_MAX, "each job keeps it", |job| job
        .request
        .options()
        .node_counts
        .len()),
    bound!("licenses", PATH_BYTES_MAX, EXPRESSION, |job| job.request.licenses.len()),
    bound!("reservation list", WORD_BYTES_MAX, EXPRESSION, |job| job.policy.reservation.len()),
    bound!("node list", HOSTS_BYTES_MAX, HOSTS, |job| job.request.required_nodes.len()),
    bound!("excluded node list", HOSTS_BYTES_MAX, HOSTS, |job| job.request.excluded_nodes.len()),
    bound!("generic resources", PATH_BYTES_MAX, EXPRESSION, |job| gres_bytes(&job.request)),
    bound!("dependency list", DEPENDENCY_TERMS_MAX, "each is looked at when the job it names changes", |job| {
        job.dependency.as_ref().map_or(0, |dependency| dependency.terms.len())
    }),
    bound!("binding and frequency of GPUs", PATH_BYTES_MAX, SHOWN, |job| job
        .tuning
        .as_ref()
        .map_or(0, prost::Message::encoded_len)),
    bound!("resource limits", 64, "Linux has 16", |job| job.exec.rlimits.len()),
    bound!("options, arguments and texts together", JOB_BYTES_MAX, SHOWN, prost::Message::encoded_len),
];

/// Request of a step, without its node lists, which are not stored. Long arguments are stored separately.
const STEP_BYTES_MAX: usize = 32 * 1024;

/// For a step that srun creates.
pub(crate) const STEP: &[Bound<StepSpec>] = &[
    bound!("step's node list", HOSTS_BYTES_MAX, HOSTS, |step| step.nodes.len()),
    bound!("step's excluded node list", HOSTS_BYTES_MAX, HOSTS, |step| step.excluded_nodes.len()),
    bound!("step's generic resources", 256, "looked at for each node", |step| {
        step.tres_per_node.len() + step.tres_per_task.len() + step.tres_per_step.len()
    }),
    bound!("step's resource limits", 64, "Linux has 16", |step| step.exec.rlimits.len()),
    bound!(
        "step's options, paths and texts together",
        STEP_BYTES_MAX,
        "kept in memory for each step of a job",
        |step| { prost::Message::encoded_len(step).saturating_sub(step.nodes.len() + step.excluded_nodes.len()) }
    ),
];

/// For the registration of a node.
pub(crate) const REGISTRATION: &[Bound<RegisterNode>] = &[
    bound!("description of the hardware", 256 * 1024, "written with each change of the node", |it| {
        it.hardware.as_ref().map_or(0, prost::Message::encoded_len)
    }),
    bound!("resume key of a node", 32, "an Ed25519 key", |it| it.resume_key.len()),
    bound!(
        "--extra, --instance-id and --instance-type of a node",
        8 * 1024,
        "written with each change of the node",
        |it| { [&it.extra, &it.instance_id, &it.instance_type].into_iter().flatten().map(String::len).sum() }
    ),
    bound!("witnesses of a node", 8 * 1024, "five names and addresses", |it| {
        it.witnesses.as_ref().map_or(0, prost::Message::encoded_len)
    }),
];

/// For `scontrol create reservation` and its update.
pub(crate) const RESERVATION: &[Bound<PutReservation>] = &[
    bound!("reservation name", 256, KEY, |it| it.name.len()),
    bound!("reservation's node list", HOSTS_BYTES_MAX, HOSTS, |it| it.nodes.as_ref().map_or(0, String::len)),
    bound!("reservation's comment", WORD_BYTES_MAX, "written with each change of the reservation", |it| it
        .comment()
        .len()),
    bound!("reservation's counts", 65_536, "one for each node", |it| it.node_counts.len().max(it.core_counts.len())),
    bound!("reservation's texts together", JOB_BYTES_MAX, "looked at for each job", prost::Message::encoded_len),
];

/// For `scancel`.
pub(crate) const CANCELLATION: &[Bound<CancelJobs>] =
    &[bound!("administrator's comment", WORD_BYTES_MAX, "written into each job", |it| it.admin_comment().len())];

/// For `sacctmgr`. `sacctmgr load` sends several commands.
pub(crate) const ACCOUNTING: &[Bound<ChangeAccounting>] = &[
    bound!("list of changes", 1_000, "each may look at all associations", |it| it.changes.len()),
    bound!("changes' names and texts together", 1024 * 1024, "looked up one by one", prost::Message::encoded_len),
];

fn gres_bytes(request: &Request) -> usize {
    [&request.tres_per_node, &request.tres_per_job, &request.tres_per_task, &request.tres_per_socket]
        .map(String::len)
        .into_iter()
        .sum()
}

/// Refuses the first text or list that is too long.
pub(crate) fn check<T>(bounds: &[Bound<T>], it: &T) -> Result<(), Refusal> {
    let over = bounds.iter().find(|bound| (bound.size)(it) > bound.max);
    over.map_or(Ok(()), |bound| Err(too_long(bound.what, (bound.size)(it), bound.max)))
}

fn too_long(what: &str, size: usize, max: usize) -> Refusal {
    let error = errno::ESLURM_PATHNAME_TOO_LONG;
    Refusal::new(error, format!("{}: {what} has {size}, at most {max} are allowed", error.text()))
}

/// Shortens texts that are only displayed.
pub(crate) fn shorten(job: &mut JobSpec) {
    let end = job.submit_line.floor_char_boundary(SUBMIT_LINE_BYTES_MAX);
    job.submit_line.truncate(end);
}

/// Size of all records of one user, on a site with this `MaxJobCount`.
pub(crate) fn user_bytes_max(max_job_count: u32) -> u64 {
    u64::from(max_job_count).saturating_mul(MEAN_JOB_BYTES).min(USER_BYTES_MAX)
}

#[cfg(test)]
mod tests {
    use muster_proto::durable::Exec;

    use super::*;

    #[test]
    fn a_text_above_its_bound_is_refused_by_name() {
        let comment = |bytes: usize| JobSpec { comment: "x".repeat(bytes), ..JobSpec::default() };
        assert!(check(JOB, &comment(NOTE_BYTES_MAX)).is_ok());
        let refusal = check(JOB, &comment(NOTE_BYTES_MAX + 1)).unwrap_err();
        assert_eq!(refusal.error, errno::ESLURM_PATHNAME_TOO_LONG);
        assert!(refusal.message.ends_with(": comment has 32769, at most 32768 are allowed"), "{}", refusal.message);
    }

    /// Fails for a field that is missing in the table.
    #[test]
    fn all_texts_together_have_a_bound() {
        let args = vec!["x".repeat(100_000); 3];
        assert!(check(JOB, &JobSpec { exec: Exec { args, ..Exec::default() }, ..JobSpec::default() }).is_err());
        let network = "x".repeat(JOB_BYTES_MAX);
        assert!(check(JOB, &JobSpec { network, ..JobSpec::default() }).is_err());
    }

    #[test]
    fn a_submit_line_is_cut_between_characters() {
        let mut job =
            JobSpec { submit_line: format!("{}€", "x".repeat(SUBMIT_LINE_BYTES_MAX - 1)), ..JobSpec::default() };
        shorten(&mut job);
        assert_eq!(job.submit_line.len(), SUBMIT_LINE_BYTES_MAX - 1);
    }
}
