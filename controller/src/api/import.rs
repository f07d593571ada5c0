//! `muster import slurm`: leaves out the runs that the history has already, and proposes the rest.
//!
//! Apply cannot read the history. So the command says how many imported runs the history had when it was read here, and
//! apply refuses it if there are more by then.

use std::collections::BTreeMap;
use std::collections::btree_map::Entry;

use muster_dialect::errno;
use muster_model::cluster::{Feature, HistoryFilter, Table, history_key, imported_sluid, run_of_key};
use muster_proto::durable::{ImportedRun, JobRow, command};
use muster_proto::import::IMPORTED_AT_ONCE_MAX;
use muster_proto::wire::ImportPart;

use super::call::{ApiResult, Call, done};
use crate::purge::Disk;
use crate::request::{Refusal, decode_row};
use crate::services::utc_offsets_s;

/// Rows of the index that are read at once. The id of an array has one for each task.
const CHUNK_ROWS: usize = 1_000;

impl Call<'_> {
    pub(super) async fn import(&self, request: ImportPart) -> ApiResult {
        self.require_admin_host()?;
        self.require_leader()?;
        let mut import = request.import.unwrap_or_default();
        if import.runs.len() > IMPORTED_AT_ONCE_MAX {
            return Err(Refusal::slurm(errno::SLURM_PROTOCOL_INSANE_MSG_LENGTH));
        }
        self.read_index().await?;
        let stored = Disk(self.member).caught_up().await?;
        import.known_runs = stored.imported_runs;
        import.runs = self.new_runs(import.runs).await?;
        if request.dry_run {
            return Ok(done(String::new(), import.runs.len() as u32, stored.imported_until_s));
        }
        if !self.has(Feature::SizesOfRuns) {
            for run in &mut import.runs {
                run.is_resized = false;
            }
        }
        let spans = import.node_time.iter().flat_map(|time| &time.spans).map(|span| span.start_s);
        let first_s = import.runs.iter().map(|run| run.start_s).chain(spans).filter(|start_s| *start_s != 0).min();
        import.utc_offsets_s = first_s.map(|it| utc_offsets_s(it, self.member.now_ms() / 1_000)).unwrap_or_default();
        self.change(command::Body::Import(import)).await
    }

    /// As in Slurm's database, job id and submit time identify a run.
    async fn new_runs(&self, mut runs: Vec<ImportedRun>) -> Result<Vec<ImportedRun>, Refusal> {
        runs.sort_by_key(|run| (run.job_id, run.submit_s));
        let (mut known, mut new) = (BTreeMap::new(), Vec::new());
        for mut run in runs {
            let known = match known.entry(run.job_id) {
                Entry::Occupied(entry) => entry.into_mut(),
                Entry::Vacant(entry) => entry.insert(self.known_runs(run.job_id).await?),
            };
            if !known.submit_times_s.contains(&run.submit_s) {
                run.earlier_runs = known.last_attempt;
                known.last_attempt += 1;
                known.submit_times_s.push(run.submit_s);
                new.push(run);
            }
        }
        Ok(new)
    }

    async fn known_runs(&self, job_id: u32) -> Result<KnownRuns, Refusal> {
        let (disk, sluid, mut known) = (Disk(self.member), imported_sluid(job_id), KnownRuns::default());
        for range in HistoryFilter::Job(job_id).ranges(0, 0) {
            let mut next = Some(range.from);
            while let Some(from) = next {
                let found = disk.rows(range.table, &from, &range.to, CHUNK_ROWS)?;
                next = found.last().filter(|_| found.len() == CHUNK_ROWS).map(|(last, _)| [&last[..], &[0]].concat());
                for (key, _) in &found {
                    let Some((_, attempt)) = run_of_key(key).filter(|(of, _)| *of == sluid) else { continue };
                    let row = disk.row(Table::History, history_key(key))?.unwrap_or_default();
                    let run: JobRow = decode_row(Table::History, history_key(key), &row)?;
                    known.submit_times_s.push(run.submit_ms / 1_000);
                    known.last_attempt = known.last_attempt.max(attempt);
                }
                tokio::task::consume_budget().await;
            }
        }
        // An archive may have brought back steps without their run.
        let steps_after = |attempt: u32| [&sluid.to_be_bytes()[..], &attempt.saturating_add(1).to_be_bytes()].concat();
        while !disk.rows(Table::StepHistory, &steps_after(known.last_attempt), &steps_after(u32::MAX), 1)?.is_empty() {
            known.last_attempt += 1;
        }
        Ok(known)
    }
}

/// The imported runs with one job id.
#[derive(Default)]
struct KnownRuns {
    submit_times_s: Vec<u64>,
    /// The highest number that has rows. Lower ones may have been purged.
    last_attempt: u32,
}
