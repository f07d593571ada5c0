//! `scontrol update JobId=ID Key=Value…`, and the same with `JobName=NAME [UserId=USER]`.

use muster_dialect::date;
use muster_dialect::errno::{self, SlurmError};
use muster_dialect::jobid;
use muster_dialect::memory::parse_mib;
use muster_dialect::state::JobState;
use muster_dialect::time::TimeLimit;
use muster_fields::records::Job;
use muster_proto::durable::{JobField, JobSpec, JobTarget, Sharing, UpdateJob};
use muster_proto::wire::{ListJobs, request};

use super::super::jobs::ids_by_name;
use super::super::{Control, change};
use super::resize::write_scripts;
use super::time_limit::{INVALID, LimitChange};
use super::{Pair, unsupported};
use crate::connect::{Reach, block_on, now_ms, user_id, zone};
use crate::request::{dependency_of, gres_list, mail_types, target};

pub(super) fn run(control: &Control, pairs: &[Pair]) -> u8 {
    let by_id = pairs.iter().any(|pair| matches!(pair.key.as_str(), "jobid" | "job"));
    let selectors: &[&str] = if by_id { &["jobid", "job"] } else { &["jobname", "name", "userid"] };
    let (selection, changes): (Vec<_>, Vec<_>) = pairs.iter().partition(|pair| selectors.contains(&pair.key.as_str()));
    let (mut update, mut end_ms) = (UpdateJob::default(), None);
    for pair in changes {
        match set(&mut update, pair) {
            Set::Done => {}
            Set::EndTime(ms) => end_ms = Some(ms),
            Set::Invalid if pair.key == "timelimit" => return control.fail(INVALID),
            Set::Invalid => return control.fail(&format!("Invalid input: {}\nRequest aborted", pair.word)),
            Set::Unknown => return unsupported(control, pair),
        }
    }
    if update.fields.is_empty() && end_ms.is_none() {
        return control.fail("No changes specified");
    }
    let reach = match control.reach() {
        Ok(reach) => reach,
        Err(code) => return code,
    };
    let one = |id: &jobid::JobSpec| {
        let update = UpdateJob { target: Some(target(id)), ..update.clone() };
        block_on(send(control, &reach, update, end_ms))
            .map_or_else(|why| control.fail(&format!("{why} for job {}", id.job)), |()| 0)
    };
    selected(&reach, &selection).map_or_else(|why| control.fail(&why), |ids| ids.iter().map(one).max().unwrap_or(0))
}

/// The jobs to change. `Err`: a text for the user.
fn selected(reach: &Reach, selection: &[&Pair]) -> Result<Vec<jobid::JobSpec>, String> {
    let value = |keys: &[&str]| selection.iter().find(|pair| keys.contains(&pair.key.as_str())).map(|pair| &pair.value);
    if let Some(ids) = value(&["jobid", "job"]) {
        return jobid::JobSpec::parse_list(ids).map_err(|_| format!("Invalid job id specified for job {ids}"));
    }
    let user =
        value(&["userid"]).map(|user| user_id(user).map_err(|_| format!("Invalid UserID: {user}"))).transpose()?;
    let name = value(&["jobname", "name"]).map_or("", String::as_str);
    let ids = ids_by_name(reach, name, user)?;
    if ids.is_empty() { Err(format!("scontrol: error: No jobs with name '{name}'")) } else { Ok(ids) }
}

/// `end_ms`: `EndTime=`, which becomes a time limit.
async fn send(control: &Control, reach: &Reach, mut update: UpdateJob, end_ms: Option<u64>) -> Result<(), String> {
    let target = update.target.clone().unwrap_or_default();
    if let Some(end_ms) = end_ms {
        let limit_s = limit_until(&first_job(reach, &target).await?, end_ms).map_err(|error| error.to_string())?;
        update.set(JobField::TimeLimit, |spec| spec.timing.time_limit_s = Some(limit_s));
    }
    let may_shrink = update.fields().any(|field| matches!(field, JobField::MinNodes | JobField::RequiredNodes));
    change(reach, request::Body::UpdateJob(update)).await.map_err(|refusal| refusal.text)?;
    if may_shrink && let Ok(job) = first_job(reach, &target).await {
        write_scripts(control, &job)?;
    }
    Ok(())
}

async fn first_job(reach: &Reach, target: &JobTarget) -> Result<Job, String> {
    let question = ListJobs { targets: vec![target.clone()], max_rows: 1, ..ListJobs::default() };
    let list = reach.client.jobs(question).await.map_err(|refusal| refusal.text)?;
    Job::all(list.jobs, list.now_ms, "").pop().ok_or_else(|| errno::ESLURM_INVALID_JOB_ID.to_string())
}

/// The time limit with which a running job ends at `end_ms`, seconds.
fn limit_until(job: &Job, end_ms: u64) -> Result<u32, SlurmError> {
    if !matches!(job.status().base, JobState::Running | JobState::Suspended) {
        return Err(errno::ESLURM_JOB_NOT_RUNNING);
    }
    let limit_s = end_ms.checked_sub(job.now_ms).map(|left_ms| (job.info.run_ms + left_ms).div_ceil(1_000).max(1));
    limit_s.and_then(|limit_s| u32::try_from(limit_s).ok()).ok_or(errno::ESLURM_INVALID_TIME_VALUE)
}

enum Set {
    Done,
    /// In ms since the epoch.
    EndTime(u64),
    Invalid,
    Unknown,
}

/// Where a text stands in the specification.
type Place = fn(&mut JobSpec) -> &mut String;

/// Keys whose values are taken as they are.
const TEXTS: &[(&str, JobField, Place)] = &[
    ("account", JobField::Account, |spec| &mut spec.policy.account),
    ("admincomment", JobField::AdminComment, |spec| &mut spec.admin_comment),
    ("comment", JobField::Comment, |spec| &mut spec.comment),
    ("excnodelist", JobField::ExcludedNodes, |spec| &mut spec.request.excluded_nodes),
    ("extra", JobField::Extra, |spec| &mut spec.extra),
    ("features", JobField::Features, |spec| &mut spec.request.features),
    ("jobname", JobField::Name, |spec| &mut spec.name),
    ("licenses", JobField::Licenses, |spec| &mut spec.request.licenses),
    ("mailuser", JobField::MailUser, |spec| &mut spec.notify.mail_user),
    ("name", JobField::Name, |spec| &mut spec.name),
    ("nodelist", JobField::RequiredNodes, |spec| &mut spec.request.required_nodes),
    ("partition", JobField::Partitions, |spec| &mut spec.policy.partitions),
    ("prefer", JobField::Prefer, |spec| &mut spec.request.options_mut().prefer),
    ("qos", JobField::Qos, |spec| &mut spec.policy.qos),
    ("reqnodelist", JobField::RequiredNodes, |spec| &mut spec.request.required_nodes),
    ("reservation", JobField::Reservation, |spec| &mut spec.policy.reservation),
    ("reservationname", JobField::Reservation, |spec| &mut spec.policy.reservation),
    ("stderr", JobField::StdErr, |spec| &mut spec.exec.std_err),
    ("stdin", JobField::StdIn, |spec| &mut spec.exec.std_in),
    ("stdout", JobField::StdOut, |spec| &mut spec.exec.std_out),
    ("wckey", JobField::Wckey, |spec| &mut spec.policy.wckey),
    ("workdir", JobField::WorkDir, |spec| &mut spec.exec.work_dir),
];

fn set(update: &mut UpdateJob, pair: &Pair) -> Set {
    match TEXTS.iter().find(|(key, ..)| *key == pair.key) {
        Some((_, field, place)) => {
            update.set(*field, |spec| place(spec).clone_from(&pair.value));
            Set::Done
        }
        None if pair.key == "timelimit" => time_limit(update, pair),
        None => set_parsed(update, &pair.key, &pair.value),
    }
}

fn set_parsed(update: &mut UpdateJob, key: &str, value: &str) -> Set {
    use JobField as Field;
    let number = || value.parse().ok();
    let memory = || parse_mib(value).ok().map(Some);
    match key {
        "arraytaskthrottle" => {
            let put_limit = |spec: &mut JobSpec, limit| spec.array.get_or_insert_default().max_running = limit;
            put(update, Field::ArrayThrottle, number(), put_limit)
        }
        "cpuspertask" => put(update, Field::CpusPerTask, number(), |spec, n| spec.request.cpus_per_task = n),
        "deadline" => put(update, Field::Deadline, instant(value), |spec, ms| spec.timing.deadline_ms = ms),
        "dependency" => put(update, Field::Dependency, dependency_of(value), |spec, dependency| {
            value.clone_into(&mut spec.dependency_text);
            spec.dependency = Some(dependency);
        }),
        "mailtype" => put(update, Field::MailTypes, mail_types(value).ok(), |spec, n| spec.notify.mail_types = n),
        "mincpusnode" => put(update, Field::MinCpusPerNode, number(), |spec, n| spec.request.min_cpus_per_node = n),
        "minmemorycpu" => put(update, Field::Memory, memory(), |spec, mib| {
            (spec.request.mem_per_cpu_mib, spec.request.mem_per_node_mib) = (mib, None);
        }),
        "minmemorynode" => put(update, Field::Memory, memory(), |spec, mib| {
            (spec.request.mem_per_node_mib, spec.request.mem_per_cpu_mib) = (mib, None);
        }),
        "nice" => {
            let nice = if value.is_empty() { Some(100) } else { value.parse().ok() };
            put(update, Field::Nice, nice, |spec, nice| spec.policy.nice = nice)
        }
        "numnodes" | "reqnodes" => nodes(update, value),
        "numtasks" | "reqprocs" => put(update, Field::Tasks, number(), |spec, n| spec.request.ntasks = n),
        "oversubscribe" | "shared" => {
            put(update, Field::Sharing, sharing(value), |spec, sharing| spec.request.set_sharing(sharing))
        }
        "priority" => put(update, Field::Priority, priority(value), |spec, n| spec.policy.priority = Some(n)),
        "reboot" => {
            let reboots = yes_or_no(value);
            if reboots == Some(true) {
                update.set(Field::Sharing, |spec| spec.request.set_sharing(Sharing::Exclusive));
            }
            put(update, Field::Reboot, reboots, |spec, reboots| spec.reboot = reboots.into())
        }
        "requeue" => {
            let requeue = value.parse::<u8>().ok().filter(|n| *n < 2).map(|n| n == 1);
            put(update, Field::Requeue, requeue, |spec, requeue| spec.requeue = Some(requeue))
        }
        "resetaccruetime" => put(update, Field::ResetAccrueTime, value.is_empty().then_some(()), |_, ()| ()),
        "sitefactor" => put(update, Field::SiteFactor, value.parse().ok(), |spec, n| spec.policy.site_factor = n),
        "starttime" | "eligibletime" => put(update, Field::Begin, instant(value), |spec, ms| spec.timing.begin_ms = ms),
        "endtime" => instant(value).map_or(Set::Invalid, Set::EndTime),
        "timemin" => put(update, Field::TimeMin, limit(value), |spec, s| spec.timing.time_min_s = s),
        _ => set_resources(update, key, value),
    }
}

fn set_resources(update: &mut UpdateJob, key: &str, value: &str) -> Set {
    use JobField as Field;
    let number = || value.parse().ok();
    match key {
        "contiguous" => put(update, Field::Contiguous, yes_or_no(value), |spec, on| spec.request.contiguous = on),
        "gres" | "trespernode" => {
            put(update, Field::Gres, gres_list(value).ok(), |spec, list| spec.request.tres_per_node = list)
        }
        "mintmpdisknode" => {
            put(update, Field::TmpDisk, parse_mib(value).ok(), |spec, mib| spec.request.tmp_disk_mib = mib)
        }
        "numcpus" => {
            // Of a range, the job takes the least.
            update.cpus = range(value).filter(|(least, most)| least <= most).map_or(0, |(least, _)| least);
            let valid = (update.cpus != 0).then_some(());
            put(update, Field::Cpus, valid, |_, ()| ())
        }
        "reqcores" => put(update, Field::Cores, number(), |spec, n| spec.request.cores_per_socket = n),
        "reqsockets" => put(update, Field::Sockets, number(), |spec, n| spec.request.sockets_per_node = n),
        "reqthreads" => put(update, Field::Threads, number(), |spec, n| spec.request.threads_per_core = n),
        "taskspernode" => put(update, Field::TasksPerNode, number(), |spec, n| spec.request.ntasks_per_node = n),
        _ => Set::Unknown,
    }
}

fn time_limit(update: &mut UpdateJob, pair: &Pair) -> Set {
    let (field, seconds) = match LimitChange::of(pair) {
        Some(LimitChange::To(seconds)) => (JobField::TimeLimit, seconds),
        Some(LimitChange::More(seconds)) => (JobField::TimeLimitMore, seconds),
        Some(LimitChange::Less(seconds)) => (JobField::TimeLimitLess, seconds),
        None => return Set::Invalid,
    };
    put(update, field, Some(seconds), |spec, seconds| spec.timing.time_limit_s = Some(seconds))
}

fn yes_or_no(value: &str) -> Option<bool> {
    match value.to_ascii_lowercase().as_str() {
        "yes" | "1" => Some(true),
        "no" | "0" => Some(false),
        _ => None,
    }
}

/// Adds a field with its value, unless that is invalid.
fn put<T>(update: &mut UpdateJob, field: JobField, value: Option<T>, place: impl FnOnce(&mut JobSpec, T)) -> Set {
    let Some(value) = value else { return Set::Invalid };
    update.set(field, |spec| place(spec, value));
    Set::Done
}

/// `2` or `2-4`.
fn range(value: &str) -> Option<(u32, u32)> {
    let (least, most) = value.split_once('-').unwrap_or((value, value));
    least.parse().ok().zip(most.parse().ok())
}

fn nodes(update: &mut UpdateJob, value: &str) -> Set {
    let range = range(value);
    put(update, JobField::MinNodes, range, |spec, range| {
        (spec.request.min_nodes, spec.request.max_nodes) = range;
    });
    put(update, JobField::MaxNodes, range, |_, _| ())
}

fn sharing(value: &str) -> Option<Sharing> {
    match value.to_ascii_lowercase().as_str() {
        "no" | "0" => Some(Sharing::Exclusive),
        "yes" | "ok" | "1" => Some(Sharing::Shared),
        _ => None,
    }
}

fn priority(value: &str) -> Option<u32> {
    match value.to_ascii_uppercase().as_str() {
        "INFINITE" | "UNLIMITED" => Some(u32::MAX - 1),
        _ => value.parse().ok(),
    }
}

/// A limit as messages have it.
fn limit(value: &str) -> Option<u32> {
    TimeLimit::parse_request(value).ok().map(TimeLimit::to_field)
}

fn instant(value: &str) -> Option<u64> {
    let now = i64::try_from(now_ms() / 1000).ok()?;
    let seconds = date::parse(value, now, &zone()).ok()?;
    u64::try_from(seconds).ok().map(|seconds| seconds * 1000)
}
