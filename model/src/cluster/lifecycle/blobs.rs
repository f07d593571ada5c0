//! Scripts and environments. Each is stored once for each user, with a reference count.
//!
//! A job refers to blobs by name, which is looked up among the blobs of the job's user. So users cannot
//! read the blobs of others, even if they know the hash. The bytes are only on disk, and are verified
//! against the name ([`muster_proto::blob`]). A blob is deleted with its last reference or, if it never had
//! one, after [`UNREFERENCED_MS`]. One that the history names stays while there is room.

use bytes::Bytes;
use muster_dialect::errno;
use muster_proto::blob::{PART_BYTES_MAX, link};
use muster_proto::durable::{
    Answer, BlobRef, BlobRow, CreateStep, JobKind, JobSpec, Origin, PutBlobChunk, StepSpec, SubmitJob,
};

use crate::cluster::command_result::{CommandResult, Refusal, done, is_admin};
use crate::cluster::tables::blobs::BlobKey;
use crate::cluster::tables::cluster::Cluster;
use crate::cluster::tables::job::Job;
use crate::cluster::tables::step_edit;
use crate::config::SCRIPT_BYTES_MAX;

/// Size of one blob.
pub const BLOB_BYTES_MAX: u64 = SCRIPT_BYTES_MAX;
/// Blobs of one user without a job. A submit can send two before its job.
pub(crate) const UNREFERENCED_BLOBS_OF_USER_MAX: usize = 64;
/// How long a blob without a job is kept, ms of cluster time.
pub(crate) const UNREFERENCED_MS: u64 = 10 * 60 * 1_000;
/// Old blobs that one command deletes. Each has up to 128 parts on disk.
const DROPPED_AT_ONCE_MAX: usize = 16;
/// Average size of a job's own script and environment. Multiplied by `MaxJobCount`, it limits what one user may store.
const MEAN_BYTES: u64 = 16 * 1024;
/// Bytes that one user may store, for any `MaxJobCount`: controllers have some tens of GB of disk for all users.
const STORED_BYTES_MAX: u64 = 1 << 30;
/// Every user may store this many scripts of the largest size, even if `MaxJobCount` is small.
const LARGEST_SCRIPTS_MIN: u64 = 16;
/// Cancelled jobs keep at most one of so many parts of a user's room. Cancelling frees the others at once.
const ROOM_PARTS: u64 = 16;

impl Cluster {
    /// Parts arrive in order. A part that is already stored is ignored.
    pub(crate) fn put_blob_chunk(&mut self, origin: &Origin, chunk: &PutBlobChunk) -> CommandResult {
        if chunk.owner != origin.uid && !is_admin(origin) {
            return Err(errno::ESLURM_USER_ID_MISSING.into());
        }
        let key = BlobKey::new(chunk.owner, &chunk.hash).ok_or_else(|| bad("a hash has 32 bytes"))?;
        let end = checked_end(chunk)?;
        self.drop_old_blobs();
        let row = match self.blobs.get(&key).cloned() {
            Some(row) if row.size != chunk.size => return Err(bad("another size than before")),
            Some(row) if row.received == row.size => {
                self.touch_blob(key, row);
                return Ok(done());
            }
            Some(row) => row,
            None => self.begin_blob(chunk)?,
        };
        if end <= row.received {
            return Ok(done());
        }
        if chunk.offset != row.received {
            return Err(bad("a chunk before this one is missing"));
        }
        let chain = link(&row.chain, &chunk.data);
        if end == chunk.size && chain != key.name() {
            // If the client repeats the blob, it starts from the beginning.
            self.blobs.remove(&key, &mut self.changed);
            return Err(bad(NOT_THOSE));
        }
        self.blobs.append(key, row, (&chunk.data, chain), self.now_ms(), &mut self.changed);
        Ok(done())
    }

    fn begin_blob(&self, chunk: &PutBlobChunk) -> Result<BlobRow, Refusal> {
        self.check_stored_bytes(chunk.owner, chunk.size)?;
        if self.blobs.stored_by(chunk.owner).unreferenced >= UNREFERENCED_BLOBS_OF_USER_MAX {
            return Err(Refusal::new(errno::ESLURM_MAX_JOB_COUNT, "too many scripts wait for their jobs"));
        }
        Ok(BlobRow { size: chunk.size, ..BlobRow::default() })
    }

    /// The blob is needed again: extends the time for which it is kept without a job.
    fn touch_blob(&mut self, key: BlobKey, mut row: BlobRow) {
        if row.references == 0 {
            row.touched_ms = self.now_ms();
            row.kept_ms = if row.kept_ms == 0 { 0 } else { self.now_ms() };
            self.blobs.put(key, row, &mut self.changed);
        }
    }

    /// Whether `owner` may store `more` bytes.
    fn check_stored_bytes(&self, owner: u32, more: u64) -> Result<(), Refusal> {
        let (stored, max) = (self.blobs.stored_by(owner).bytes, self.stored_bytes_max());
        if more == 0 || stored.saturating_add(more) <= max {
            return Ok(());
        }
        let mib = |bytes: u64| bytes.div_ceil(1 << 20);
        let why = format!(
            "the scripts and environments of this user's jobs take {} MiB of the {} MiB that one user may store: cancel pending \
             jobs, or submit again when some jobs have ended",
            mib(stored),
            mib(max)
        );
        Err(Refusal::new(errno::ESLURM_ACCOUNTING_POLICY, why))
    }

    /// Why `owner` may not store this blob. The leader checks it before it writes the bytes into the log.
    pub fn refuses_blob(&self, owner: u32, reference: &BlobRef) -> Option<Answer> {
        self.stored_bytes_with(owner, reference)?;
        let refusal = self.check_stored_bytes(owner, reference.size).err()?;
        Some(refusal.into())
    }

    /// The bytes that `owner` would store with this blob. `None`: it is stored or begun already.
    pub fn stored_bytes_with(&self, owner: u32, reference: &BlobRef) -> Option<u64> {
        let is_begun = BlobKey::new(owner, &reference.hash).is_some_and(|key| self.blobs.get(&key).is_some());
        (!is_begun).then(|| self.blobs.stored_by(owner).bytes.saturating_add(reference.size))
    }

    /// Bytes that one user may store.
    pub(crate) fn stored_bytes_max(&self) -> u64 {
        let (jobs, script) =
            self.settings().map_or((10_000, 4 << 20), |settings| (settings.max_job_count, settings.max_script_size));
        (u64::from(jobs) * MEAN_BYTES).min(STORED_BYTES_MAX).max(script.saturating_mul(LARGEST_SCRIPTS_MIN))
    }

    /// Deletes blobs whose job never came.
    fn drop_old_blobs(&mut self) {
        let now = self.now_ms();
        let is_old = |(touched_ms, _): &(u64, BlobKey)| touched_ms.saturating_add(UNREFERENCED_MS) < now;
        let old: Vec<_> = self.blobs.unreferenced().take_while(is_old).take(DROPPED_AT_ONCE_MAX).collect();
        old.iter().for_each(|(_, key)| self.blobs.remove(key, &mut self.changed));
    }

    /// Checks that script and environment are in the command or already stored, and that the user may store them.
    pub(crate) fn check_blobs(&self, command: &SubmitJob, spec: &JobSpec) -> Result<(), Refusal> {
        let max = self.settings().map_or(4 << 20, |settings| settings.max_script_size);
        if spec.script.as_ref().is_some_and(|script| script.size > max) {
            return Err(errno::ESLURM_PATHNAME_TOO_LONG.into());
        }
        if spec.kind() == JobKind::Batch && spec.script.as_ref().is_none_or(|script| script.hash.is_empty()) {
            return Err(errno::ESLURM_JOB_SCRIPT_MISSING.into());
        }
        let script = self.bytes_to_store(spec.identity.uid, spec.script.as_ref(), &command.script);
        let environment = self.bytes_to_store(spec.identity.uid, spec.exec.environment.as_ref(), &command.environment);
        let script = script.ok_or(errno::ESLURM_JOB_SCRIPT_MISSING)?;
        self.check_stored_bytes(spec.identity.uid, script + environment.ok_or(errno::ESLURM_ENVIRONMENT_MISSING)?)
    }

    /// 0: already stored; `None`: missing.
    fn bytes_to_store(&self, owner: u32, reference: Option<&BlobRef>, inline: &[u8]) -> Option<u64> {
        let Some(reference) = reference.filter(|reference| !reference.hash.is_empty()) else { return Some(0) };
        match self.blobs.has(owner, reference) {
            true => Some(0),
            false => Some(inline.len() as u64).filter(|bytes| *bytes != 0),
        }
    }

    /// Stores the script and environment in the command, and counts the references. Call
    /// [`Cluster::check_blobs`] first.
    pub(crate) fn keep_blobs(&mut self, command: &SubmitJob, spec: &JobSpec) -> Result<(), Refusal> {
        self.take_inline_blob(spec.identity.uid, spec.script.as_ref(), &command.script)?;
        self.take_inline_blob(spec.identity.uid, spec.exec.environment.as_ref(), &command.environment)?;
        self.add_references(spec);
        Ok(())
    }

    /// Stores the environment and program of a new step of `owner`, and counts the references.
    pub(crate) fn keep_step_blobs(&mut self, owner: u32, command: &CreateStep, spec: &StepSpec) -> Result<(), Refusal> {
        let environment = self.bytes_to_store(owner, spec.exec.environment.as_ref(), &command.environment);
        let program = self.bytes_to_store(owner, spec.program.as_ref(), &command.program);
        let (environment, program) = environment.zip(program).ok_or(errno::ESLURM_ENVIRONMENT_MISSING)?;
        self.check_stored_bytes(owner, environment + program)?;
        self.take_inline_blob(owner, spec.exec.environment.as_ref(), &command.environment)?;
        self.take_inline_blob(owner, spec.program.as_ref(), &command.program)?;
        let references = step_edit::references(spec);
        references.for_each(|reference| self.blobs.add_reference(owner, reference, &mut self.changed));
        Ok(())
    }

    /// Stores bytes from a command, under the name in `reference`.
    fn take_inline_blob(&mut self, owner: u32, reference: Option<&BlobRef>, data: &Bytes) -> Result<(), Refusal> {
        let Some(reference) = reference.filter(|_| !data.is_empty()) else { return Ok(()) };
        let key = BlobKey::new(owner, &reference.hash).ok_or_else(|| bad("a hash has 32 bytes"))?;
        let chain = link(&[], data);
        if data.len() > PART_BYTES_MAX || reference.size != data.len() as u64 || chain != key.name() {
            return Err(bad(NOT_THOSE));
        }
        if !self.blobs.has(owner, reference) {
            self.blobs.remove(&key, &mut self.changed);
            let row = BlobRow { size: reference.size, ..BlobRow::default() };
            self.blobs.append(key, row, (data, chain), self.now_ms(), &mut self.changed);
        }
        Ok(())
    }

    /// The script and the environment of a job, as far as `AccountingStoreFlags` keeps them.
    pub fn kept_blobs(&self, spec: &JobSpec) -> [Option<BlobRef>; 2] {
        let config = self.config().filter(|_| spec.kind() == JobKind::Batch);
        let flags = config.and_then(|config| config.conf.setting("AccountingStoreFlags")).map(ToString::to_string);
        let kept = |(flag, reference): (&str, &Option<BlobRef>)| {
            reference.as_ref().filter(|_| flags.as_ref().is_some_and(|flags| flags.contains(flag))).cloned()
        };
        [("job_script", &spec.script), ("job_env", &spec.exec.environment)].map(kept)
    }

    pub(crate) fn add_references(&mut self, spec: &JobSpec) {
        references(spec)
            .for_each(|reference| self.blobs.add_reference(spec.identity.uid, reference, &mut self.changed));
    }

    pub(crate) fn drop_references(&mut self, spec: &JobSpec) {
        references(spec)
            .for_each(|reference| self.blobs.drop_reference(spec.identity.uid, reference, &mut self.changed));
    }

    /// Whether a job that has ended while it waited keeps its script and environment for `scontrol requeue`.
    pub(crate) fn keeps_blobs_for_requeue(&self, job: &Job) -> bool {
        // An array has only one record whose tasks wait, and a crontab submits its own jobs.
        let is_own_record = job.row.array_sluid == job.sluid();
        let can_come_back = (!job.is_array() || is_own_record) && !job.spec().cron;
        let stored = self.blobs.stored_by(job.spec().identity.uid).bytes;
        can_come_back && stored <= self.stored_bytes_max() / ROOM_PARTS
    }

    /// Drops the script and environment of a job that was cancelled while it waited, so that a user who has
    /// stored too much can make room.
    pub(crate) fn release_blobs(&mut self, sluid: u64) {
        let Some(job) = self.jobs.get(sluid).cloned().filter(|job| references(job.spec()).next().is_some()) else {
            return;
        };
        self.drop_references(job.spec());
        self.edit_job_and_spec(sluid, |_, spec| (spec.script, spec.exec.environment) = (None, None));
    }
}

/// The end of a part. All parts except the last have the same size, so that the same bytes always get the same name.
fn checked_end(chunk: &PutBlobChunk) -> Result<u64, Refusal> {
    let end = chunk.offset.saturating_add(chunk.data.len() as u64);
    let whole = chunk.data.len() == PART_BYTES_MAX || end == chunk.size;
    let sound = !chunk.data.is_empty() && chunk.data.len() <= PART_BYTES_MAX && end <= chunk.size && whole;
    if sound && chunk.offset.is_multiple_of(PART_BYTES_MAX as u64) && chunk.size <= BLOB_BYTES_MAX {
        return Ok(end);
    }
    Err(bad("size or offset of a chunk"))
}

/// The script and the environment, if there are any.
pub(crate) fn references(spec: &JobSpec) -> impl Iterator<Item = &BlobRef> {
    [&spec.script, &spec.exec.environment].into_iter().flatten().filter(|reference| !reference.hash.is_empty())
}

const NOT_THOSE: &str = "bytes that are not those named";

fn bad(why: &str) -> Refusal {
    Refusal::new(errno::ESLURM_WRITING_TO_FILE, why)
}
