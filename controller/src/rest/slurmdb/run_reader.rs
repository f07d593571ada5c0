//! Reads the records of [`FoundRuns`] while the answer is written, a few hundred at a time.

use std::collections::BTreeMap;

use bytes::Bytes;
use muster_fields::Problem;
use muster_fields::records::{Job, Run, RunId, RunSink};
use muster_proto::durable::JobTarget;
use muster_proto::wire::{HistoryPage, JobInfo, ListHistory};
use prost::Message;

use super::found_runs::FoundRuns;
use crate::rest::call::{RestCall, unexpected};

/// Runs in one request. Each is compared with all ids of its request.
const BATCH_RUNS_MAX: usize = 256;
/// Of their records. Jobs with very many steps come in smaller batches.
const BATCH_BYTES_MAX: usize = 8 << 20;

/// See the module.
pub(super) struct RunReader {
    call: RestCall,
    found: FoundRuns,
    /// The stored scripts that were asked for, by SLUID.
    scripts: BTreeMap<u64, String>,
    /// The cluster's clock when the batch was read.
    now_ms: u64,
    /// Encoded records by their position in `found`. `None`: the run was purged meanwhile.
    records: BTreeMap<usize, Option<Bytes>>,
    batch_runs: usize,
}

/// The records that were asked for, in the order in which they are needed.
struct Batch {
    turns: BTreeMap<RunId, usize>,
    records: Vec<Option<Bytes>>,
    bytes: usize,
    now_ms: u64,
}

impl RunReader {
    pub(super) fn new(call: &RestCall, found: FoundRuns, scripts: BTreeMap<u64, String>) -> Self {
        let (now_ms, records) = (call.now_ms(), BTreeMap::new());
        Self { call: call.for_later(), found, scripts, now_ms, records, batch_runs: BATCH_RUNS_MAX }
    }

    pub(super) fn has(&self, position: usize) -> bool {
        self.records.contains_key(&position)
    }

    /// Of the records and scripts that it has now.
    pub(super) fn bytes(&self) -> usize {
        let records = self.records.values().flatten().map(Bytes::len);
        records.chain(self.scripts.values().map(String::len)).sum()
    }

    /// Reads the first ones of these positions, in place of those that it had.
    pub(super) async fn fetch(&mut self, positions: &[usize]) -> Result<(), Problem> {
        let positions = &positions[..positions.len().min(self.batch_runs)];
        let runs = || positions.iter().map(|position| &self.found.runs[*position]);
        let question = ListHistory {
            targets: runs().map(|run| JobTarget { job_id: run.submission.job_id(), ..JobTarget::default() }).collect(),
            // One id may have very many runs, as that of a crontab entry has.
            start_ms: runs().map(|run| run.value.end_ms).min().unwrap_or(0).max(self.found.query.start_ms),
            end_ms: runs().map(|run| run.submission.submit_ms).max().unwrap_or(0),
            duplicates: true,
            by_size: true,
            packed: true,
            page: Some(HistoryPage { is_continuation: true, ..HistoryPage::default() }),
            ..ListHistory::default()
        };
        let turns = runs().enumerate().map(|(turn, run)| (run.id, turn)).collect();
        let batch = Batch { turns, records: vec![None; positions.len()], bytes: 0, now_ms: self.now_ms };
        self.records.clear();
        let batch = self.call.read_history(question, batch, |_| Ok(())).await?.sink;
        self.now_ms = batch.now_ms;
        self.batch_runs = (2 * batch.records.len()).min(BATCH_RUNS_MAX);
        self.records = positions.iter().copied().zip(batch.records).collect();
        Ok(())
    }

    /// The lines of a run that it has. There are none if that was purged.
    pub(super) fn lines(&self, position: usize) -> Result<Vec<Run>, Problem> {
        let id = self.found.runs[position].id;
        let encoded = self.found.waiting_arrays.get(&id).or(self.records[&position].as_ref());
        let Some(encoded) = encoded else { return Ok(Vec::new()) };
        let info = JobInfo::decode(&encoded[..]).map_err(|_| unexpected())?;
        let mut job = Job::new(info, self.now_ms, &self.call.controller.cluster().into());
        job.stored_script = self.scripts.get(&id.sluid).cloned().unwrap_or_default();
        self.found.query.truncate(&mut job);
        Ok(self.found.query.lines(job))
    }
}

impl RunSink for Batch {
    fn add(&mut self, job: Job, encoded: Bytes) {
        let turn = self.turns.get(&RunId::of(&job.row));
        let Some(record) = turn.and_then(|turn| self.records.get_mut(*turn)) else { return };
        *record = Some(Bytes::copy_from_slice(&encoded));
        self.bytes += encoded.len();
        self.now_ms = job.now_ms;
        // The last ones are left to the next batch.
        while self.bytes > BATCH_BYTES_MAX && self.records.len() > 1 {
            self.bytes -= self.records.pop().flatten().map_or(0, |record| record.len());
        }
    }
}
