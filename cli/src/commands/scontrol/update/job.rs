//! `scontrol update JobId=ID Key=Value…`.

use muster_dialect::date;
use muster_dialect::jobid;
use muster_dialect::memory::parse_mib;
use muster_dialect::time::TimeLimit;
use muster_proto::durable::{JobField, JobSpec, Sharing, UpdateJob};
use muster_proto::wire::request;

use super::super::{Control, change};
use super::{Pair, unsupported};
use crate::connect::{block_on, now_ms, zone};
use crate::request::{dependency_of, mail_types, target};

pub(super) fn run(control: &Control, pairs: &[Pair]) -> u8 {
    let Some(id) = pairs.iter().find(|pair| matches!(pair.key.as_str(), "jobid" | "job")) else {
        return control.fail("update by JobName: not supported by this version");
    };
    let Ok(ids) = jobid::JobSpec::parse_list(&id.value) else {
        return control.fail(&format!("Invalid job id specified for job {}", id.value));
    };
    let mut update = UpdateJob::default();
    for pair in pairs.iter().filter(|pair| !matches!(pair.key.as_str(), "jobid" | "job")) {
        match set(&mut update, pair) {
            Set::Done => {}
            Set::Invalid => return control.fail(&format!("Invalid input: {}\nRequest aborted", pair.word)),
            Set::Unknown => return unsupported(control, pair),
        }
    }
    if update.fields.is_empty() {
        return control.fail("No changes specified");
    }
    let reach = match control.reach() {
        Ok(reach) => reach,
        Err(code) => return code,
    };
    let mut code = 0;
    for id in &ids {
        update.target = Some(target(id));
        if let Err(refusal) = block_on(change(&reach, request::Body::UpdateJob(update.clone()))) {
            code = control.fail(&format!("{} for job {}", refusal.text, id.job));
        }
    }
    code
}

enum Set {
    Done,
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
        "requeue" => {
            let requeue = value.parse::<u8>().ok().filter(|n| *n < 2).map(|n| n == 1);
            put(update, Field::Requeue, requeue, |spec, requeue| spec.requeue = Some(requeue))
        }
        "resetaccruetime" => put(update, Field::ResetAccrueTime, value.is_empty().then_some(()), |_, ()| ()),
        "sitefactor" => put(update, Field::SiteFactor, value.parse().ok(), |spec, n| spec.policy.site_factor = n),
        "starttime" | "eligibletime" => put(update, Field::Begin, instant(value), |spec, ms| spec.timing.begin_ms = ms),
        "timelimit" => put(update, Field::TimeLimit, limit(value), |spec, s| spec.timing.time_limit_s = Some(s)),
        "timemin" => put(update, Field::TimeMin, limit(value), |spec, s| spec.timing.time_min_s = s),
        _ => Set::Unknown,
    }
}

/// Adds a field with its value, unless that is invalid.
fn put<T>(update: &mut UpdateJob, field: JobField, value: Option<T>, place: impl FnOnce(&mut JobSpec, T)) -> Set {
    let Some(value) = value else { return Set::Invalid };
    update.set(field, |spec| place(spec, value));
    Set::Done
}

/// `2` or `2-4`.
fn nodes(update: &mut UpdateJob, value: &str) -> Set {
    let (least, most) = value.split_once('-').unwrap_or((value, value));
    let range = least.parse().ok().zip(most.parse().ok());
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
