//! `muster import slurm`: leaves out the runs that the history has already, and proposes the rest.
//!
//! Apply cannot read the history. So the command says how many imported runs the history had when it was read here, and
//! apply refuses it if there are more by then.

use std::collections::BTreeMap;
use std::collections::btree_map::Entry;
use std::time::Duration;

use muster_dialect::errno;
use muster_model::cluster::{HistoryFilter, Table, history_key, imported_sluid, is_key_of};
use muster_proto::durable::{ImportedRun, JobRow, MetaRow, command};
use muster_proto::import::IMPORTED_AT_ONCE_MAX;
use muster_proto::wire::ImportPart;
use muster_raft_store::ReadError;
use prost::Message;

use super::call::{ApiResult, Call, done};
use crate::request::Refusal;
use crate::services::utc_offsets_s;

/// Rows reach the disk a moment after they were applied.
const STORED_WITHIN: Duration = Duration::from_secs(10);
const LOOK_AGAIN: Duration = Duration::from_millis(2);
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
        self.member.local.replica.read_index().await?;
        let stored = self.stored_meta().await?;
        import.known_runs = stored.imported_runs;
        import.runs = self.new_runs(import.runs).await?;
        if request.dry_run {
            return Ok(done(String::new(), import.runs.len() as u32, stored.imported_until_s));
        }
        let spans = import.node_time.iter().flat_map(|time| &time.spans).map(|span| span.start_s);
        let first_s = import.runs.iter().map(|run| run.start_s).chain(spans).filter(|start_s| *start_s != 0).min();
        import.utc_offsets_s = first_s.map(|it| utc_offsets_s(it, self.member.now_ms() / 1_000)).unwrap_or_default();
        self.change(command::Body::Import(import)).await
    }

    /// The row on disk, as soon as the disk has all imported runs.
    async fn stored_meta(&self) -> Result<MetaRow, Refusal> {
        let applied = self.member.local.read(|cluster| cluster.meta().imported_runs);
        let began = tokio::time::Instant::now();
        while began.elapsed() < STORED_WITHIN {
            let bytes = self.member.local.replica.row(Table::Meta, &[]).map_err(failed)?;
            let meta = MetaRow::decode(&bytes.unwrap_or_default()[..]).unwrap_or_default();
            if meta.imported_runs >= applied {
                return Ok(meta);
            }
            tokio::time::sleep(LOOK_AGAIN).await;
        }
        Err(Refusal::busy("the disk of the leader is slow"))
    }

    /// As in Slurm's database, job id and submit time identify a run.
    async fn new_runs(&self, mut runs: Vec<ImportedRun>) -> Result<Vec<ImportedRun>, Refusal> {
        runs.sort_by_key(|run| (run.job_id, run.submit_s));
        let (mut known, mut new) = (BTreeMap::new(), Vec::new());
        for mut run in runs {
            let submitted = match known.entry(run.job_id) {
                Entry::Occupied(entry) => entry.into_mut(),
                Entry::Vacant(entry) => entry.insert(self.submit_times_s(run.job_id).await?),
            };
            if !submitted.contains(&run.submit_s) {
                run.earlier_runs = submitted.len() as u32;
                submitted.push(run.submit_s);
                new.push(run);
            }
        }
        Ok(new)
    }

    /// Of the imported runs with this job id.
    async fn submit_times_s(&self, job_id: u32) -> Result<Vec<u64>, Refusal> {
        let (replica, mut times) = (&self.member.local.replica, Vec::new());
        for range in HistoryFilter::Job(job_id).ranges(0, 0) {
            let mut next = Some(range.from);
            while let Some(from) = next {
                let found = replica.rows(range.table, &from, Some(&range.to), CHUNK_ROWS).map_err(failed)?;
                next = found.last().filter(|_| found.len() == CHUNK_ROWS).map(|(last, _)| [&last[..], &[0]].concat());
                for (key, _) in found.iter().filter(|(key, _)| is_key_of(key, imported_sluid(job_id))) {
                    let row = replica.row(Table::History, history_key(key)).map_err(failed)?.unwrap_or_default();
                    times.push(JobRow::decode(&row[..]).unwrap_or_default().submit_ms / 1_000);
                }
                tokio::task::consume_budget().await;
            }
        }
        Ok(times)
    }
}

fn failed(why: ReadError) -> Refusal {
    Refusal::with(errno::ESLURM_INTERNAL, why.to_string())
}
