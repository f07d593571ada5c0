//! Reads the answer to `ListHistory` page by page (docs/internals/accounting.md#reading-the-history).
//!
//! The queue comes first and the history after it, so a run that ends meanwhile is in at least one of them. This module
//! passes each run on once. What it keeps for that grows with the queue, and not with all runs.

use std::collections::{BTreeMap, BTreeSet};

use bytes::Bytes;
use muster_dialect::state::JobState;
use muster_proto::durable::{JobRow, TaskRange};
use muster_proto::wire::{HistoryPage, ListHistory};

use super::job::{Job, has_begun};
use super::packed::PackedJobs;

/// The memory of one entry in a map of this module, with the unused part of its node.
const ENTRY_BYTES: usize = 32;

/// Takes the runs of a listing, in no particular order.
pub trait RunSink {
    /// `encoded` is the `JobInfo` of the job. It keeps its whole page in memory.
    fn add(&mut self, job: Job, encoded: Bytes);
}

/// Why a listing cannot be completed.
#[derive(Debug, PartialEq, Eq, thiserror::Error)]
pub enum PageError {
    #[error("a page of the listing cannot be decoded")]
    Damaged,
    #[error("the controller is too old for this program: upgrade the controllers first")]
    OlderController,
}

/// One run of a job, or one size of it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct RunId {
    pub sluid: u64,
    pub restarts: u32,
    size_number: u32,
}

/// See the module.
pub struct HistoryPages<S> {
    pub sink: S,
    /// Whether `PrivateData` lets the reader see only some jobs.
    pub hides_jobs: bool,
    from_queue: BTreeSet<RunId>,
    /// The tasks that were listed as a part of their array, by its SLUID. They may get records of their own meanwhile.
    waiting_tasks: BTreeMap<u64, Vec<TaskRange>>,
}

/// The request for the first page.
pub fn first_page(question: ListHistory) -> ListHistory {
    ListHistory { packed: true, page: Some(HistoryPage::default()), ..question }
}

/// The request for the page after `answer`. `None`: the listing is complete.
pub fn next_page(asked: &ListHistory, answer: &PackedJobs) -> Result<Option<ListHistory>, PageError> {
    let end = answer.page_end.as_ref().ok_or(PageError::OlderController)?;
    Ok(end.next.clone().map(|next| ListHistory { page: Some(next), ..asked.clone() }))
}

impl<S: RunSink> HistoryPages<S> {
    pub fn new(sink: S) -> Self {
        Self { sink, hides_jobs: false, from_queue: BTreeSet::new(), waiting_tasks: BTreeMap::new() }
    }

    /// Takes the next page.
    pub fn read(&mut self, page: &PackedJobs) -> Result<(), PageError> {
        let queue_rows = page.page_end.as_ref().map_or(0, |end| end.queue_rows as usize);
        self.hides_jobs |= page.page_end.as_ref().is_some_and(|end| end.hides_jobs);
        for at in 0..page.len() {
            let (job, encoded) = page.whole_job(at).map_err(|_| PageError::Damaged)?;
            if self.was_listed(&job.row) {
                continue;
            }
            if at < queue_rows {
                self.note_queued(&job.row);
            }
            self.sink.add(job, encoded);
        }
        Ok(())
    }

    /// The memory that it takes beside its sink.
    pub fn bytes(&self) -> usize {
        (self.from_queue.len() + 4 * self.waiting_tasks.len()) * ENTRY_BYTES
    }

    fn was_listed(&self, row: &JobRow) -> bool {
        if let Some(task) = row.array_task
            && let Some(ranges) = self.waiting_tasks.get(&row.array_sluid)
            && ranges.iter().any(|range| range.has(task))
        {
            return true;
        }
        self.from_queue.contains(&RunId::of(row))
    }

    fn note_queued(&mut self, row: &JobRow) {
        self.from_queue.insert(RunId::of(row));
        if row.state == JobState::Pending.code() && !row.pending_tasks.is_empty() {
            self.waiting_tasks.insert(row.sluid, row.pending_tasks.clone());
        }
    }
}

impl RunId {
    pub fn of(row: &JobRow) -> Self {
        let attempt = row.attempts.last().filter(|_| has_begun(row));
        Self { sluid: row.sluid, restarts: row.restarts, size_number: attempt.map_or(0, |it| it.size_number) }
    }
}
