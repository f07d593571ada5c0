//! The three standard streams of the tasks. They end at this command, in one file here, or in files on the nodes.
//!
//! If a pattern stands for a single file, srun opens it, as its user sees the file system. If it stands for a file for
//! each task or node, the nodes open them.

use std::fs::File;
use std::io;

use muster_dialect::pattern::{Files, PatternJob, PatternPlace, Stdio, expand, files};
use muster_dialect::raw;
use muster_dialect::step::StepId;
use muster_proto::durable::{SrunFiles, StepSpec};
use thiserror::Error;

use crate::request::Draft;

/// A file here that cannot be opened.
#[derive(Debug, Error)]
pub(super) enum StreamsError {
    #[error("stdin")]
    Input(io::Error),
}

/// Where standard input comes from.
#[derive(Debug)]
pub(crate) enum Input {
    /// This command's own, to all tasks or to one.
    Mine(Option<u32>),
    /// A file here, to all tasks.
    File(File),
    /// The nodes see to it.
    Elsewhere,
}

/// Where output goes.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) enum Output {
    /// This command's own standard output or error.
    Mine,
    /// One file on this host, from this pattern.
    File(String),
    /// The nodes open the files, from this pattern.
    Elsewhere(String),
}

/// All three.
#[derive(Debug)]
pub(super) struct Streams {
    pub(super) input: Input,
    pub(super) output: Output,
    /// `None`: as the standard output.
    pub(super) error: Option<Output>,
    /// `--input` as the user has given it.
    pub(super) input_option: String,
    input_text: String,
    pub(super) append: bool,
    user: String,
    name: String,
}

impl Streams {
    /// From the options `-i`, `-o` and `-e`.
    ///
    /// # Errors
    /// The input file cannot be opened.
    pub(super) fn of(draft: &Draft, spec: &StepSpec) -> Result<Self, StreamsError> {
        let (input, input_text) = input(&draft.job.exec.std_in, spec.pty, spec.ntasks)?;
        let given = |text: &str| (!text.is_empty()).then(|| output(text));
        Ok(Self {
            input,
            input_option: draft.job.exec.std_in.clone(),
            input_text,
            output: given(&draft.job.exec.std_out).unwrap_or(Output::Mine),
            error: given(&draft.job.exec.std_err),
            append: draft.job.exec.append,
            user: user_name(),
            name: spec.name.clone(),
        })
    }

    /// The same for `--async`: the nodes open all files.
    pub(super) fn elsewhere(draft: &Draft, spec: &StepSpec) -> Self {
        let exec = &draft.job.exec;
        let given = |text: &String| (!text.is_empty() && text != "all").then(|| Output::Elsewhere(text.clone()));
        Self {
            input: Input::Elsewhere,
            input_option: exec.std_in.clone(),
            input_text: if exec.std_in.is_empty() { "none".to_owned() } else { exec.std_in.clone() },
            output: given(&exec.std_out).unwrap_or_else(|| Output::Elsewhere("slurm-%J.out".to_owned())),
            error: given(&exec.std_err),
            append: exec.append,
            user: user_name(),
            name: spec.name.clone(),
        }
    }

    /// Writes the stream into the request for the nodes.
    pub(super) fn tell(&self, spec: &mut StepSpec) {
        let told = |output: &Output| match output {
            Output::Mine | Output::File(_) => String::new(),
            Output::Elsewhere(text) => text.clone(),
        };
        spec.exec.std_in.clone_from(&self.input_text);
        spec.exec.std_out = told(&self.output);
        spec.exec.std_err = match &self.error {
            // Where both come here they come apart, unless one file takes both.
            Some(error) if told(error).is_empty() && !spec.exec.std_out.is_empty() => "all".to_owned(),
            Some(error) => told(error),
            None => String::new(),
        };
        let own = self.own_files();
        if own != SrunFiles::default() {
            spec.srun_files = Some(Box::new(own));
        }
    }

    fn own_files(&self) -> SrunFiles {
        let pattern = |output: &Output| match output {
            Output::File(pattern) => pattern.clone(),
            Output::Mine | Output::Elsewhere(_) => String::new(),
        };
        SrunFiles {
            std_in: if matches!(self.input, Input::File(_)) { self.input_option.clone() } else { String::new() },
            std_out: pattern(&self.output),
            std_err: self.error.as_ref().map(pattern).unwrap_or_default(),
        }
    }

    /// Opens the files that are here, once the ids are known.
    ///
    /// # Errors
    /// A file cannot be opened: which, and why.
    pub(super) fn open(&self, job_id: u32, step_id: u32) -> Result<OutputFiles, (&'static str, io::Error)> {
        let place = PatternPlace { step: StepId(step_id), node: "", node_index: 0, task: 0 };
        let name = variable_of(job_id, "SLURM_JOB_NAME").unwrap_or_else(|| self.name.clone());
        let number = |name: &str| variable_of(job_id, name)?.parse::<u32>().ok();
        let array = number("SLURM_ARRAY_JOB_ID").zip(number("SLURM_ARRAY_TASK_ID"));
        let job = PatternJob { job: job_id, array, user: &self.user, name: &name, restarts: restarts() };
        let open = |pattern: &str| create(&expand(pattern, &job, &place), self.append);
        let output = match &self.output {
            Output::File(pattern) => Some(open(pattern).map_err(|error| ("stdout", error))?),
            Output::Mine | Output::Elsewhere(_) => None,
        };
        let error = match (&self.error, &output) {
            (Some(Output::File(pattern)), _) => Some(open(pattern).map_err(|error| ("stderr", error))?),
            (None, Some(output)) => Some(output.try_clone().map_err(|error| ("stderr", error))?),
            _ => None,
        };
        Ok(OutputFiles { output, error })
    }
}

/// Files here that take the tasks' output.
#[derive(Debug, Default)]
pub(crate) struct OutputFiles {
    pub(super) output: Option<File>,
    pub(super) error: Option<File>,
}

/// A number that no task has is a file's name.
fn input(text: &str, pty: bool, ntasks: u32) -> Result<(Input, String), StreamsError> {
    if text.is_empty() {
        // A terminal belongs to the first task.
        return Ok((Input::Mine(pty.then_some(0)), String::new()));
    }
    Ok(match Stdio::parse(text) {
        Stdio::All => (Input::Mine(None), String::new()),
        Stdio::None => (Input::Elsewhere, "none".to_owned()),
        Stdio::Task(task) if ntasks == 0 || task < ntasks => (Input::Mine(Some(task)), task.to_string()),
        Stdio::Task(_) => (Input::File(File::open(raw::name(text)).map_err(StreamsError::Input)?), String::new()),
        Stdio::File(pattern) if files(&pattern) == Files::One && !pattern.contains('%') => {
            (Input::File(File::open(raw::name(&pattern)).map_err(StreamsError::Input)?), String::new())
        }
        Stdio::File(pattern) => (Input::Elsewhere, pattern),
    })
}

fn output(text: &str) -> Output {
    match Stdio::parse(text) {
        Stdio::All => Output::Mine,
        Stdio::None => Output::Elsewhere("none".to_owned()),
        Stdio::Task(task) => Output::Elsewhere(task.to_string()),
        Stdio::File(pattern) if files(&pattern) == Files::One => Output::File(pattern),
        Stdio::File(pattern) => Output::Elsewhere(pattern),
    }
}

pub(super) fn create(path: &str, append: bool) -> io::Result<File> {
    let file =
        muster_channel::open_with_directories(raw::name(path).as_ref(), File::options().append(true).create(true))?;
    if !append && file.metadata()?.is_file() {
        file.set_len(0)?;
    }
    Ok(file)
}

fn user_name() -> String {
    let user = nix::unistd::User::from_uid(nix::unistd::getuid()).ok().flatten();
    user.map(|user| user.name).unwrap_or_default()
}

/// `None` unless this command runs inside that job.
fn variable_of(job_id: u32, name: &str) -> Option<String> {
    if super::step::has_variables_of(job_id) { std::env::var(name).ok() } else { None }
}

/// For `%r`. Only batch jobs are requeued, and their steps have the count in a variable.
fn restarts() -> u32 {
    std::env::var("SLURM_RESTART_COUNT").ok().and_then(|count| count.parse().ok()).unwrap_or(0)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn one_file_is_ours_and_a_file_a_task_is_the_nodes() {
        assert_eq!(output("out.%j"), Output::File("out.%j".into()));
        assert_eq!(output("out.%t"), Output::Elsewhere("out.%t".into()));
        assert_eq!(output("none"), Output::Elsewhere("none".into()));
        assert_eq!(output("1"), Output::Elsewhere("1".into()));
        assert_eq!(output("all"), Output::Mine);
    }

    #[test]
    fn input_may_go_to_one_task() {
        assert!(matches!(input("0", false, 1), Ok((Input::Mine(Some(0)), text)) if text == "0"));
        assert!(matches!(input("none", false, 1), Ok((Input::Elsewhere, text)) if text == "none"));
        assert!(matches!(input("", true, 1), Ok((Input::Mine(Some(0)), text)) if text.is_empty()));
        assert!(input("/no/such/file", false, 1).is_err());
        assert!(matches!(input("1", false, 2), Ok((Input::Mine(Some(1)), _))));
        assert!(matches!(input("2", false, 2), Err(StreamsError::Input(_))), "a file of that name");
    }
}
