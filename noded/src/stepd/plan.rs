//! The program of each task of the step, derived from the leader's order.

pub(crate) mod environment;
mod gpus;
mod het;
mod nice;
pub(crate) mod streams;

use std::borrow::Cow;
use std::path::Path;

use muster_dialect::cpus_per_node;
use muster_dialect::distribution::{tasks_of, turn};
use muster_dialect::label::Label;
use muster_dialect::multi_prog::command;
use muster_dialect::pattern;
use muster_dialect::raw;
use muster_dialect::step::StepId;
use muster_model::cluster::TASKS_ON_NODE_MAX;
use muster_proto::durable::{JobSpec, RLimit, StepSpec};
use muster_proto::wire::LaunchStep;

use crate::step_protocol::messages::Launch;
use environment::Environment;
use gpus::StepGpus;
use nice::Nice;
use streams::StreamNames;

use crate::job_user::JobUser;
use crate::spool::script;

/// When a task ends.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum TaskEnd {
    WithProgram,
    /// `--wait-for-children`
    WithLastProcess,
    /// The same, but at once if the program fails: `--kill-on-bad-exit`.
    WithLastProcessOrFailure,
}

/// The step as a whole.
pub(crate) struct Plan {
    pub(crate) user: JobUser,
    pub(crate) work_dir: String,
    pub(crate) umask: u32,
    pub(crate) rlimits: Vec<RLimit>,
    /// Linux does not enforce this limit, but programs such as Dask size themselves by it; 0: no limit.
    pub(crate) resident_limit_bytes: u64,
    /// `VSizeFactor`; 0: no limit.
    pub(crate) virtual_limit_bytes: u64,
    /// `None`: that of the node daemon.
    pub(crate) nice: Option<Nice>,
    pub(crate) pty: Option<(u16, u16)>,
    pub(crate) is_unbuffered: bool,
    pub(crate) attached: bool,
    pub(crate) is_batch: bool,
    pub(crate) task_end: TaskEnd,
    /// The step's own `--task-prolog` and `--task-epilog`.
    pub(crate) task_prolog: String,
    pub(crate) task_epilog: String,
    pub(crate) environment: Environment,
    pub(crate) gpus: StepGpus,
    /// The login whose variables are added.
    pub(crate) login: Option<Login>,
    pub(crate) program: Program,
    pub(crate) tasks: Vec<TaskPlan>,
    pub(crate) names: StreamNames,
    /// The width of the labels in files that tasks open; `None`: there are no such labels.
    pub(crate) label_width: Option<usize>,
    /// `JOB 12` or `STEP 12.0`.
    pub(crate) title: String,
}

/// The account of the job's user, as the leader resolved it.
pub(crate) struct Login {
    pub(crate) user_name: String,
    pub(crate) home: String,
    pub(crate) shell: String,
}

impl Login {
    fn of(job: &JobSpec) -> Self {
        let identity = &job.identity;
        Self { user_name: identity.user_name.clone(), home: identity.home.clone(), shell: identity.shell.clone() }
    }
}

/// One task.
pub(crate) struct TaskPlan {
    pub(crate) local: usize,
    pub(crate) global: u32,
}

/// The program of all tasks. There is only one copy, because it may be large.
pub(crate) enum Program {
    /// Program and arguments.
    Same(Vec<String>),
    /// The file of `--multi-prog`, in which each task finds its line, and arguments for all.
    ByTask(String, Vec<String>),
}

impl Program {
    pub(crate) fn of_task(&self, task: u32) -> Result<Cow<'_, [String]>, PlanError> {
        let argv = match self {
            Self::Same(argv) => Cow::Borrowed(&argv[..]),
            Self::ByTask(text, more) => {
                Cow::Owned([&command(text, task).ok_or(PlanError::NoProgram(task))?[..], more].concat())
            }
        };
        if argv.is_empty() { Err(PlanError::Nothing) } else { Ok(argv) }
    }
}

/// Why a step cannot be run.
#[derive(Debug, thiserror::Error, PartialEq, Eq)]
pub(crate) enum PlanError {
    #[error("nothing to run")]
    Nothing,
    #[error("more than {TASKS_ON_NODE_MAX} tasks on one node")]
    TooMany,
    #[error("task {0} has no line in the multi-program configuration")]
    NoProgram(u32),
}

impl Plan {
    /// `None` for the extern step, which has no tasks.
    pub(crate) fn of(launch: &Launch) -> Result<Option<Self>, PlanError> {
        let Some(order) = &launch.order else { return Ok(None) };
        let job = order.job.clone().unwrap_or_default();
        let step = order.spec.clone().unwrap_or_default();
        let facts = order.facts.clone().unwrap_or_default();
        let is_batch = launch.step == StepId::BATCH.0;
        let task_ids = if is_batch { vec![0] } else { het::ranks(&step, task_ids(order)?) };
        let tasks = task_ids.iter().enumerate().map(|(local, global)| TaskPlan { local, global: *global }).collect();
        let program =
            if is_batch { batch_program(launch, job.exec.args.clone()) } else { step_program(&step, launch)? };
        let own_or = |own: &str, job: &str| if own.is_empty() { job.to_owned() } else { own.to_owned() };
        let names = StreamNames::of(&job, &step, is_batch, facts.array_task.is_some());
        let mut environment = environment::of_step(launch, order, &task_ids);
        let nice = Nice::take(launch, &mut environment);
        Ok(Some(Self {
            user: JobUser::of(&job),
            work_dir: if is_batch {
                job.exec.work_dir.clone()
            } else {
                own_or(&step.exec.work_dir, &job.exec.work_dir)
            },
            umask: if is_batch { job.exec.umask } else { step.exec.umask },
            rlimits: if is_batch || step.exec.rlimits.is_empty() {
                job.exec.rlimits.clone()
            } else {
                step.exec.rlimits.clone()
            },
            virtual_limit_bytes: launch.confinement.as_ref().map_or(0, |it| it.virtual_limit_bytes),
            resident_limit_bytes: launch.confinement.as_ref().map_or(0, |it| it.resident_limit_bytes),
            nice,
            pty: step.pty.then(|| (bounded(step.pty_rows, 24), bounded(step.pty_columns, 80))),
            is_unbuffered: step.unbuffered,
            attached: step.attached && !is_batch,
            is_batch,
            task_end: match step.exec.task_options.as_ref().is_some_and(|options| options.wait_for_children) {
                false => TaskEnd::WithProgram,
                true if step.kill_on_bad_exit => TaskEnd::WithLastProcessOrFailure,
                true => TaskEnd::WithLastProcess,
            },
            task_prolog: step.task_prolog.clone(),
            task_epilog: step.task_epilog.clone(),
            environment,
            gpus: StepGpus::of(launch, order),
            login: environment::wants_login(launch.step, &job).then(|| Login::of(&job)),
            program,
            tasks,
            label_width: (step.label && names.has_output_file()).then(|| label_width(order, &step)),
            names,
            title: title(launch.step, facts.job_id),
        }))
    }

    /// With `--pty`, only task 0 of the whole step has the terminal, however many nodes and components there are.
    pub(crate) fn has_terminal(&self, task: &TaskPlan) -> bool {
        self.pty.is_some() && task.global == 0
    }
}

/// All components of a heterogeneous step have the same.
fn label_width(order: &LaunchStep, step: &StepSpec) -> usize {
    let counts = step.het.as_ref().map_or(&order.step_tasks, |all| &all.tasks);
    Label::width_for(cpus_per_node::parse(counts).unwrap_or_default().iter().sum::<u32>().saturating_sub(1))
}

/// A terminal's rows or columns.
fn bounded(size: u32, default: u16) -> u16 {
    u16::try_from(size).ok().filter(|size| *size > 0).unwrap_or(default)
}

fn title(step: u32, job_id: u32) -> String {
    match StepId(step) {
        StepId::BATCH => format!("JOB {job_id}"),
        step => format!("STEP {job_id}.{step}"),
    }
}

fn batch_program(launch: &Launch, args: Vec<String>) -> Program {
    let job_id = launch.order.as_ref().and_then(|order| order.facts.as_ref()).map_or(0, |facts| facts.job_id);
    let script = script::path(Path::new(&launch.spool), job_id, launch.attempt);
    let mut argv = vec![script.to_string_lossy().into_owned()];
    argv.extend(args);
    Program::Same(argv)
}

fn step_program(step: &StepSpec, launch: &Launch) -> Result<Program, PlanError> {
    let mut argv = step.exec.args.clone();
    if step.multi_prog {
        // The first word is the name of the file.
        let text = raw::text(&step.multi_prog_text).into_owned();
        return Ok(Program::ByTask(text, argv.into_iter().skip(1).collect()));
    }
    let program = argv.first_mut().ok_or(PlanError::Nothing)?;
    if step.program_by_node {
        *program = pattern::broadcast_name(program, launch.job_id(), StepId(launch.step), &launch.node_name);
    }
    Ok(Program::Same(argv))
}

/// The numbers of this node's tasks in the step, ascending.
fn task_ids(order: &LaunchStep) -> Result<Vec<u32>, PlanError> {
    if order.place.as_ref().is_some_and(|place| place.tasks > TASKS_ON_NODE_MAX) {
        return Err(PlanError::TooMany);
    }
    if let Some((first, count)) = order.place.as_ref().and_then(|place| Some((place.first_task?, place.tasks))) {
        return Ok((first..first.saturating_add(count)).collect());
    }
    let distribution = order.spec.as_ref().map_or("", |spec| &spec.distribution);
    let counts = cpus_per_node::parse(&order.step_tasks).unwrap_or_default();
    Ok(tasks_of(turn(distribution), &counts, order.step_position as usize))
}
