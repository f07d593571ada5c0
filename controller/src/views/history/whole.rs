//! All pages in one answer: for questions about named jobs, or for a limited number of rows.
//!
//! The rows stay encoded in their pages until they are sorted, and each page counts in the memory of answers.

use bytes::Bytes;
use muster_dialect::errno;
use muster_fields::records::{HistoryPages, Job, PackedJobs, RunId, RunSink, keep_last_runs};
use muster_proto::wire::{Advice, HistoryPage, JobInfo, JobList, ListHistory};
use prost::Message;

use super::page::history_page;
use crate::context::ReplicaContext;
use crate::listing::{ListedRow, add_encoded_row};
use crate::request::{Refusal, Visibility};
use crate::services::limits::{ANSWER_BYTES_MAX, ReservedMemory};
use crate::views::advice::advice;

/// A row of the answer.
pub(crate) struct WholeRow {
    /// Submit time, job id and task.
    place: (u64, u32, Option<u32>),
    id: RunId,
    /// Its `JobInfo`.
    encoded: Bytes,
}

#[derive(Default)]
struct WholeRows(Vec<WholeRow>);

/// A page, which returns its memory when the last of its rows was copied into the answer.
struct CountedPage {
    bytes: Vec<u8>,
    _memory: ReservedMemory,
}

/// The oldest first. Returns the rows, and the list without them.
pub(crate) async fn whole_history(
    member: &ReplicaContext,
    visibility: &Visibility,
    request: &ListHistory,
    memory: &mut ReservedMemory,
) -> Result<(Vec<WholeRow>, JobList), Refusal> {
    let mut pages = HistoryPages::new(WholeRows::default());
    let mut first_list = None;
    let (mut page_bytes, mut key_bytes) = (0, 0);
    let mut next = Some(HistoryPage::default());
    while let Some(start) = next {
        let (rows, list) = history_page(member, visibility, request, &start).await?;
        next = list.page_end.as_ref().and_then(|end| end.next.clone());
        let bytes = [rows.0, list.encode_to_vec()].concat();
        page_bytes += bytes.len();
        let mut page_memory = memory.another();
        take(&mut page_memory, bytes.len(), page_bytes)?;
        let page = PackedJobs::read(Bytes::from_owner(CountedPage { bytes, _memory: page_memory }), "");
        pages.read(&page.expect("it was encoded here")).expect("it was encoded here");
        let needed = pages.bytes() + pages.sink.0.capacity() * size_of::<WholeRow>();
        take(memory, needed - key_bytes, page_bytes)?;
        key_bytes = needed;
        first_list.get_or_insert(JobList { page_end: None, ..list });
    }
    let mut rows = pages.sink.0;
    if !request.duplicates {
        keep_last_runs(&mut rows, |row| row.id);
    }
    rows.sort_unstable_by_key(|row| (row.place, row.id));
    rows.dedup_by_key(|row| row.id);
    let infos = rows.iter().map(|row| JobInfo::decode(&row.encoded[..]).expect("it was encoded here"));
    if let Some((sluid, advice)) = advice(member, request, infos) {
        rows.iter_mut().filter(|row| row.id.sluid == sluid).for_each(|row| row.add_advice(&advice));
    }
    if request.max_rows != 0 {
        rows.truncate(request.max_rows as usize);
    }
    Ok((rows, first_list.unwrap_or_default()))
}

/// An answer that has most of the memory by itself would not fit at another try either.
fn take(memory: &mut ReservedMemory, bytes: usize, answer_bytes: usize) -> Result<(), Refusal> {
    match memory.take(bytes) {
        Err(_) if answer_bytes > ANSWER_BYTES_MAX / 2 => Err(Refusal::slurm(errno::ESLURM_RESULT_TOO_LARGE)),
        result => result,
    }
}

impl WholeRow {
    fn add_advice(&mut self, advice: &[Advice]) {
        // The fields of a message may follow each other in any pieces.
        let more = JobInfo { advice: advice.to_vec(), ..JobInfo::default() }.encode_to_vec();
        self.encoded = [&self.encoded[..], &more].concat().into();
    }
}

impl ListedRow for WholeRow {
    fn add_to(&self, bytes: &mut Vec<u8>) {
        add_encoded_row(&self.encoded, bytes);
    }
}

impl RunSink for WholeRows {
    fn add(&mut self, job: Job, encoded: Bytes) {
        let place = (job.row.submit_ms, job.row.job_id, job.row.array_task);
        self.0.push(WholeRow { place, id: RunId::of(&job.row), encoded });
    }
}

impl AsRef<[u8]> for CountedPage {
    fn as_ref(&self) -> &[u8] {
        &self.bytes
    }
}
