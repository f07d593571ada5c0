//! The fields of a step: columns of `squeue -s`, and what `scontrol show step` prints.

use muster_dialect::pattern::NO_TASK;
use muster_dialect::sluid::sluid;
use muster_dialect::step::StepId;
use muster_dialect::time::UNLIMITED_S;
use muster_proto::durable::{StepProgress, StepSpec};
use muster_proto::wire::StepInfo;

use super::job_files::Stream;
use super::job_values::gres;
use super::step_files::given;
use crate::field::{Columns, Field, Record};
use crate::key::Shape::{Number, Optional, Set, Text, Words};
use crate::request::tres_per_task;
use crate::value::{Value, limit, made, number, seconds, sorted_hosts, text, time};

/// A step with all parts of its record; those that did not come are empty.
#[derive(Debug, Clone, Default)]
pub struct Step {
    /// Without its record.
    pub info: StepInfo,
    pub spec: StepSpec,
    progress: StepProgress,
    nodes: usize,
    cluster: String,
}

type Take = fn(&Step) -> Value<'_>;

impl Record for Step {
    /// `None`: steps never have a value in this version.
    type Take = Option<Take>;

    fn value(&self, take: Self::Take) -> Value<'_> {
        take.map_or(Value::Absent, |take| take(self))
    }
}

impl Step {
    pub fn new(mut info: StepInfo, cluster: &str) -> Self {
        let record = info.step.take().unwrap_or_default();
        let (spec, progress) = (record.spec.unwrap_or_default(), record.progress.unwrap_or_default());
        Self { info, spec, progress, nodes: record.nodes.len(), cluster: cluster.to_owned() }
    }

    /// `93.0`, `93.batch`, `12_3.extern`.
    pub fn id(&self) -> String {
        let job = match (self.info.array_job_id, self.info.array_task) {
            (0, _) | (_, None) => self.info.job_id.to_string(),
            (array, Some(task)) => format!("{array}_{task}"),
        };
        format!("{job}.{}", StepId(self.spec.step_id))
    }

    /// Numbered steps before batch and extern, as Slurm numbers them.
    pub fn order(&self) -> u64 {
        u64::from(self.info.job_id) << 32 | u64::from(self.spec.step_id)
    }

    /// A value that only steps of srun have.
    fn of_srun<'a>(&self, value: Value<'a>) -> Value<'a> {
        if self.is_of_srun() { value } else { Value::Absent }
    }

    fn is_of_srun(&self) -> bool {
        StepId(self.spec.step_id).is_normal()
    }
}

const fn letter(letter: char, name: &'static str, header: &'static str, take: Take) -> Field<Step> {
    Field::new(Some(letter), name, header, Some(take))
}

const fn name(name: &'static str, header: &'static str, take: Take) -> Field<Step> {
    Field::new(None, name, header, Some(take))
}

/// A field that never has a value in this version.
const fn none(name: &'static str, header: &'static str) -> Field<Step> {
    Field::new(None, name, header, None)
}

/// Columns of `squeue -s`.
pub const STEPS: Columns<Step> = Columns { fields: STEP, aliases: &[], all: "%b|%i|%j|%l|%u|%A|%M|%N|%P|%S|%U|" };

const STEP: &[Field<Step>] = &[
    name("ArrayJobID", "ARRAY_JOB_ID", |s| number(s.info.array_job_id)).json("array/job_id", Number),
    name("ArrayTaskID", "ARRAY_TASK_ID", |s| s.info.array_task.map_or(Value::Absent, number)),
    name("Cluster", "CLUSTER", |s| text(&s.cluster)).json("cluster", Text),
    none("Container", "CONTAINER").json("container", Text),
    none("ContainerID", "CONTAINERID").json("container_id", Text),
    none("ContainerType", "CONTAINERTYPE").json("container_type", Text),
    none("CPUFreq", "CPU_FREQ"),
    none("cpus-per-tres", "CPUS_PER_TRES").json("tres/per/cpu", Text),
    name("JobID", "JOB_ID", |s| number(s.info.job_id)),
    none("mem-per-tres", "MEM_PER_TRES").json("tres/per/memory", Text),
    none("Network", "NETWORK").json("network", Text),
    letter('N', "Nodes", "NODELIST", |s| sorted_hosts(&s.info.nodes)).or(""),
    name("NumCPUs", "NUM_CPUS", |s| number(s.info.cpus)),
    letter('A', "NumTasks", "TASKS", |s| number(s.spec.ntasks)).json("number_tasks", Number),
    letter('P', "Partition", "PARTITION", |s| text(&s.info.partition)).or("").json("partition", Text),
    letter('S', "StartTime", "START_TIME", |s| time(s.progress.start_ms)).json("time/start", Set),
    name("StdErr", "STDERR", |s| text(given(&s.spec, Stream::Err))).or("").json("stderr", Text),
    name("StdIn", "STDIN", |s| text(given(&s.spec, Stream::In))).or("").json("stdin", Text),
    name("StdOut", "STDOUT", |s| text(given(&s.spec, Stream::Out))).or("").json("stdout", Text),
    letter('i', "StepID", "STEPID", |s| Value::Ranked(s.order(), s.id().into())),
    letter('j', "StepName", "NAME", |s| match s.spec.name.as_str() {
        "" => Value::Text(StepId(s.spec.step_id).to_string().into()),
        name => text(name),
    })
    .json("name", Text),
    name("StepState", "STATE", |_| text("RUNNING")).json("state", Words),
    letter('l', "TimeLimit", "TIME_LIMIT", |s| limit(s.spec.time_limit_s.unwrap_or(UNLIMITED_S)))
        .json("time/limit", Optional),
    letter('M', "TimeUsed", "TIME", |s| seconds(s.info.run_ms / 1000)).json("time/running", Set),
    name("tres-bind", "TRES_BIND", |s| match s.spec.gpu_bind.as_str() {
        "" => Value::Absent,
        given => made(format!("gres/gpu:{given}")),
    })
    .json("tres/binding", Text),
    none("tres-freq", "TRES_FREQ").json("tres/frequency", Text),
    name("tres-per-job", "TRES_PER_STEP", |s| gres(&s.spec.tres_per_step)),
    letter('b', "tres-per-node", "TRES_PER_JOB", |s| gres(&s.spec.tres_per_node)).json("tres/per/node", Text),
    none("tres-per-socket", "TRES_PER_SOCKET").json("tres/per/socket", Text),
    name("tres-per-step", "TRES_PER_STEP", |s| gres(&s.spec.tres_per_step)).json("tres/per/step", Text),
    name("tres-per-task", "TRES_PER_TASK", |s| {
        made(tres_per_task(s.spec.cpus_per_task_set.then_some(s.spec.cpus_per_task), &s.spec.tres_per_task))
    })
    .json("tres/per/task", Text),
    letter('U', "UserID", "UID", |s| number(s.info.user)),
    letter('u', "UserName", "USER", |s| text(&s.info.user_name)).or("").json("user", Text),
];

/// Fields that squeue has no column for.
pub(crate) const OTHERS: &[Field<Step>] = &[
    name("", "", |s| number(s.info.array_task.unwrap_or(NO_TASK))).json("array/task_id", Number),
    name("", "", frequency).json("cpu/frequency/governor", Optional),
    name("", "", frequency).json("cpu/frequency/max", Optional),
    name("", "", frequency).json("cpu/frequency/min", Optional),
    name("TresPerStep", "", |s| match gres(&s.spec.tres_per_step) {
        _ if !StepId(s.spec.step_id).is_normal() => Value::Absent,
        Value::Text(more) => made(format!("cpu:{},{more}", s.spec.ntasks * s.spec.cpus_per_task.max(1))),
        // Slurm notes the CPUs only of a step with generic resources.
        _ if s.spec.tres_per_node.is_empty() && !s.spec.tres_per_task.contains("gres") => Value::Absent,
        _ => made(format!("cpu:{}", s.spec.ntasks * s.spec.cpus_per_task.max(1))),
    }),
    name("ResvPorts", "", |s| made(s.spec.ports_text())).or("(null)").json("reserved_ports", Text),
    name("", "", |s| made(format!("{}.{}", s.info.job_id, StepId(s.spec.step_id)))).json("id", Text),
    name("", "", |s| made(sluid(s.info.sluid))).json("sluid", Text),
    name("", "", |s| time(s.progress.start_ms)).json("start_time", Set).until(44),
    name("StdErr-expanded", "", |s| s.expanded_file(Stream::Err)).json("stderr_expanded", Text),
    name("StdIn-expanded", "", |s| s.expanded_file(Stream::In)).json("stdin_expanded", Text),
    name("StdOut-expanded", "", |s| s.expanded_file(Stream::Out)).json("stdout_expanded", Text),
    name("", "", |s| text(&s.info.nodes)).json("nodes", Text),
    name("", "", |s| text(&s.spec.submit_line)).json("submit_line", Text),
    name("", "", |s| text(if s.is_of_srun() { layout(&s.spec, s.nodes) } else { "Unknown" }))
        .json("task/distribution", Text),
    name("CPUs", "", |s| s.of_srun(number(s.info.cpus))).or("0").json("number_cpus", Number),
    name("Dist", "", |s| s.of_srun(text(layout(&s.spec, s.nodes)))),
    name("Name", "", |s| text(&s.spec.name)).or("(null)"),
    name("NodeCount", "", |s| number(s.nodes)),
    name("SrunHost", "", |s| text(&s.spec.srun_host)).or("(null)").json("srun/host", Text),
    name("SrunPid", "", |s| number(s.spec.srun_pid)).json("srun/pid", Number),
    name("TRES", "", |s| s.of_srun(text(&s.info.tres))).or("(null)").json("tres/allocation", Text),
];

/// As in Slurm: 0 for a step that srun has not started.
fn frequency(step: &Step) -> Value<'_> {
    if step.is_of_srun() { Value::Absent } else { number(0) }
}

/// The first level of `-m`. Without one, Slurm says `Cyclic` if no node has more than one task.
pub(crate) fn layout(spec: &StepSpec, nodes: usize) -> &'static str {
    let word = spec.distribution.split([':', ',', '=']).next().unwrap_or_default();
    let named = ["Arbitrary", "Block", "Cyclic", "Plane"].into_iter().find(|name| name.eq_ignore_ascii_case(word));
    named.unwrap_or(if spec.ntasks as usize <= nodes { "Cyclic" } else { "Block" })
}
