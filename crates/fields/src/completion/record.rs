//! What all forms have in common.

use jiff::tz::TimeZone;
use muster_dialect::date;
use muster_dialect::sluid::sluid;
use muster_dialect::state::JobState;
use muster_dialect::time::TimeLimit;

use crate::field::{Record, by_name};
use crate::records::{HISTORY, JOBS, Job};
use crate::value::Value;

/// A run that is over, an earlier size of a run, or a job that was cancelled while it waited.
#[derive(Clone, Debug, Default)]
pub struct Completion {
    pub job: Job,
    /// `/root/science/physics`
    pub parent_accounts: String,
    /// `AccountingStorageTRES`, in the order of the ids.
    pub tracked_tres: Vec<String>,
}

impl Completion {
    /// The same in each delivery: cluster, tag, SLUID, and the number of the run. The tag tells two clusters of one name apart,
    /// which count their SLUIDs alike. The record of an earlier size also has the number of that size.
    pub fn id(&self) -> String {
        let mut run = format!("{}-{}", sluid(self.job.row.sluid), self.job.row.restarts + 1);
        if let Some(attempt) = self.job.attempt().filter(|attempt| attempt.is_resized) {
            run += &format!(".{}", attempt.size_number + 1);
        }
        match self.job.row.cluster_tag {
            0 => format!("{}-{run}", self.job.cluster),
            tag => format!("{}-{tag:016x}-{run}", self.job.cluster),
        }
    }

    /// A text or number of squeue, or else of sacct.
    pub(super) fn column(&self, name: &str) -> String {
        let take = by_name(JOBS.fields, name).map(|it| it.take).or_else(|| Some(by_name(&HISTORY, name)?.take.job));
        match self.job.value(take.expect("the names are fixed")) {
            Value::Text(text) | Value::Ranked(_, text) => text.into_owned(),
            Value::Number(number) => number.to_string(),
            _ => String::new(),
        }
    }

    /// For a list of `name:column`.
    pub(super) fn columns(&self, list: &'static str) -> impl Iterator<Item = (&'static str, String)> {
        list.split(' ').filter_map(|pair| pair.split_once(':')).map(|(name, column)| (name, self.column(column)))
    }

    pub(super) fn state(&self) -> &'static str {
        match self.job.status().base {
            _ if self.job.is_resized() => "RESIZING",
            JobState::Pending => "REQUEUED",
            base => base.long(),
        }
    }

    /// Without a run, its end.
    pub(super) fn start_ms(&self) -> u64 {
        Some(self.job.run_start_ms()).filter(|ms| *ms != 0).unwrap_or(self.job.row.end_ms)
    }

    /// Empty without a run.
    pub(super) fn nodes(&self) -> &str {
        if self.job.run_start_ms() == 0 { "" } else { &self.job.info.nodes }
    }

    pub(super) fn node_count(&self) -> u32 {
        if self.nodes().is_empty() { 0 } else { self.job.info.num_nodes }
    }

    pub(super) fn limit_s(&self) -> Option<u64> {
        TimeLimit::from_field(self.job.info.effective_time_limit_s).seconds()
    }
}

/// `None`: the time is not known.
pub(super) fn iso(ms: u64, zone: &TimeZone) -> Option<String> {
    (ms != 0).then(|| date::iso((ms / 1_000).cast_signed(), zone))
}
