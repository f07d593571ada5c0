//! The history of jobs: one row for each run that is over, and an index by job, user and
//! account. Both are only on disk.
//!
//! ```text
//! History        lifetime class (1) | end ms (8) | sluid (8) | attempt (4)  ─► JobRow
//! HistoryIndex   kind (1) | job, user or account | the key above        ─► nothing
//! ```
//!
//! `sacct -S -E` needs the runs that ended after the period began, and were submitted before it ended. Runs in the same
//! class had a similar lifetime and are stored together, so runs that ended long after the period are not read.

use muster_proto::durable::{ArraySpec, BlobRef, Exec, Identity, JobKind, JobRow, JobSpec, Request};
use prost::Message;

use crate::cluster::tables::changes::{Row, Table};

/// Bytes of a key in the history.
const KEY_BYTES: usize = 21;
/// Runs of class n lived for less than 4^n s. The last class has all that lived for two years or longer.
const LAST_CLASS: u8 = 14;

/// The runs that a query reads.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum HistoryFilter<'a> {
    /// All runs.
    All,
    /// Runs of the job with this id, or of all tasks or components of the job with this id.
    Job(u32),
    /// Runs of this user's jobs.
    User(u32),
    /// Runs of jobs with this account.
    Account(&'a str),
}

/// A range of keys in one table.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct KeyRange {
    /// `History`, or `HistoryIndex`, whose keys contain keys of the history ([`history_key`]).
    pub table: Table,
    /// Included.
    pub from: Vec<u8>,
    /// Excluded.
    pub to: Vec<u8>,
}

impl HistoryFilter<'_> {
    /// The ranges that contain all runs which ended at `start_ms` or later and were submitted at `end_ms` (0: now) or
    /// before. They also contain other runs.
    pub fn ranges(self, start_ms: u64, end_ms: u64) -> Vec<KeyRange> {
        if let Self::Job(_) = self {
            // A job has few runs, so reading all of them is cheaper than a range for each class.
            return vec![self.range(&[], &[LAST_CLASS + 1])];
        }
        self.ranges_by_class(start_ms, end_ms)
    }

    /// The same with a range for each class, also for a job.
    pub fn ranges_by_class(self, start_ms: u64, end_ms: u64) -> Vec<KeyRange> {
        let end_ms = if end_ms == 0 { u64::MAX } else { end_ms };
        let in_class = |class: u8, end_ms: u64| [&[class][..], &end_ms.to_be_bytes()].concat();
        let of_class = |class: u8| {
            let ended_before_ms = end_ms.saturating_add(longest_life_ms(class));
            self.range(&in_class(class, start_ms), &in_class(class, ended_before_ms))
        };
        (0..=LAST_CLASS).map(of_class).collect()
    }

    /// The ranges with exactly the runs that ended before `end_ms`.
    pub fn ended_before(self, end_ms: u64) -> Vec<KeyRange> {
        (0..=LAST_CLASS).map(|class| self.range(&[class], &[&[class][..], &end_ms.to_be_bytes()].concat())).collect()
    }

    fn range(self, from: &[u8], to: &[u8]) -> KeyRange {
        let table = if self == Self::All { Table::History } else { Table::HistoryIndex };
        let prefix = self.prefix();
        KeyRange { table, from: [&prefix, from].concat(), to: [&prefix, to].concat() }
    }

    fn prefix(self) -> Vec<u8> {
        match self {
            Self::All => Vec::new(),
            Self::Job(job_id) => [&[1][..], &job_id.to_be_bytes()].concat(),
            Self::User(uid) => [&[2][..], &uid.to_be_bytes()].concat(),
            // The length keeps "physics" out of the range of "phys".
            Self::Account(name) => [&[3][..], &(name.len() as u32).to_be_bytes(), name.as_bytes()].concat(),
        }
    }
}

/// The key of the history in a key of its index.
pub fn history_key(key: &[u8]) -> &[u8] {
    &key[key.len().saturating_sub(KEY_BYTES)..]
}

/// The sluid of all imported runs with this job id. A cluster never assigns one so high.
pub fn imported_sluid(job_id: u32) -> u64 {
    1 << 63 | u64::from(job_id)
}

/// Whether a key of the history, or of its index, is that of a run of this job.
pub fn is_key_of(key: &[u8], sluid: u64) -> bool {
    history_key(key).get(9..17) == Some(&sluid.to_be_bytes())
}

/// The sluid and the attempt in a key of the history, or of its index.
pub fn run_of_key(key: &[u8]) -> Option<(u64, u32)> {
    let (sluid, attempt) = history_key(key).get(9..)?.split_first_chunk::<8>()?;
    Some((u64::from_be_bytes(*sluid), u32::from_be_bytes(attempt.try_into().ok()?)))
}

/// The keys of the index that lead to the run with this key.
pub fn index_keys(job: &JobRow, key: &[u8]) -> Vec<Vec<u8>> {
    index_filters(job).map(|filter| [&filter.prefix(), key].concat()).collect()
}

/// Longest comment in the history, bytes.
pub(crate) const NOTE_BYTES_MAX: usize = 1_024;

/// The arguments and node lists of a batch job in the history, together. They let its user submit it again.
const LISTS_BYTES_MAX: usize = 1_024;

/// The parts of a request that `sacct` shows. Arguments, node lists and similar fields could fill the controllers'
/// disks, as a user may submit and cancel thousands of jobs an hour.
pub(super) fn remembered(mut spec: JobSpec) -> JobSpec {
    for note in [&mut spec.comment, &mut spec.admin_comment, &mut spec.extra] {
        note.truncate(note.floor_char_boundary(NOTE_BYTES_MAX));
    }
    let request = Request { required_nodes: String::new(), excluded_nodes: String::new(), ..spec.request };
    let array = spec.array.map(|array| ArraySpec { ranges: Vec::new(), ..array });
    JobSpec {
        request,
        array,
        dependency: None,
        dependency_text: String::new(),
        exec: Exec { args: Vec::new(), rlimits: Vec::new(), ..spec.exec },
        identity: Identity { groups: Vec::new(), group_names: Vec::new(), ..spec.identity },
        ..spec
    }
}

/// Like [`remembered`], but a batch job keeps its arguments and node lists if they are short.
fn remembered_with_lists(mut spec: JobSpec) -> JobSpec {
    let args = std::mem::take(&mut spec.exec.args);
    let required = std::mem::take(&mut spec.request.required_nodes);
    let excluded = std::mem::take(&mut spec.request.excluded_nodes);
    let bytes: usize = args.iter().chain([&required, &excluded]).map(|text| text.len() + 1).sum();
    let mut spec = remembered(spec);
    if spec.kind() == JobKind::Batch && bytes <= LISTS_BYTES_MAX {
        spec.exec.args = args;
        spec.request.required_nodes = required;
        spec.request.excluded_nodes = excluded;
    }
    spec
}

/// The rows for a run that is over, without its lists, script and environment. `attempt` distinguishes the runs of a job.
pub fn history_rows(mut job: JobRow, attempt: u32) -> Vec<Row> {
    job.spec = job.spec.map(|spec| with_blobs(remembered(*spec), [None, None]));
    indexed_rows(&job, attempt)
}

/// Like [`history_rows`], but the run keeps its short lists, and the script and the environment in `kept`.
pub(crate) fn history_rows_with_lists(mut job: JobRow, attempt: u32, kept: [Option<BlobRef>; 2]) -> Vec<Row> {
    job.spec = job.spec.map(|spec| with_blobs(remembered_with_lists(*spec), kept));
    indexed_rows(&job, attempt)
}

fn with_blobs(mut spec: JobSpec, [script, environment]: [Option<BlobRef>; 2]) -> Box<JobSpec> {
    spec.script = script;
    spec.exec.environment = environment;
    Box::new(spec)
}

fn indexed_rows(job: &JobRow, attempt: u32) -> Vec<Row> {
    let key = [&history_key_prefix(job)[..], &attempt.to_be_bytes()].concat();
    let entry = |key| Row { table: Table::HistoryIndex, key, value: Some(Vec::new()) };
    let mut rows: Vec<Row> = index_keys(job, &key).into_iter().map(entry).collect();
    rows.push(Row { table: Table::History, key, value: Some(job.encode_to_vec()) });
    rows
}

/// The key of this run in the history, without the number of its attempt.
pub fn history_key_prefix(job: &JobRow) -> Vec<u8> {
    let class = lifetime_class(job.end_ms.saturating_sub(job.submit_ms));
    [&[class][..], &job.end_ms.to_be_bytes(), &job.sluid.to_be_bytes()].concat()
}

fn lifetime_class(life_ms: u64) -> u8 {
    (0..LAST_CLASS).find(|class| life_ms < longest_life_ms(*class)).unwrap_or(LAST_CLASS)
}

/// All runs of the class lived for less than this.
fn longest_life_ms(class: u8) -> u64 {
    if class == LAST_CLASS { u64::MAX } else { 1_000 << (2 * class) }
}

/// The filters whose index leads to this run.
pub fn index_filters(job: &JobRow) -> impl Iterator<Item = HistoryFilter<'_>> {
    let array = Some(job.array_job_id.max(job.het_job_id)).filter(|id| *id != 0 && *id != job.job_id);
    let of_spec = job
        .spec
        .iter()
        .flat_map(|spec| [HistoryFilter::User(spec.identity.uid), HistoryFilter::Account(&spec.policy.account)]);
    [job.job_id].into_iter().chain(array).map(HistoryFilter::Job).chain(of_spec)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_history_of_a_job_is_small_whatever_its_user_wrote() {
        let spec = JobSpec {
            name: "big".to_owned(),
            kind: JobKind::Batch.into(),
            comment: "c".repeat(30_000),
            dependency_text: "afterok:1:".repeat(10_000),
            request: Request { excluded_nodes: "n1,".repeat(20_000), ..Request::default() },
            exec: Exec { args: vec!["x".repeat(100_000)], ..Exec::default() },
            ..JobSpec::default()
        };
        let job = JobRow { job_id: 1, spec: Some(Box::new(spec)), ..JobRow::default() };
        let rows = history_rows_with_lists(job, 1, [None, None]);
        let bytes: usize = rows.iter().map(|row| row.key.len() + row.value.as_ref().map_or(0, Vec::len)).sum();
        assert!(bytes < 2_000, "{bytes} bytes");
    }
}
