//! The fields of a step: columns of `squeue -s`, and what `scontrol show step` prints.

use muster_dialect::step::StepId;
use muster_dialect::time::UNLIMITED_S;
use muster_proto::durable::{StepProgress, StepSpec};
use muster_proto::wire::StepInfo;

use crate::field::{Columns, Field, Record};
use crate::value::{Value, limit, number, seconds, text, time};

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
        if StepId(self.spec.step_id).is_normal() { value } else { Value::Absent }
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
    name("ArrayJobID", "ARRAY_JOB_ID", |s| number(s.info.array_job_id)),
    name("ArrayTaskID", "ARRAY_TASK_ID", |s| s.info.array_task.map_or(Value::Absent, number)),
    name("Cluster", "CLUSTER", |s| text(&s.cluster)),
    none("Container", "CONTAINER"),
    none("ContainerID", "CONTAINERID"),
    none("ContainerType", "CONTAINERTYPE"),
    none("CPUFreq", "CPU_FREQ"),
    none("cpus-per-tres", "CPUS_PER_TRES"),
    name("JobID", "JOB_ID", |s| number(s.info.job_id)),
    none("mem-per-tres", "MEM_PER_TRES"),
    none("Network", "NETWORK"),
    letter('N', "Nodes", "NODELIST", |s| text(&s.info.nodes)).or(""),
    name("NumCPUs", "NUM_CPUS", |s| number(s.info.cpus)),
    letter('A', "NumTasks", "TASKS", |s| number(s.spec.ntasks)),
    letter('P', "Partition", "PARTITION", |s| text(&s.info.partition)).or(""),
    letter('S', "StartTime", "START_TIME", |s| time(s.progress.start_ms)),
    name("StdErr", "STDERR", |s| text(&s.spec.exec.std_err)).or(""),
    name("StdIn", "STDIN", |s| text(&s.spec.exec.std_in)).or(""),
    name("StdOut", "STDOUT", |s| text(&s.spec.exec.std_out)).or(""),
    letter('i', "StepID", "STEPID", |s| Value::Ranked(s.order(), s.id().into())),
    letter('j', "StepName", "NAME", |s| match s.spec.name.as_str() {
        "" => Value::Text(StepId(s.spec.step_id).to_string().into()),
        name => text(name),
    }),
    name("StepState", "STATE", |_| text("RUNNING")),
    letter('l', "TimeLimit", "TIME_LIMIT", |s| limit(s.spec.time_limit_s.unwrap_or(UNLIMITED_S))),
    letter('M', "TimeUsed", "TIME", |s| seconds(s.info.run_ms / 1000)),
    none("tres-bind", "TRES_BIND"),
    none("tres-freq", "TRES_FREQ"),
    none("tres-per-job", "TRES_PER_STEP"),
    Field::new(Some('b'), "tres-per-node", "TRES_PER_JOB", None),
    none("tres-per-socket", "TRES_PER_SOCKET"),
    none("tres-per-step", "TRES_PER_STEP"),
    none("tres-per-task", "TRES_PER_TASK"),
    letter('U', "UserID", "UID", |s| number(s.info.user)),
    letter('u', "UserName", "USER", |s| text(&s.info.user_name)).or(""),
];

/// Fields that only `scontrol show step` has.
pub(crate) const SHOWN: &[Field<Step>] = &[
    name("CPUs", "", |s| s.of_srun(number(s.info.cpus))).or("0"),
    name("Dist", "", |s| s.of_srun(text(layout(&s.spec, s.nodes)))),
    name("Name", "", |s| text(&s.spec.name)).or("(null)"),
    name("NodeCount", "", |s| number(s.nodes)),
    name("SrunHost", "", |s| text(&s.spec.srun_host)).or("(null)"),
    name("SrunPid", "", |s| number(s.spec.srun_pid)),
    name("TRES", "", |s| s.of_srun(text(&s.info.tres))).or("(null)"),
];

/// The first level of `-m`. Without one, Slurm says `Cyclic` if no node has more than one task.
pub(crate) fn layout(spec: &StepSpec, nodes: usize) -> &'static str {
    let word = spec.distribution.split([':', ',', '=']).next().unwrap_or_default();
    let named = ["Arbitrary", "Block", "Cyclic", "Plane"].into_iter().find(|name| name.eq_ignore_ascii_case(word));
    named.unwrap_or(if spec.ntasks as usize <= nodes { "Cyclic" } else { "Block" })
}
