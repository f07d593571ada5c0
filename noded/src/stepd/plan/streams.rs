//! Where standard input, output and error of tasks go, as `-i`, `-o` and `-e` say.

use muster_dialect::pattern;
use muster_proto::durable::{JobSpec, StepSpec};

/// All three. Patterns in file names are expanded for each task.
#[derive(Debug, PartialEq, Eq)]
pub(crate) struct StreamNames {
    pub(crate) stdin: Stream,
    pub(crate) stdout: Stream,
    /// `None`: wherever standard output goes.
    pub(crate) stderr: Option<Stream>,
    pub(crate) append: bool,
}

/// Source of input, or destination of output.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum Stream {
    /// To or from srun.
    Srun,
    /// To or from srun, for this task only.
    SrunTask(u32),
    /// `/dev/null`.
    Null,
    /// A file, named by a pattern.
    File(String),
}

impl StreamNames {
    pub(crate) fn of(job: &JobSpec, step: &StepSpec, is_batch: bool, is_array: bool) -> Self {
        if is_batch {
            let default = if is_array { pattern::OUTPUT_OF_ARRAY } else { pattern::OUTPUT_OF_JOB };
            let stdout = if job.exec.std_out.is_empty() { default } else { &job.exec.std_out };
            return Self {
                stdin: if job.exec.std_in.is_empty() { Stream::Null } else { Stream::batch(&job.exec.std_in) },
                stdout: Stream::batch(stdout),
                stderr: (!job.exec.std_err.is_empty()).then(|| Stream::batch(&job.exec.std_err)),
                append: job.exec.append,
            };
        }
        Self {
            stdin: Stream::step(&step.exec.std_in, step.attached),
            stdout: Stream::step(&step.exec.std_out, step.attached),
            stderr: match (step.exec.std_err.is_empty(), step.exec.std_out.is_empty()) {
                (true, false) => None,
                _ => Some(Stream::step(&step.exec.std_err, step.attached)),
            },
            append: step.exec.append,
        }
    }

    pub(crate) fn has_output_file(&self) -> bool {
        matches!(self.stdout, Stream::File(_)) || matches!(self.stderr, Some(Stream::File(_)))
    }
}

impl Stream {
    fn batch(name: &str) -> Self {
        if name == "none" || name == "/dev/null" { Self::Null } else { Self::File(name.to_owned()) }
    }

    fn step(name: &str, attached: bool) -> Self {
        match name {
            "" | "all" if attached => Self::Srun,
            "" | "all" | "none" | "/dev/null" => Self::Null,
            number if number.bytes().all(|byte| byte.is_ascii_digit()) => {
                number.parse().map_or(Self::Null, Self::SrunTask)
            }
            file => Self::File(file.to_owned()),
        }
    }

    /// Whether `task` has a pipe to srun.
    pub(crate) fn is_piped(&self, task: u32) -> bool {
        match self {
            Self::Srun => true,
            Self::SrunTask(only) => *only == task,
            Self::Null | Self::File(_) => false,
        }
    }
}
