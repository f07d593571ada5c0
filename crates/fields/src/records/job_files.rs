//! The names of a batch job's standard files.

use muster_dialect::pattern::{self, NO_TASK, OUTPUT_OF_ARRAY, OUTPUT_OF_JOB, PatternJob};
use muster_proto::durable::JobKind;

use super::job::Job;
use crate::value::{Value, made, text};

#[derive(Clone, Copy)]
pub(super) enum Stream {
    In,
    Out,
    Err,
}

impl Job {
    /// With its patterns, unless `--expand-patterns` is given.
    pub(super) fn file(&self, stream: Stream) -> Value<'_> {
        if self.expands_patterns { self.expanded_file(stream) } else { self.file_pattern(stream) }
    }

    /// As it was submitted. The commands make a name absolute, and the REST API, whose jobs have no submit line, does not.
    pub(super) fn submitted_file(&self, stream: Stream) -> Value<'_> {
        match self.given_and_default(stream) {
            (given, _) if !given.is_empty() && self.spec.submit_line.is_empty() && !self.expands_patterns => {
                text(given)
            }
            _ => self.file(stream),
        }
    }

    /// A name that the user gave is made absolute.
    pub(super) fn file_pattern(&self, stream: Stream) -> Value<'_> {
        match self.given_and_default(stream) {
            ("", default) => text(default),
            (given, _) if given.starts_with('/') => text(given),
            (given, _) => made(format!("{}/{given}", self.spec.exec.work_dir)),
        }
    }

    pub(super) fn expanded_file(&self, stream: Stream) -> Value<'static> {
        self.expanded_name(stream, &self.spec.name).map_or(Value::Absent, made)
    }

    /// The file that a batch job has opened for its output, or will open. For the tasks of an array that wait, it keeps its patterns.
    pub fn output_path(&self) -> Option<String> {
        self.path_of(Stream::Out)
    }

    /// The same for its standard error, if that has a file of its own.
    pub fn error_path(&self) -> Option<String> {
        self.path_of(Stream::Err).filter(|path| Some(path) != self.output_path().as_ref())
    }

    fn path_of(&self, stream: Stream) -> Option<String> {
        if self.row.array_job_id == 0 || self.row.array_task.is_some() {
            return self.expanded_name(stream, self.name_at_start());
        }
        self.pattern_of(stream)
    }

    /// The output of all tasks of an array, with its patterns.
    pub(crate) fn output_pattern(&self) -> Option<String> {
        self.pattern_of(Stream::Out)
    }

    fn pattern_of(&self, stream: Stream) -> Option<String> {
        match self.given_and_default(stream) {
            ("", "") => None,
            ("", name) | (name, _) if name.starts_with('/') => Some(name.to_owned()),
            ("", name) | (name, _) => Some(format!("{}/{name}", self.spec.exec.work_dir)),
        }
    }

    /// The paths that the node opens for a batch job: its output, then its error and input files if the user named them.
    pub fn opened_files(&self) -> Vec<String> {
        let named =
            [Stream::Err, Stream::In].into_iter().filter(|stream| !self.given_and_default(*stream).0.is_empty());
        let mut paths: Vec<String> =
            std::iter::once(Stream::Out).chain(named).filter_map(|stream| self.path_of(stream)).collect();
        paths.dedup();
        paths
    }

    /// As in Slurm, `StdOut` follows a new name, although the file does not.
    fn name_at_start(&self) -> &str {
        let attempt = if self.is_requeued_run() { self.attempt() } else { self.shown_attempt() };
        attempt.and_then(|it| it.name_at_start.as_deref()).unwrap_or(&self.spec.name)
    }

    fn expanded_name(&self, stream: Stream, job_name: &str) -> Option<String> {
        let name = match self.given_and_default(stream) {
            ("", "") => return None,
            ("", name) | (name, _) => name,
        };
        let job = PatternJob { name: job_name, ..self.for_patterns() };
        Some(pattern::show(name, &self.spec.exec.work_dir, &job, &self.info.batch_host))
    }

    pub(super) fn for_patterns(&self) -> PatternJob<'_> {
        let (row, spec) = (&self.row, &self.spec);
        let array = (row.array_job_id != 0).then(|| (row.array_job_id, row.array_task.unwrap_or(NO_TASK)));
        PatternJob { job: row.job_id, array, user: &spec.identity.user_name, name: &spec.name, restarts: row.restarts }
    }

    /// Standard error has no file of its own unless it was given one.
    fn given_and_default(&self, stream: Stream) -> (&str, &'static str) {
        let exec = &self.spec.exec;
        match stream {
            _ if self.spec.kind() != JobKind::Batch => ("", ""),
            Stream::In => (&exec.std_in, "/dev/null"),
            Stream::Out => (&exec.std_out, if self.row.array_job_id == 0 { OUTPUT_OF_JOB } else { OUTPUT_OF_ARRAY }),
            Stream::Err => (&exec.std_err, ""),
        }
    }
}
