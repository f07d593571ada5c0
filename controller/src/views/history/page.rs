//! One page of the answer: reads from where the page before has ended, until this one is full or has taken its time.

use std::sync::Arc;
use std::time::Duration;

use muster_dialect::errno;
use muster_model::cluster::Job;
use muster_proto::wire::{HistoryPage, HistoryPageEnd, JobList, ListHistory};
use tokio::task::yield_now;
use tokio::time::{Instant, timeout};

use super::past_runs::PastRuns;
use super::preview::Preview;
use super::rows::{EncodedRows, PageRows};
use crate::context::ReplicaContext;
use crate::purge::Disk;
use crate::request::{Refusal, Visibility};
use crate::state::PART_RECORDS;
use crate::views::account_places::with_removed_accounts;
use crate::views::context::DisplayContext;
use crate::views::walk;

/// A page ends after this time, also if it is empty. So a slow disk and a rare match still give the client its progress, and
/// other readers their turn.
const PAGE_TIME_MAX: Duration = Duration::from_millis(200);
/// How long a page waits until this controller has stored the state from which the page before was read.
const CATCH_UP_MAX: Duration = Duration::from_secs(2);

/// A page that is being read.
struct PageReader<'a> {
    member: &'a ReplicaContext,
    visibility: &'a Visibility,
    request: &'a ListHistory,
    /// Where the next page would begin.
    position: HistoryPage,
    began: Instant,
}

/// Returns the rows of the page that begins at `start`, and the list without them.
pub(crate) async fn history_page(
    member: &ReplicaContext,
    visibility: &Visibility,
    request: &ListHistory,
    start: &HistoryPage,
) -> Result<(EncodedRows, JobList), Refusal> {
    let sees_all = *visibility == Visibility::All;
    if !start.key.is_empty() && start.sees_all != sees_all {
        return Err(Refusal::with(
            errno::ESLURM_ACCESS_DENIED,
            "your rights have changed during the listing: ask again",
        ));
    }
    until_stored(member, start.index).await?;
    let visibility = &with_removed_accounts(member, visibility);
    let (index, context) = (member.local.applied(), DisplayContext::of(member));
    let position = HistoryPage { is_continuation: true, sees_all, ..start.clone() };
    let mut reader = PageReader { member, visibility, request, position, began: Instant::now() };
    let mut rows = PageRows::new(member, &context, visibility, request);
    if !reader.position.is_past_queue {
        reader.read_queue(&mut rows).await?;
    }
    let queue_rows = rows.count();
    let has_room = reader.position.is_past_queue && !rows.is_full();
    let is_complete = has_room && reader.read_history(&context, &mut rows).await?;
    let next = if is_complete { None } else { Some(reader.position) };
    let (rows, later_runs) = rows.finish();
    let page_end = Some(HistoryPageEnd { next, queue_rows, later_runs, hides_jobs: !sees_all });
    Ok((rows, JobList { jobs: Vec::new(), index, now_ms: context.now_ms, page_end }))
}

impl PageReader<'_> {
    async fn read_queue(&mut self, rows: &mut PageRows<'_>) -> Result<(), Refusal> {
        let ListHistory { targets, users, .. } = self.request;
        self.position.is_past_queue = !rows.lists_queue();
        while !self.position.is_past_queue {
            let part = walk::part_after(self.member, self.visibility, targets, users, self.position.after_sluid).await;
            // A run that has left the queue by now is in the history, once the disk has this index.
            self.position.index = self.member.local.replica.digest().0;
            if let Some(last) = self.add_queued(&part.jobs, rows).await? {
                self.position.after_sluid = last;
                break;
            }
            match part.next_after {
                Some(last) => self.position.after_sluid = last,
                None => self.position.is_past_queue = true,
            }
            if self.is_late() {
                break;
            }
        }
        Ok(())
    }

    /// Returns the SLUID of the job that has filled the page.
    async fn add_queued(&self, jobs: &[Arc<Job>], rows: &mut PageRows<'_>) -> Result<Option<u64>, Refusal> {
        for some in jobs.chunks(PART_RECORDS) {
            let batch = rows.begin_batch(some.iter().map(|job| &**job))?;
            for job in some {
                rows.add_queued(job, &batch)?;
                if rows.is_full() {
                    return Ok(Some(job.sluid()));
                }
            }
            yield_now().await;
        }
        Ok(None)
    }

    /// Returns whether the history has no more runs.
    async fn read_history(&mut self, context: &DisplayContext, rows: &mut PageRows<'_>) -> Result<bool, Refusal> {
        until_stored(self.member, self.position.index).await?;
        let preview = Preview::new(self.request, rows.filter(), &context.nodes);
        let mut runs = PastRuns::from_key(self.visibility, self.request, &self.position.key);
        while runs.next_key().is_some() {
            let found = self.read_batch(&mut runs, &preview).await?;
            let batch = rows.begin_past_batch(&found)?;
            for (key, job) in found {
                rows.add_past(&job, &batch)?;
                if rows.is_full() {
                    self.position.key = [&key[..], &[0]].concat().into();
                    return Ok(false);
                }
            }
            if self.is_late()
                && let Some(key) = runs.next_key()
            {
                self.position.key = key.to_vec().into();
                return Ok(false);
            }
        }
        Ok(true)
    }

    /// A short period has a few runs in each of many ranges. Their steps are stored side by side, so they are read together.
    async fn read_batch(&self, runs: &mut PastRuns<'_>, preview: &Preview) -> Result<Vec<(Vec<u8>, Job)>, Refusal> {
        let mut found = Vec::new();
        loop {
            found.extend(runs.read(&Disk(self.member), preview)?);
            if runs.next_key().is_none() {
                return Ok(found);
            }
            yield_now().await;
            if found.len() >= PART_RECORDS || self.is_late() {
                return Ok(found);
            }
        }
    }

    fn is_late(&self) -> bool {
        self.began.elapsed() >= PAGE_TIME_MAX
    }
}

/// Rows reach the disk a moment after the state in memory. A controller that stays behind leaves the page to another one.
async fn until_stored(member: &ReplicaContext, index: u64) -> Result<(), Refusal> {
    let mut applied = member.local.replica.applied();
    match timeout(CATCH_UP_MAX, applied.wait_for(|applied| applied.index >= index)).await {
        Ok(Ok(_)) => Ok(()),
        Ok(Err(_)) | Err(_) => Err(Refusal::any_controller()),
    }
}
