//! The runs of one cluster in the order of the listing. They come in another order, so each is kept until all have come: as the
//! text that is printed, or as its encoded record if the listing is no table.

use std::ops::Range;
use std::sync::Arc;

use bytes::Bytes;
use muster_fields::records::{HetJobIds, Job, ListedRun, RunId, RunList, RunSink};
use muster_fields::text::{Durations, FieldPrinter};
use muster_proto::wire::JobInfo;
use muster_proto::wire::read_script::Stored;
use prost::Message;

use super::query::HistoryQuery;
use crate::connect::{Reach, Refusal};
use crate::listing::Options;

/// A run, with its place in [`KeptRuns`].
pub(super) type KeptRun = ListedRun<Range<usize>>;

/// See the module.
pub(super) struct KeptRuns {
    pub(super) runs: Vec<KeptRun>,
    kept: Kept,
}

/// What is kept of all runs, one after the other.
struct Kept {
    bytes: Vec<u8>,
    cluster: Arc<str>,
    /// The cluster's clock at the last page.
    now_ms: u64,
    expands_patterns: bool,
}

struct Keeper {
    query: Arc<HistoryQuery>,
    /// `None`: the records are kept.
    printer: Option<FieldPrinter>,
    /// `--array`
    lists_each_task: bool,
    runs: RunList<Range<usize>>,
    kept: Kept,
    /// The lines of the present run.
    text: String,
}

impl KeptRuns {
    pub(super) async fn read(reach: &Reach, query: &Arc<HistoryQuery>, options: Options<'_>) -> Result<Self, Refusal> {
        let mut het_jobs = HetJobIds::default();
        if let Some(question) = query.runs.het_question() {
            het_jobs = reach.client.read_history(question, &reach.cluster, het_jobs).await?.sink;
        }
        let is_table = query.notation.is_none() && query.stored == Stored::None;
        let keeper = Keeper {
            query: query.clone(),
            printer: if is_table { Some(options.printer(0, Durations::Long)) } else { None },
            lists_each_task: options.parsed.has("array"),
            runs: RunList::default(),
            kept: Kept {
                bytes: Vec::new(),
                cluster: reach.cluster.as_str().into(),
                now_ms: 0,
                expands_patterns: options.parsed.has("expand-patterns"),
            },
            text: String::new(),
        };
        let pages = reach.client.read_history(query.runs.question_with(het_jobs), &reach.cluster, keeper).await?;
        Ok(Self { runs: pages.sink.runs.into_sorted(query.runs.duplicates), kept: pages.sink.kept })
    }

    /// The lines of a run in a table.
    pub(super) fn text(&self, run: &KeptRun) -> &[u8] {
        &self.kept.bytes[run.value.clone()]
    }

    /// The record of a run in any other listing.
    pub(super) fn job(&self, run: &KeptRun) -> Job {
        let Kept { bytes, cluster, now_ms, expands_patterns } = &self.kept;
        let info = JobInfo::decode(&bytes[run.value.clone()]).expect("it was encoded here");
        Job { expands_patterns: *expands_patterns, ..Job::new(info, *now_ms, cluster) }
    }
}

impl RunSink for Keeper {
    fn add(&mut self, mut job: Job, _: Bytes) {
        if !self.query.runs.takes(&job) {
            return;
        }
        let id = RunId::of(&job.row);
        self.kept.now_ms = job.now_ms;
        job.expands_patterns = self.kept.expands_patterns;
        self.query.runs.truncate(&mut job);
        if !self.lists_each_task || job.row.pending_tasks.is_empty() {
            return self.keep(id, job);
        }
        for range in std::mem::take(&mut job.row.pending_tasks) {
            for task in (range.first..=range.last).step_by(range.step.max(1) as usize) {
                job.row.array_task = Some(task);
                self.keep(id, job.clone());
            }
        }
    }
}

impl Keeper {
    fn keep(&mut self, id: RunId, job: Job) {
        let start = self.kept.bytes.len();
        let mut run = ListedRun::of(id, &job, start..start);
        match &mut self.printer {
            Some(printer) => {
                printer.now_ms = job.now_ms;
                self.text.clear();
                for line in self.query.runs.lines(job) {
                    self.query.listing.add_line(&mut self.text, &line, printer);
                }
                self.kept.bytes.extend_from_slice(self.text.as_bytes());
            }
            None => job.into_info().encode(&mut self.kept.bytes).expect("a vector takes any length"),
        }
        run.value.end = self.kept.bytes.len();
        self.runs.push(run);
    }
}
