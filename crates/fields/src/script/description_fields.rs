//! The fields of `job_desc`. A plain text or count stands in the row of its option. Values with a syntax are written by that row.

use std::sync::LazyLock;

use jiff::tz::TimeZone;
use muster_dialect::tres::{GpuBind, GresRequest};
use muster_proto::durable::{GresBinding, JobField, JobKind, JobSpec, Sharing, TaskRange};

use super::job_record::memory;
use super::value::ScriptValue::{self, Flag, Float, Integer, Nil};
use super::value::{INFINITE, MEM_PER_CPU, NICE_OFFSET, NO_VAL, NO_VAL16, NO_VAL64};
use crate::records::frequency_codes::FrequencyPart;
use crate::request::{
    Access, Input, LuaMember, SBATCH, Width, array_spec, by_option, cpus_of_tasks, gpu_count, lua_members,
    require_cpus, tres_per_task,
};

/// The bits of `bitflags`. Only the first nine act.
pub const BIT_FLAGS: [(&str, u8); 13] = [
    ("KILL_INV_DEP", 0),
    ("GRES_ENFORCE_BIND", 4),
    ("GRES_DISABLE_BIND", 19),
    ("SPREAD_JOB", 8),
    ("USE_MIN_NODES", 9),
    ("SPREAD_SEGMENTS", 43),
    ("CONSOLIDATE_SEGMENTS", 44),
    ("NO_KILL_INV_DEP", 1),
    ("EXPEDITED_REQUEUE", 45),
    ("GRES_ONE_TASK_PER_SHARING", 38),
    ("GRES_MULT_TASKS_PER_SHARING", 39),
    ("GRES_ALLOW_TASK_SHARING", 40),
    ("STEPMGR_ENABLED", 41),
];
/// By Slurm's numbers.
const SHARINGS: [(u64, Sharing); 4] =
    [(0, Sharing::Exclusive), (1, Sharing::Shared), (2, Sharing::User), (4, Sharing::Topo)];
/// The largest `MaxArraySize`. Apply checks that of the site.
const ARRAY_SIZE_MAX: u32 = 4_000_001;

pub(super) static FIELDS: LazyLock<Vec<DescriptionField>> =
    LazyLock::new(|| lua_members().map(DescriptionField::from).chain(OTHERS.iter().cloned()).collect());

#[derive(Clone)]
pub(super) struct DescriptionField {
    pub(super) name: &'static str,
    /// What a script reads if the value is nil, or if a change lacks the field.
    pub(super) unset: ScriptValue,
    get: Getter,
    pub(super) set: Setter,
    /// `Unspecified`: a change of a job cannot have it.
    pub(super) field: JobField,
}

impl DescriptionField {
    pub(super) fn read(&self, job: &JobSpec) -> ScriptValue {
        match self.get {
            Getter::Text(get) => ScriptValue::text(get(job)),
            Getter::Count(get) => count(get(job)),
            Getter::Any(get) => get(job),
        }
    }
}

impl From<LuaMember> for DescriptionField {
    fn from(LuaMember { name, field, access }: LuaMember) -> Self {
        let (unset, get, set) = match access {
            Access::Text { get, set } => (Nil, Getter::Text(get), Setter::Text(set)),
            Access::Count { width: Width::Short, get, set } => {
                (Integer(NO_VAL16), Getter::Count(get), Setter::Number(set))
            }
            Access::Count { width: Width::Long, get, set } => {
                (Integer(NO_VAL), Getter::Count(get), Setter::Number(set))
            }
        };
        Self { name, unset, get, set, field }
    }
}

#[derive(Clone, Copy)]
enum Getter {
    Text(fn(&JobSpec) -> &str),
    Count(fn(&JobSpec) -> u64),
    Any(fn(&JobSpec) -> ScriptValue),
}

/// A setter returns `None` for an invalid value.
#[derive(Clone, Copy)]
pub(super) enum Setter {
    ReadOnly,
    Text(fn(&mut JobSpec, &str) -> Option<()>),
    /// It gets `None` for "not set".
    Number(fn(&mut JobSpec, Option<u64>) -> Option<()>),
}

macro_rules! row {
    ($name:literal, $unset:expr, $field:ident, $get:expr, $set:expr) => {
        DescriptionField { name: $name, unset: $unset, get: Getter::Any($get), set: $set, field: JobField::$field }
    };
}

macro_rules! text {
    ($name:literal, $field:ident, $($place:ident).+) => {
        text!($name, $field, |j| ScriptValue::text(&j.$($place).+), |j, it| put(&mut j.$($place).+, it))
    };
    ($name:literal, $field:ident, $get:expr, $set:expr) => { row!($name, Nil, $field, $get, Setter::Text($set)) };
}

/// In the short form, the job has 0 for "not set".
macro_rules! number {
    ($name:literal, $unset:expr, $field:ident, $($place:ident).+) => {
        number!($name, $unset, $field, |j| count(j.$($place).+), |j, n| put(&mut j.$($place).+, n.unwrap_or(0)))
    };
    ($name:literal, $unset:expr, $field:ident, $get:expr, $set:expr) => { row!($name, Integer($unset), $field, $get, Setter::Number($set)) };
}

macro_rules! devices {
    ($name:literal, $field:ident, $place:ident) => {
        text!($name, $field, |j| ScriptValue::text(&j.request.$place.replace("gres:", "gres/")), |j, it| put(
            &mut j.request.$place,
            devices(it)?
        ))
    };
}

/// Without `get`, Muster has no such setting.
macro_rules! read_only {
    ($name:literal, $unset:expr) => {
        read_only!($name, $unset, |_| Nil)
    };
    ($name:literal, $unset:expr, $get:expr) => {
        row!($name, $unset, Unspecified, $get, Setter::ReadOnly)
    };
}

#[rustfmt::skip]
static OTHERS: &[DescriptionField] = &[
    text!("admin_comment", AdminComment, admin_comment),
    text!("burst_buffer", Unspecified, |j| ScriptValue::text(j.buffer_directives()),
        |j, it| put(&mut j.burst_buffer.get_or_insert_default().directives, it)),
    text!("work_dir", WorkDir, |j| ScriptValue::text(&j.exec.work_dir), |j, it| put(&mut j.exec.work_dir, Some(it).filter(|it| !it.is_empty())?)),
    text!("std_err", StdErr, |j| path(j, &j.exec.std_err), |j, it| put(&mut j.exec.std_err, it)),
    text!("std_out", StdOut, |j| path(j, &j.exec.std_out), |j, it| put(&mut j.exec.std_out, it)),
    text!("std_in", StdIn, |j| path(j, &j.exec.std_in).or(&is_batch(j).then_some("/dev/null").into()), |j, it| put(&mut j.exec.std_in, it)),
    text!("batch_features", Unspecified, |j| ScriptValue::text(&j.request.options().batch_features), |j, it| by_row(j, "batch", it)),
    text!("prefer", Prefer, |j| ScriptValue::text(&j.request.options().prefer), |j, it| by_row(j, "prefer", it)),
    text!("dependency", Dependency, |j| ScriptValue::text(&j.dependency_text), set_dependency),
    text!("array_inx", Unspecified, array, set_array),
    text!("acctg_freq", Unspecified, |j| labelled("task=", j.exec.task_options.as_ref().and_then(|it| it.sample_s)), |j, it| by_row(j, "acctg-freq", it)),
    text!("container", Unspecified, |j| j.exec.task_options.as_ref().map_or(Nil, |it| ScriptValue::text(&it.container)),
        |j, it| put(&mut j.exec.task_options.get_or_insert_default().container, it)),
    text!("selinux_context", Unspecified, |j| ScriptValue::text(j.selinux_context()), set_context),

    devices!("gres", Gres, tres_per_node),
    devices!("tres_per_node", Gres, tres_per_node),
    devices!("tres_per_job", TresPerJob, tres_per_job),
    devices!("tres_per_socket", Unspecified, tres_per_socket),
    text!("tres_per_task", TresPerTask, per_task, set_per_task),
    text!("cpus_per_tres", Unspecified, |j| labelled("gres/gpu:", count(j.request.options().cpus_per_gpu).as_text()),
        |j, it| put(&mut j.request.options_mut().cpus_per_gpu, per_gpu(it)?)),
    text!("mem_per_tres", Unspecified, |j| labelled("gres/gpu:", count(j.request.mem_per_gres_mib).as_text()), set_memory_per_gpu),
    text!("tres_bind", Unspecified, gpu_binding, set_gpu_binding),
    text!("tres_freq", Unspecified, |j| labelled("gpu:", j.tuning.as_ref().map(|it| &it.gpu_frequency).filter(|it| !it.is_empty())), set_gpu_frequency),

    number!("min_nodes", NO_VAL, MinNodes, request.min_nodes),
    number!("max_nodes", NO_VAL, MaxNodes, request.max_nodes),
    number!("watts", NO_VAL, Unspecified, |j| count(j.request.options().watts), |j, n| put(&mut j.request.options_mut().watts, n.unwrap_or(0))),
    number!("mail_type", NO_VAL16, MailTypes, |j| j.notify.mail_types.into(), |j, n| put(&mut j.notify.mail_types, n.unwrap_or(0))),
    number!("num_tasks", NO_VAL, Tasks, |j| count(j.request.ntasks), set_tasks),
    number!("cpus_per_task", NO_VAL16, CpusPerTask, |j| count(j.request.cpus_per_task), set_cpus_per_task),
    number!("min_cpus", NO_VAL, Cpus, |j| cpus_of_tasks(&j.request).into(), set_cpus),
    number!("pn_min_cpus", NO_VAL16, MinCpusPerNode, |j| count(j.request.min_cpus_per_node.max(j.request.cpus_per_task)),
        |j, n| put(&mut j.request.min_cpus_per_node, n.unwrap_or(0))),
    number!("ntasks_per_gpu", NO_VAL16, Unspecified, |j| count(j.request.options().ntasks_per_gpu), set_tasks_per_gpu),
    number!("ntasks_per_tres", NO_VAL16, Unspecified, |j| count(j.request.options().ntasks_per_gpu), set_tasks_per_gpu),
    number!("req_switch", NO_VAL, Unspecified, |j| count(j.request.options().switches), set_switches),
    number!("wait4switch", NO_VAL, Unspecified, |j| count(j.request.options().switch_wait_s % u32::MAX),
        |j, n| put(&mut j.request.options_mut().switch_wait_s, n.unwrap_or(u32::MAX.into()))),
    number!("segment_size", 0, Unspecified, |j| j.tuning.as_ref().map(|it| it.segment_size).into(),
        |j, n| put(&mut j.tuning.get_or_insert_default().segment_size, n.unwrap_or(0))),
    number!("shared", NO_VAL16, Sharing, sharing, set_sharing),
    number!("oversubscribe", NO_VAL16, Sharing, sharing, set_sharing),
    number!("contiguous", NO_VAL16, Contiguous, |j| u32::from(j.request.contiguous).into(), |j, n| put(&mut j.request.contiguous, n > Some(0))),
    number!("immediate", 0, Unspecified, |j| u32::from(j.timing.immediate).into(), |j, n| put(&mut j.timing.immediate, n > Some(0))),
    number!("requeue", NO_VAL16, Requeue, |j| j.requeue.map(u32::from).into(), |j, n| put(&mut j.requeue, n.map(|n| n != 0))),
    number!("reboot", NO_VAL16, Reboot, |j| count(j.reboot), |j, n| if n > Some(0) { by_row(j, "reboot", "") } else { put(&mut j.reboot, 0_u32) }),
    number!("auto_resume", 0, Unspecified, |j| count(j.auto_resume), |j, n| put(&mut j.auto_resume, n > Some(0))),
    number!("hang_timeout", 0, Unspecified, |j| count(j.hang_timeout_s), |j, n| by_row(j, "hang-timeout", &format!("0:{}", n.unwrap_or(0)))),
    number!("max_restarts", NO_VAL, Unspecified, |j| j.max_restarts.into(),
        |j, n| n.map_or(put(&mut j.max_restarts, None), |n| by_row(j, "max-restarts", &n.to_string()))),
    number!("cpu_freq_min", NO_VAL, Unspecified, |j| FrequencyPart::Min.code_in(j).into(), |j, n| FrequencyPart::Min.set(j, n)),
    number!("cpu_freq_max", NO_VAL, Unspecified, |j| FrequencyPart::Max.code_in(j).into(), |j, n| FrequencyPart::Max.set(j, n)),
    number!("cpu_freq_gov", NO_VAL, Unspecified, |j| FrequencyPart::Governor.code_in(j).into(), |j, n| FrequencyPart::Governor.set(j, n)),
    number!("bitflags", 0, Unspecified, bit_flags, set_bit_flags),

    number!("time_limit", NO_VAL, TimeLimit, |j| j.timing.time_limit_s.map_or(Nil, ScriptValue::minutes), |j, n| put(&mut j.timing.time_limit_s, n.map(limit_s))),
    number!("time_min", NO_VAL, TimeMin, |j| count(j.timing.time_min_s.div_ceil(60)), |j, n| put(&mut j.timing.time_min_s, n.filter(|n| *n != 0).map_or(0, limit_s))),
    number!("begin_time", 0, Begin, |j| (j.timing.begin_ms / 1_000).into(), |j, n| put(&mut j.timing.begin_ms, n.unwrap_or(0).checked_mul(1_000)?)),
    number!("priority", NO_VAL, Priority, |j| if j.policy.hold { Integer(0) } else { j.policy.priority.into() }, set_priority),
    number!("nice", NO_VAL, Nice, |j| if j.policy.nice == 0 && is_new(j) { Nil } else { Integer(NICE_OFFSET + i64::from(j.policy.nice)) },
        |j, n| put(&mut j.policy.nice, n.map_or(0, |n| i128::from(n) - i128::from(NICE_OFFSET)))),
    number!("site_factor", NO_VAL, SiteFactor, |j| if j.policy.site_factor == 0 && is_new(j) { Nil } else { Integer(j.policy.site_factor.into()) },
        |j, n| put(&mut j.policy.site_factor, n.unwrap_or(0).cast_signed())),

    row!("pn_min_memory", Float(NO_VAL64), Memory, |j| memory(&j.request), Setter::Number(set_any_memory)),
    row!("min_mem_per_node", Nil, Memory, |j| j.request.mem_per_node_mib.into(), Setter::Number(|j, n| set_memory(j, "mem", n))),
    row!("min_mem_per_cpu", Nil, Memory, |j| j.request.mem_per_cpu_mib.into(), Setter::Number(|j, n| set_memory(j, "mem-per-cpu", n))),
    row!("core_spec", Nil, Unspecified, |j| j.request.spec_cores().map(u64::from).into(), Setter::Number(set_core_spec)),
    row!("thread_spec", Nil, Unspecified, |j| count(j.request.options().thread_spec),
        Setter::Number(|j, n| put(&mut j.request.options_mut().thread_spec, n.unwrap_or(0)))),

    read_only!("argc", Integer(0), |j| (arguments(j).count() as u64).into()),
    read_only!("argv", Nil, |j| list(arguments(j))),
    read_only!("spank_job_env", Nil, |j| list(spank_variables(j))),
    read_only!("spank_job_env_size", Integer(0), |j| (spank_variables(j).len() as u64).into()),
    read_only!("cron_job", Flag(false), |j| Flag(j.cron)),
    read_only!("external", Flag(false), |j| Flag(j.request.external)),
    read_only!("network", Nil, |j| ScriptValue::text(&j.network)),
    read_only!("ntasks_per_core", Integer(NO_VAL16), |j| count(j.request.ntasks_per_core)),
    read_only!("req_context", Nil, |j| j.exec.task_options.as_ref().map_or(Nil, |it| ScriptValue::text(&it.requested_context))),
    read_only!("clusters", Nil),
    read_only!("boards_per_node", Integer(0)), read_only!("end_time", Integer(0)), read_only!("ntasks_per_board", Integer(0)),
    read_only!("sockets_per_board", Integer(0)), read_only!("max_cpus", Integer(NO_VAL)),
];

fn put<T>(place: &mut T, value: impl TryInto<T>) -> Option<()> {
    value.try_into().ok().map(|value| *place = value)
}

fn set_core_spec(job: &mut JobSpec, cores: Option<u64>) -> Option<()> {
    job.request.set_spec_cores(cores.map(u32::try_from).transpose().ok()?);
    Some(())
}

/// `--gpus-per-task` implies one.
fn gpu_binding(job: &JobSpec) -> ScriptValue {
    let given = job.tuning.as_ref().map(|it| it.gpu_bind.clone()).filter(|it| !it.is_empty());
    let per_task = Some(gpu_count(&job.request.tres_per_task)).filter(|gpus| *gpus != 0);
    labelled("gres/gpu:", given.or(per_task.map(|gpus| format!("per_task:{gpus}"))))
}

fn set_gpu_binding(job: &mut JobSpec, text: &str) -> Option<()> {
    let binding =
        if text.is_empty() { "" } else { text.strip_prefix("gres/gpu:").filter(|it| GpuBind::parse(it).is_ok())? };
    put(&mut job.tuning.get_or_insert_default().gpu_bind, binding)
}

fn set_gpu_frequency(job: &mut JobSpec, text: &str) -> Option<()> {
    if text.is_empty() {
        return put(&mut job.tuning.get_or_insert_default().gpu_frequency, "");
    }
    by_row(job, "gpu-freq", text.strip_prefix("gpu:")?)
}

/// Options of sbatch, each as `--name` or `--name=value`.
pub(super) fn set_options(job: &mut JobSpec, line: &str) -> Option<()> {
    line.split_whitespace().try_for_each(|word| {
        let word = word.strip_prefix("--")?;
        let (name, value) = word.split_once('=').unwrap_or((word, ""));
        by_row(job, SBATCH.options.iter().find(|option| option.long == name)?.long, value)
    })
}

fn by_row(job: &mut JobSpec, option: &'static str, text: &str) -> Option<()> {
    by_option(option)?.set(job, &Input { name: option, value: Some(text), now_ms: 0, zone: || TimeZone::UTC }).ok()
}

fn count(number: impl Into<u64>) -> ScriptValue {
    Some(number.into()).filter(|number| *number != 0).into()
}

fn labelled(label: &str, value: Option<impl std::fmt::Display>) -> ScriptValue {
    value.map(|value| format!("{label}{value}")).as_deref().into()
}

/// `false`: these are the values of a change.
fn is_new(job: &JobSpec) -> bool {
    job.kind() != JobKind::Unspecified
}

fn is_batch(job: &JobSpec) -> bool {
    job.kind() == JobKind::Batch
}

pub(super) fn path(job: &JobSpec, file: &str) -> ScriptValue {
    let is_relative = is_batch(job) && !file.is_empty() && !file.starts_with('/');
    if is_relative { format!("{}/{file}", job.exec.work_dir).as_str().into() } else { ScriptValue::text(file) }
}

pub(super) fn spank_variables(job: &JobSpec) -> &[String] {
    job.exec.task_options.as_ref().map_or(&[], |it| &it.spank_variables)
}

/// It counts from 0, and is nil without items.
pub(super) fn list<'a>(items: impl IntoIterator<Item = &'a String>) -> ScriptValue {
    let items = Vec::from_iter(items.into_iter().map(|it| it.as_str().into()));
    if items.is_empty() { Nil } else { ScriptValue::list(0, items) }
}

pub(super) fn arguments(job: &JobSpec) -> impl Iterator<Item = &String> {
    Some(&job.command)
        .filter(|it| !it.is_empty() && (is_batch(job) || job.exec.args.is_empty()))
        .into_iter()
        .chain(&job.exec.args)
}

/// The node checks it. A value that was refused here would leave the job without any context.
fn set_context(job: &mut JobSpec, text: &str) -> Option<()> {
    put(&mut job.exec.task_options.get_or_insert_default().selinux_context, text)
}

fn set_dependency(job: &mut JobSpec, text: &str) -> Option<()> {
    (job.dependency, job.dependency_text) = Default::default();
    if text.is_empty() { Some(()) } else { by_row(job, "dependency", text) }
}

fn array(job: &JobSpec) -> ScriptValue {
    let Some(array) = &job.array else { return Nil };
    let limit = if array.max_running == 0 { String::new() } else { format!("%{}", array.max_running) };
    (Vec::from_iter(array.ranges.iter().map(TaskRange::to_string)).join(",") + &limit).as_str().into()
}

fn set_array(job: &mut JobSpec, text: &str) -> Option<()> {
    put(&mut job.array, if text.is_empty() { None } else { Some(array_spec(text, ARRAY_SIZE_MAX).ok()?) })
}

/// A list as it is stored.
fn devices(text: &str) -> Option<String> {
    let mut job = JobSpec::default();
    by_row(&mut job, "gres", if text.is_empty() { "none" } else { text }).map(|()| job.request.tres_per_node)
}

fn per_gpu(text: &str) -> Option<u64> {
    Some(GresRequest::gpus(&GresRequest::parse_list(&devices(text)?).ok()?))
}

fn per_task(job: &JobSpec) -> ScriptValue {
    let request = &job.request;
    ScriptValue::text(&tres_per_task(
        request.cpus_per_task_set.then_some(request.cpus_per_task),
        &request.tres_per_task,
    ))
}

fn set_per_task(job: &mut JobSpec, text: &str) -> Option<()> {
    job.request.tres_per_task.clear();
    if text.is_empty() { Some(()) } else { by_row(job, "tres-per-task", text) }
}

fn set_tasks(job: &mut JobSpec, tasks: Option<u64>) -> Option<()> {
    job.request.ntasks_set = tasks > Some(0);
    put(&mut job.request.ntasks, tasks.unwrap_or(0))
}

fn set_cpus_per_task(job: &mut JobSpec, cpus: Option<u64>) -> Option<()> {
    job.request.cpus_per_task_set = cpus > Some(0);
    put(&mut job.request.cpus_per_task, cpus.unwrap_or(0))
}

fn set_tasks_per_gpu(job: &mut JobSpec, tasks: Option<u64>) -> Option<()> {
    put(&mut job.request.options_mut().ntasks_per_gpu, tasks.unwrap_or(0))
}

fn set_cpus(job: &mut JobSpec, wanted: Option<u64>) -> Option<()> {
    require_cpus(&mut job.request, wanted.unwrap_or(0).try_into().ok()?);
    Some(())
}

fn set_switches(job: &mut JobSpec, switches: Option<u64>) -> Option<()> {
    let options = job.request.options_mut();
    if options.switch_wait_s == 0 {
        options.switch_wait_s = u32::MAX;
    }
    put(&mut options.switches, switches.unwrap_or(0))
}

fn sharing(job: &JobSpec) -> ScriptValue {
    SHARINGS.iter().find(|it| it.1 == job.request.sharing()).map(|it| it.0).into()
}

fn set_sharing(job: &mut JobSpec, number: Option<u64>) -> Option<()> {
    number
        .map_or(Some(&Sharing::Partition), |number| SHARINGS.iter().find(|it| it.0 == number).map(|it| &it.1))
        .map(|it| job.request.set_sharing(*it))
}

fn bit_flags(job: &JobSpec) -> ScriptValue {
    let options = job.request.options();
    let [enforced, disabled] = [GresBinding::Enforced, GresBinding::Disabled].map(|it| options.gres_binding() == it);
    let flags = [
        job.kill_on_invalid_dependency,
        enforced,
        disabled,
        options.spread_job,
        options.use_min_nodes,
        options.spread_segments,
        options.consolidate_segments,
        job.outlasts_invalid_dependency,
        job.expedite,
    ];
    Integer(flags.into_iter().zip(BIT_FLAGS).map(|(is_set, (_, bit))| i64::from(is_set) << bit).sum())
}

fn set_bit_flags(job: &mut JobSpec, bits: Option<u64>) -> Option<()> {
    let [kills, enforced, disabled, spreads, least, apart, together, outlasts, expedites, ..] =
        BIT_FLAGS.map(|(_, bit)| bits.unwrap_or(0) >> bit & 1 == 1);
    let options = job.request.options_mut();
    (options.spread_job, options.use_min_nodes) = (spreads, least);
    (options.spread_segments, options.consolidate_segments) = (apart, together);
    options.set_gres_binding(match (enforced, disabled) {
        (true, _) => GresBinding::Enforced,
        (_, true) => GresBinding::Disabled,
        _ => GresBinding::Preferred,
    });
    job.outlasts_invalid_dependency = outlasts;
    job.expedite = expedites;
    put(&mut job.kill_on_invalid_dependency, kills)
}

/// As in `--time`, 0 is no limit.
fn limit_s(minutes: u64) -> u32 {
    u32::try_from(minutes.saturating_mul(60)).ok().filter(|seconds| *seconds != 0).unwrap_or(u32::MAX)
}

fn set_priority(job: &mut JobSpec, priority: Option<u64>) -> Option<()> {
    job.policy.hold = priority == Some(0);
    put(&mut job.policy.priority, priority.filter(|it| *it != INFINITE as u64).map(u32::try_from).transpose().ok()?)
}

fn set_memory(job: &mut JobSpec, option: &'static str, mib: Option<u64>) -> Option<()> {
    (job.request.mem_per_node_mib, job.request.mem_per_cpu_mib) = (None, None);
    mib.map_or(Some(()), |mib| by_row(job, option, &mib.to_string()))
}

fn set_memory_per_gpu(job: &mut JobSpec, text: &str) -> Option<()> {
    job.request.mem_per_gres_mib = 0;
    Some(per_gpu(text)?).filter(|mib| *mib != 0).map_or(Some(()), |mib| set_memory(job, "mem-per-gpu", Some(mib)))
}

/// A float this large has steps of 2,048. So Lua rounds `MEM_PER_CPU + 300` to 0, and the job gets all memory, as in Slurm.
fn set_any_memory(job: &mut JobSpec, value: Option<u64>) -> Option<()> {
    match value.and_then(|value| value.checked_sub(MEM_PER_CPU as u64)) {
        Some(0) => set_memory(job, "mem", Some(0)),
        Some(mib) => set_memory(job, "mem-per-cpu", Some(mib)),
        None => set_memory(job, "mem", value),
    }
}
