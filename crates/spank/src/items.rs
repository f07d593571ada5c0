//! The answers of `spank_get_item`.

use std::ffi::c_int;

use muster_dialect::SLURM_VERSION;
use muster_dialect::errno::{
    ESPANK_BAD_ARG, ESPANK_NOEXIST, ESPANK_NOT_AVAIL, ESPANK_NOT_EXECD, ESPANK_NOT_REMOTE, ESPANK_NOT_TASK, SlurmError,
};

use crate::abi::{Callback, Context};
use crate::host::Host;

const NO_VAL: u32 = 0xffff_fffe;

pub struct Job {
    pub uid: u32,
    pub gid: u32,
    pub id: u32,
    /// `None` in the commands.
    pub restarts: Option<u32>,
}

pub struct Step {
    pub id: u32,
    pub node_count: u32,
    pub task_count: u32,
    pub argv: Vec<String>,
}

/// What only the supervisor knows.
#[derive(Default)]
pub struct Node {
    pub position: u32,
    pub tasks: Vec<Task>,
    pub cpus: u16,
    pub cpus_per_task: u32,
    pub groups: Vec<u32>,
    /// Ascending, as are those of the step.
    pub job_cores: Vec<u32>,
    pub job_mem_mib: u64,
    pub step_cores: Vec<u32>,
    pub step_mem_mib: u64,

    pub array_job_id: u32,
    pub array_task: Option<u32>,
}

#[derive(Default)]
pub struct Task {
    pub global: u32,
    /// 0: it was not forked yet.
    pub pid: u32,
    pub wait_status: Option<u32>,
}

pub(crate) enum Value<'a> {
    U16(u16),
    U32(u32),
    U64(u64),
    Text(String),
    Arguments(&'a [String]),
    Environment(Vec<String>),
    Groups(&'a [u32]),
}

impl Host {
    /// `key`: the pid or number of a task, for the items that translate one.
    pub(crate) fn item(&self, context: Context, item: c_int, key: u32) -> Result<Value<'_>, SlurmError> {
        use Value::{Arguments, Environment, Groups, Text, U16, U32, U64};
        let job = self.job.as_ref().ok_or(ESPANK_NOT_AVAIL);
        let step = self.step.as_ref().ok_or(ESPANK_NOT_AVAIL);
        let is_command = matches!(context, Context::Local | Context::Allocator);
        let node = self.node.as_ref().ok_or(if is_command { ESPANK_NOT_REMOTE } else { ESPANK_NOT_AVAIL });
        let task = node.and_then(|node| self.current_task(node).ok_or(ESPANK_NOT_TASK));
        Ok(match item {
            2..=4 | 7 | 9 | 10 if context == Context::Allocator => return Err(ESPANK_BAD_ARG),
            0 => U32(job?.uid),
            1 => U32(job?.gid),
            2 => U32(job?.id),
            3 => U32(step?.id),
            4 => U32(step?.node_count),
            5 => U32(node?.position),
            6 => U32(node?.tasks.len() as u32),
            7 => U32(step?.task_count),
            8 => U16(node?.cpus),
            9 => Arguments(&step?.argv),
            10 => Environment(step.map(|_| self.environment.iter().map(|(k, v)| format!("{k}={v}")).collect())?),
            11 => U32(task.map(|_| self.task as u32)?),
            12 => U32(task?.global),
            13 => U32(task?.wait_status.ok_or(ESPANK_NOT_TASK)?),
            14 => U32(task?.pid),
            15 => U32(node?.tasks[node?.task_with_pid(key)?].global),
            16 => U32(node?.task_with_pid(key)? as u32),
            17 => U32(node?.tasks.get(key as usize).ok_or(ESPANK_NOEXIST)?.global),
            18 => U32(node?.tasks.iter().position(|task| task.global == key).ok_or(ESPANK_NOEXIST)? as u32),
            19 => Groups(&node?.groups),
            20 => Text(SLURM_VERSION.to_owned()),
            21..=23 => Text(SLURM_VERSION.split('.').nth(item as usize - 21).unwrap_or_default().to_owned()),
            24 => U32(node?.cpus_per_task),
            25 => Text(ranges(&node?.job_cores)),
            26 => U64(node?.job_mem_mib),
            27 => Text(ranges(&node?.step_cores)),
            28 => U64(node?.step_mem_mib),
            29 => U32(job.ok().and_then(|job| job.restarts).ok_or(node.err().unwrap_or(ESPANK_NOT_AVAIL))?),
            30 => U32(node?.array_job_id),
            31 => U32(node?.array_task.unwrap_or(NO_VAL)),
            _ => return Err(ESPANK_BAD_ARG),
        })
    }

    fn current_task<'a>(&self, node: &'a Node) -> Option<&'a Task> {
        use Callback::{TaskExit, TaskInit, TaskInitPrivileged, TaskPostFork};
        let is_of_task = matches!(self.callback?, TaskInitPrivileged | TaskInit | TaskPostFork | TaskExit);
        node.tasks.get(self.task).filter(|_| is_of_task)
    }
}

impl Node {
    fn task_with_pid(&self, pid: u32) -> Result<usize, SlurmError> {
        if self.tasks.iter().all(|task| task.pid == 0) {
            return Err(ESPANK_NOT_EXECD);
        }
        self.tasks.iter().position(|task| task.pid == pid).ok_or(ESPANK_NOEXIST)
    }
}

/// `0-2,5`.
fn ranges(numbers: &[u32]) -> String {
    let range = |run: &[u32]| match run {
        [first, .., last] => format!("{first}-{last}"),
        _ => run[0].to_string(),
    };
    numbers.chunk_by(|a, b| a + 1 == *b).map(range).collect::<Vec<_>>().join(",")
}
