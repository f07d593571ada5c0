//! The jobs of a site, from `sacct -P` or in the Standard Workload Format.

mod sacct;
mod swf;

use jiff::tz::TimeZone;
use thiserror::Error;

/// Length of a trace, seconds: 20 years. Jobs that end later have a wrong time, and are left out.
const LENGTH_S_MAX: u64 = 20 * 365 * 86_400;

/// One job as it ran.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct TraceJob {
    /// Seconds since the first submit.
    pub submit_s: u64,
    /// Seconds.
    pub run_s: u32,
    /// Seconds; `None`: not known.
    pub limit_s: Option<u32>,
    /// 0: not known.
    pub nodes: u32,
    /// At least 1.
    pub cpus: u32,
    /// Memory of all its nodes, MiB; 0: not known.
    pub mem_mib: u64,
    /// GPUs of all its nodes.
    pub gpus: u64,
    /// Empty: not known.
    pub partition: String,
    /// Empty: not known.
    pub account: String,
    /// Empty: not known.
    pub user: String,
    /// Empty: not known.
    pub qos: String,
}

/// See the module.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Trace {
    /// By submit time.
    pub jobs: Vec<TraceJob>,
    /// Jobs that never ran, or whose line has no run time, size or submit time.
    pub left_out: usize,
}

/// Why a trace cannot be read.
#[derive(Clone, Debug, Error, PartialEq, Eq)]
pub enum TraceError {
    /// A column that is needed.
    #[error(
        "the first line has no column {0}: use sacct -a -X -P \
         --format=JobID,User,Account,QOS,Partition,Submit,ElapsedRaw,TimelimitRaw,AllocNodes,AllocCPUS,ReqTRES"
    )]
    Column(&'static str),
    /// Its number, and what is wrong.
    #[error("line {0}: {1}")]
    Line(usize, String),
    /// There is no job in it.
    #[error("no job that has run: neither the output of sacct -P nor a trace in the Standard Workload Format")]
    Empty,
}

impl Trace {
    /// Reads either format. `sacct -P` begins with the names of its columns, and has times of `zone`.
    pub fn read(text: &str, zone: &TimeZone) -> Result<Self, TraceError> {
        let text = text.trim_start_matches('\u{feff}');
        let has_names = text.trim_start().starts_with(char::is_alphabetic);
        let (mut jobs, left_out) = if has_names { sacct::read(text, zone)? } else { swf::read(text)? };
        jobs.sort_by_key(|job| job.submit_s);
        let begin_s = jobs.first().ok_or(TraceError::Empty)?.submit_s;
        jobs.iter_mut().for_each(|job| job.submit_s -= begin_s);
        let read = jobs.len();
        jobs.retain(|job| job.submit_s.saturating_add(job.run_s.into()) <= LENGTH_S_MAX);
        Ok(Self { left_out: left_out + read - jobs.len(), jobs })
    }

    /// Whether some jobs have no time limit. Their run time is used instead, so the scheduler knows more than a real one.
    pub fn lacks_limits(&self) -> bool {
        self.jobs.iter().any(|job| job.limit_s.is_none())
    }
}

/// The lines that are not blank, with their numbers.
fn lines(text: &str) -> impl Iterator<Item = (usize, &str)> {
    (1..).zip(text.lines()).filter(|(_, line)| !line.trim().is_empty())
}
