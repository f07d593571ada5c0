//! The jobs of a site, from `sacct -P` or in the Standard Workload Format.

mod date;
mod resources;
mod row;
mod sacct;
mod swf;

use jiff::tz::TimeZone;
use muster_model::resources::licenses::Licenses;
use thiserror::Error;

use crate::warnings::Warnings;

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
    /// The job asked for no time limit, so it gets that of its partition.
    pub has_partition_limit: bool,
    /// The nodes that it had; 0: not known.
    pub nodes: u32,
    /// The nodes that it asked for at least, if `nodes` is not known; else 0.
    pub min_nodes: u32,
    /// At least 1.
    pub cpus: u32,
    /// `None`: not known.
    pub memory: Option<TraceMemory>,
    /// GPUs and other devices, one entry for each name.
    pub gres: Vec<TraceGres>,
    /// Counts by name.
    pub licenses: Licenses,
    /// One name, or a list with commas. Empty: not known.
    pub partition: String,
    /// In lower case. Empty: not known.
    pub account: String,
    /// In lower case. Empty: not known.
    pub user: String,
    /// In lower case. Empty: not known.
    pub qos: String,
}

/// The memory of a job, MiB.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum TraceMemory {
    /// The sum over its nodes.
    Total(u64),
    /// On each of its nodes.
    PerNode(u64),
    /// For each of its CPUs.
    PerCpu(u64),
}

/// The devices of one name that a job had.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct TraceGres {
    /// "gpu"
    pub name: String,
    /// "a100". Empty: any type.
    pub kind: String,
    /// The sum over its nodes.
    pub count: u64,
}

/// See the module.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Trace {
    /// By submit time.
    pub jobs: Vec<TraceJob>,
    /// Jobs that never ran, or whose line has no run time, size or submit time.
    pub left_out: usize,
    /// The values that were not understood, or are not simulated.
    pub warnings: Vec<String>,
}

/// Why a trace cannot be read.
#[derive(Clone, Debug, Error, PartialEq, Eq)]
pub enum TraceError {
    /// A column that is needed.
    #[error(
        "the first line must be the heading, and has no column {0}: use sacct -a -X -P \
         --format=JobID,User,Account,QOS,Partition,Submit,ElapsedRaw,TimelimitRaw,AllocNodes,AllocCPUS,ReqTRES"
    )]
    Column(&'static str),
    /// Its number, and what is wrong.
    #[error("line {0}: {1}")]
    Line(usize, String),
    /// There is no job in it.
    #[error("no job that has run: neither the output of sacct -P nor a trace in the Standard Workload Format")]
    Empty,
    /// The number of its jobs.
    #[error("no job that has run: none of the {0} jobs has a run time and CPUs")]
    NeverRan(usize),
    /// Each job that may have run was left out, for these reasons.
    #[error("no job can be read:\n{}", .0.join("\n"))]
    Unreadable(Vec<String>),
    /// `sacct` has aligned the columns, and cut off long values.
    #[error("the first line has no delimiter: it must name the columns, as sacct does with -P")]
    NoDelimiter,
}

impl Trace {
    /// Reads either format. `sacct -P` begins with the names of its columns, and has times of `zone`.
    pub fn read(text: &str, zone: &TimeZone) -> Result<Self, TraceError> {
        let mut warnings = Warnings::default();
        let (mut jobs, left_out) =
            if is_table(text) { sacct::read(text, zone, &mut warnings)? } else { swf::read(text, &mut warnings)? };
        let mut warnings = warnings.messages();
        jobs.sort_by_key(|job| job.submit_s);
        let begin_s = match jobs.first() {
            Some(first) => first.submit_s,
            None if !warnings.is_empty() => return Err(TraceError::Unreadable(warnings)),
            None if left_out > 0 => return Err(TraceError::NeverRan(left_out)),
            None => return Err(TraceError::Empty),
        };
        jobs.iter_mut().for_each(|job| job.submit_s -= begin_s);
        let read = jobs.len();
        jobs.retain(|job| job.submit_s.saturating_add(job.run_s.into()) <= LENGTH_S_MAX);
        let late = read - jobs.len();
        if late > 0 {
            warnings.push(format!("{late} of the jobs end over 20 years after the first submit, and are left out"));
        }
        Ok(Self { left_out: left_out + late, jobs, warnings })
    }

    /// Whether some jobs have no time limit. Their run time is used instead, so the scheduler knows more than a real one.
    pub fn lacks_limits(&self) -> bool {
        self.jobs.iter().any(|job| job.limit_s.is_none() && !job.has_partition_limit)
    }
}

/// The Standard Workload Format begins with a number, or with a comment behind `;`.
fn is_table(text: &str) -> bool {
    let first = lines(text).next().map_or("", |(_, line)| line.trim_start());
    match first.chars().next() {
        None | Some(';') => false,
        Some('0'..='9') => first.contains('|'),
        Some(_) => true,
    }
}

/// The lines that are not blank, with their numbers.
fn lines(text: &str) -> impl Iterator<Item = (usize, &str)> + Clone {
    (1..).zip(text.lines()).filter(|(_, line)| !line.trim().is_empty())
}
