//! The runs that a query takes, in their order. Only their keys are kept, because a controller cannot afford their records.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use bytes::Bytes;
use muster_channel::{Holder, Share};
use muster_dialect::errno;
use muster_fields::Problem;
use muster_fields::records::{HetJobIds, HistoryPages, Job, ListedRun, RunId, RunList, RunQuery, RunSink, first_page};

use crate::request::Refusal;
use crate::rest::call::{RestCall, problem_of};
use crate::rest::history_pages::FAILED;

/// Runs that match one query. Their keys take about 120 MB.
const RUNS_MAX: usize = 1_000_000;

/// See the module.
pub(in crate::rest) struct FoundRuns {
    pub(super) query: Arc<RunQuery>,
    pub(super) runs: Vec<ListedRun<Match>>,
    /// The encoded records of the arrays that wait. If they were read again, the tasks that have started meanwhile
    /// would be missing.
    pub(super) waiting_arrays: BTreeMap<RunId, Bytes>,
    _memory: Vec<Share>,
}

/// What is kept of a run beside its key.
pub(super) struct Match {
    pub(super) uid: u32,
    /// 0: it had not ended.
    pub(super) end_ms: u64,
    /// A run without the steps that the query names is not listed. It still hides an older job with its id.
    has_lines: bool,
}

struct Matches {
    query: Arc<RunQuery>,
    runs: RunList<Match>,
    waiting_arrays: BTreeMap<RunId, Bytes>,
    array_bytes: usize,
}

impl FoundRuns {
    pub(in crate::rest) async fn of(call: &RestCall, query: RunQuery) -> Result<Self, Problem> {
        let mut het_jobs = HetJobIds::default();
        if let Some(question) = query.het_question() {
            het_jobs = call.read_history(first_page(question), het_jobs, |_| Ok(())).await?.sink;
        }
        let mut question = query.question_with(het_jobs);
        question.without_steps = !query.names_steps();
        let query = Arc::new(query);
        let matches =
            Matches { query: query.clone(), runs: RunList::default(), waiting_arrays: BTreeMap::new(), array_bytes: 0 };
        let (mut memory, mut counted) = (Vec::new(), 0);
        let check = |pages: &HistoryPages<Matches>| {
            check_count(pages.sink.runs.len())?;
            let bytes = pages.bytes() + pages.sink.runs.bytes() + pages.sink.array_bytes;
            if bytes > counted {
                memory.push(take_memory(call, bytes - counted)?);
                counted = bytes;
            }
            Ok(())
        };
        let sink = call.read_history(first_page(question), matches, check).await?.sink;
        let Matches { runs, waiting_arrays, .. } = sink;
        let duplicates = query.duplicates;
        let mut runs = call.in_background(move || runs.into_sorted(duplicates)).await?;
        runs.retain(|run| run.value.has_lines);
        Ok(Self { query, runs, waiting_arrays, _memory: memory })
    }

    /// These runs, and then the further ones of `other`. The period of this query must contain that of the other.
    pub(in crate::rest) fn with(mut self, other: Self) -> Self {
        let known: BTreeSet<RunId> = self.runs.iter().map(|run| run.id).collect();
        self.runs.extend(other.runs.into_iter().filter(|run| !known.contains(&run.id)));
        self.waiting_arrays.extend(other.waiting_arrays);
        self._memory.extend(other._memory);
        self
    }
}

impl RunSink for Matches {
    fn add(&mut self, job: Job, encoded: Bytes) {
        if !self.query.takes(&job) {
            return;
        }
        if job.row.end_ms == 0 && !job.row.pending_tasks.is_empty() {
            self.array_bytes += encoded.len();
            self.waiting_arrays.insert(RunId::of(&job.row), Bytes::copy_from_slice(&encoded));
        }
        let has_lines = !self.query.names_steps() || !self.query.lines(job.clone()).is_empty();
        self.runs.push(ListedRun::of(
            RunId::of(&job.row),
            &job,
            Match { uid: job.spec.identity.uid, end_ms: job.row.end_ms, has_lines },
        ));
    }
}

fn check_count(runs: usize) -> Result<(), Problem> {
    if runs > RUNS_MAX {
        let why = format!("More than {RUNS_MAX} jobs match. Ask for a shorter period, or use sacct");
        return Err(Problem::new(errno::ESLURM_RESULT_TOO_LARGE, FAILED, why));
    }
    Ok(())
}

fn take_memory(call: &RestCall, bytes: usize) -> Result<Share, Problem> {
    let is_admin = call.controller.auth.administrators.is_admin(call.uid);
    let holder = if is_admin { Holder::Trusted } else { Holder::User(call.uid) };
    let busy = || Refusal::busy("long lists of yours, or of all users, take all the memory for them");
    call.controller.limits.keep_keys(holder, bytes).ok_or_else(|| problem_of(busy(), FAILED))
}
