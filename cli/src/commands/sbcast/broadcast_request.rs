//! The source and destination of the copy, and its options.

use muster_dialect::jobid::JobSpec;
use muster_dialect::options::Parsed;
use muster_fields::request::OptionError;
use thiserror::Error;

use crate::connect::{Reporter, Variables};
use crate::request::{TransferOptions, variables_of};

/// Copies at a time: Slurm's own bound.
const FANOUT_MAX: usize = 8;
/// Largest and default piece, bytes: what a node takes.
const PIECE_BYTES_MAX: usize = 512 * 1024;
const PIECE_BYTES_MIN: usize = 4 * 1024;

/// A command line that cannot be carried out. All exit 1.
#[derive(Debug, Error, PartialEq, Eq)]
pub(super) enum BroadcastRequestError {
    #[error("Need two file names, have {0} names")]
    Names(usize),
    #[error("Need a job id to run this command.  Run from within a Slurm job or use the --jobid option.")]
    NoJob,
    #[error("Invalid job id {0}")]
    Id(String),
    #[error(transparent)]
    Option(#[from] OptionError),
}

impl BroadcastRequestError {
    pub(super) fn report(&self, reporter: Reporter) -> u8 {
        match self {
            Self::Names(_) => {
                reporter.bare(&self.to_string());
                reporter.bare("Try \"sbcast --help\" for more information");
            }
            _ => reporter.error(&self.to_string()),
        }
        1
    }
}

/// The command line, understood.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct BroadcastRequest {
    pub(super) source: String,
    /// Absolute after [`Self::place_in`].
    pub(super) dest: String,
    /// `12+1`: only this component of a heterogeneous job. `12.0`: only the nodes of this step.
    pub(super) job: JobSpec,
    /// Only these of the job's nodes; empty: all.
    pub(super) nodes: String,
    pub(super) force: bool,
    pub(super) preserve: bool,
    /// Set when the configuration is known.
    pub(super) compress: bool,
    pub(super) transfer: TransferOptions,
    pub(super) fanout: usize,
    pub(super) piece_bytes: usize,
    pub(super) timeout_s: u64,
    pub(super) verbosity: i8,
}

impl BroadcastRequest {
    /// With the default of each option.
    pub(super) fn of(source: String) -> Self {
        Self {
            source,
            dest: String::new(),
            job: JobSpec::job(0),
            nodes: String::new(),
            force: false,
            preserve: false,
            compress: false,
            transfer: TransferOptions::default(),
            fanout: FANOUT_MAX,
            piece_bytes: PIECE_BYTES_MAX,
            timeout_s: 0,
            verbosity: 0,
        }
    }

    /// Reads options, environment and operands.
    pub(super) fn read(parsed: &Parsed, variables: &Variables) -> Result<Self, BroadcastRequestError> {
        let mut request = Self::of(String::new());
        for (option, value) in variables_of("sbcast", variables) {
            request.apply(option, value)?;
        }
        for found in &parsed.options {
            request.apply(found.means(), found.value.as_deref())?;
        }
        let [source, dest] = parsed.operands.as_slice() else {
            return Err(BroadcastRequestError::Names(parsed.operands.len()));
        };
        if request.job == JobSpec::job(0) {
            let id = variables.get("SLURM_JOB_ID").or_else(|| variables.get("SLURM_JOBID"));
            request.job = job_id(id.ok_or(BroadcastRequestError::NoJob)?)?;
        }
        source.clone_into(&mut request.source);
        request.dest = destination(source, dest);
        Ok(request)
    }

    /// Completes a relative destination.
    pub(super) fn place_in(&mut self, directory: &str) {
        if !self.dest.starts_with('/') {
            self.dest = format!("{}/{}", directory.trim_end_matches('/'), self.dest);
        }
    }

    fn apply(&mut self, option: &'static str, value: Option<&str>) -> Result<(), BroadcastRequestError> {
        let text = value.unwrap_or_default();
        match option {
            "force" => self.force = true,
            "preserve" => self.preserve = true,
            "verbose" => self.verbosity = self.verbosity.saturating_add(1),
            "jobid" => self.job = job_id(text)?,
            "nodelist" => text.clone_into(&mut self.nodes),
            "treewidth" => self.fanout = text.parse().unwrap_or(FANOUT_MAX).clamp(1, FANOUT_MAX),
            "timeout" => self.timeout_s = text.parse().unwrap_or(0),
            "size" => match bytes(text) {
                Some(bytes) => self.piece_bytes = bytes.clamp(PIECE_BYTES_MIN, PIECE_BYTES_MAX),
                None => crate::connect::to_stderr("size specification is invalid, ignored\n"),
            },
            "compress" | "send-libs" => _ = self.transfer.apply(option, text)?,
            "exclude" => _ = self.transfer.apply("bcast-exclude", text)?,
            other => return Err(OptionError::NotBuilt(other.to_owned()).into()),
        }
        Ok(())
    }
}

/// `12`, `12+1`, `12.0` or a SLUID, without an index of an array.
fn job_id(text: &str) -> Result<JobSpec, BroadcastRequestError> {
    JobSpec::parse(text).ok().filter(|id| id.array.is_none()).ok_or_else(|| BroadcastRequestError::Id(text.to_owned()))
}

fn bytes(text: &str) -> Option<usize> {
    let (digits, unit) = match text.strip_suffix(['k', 'K']) {
        Some(digits) => (digits, 1024),
        None => match text.strip_suffix(['m', 'M']) {
            Some(digits) => (digits, 1024 * 1024),
            None => (text, 1),
        },
    };
    digits.parse::<usize>().ok()?.checked_mul(unit)
}

fn destination(source: &str, dest: &str) -> String {
    let name = source.rsplit('/').next().unwrap_or(source);
    if dest.ends_with('/') { format!("{dest}{name}") } else { dest.to_owned() }
}

#[cfg(test)]
mod tests {
    use super::*;
    use muster_dialect::options::{parse, tables::SBCAST};

    fn read(words: &[&str], variables: &[(&str, &str)]) -> Result<BroadcastRequest, BroadcastRequestError> {
        let words: Vec<String> = words.iter().map(|word| (*word).to_owned()).collect();
        let parsed = parse(&SBCAST, &words).expect("valid options");
        let mut request = BroadcastRequest::read(&parsed, &Variables::of(variables))?;
        request.place_in("/here");
        Ok(request)
    }

    #[test]
    fn two_names_and_a_job_are_needed() {
        assert_eq!(read(&["a"], &[]), Err(BroadcastRequestError::Names(1)));
        assert_eq!(read(&["a", "b"], &[]), Err(BroadcastRequestError::NoJob));
        assert_eq!(read(&["-j", "7", "a", "b"], &[]).expect("valid").job, JobSpec::job(7));
        assert_eq!(read(&["a", "/tmp/"], &[("SLURM_JOB_ID", "8")]).expect("valid").dest, "/tmp/a");
        assert_eq!(read(&["d/a", "b"], &[("SLURM_JOB_ID", "8")]).expect("valid").dest, "/here/b");
    }

    #[test]
    fn sizes_and_fanout_are_bounded() {
        let request = read(&["-j7", "-F99", "-s1m", "a", "b"], &[]).expect("valid");
        assert_eq!((request.fanout, request.piece_bytes), (FANOUT_MAX, PIECE_BYTES_MAX));
    }
}
