//! The three descriptors of a task. The supervisor makes pipes; the task itself opens the files that the user named.

use std::collections::BTreeSet;
use std::fs::OpenOptions;
use std::io;
use std::os::fd::OwnedFd;
use std::os::unix::fs::fchown;

use muster_dialect::pattern::{self, PatternJob, PatternPlace};
use muster_dialect::step::StepId;
use muster_proto::wire::LaunchStep;
use nix::fcntl::OFlag;
use nix::unistd::pipe2;

use super::terminal;
use crate::step_protocol::messages::Launch;
use crate::stepd::plan::Plan;
use crate::stepd::plan::streams::Stream;

/// One of a task's three descriptors.
#[derive(Debug)]
pub(crate) enum Descriptor {
    /// A pipe or terminal of which the supervisor has the other end, or `/dev/null`.
    Made(OwnedFd),
    /// The user named it, and the task opens it. If several tasks share a file, the first truncates it.
    Named { name: String, truncate: bool },
    /// Standard error goes wherever standard output goes.
    AsOutput,
}

/// The three descriptors of a task.
pub(crate) struct TaskStreams {
    pub(crate) stdin: Descriptor,
    pub(crate) stdout: Descriptor,
    pub(crate) stderr: Descriptor,
}

impl TaskStreams {
    /// Whether the task has to open a file that the user named.
    pub(crate) fn have_named_file(&self) -> bool {
        [&self.stdin, &self.stdout, &self.stderr].into_iter().any(|stdio| matches!(stdio, Descriptor::Named { .. }))
    }

    /// Whether standard error is a file.
    pub(crate) fn has_error_file(&self) -> bool {
        let stderr = if matches!(self.stderr, Descriptor::AsOutput) { &self.stdout } else { &self.stderr };
        matches!(stderr, Descriptor::Named { .. })
    }
}

/// The supervisor's ends of the pipes.
#[derive(Default)]
pub(crate) struct PipeEnds {
    pub(crate) stdin: Option<OwnedFd>,
    pub(crate) stdout: Option<OwnedFd>,
    pub(crate) stderr: Option<OwnedFd>,
    /// The master of a pseudo terminal, which serves for all three.
    pub(crate) terminal: Option<OwnedFd>,
}

/// Makes the descriptors of one task after the other, and remembers which files were named before.
pub(crate) struct Files<'a> {
    plan: &'a Plan,
    names: FileNames,
    written: BTreeSet<String>,
}

impl<'a> Files<'a> {
    pub(crate) fn new(launch: &Launch, order: &LaunchStep, plan: &'a Plan) -> Self {
        Self { plan, names: FileNames::of(launch, order), written: BTreeSet::new() }
    }

    /// The descriptors of one task.
    pub(crate) fn of_task(&mut self, global: u32) -> io::Result<(TaskStreams, PipeEnds)> {
        let names = &self.plan.names;
        let mut ends = PipeEnds::default();
        let stdin = self.input(&names.stdin, global, &mut ends.stdin)?;
        let stdout = self.standard_output(global, &mut ends.stdout)?;
        let stderr = match &names.stderr {
            None => Descriptor::AsOutput,
            Some(stream) => self.output(stream, global, &mut ends.stderr)?,
        };
        Ok((TaskStreams { stdin, stdout, stderr }, ends))
    }

    fn input(&self, stream: &Stream, global: u32, end: &mut Option<OwnedFd>) -> io::Result<Descriptor> {
        if stream.is_piped(global) {
            let (read, write) = self.pipe()?;
            *end = Some(write);
            return Ok(Descriptor::Made(read));
        }
        let Stream::File(pattern) = stream else { return null() };
        Ok(Descriptor::Named { name: self.names.expand(pattern, global), truncate: false })
    }

    /// A node that has run out of terminals gives a pipe, so that the task runs all the same.
    fn standard_output(&mut self, global: u32, end: &mut Option<OwnedFd>) -> io::Result<Descriptor> {
        let stream = &self.plan.names.stdout;
        if self.plan.is_unbuffered
            && stream.is_piped(global)
            && let Ok((read, write)) = terminal::for_output(&self.plan.user)
        {
            *end = Some(read);
            return Ok(Descriptor::Made(write));
        }
        self.output(stream, global, end)
    }

    fn output(&mut self, stream: &Stream, global: u32, end: &mut Option<OwnedFd>) -> io::Result<Descriptor> {
        if stream.is_piped(global) {
            let (read, write) = self.pipe()?;
            *end = Some(read);
            return Ok(Descriptor::Made(write));
        }
        let Stream::File(pattern) = stream else { return null() };
        let name = self.names.expand(pattern, global);
        let is_first = self.written.insert(name.clone());
        Ok(Descriptor::Named { name, truncate: is_first && !self.plan.names.append })
    }

    /// The pipe belongs to the user, because programs open it by name: `/dev/stderr` is one of its names.
    fn pipe(&self) -> io::Result<(OwnedFd, OwnedFd)> {
        let (read, write) = pipe2(OFlag::O_CLOEXEC)?;
        // Fails only if this process is not root, and then it is the user's already.
        let _ = fchown(&read, Some(self.plan.user.uid), Some(self.plan.user.gid));
        Ok((read, write))
    }
}

/// `/dev/null` for all three.
pub(crate) fn unconnected() -> io::Result<(TaskStreams, PipeEnds)> {
    Ok((TaskStreams { stdin: null()?, stdout: null()?, stderr: null()? }, PipeEnds::default()))
}

fn null() -> io::Result<Descriptor> {
    let null = OpenOptions::new().read(true).write(true).open("/dev/null")?;
    Ok(Descriptor::Made(null.into()))
}

/// The values of the patterns in file names.
struct FileNames {
    job_id: u32,
    array: Option<(u32, u32)>,
    user: String,
    job_name: String,
    step: StepId,
    node: String,
    node_index: u32,
    restarts: u32,
}

impl FileNames {
    fn of(launch: &Launch, order: &LaunchStep) -> Self {
        let (facts, job) = (order.facts.clone().unwrap_or_default(), order.job.clone().unwrap_or_default());
        Self {
            job_id: facts.job_id,
            array: facts.array_task.map(|task| (facts.array_job_id, task)),
            user: job.identity.user_name,
            job_name: job.name,
            step: StepId(launch.step),
            node: launch.node_name.split('.').next().unwrap_or_default().to_owned(),
            node_index: facts.node_position,
            restarts: facts.restarts,
        }
    }

    fn expand(&self, pattern: &str, task: u32) -> String {
        let job = PatternJob {
            job: self.job_id,
            array: self.array,
            user: &self.user,
            name: &self.job_name,
            restarts: self.restarts,
        };
        let place = PatternPlace { step: self.step, node: &self.node, node_index: self.node_index, task };
        pattern::expand(pattern, &job, &place)
    }
}
