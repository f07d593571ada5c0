//! The batch script or the environment of a job, for its owner and for administrators.

use bytes::Bytes;
use muster_dialect::errno;
use muster_model::cluster::{BlobKey, HistoryFilter, Table, history_key, is_key_of};
use muster_proto::durable::{JobKind, JobRow, JobSpec, JobTarget};
use muster_proto::wire::read_script::Stored;
use muster_proto::wire::{ReadScript, Script};

use crate::context::{ControllerContext, ReplicaContext};
use crate::purge::Disk;
use crate::request::{Caller, Refusal, decode_row};

/// Runs with one job id among which a stored script is looked for. All tasks of an array have the id of one of them.
const RUNS_MAX: usize = 100_000;

pub(crate) fn script(
    controller: &ControllerContext,
    member: &ReplicaContext,
    caller: &Caller,
    request: ReadScript,
) -> Result<Script, Refusal> {
    let (stored, target) = (request.stored(), request.target.unwrap_or_default());
    let job = member.local.read(|cluster| cluster.jobs.find(target.sluid, target.job_id, target.array_task).cloned());
    let past = || if stored == Stored::None { Ok(None) } else { past_spec(member, &target) };
    let spec = match job.as_ref().filter(|job| stored == Stored::None || !job.is_over()) {
        Some(job) => job.spec().clone(),
        None => past()?
            .or(job.as_ref().map(|job| job.spec().clone()))
            .ok_or(Refusal::slurm(errno::ESLURM_INVALID_JOB_ID))?,
    };
    if !caller.may_act_for(spec.identity.uid) {
        return Err(Refusal::slurm(errno::ESLURM_USER_ID_MISSING));
    }
    if spec.identity.uid != caller.uid {
        caller.require_private(controller.name())?;
    }
    let [script, environment] = member.local.read(|cluster| cluster.kept_blobs(&spec));
    let reference = match stored {
        Stored::None => spec.script.clone().filter(|_| spec.kind() == JobKind::Batch),
        Stored::Script => script,
        Stored::Environment => environment,
    };
    let key = reference.and_then(|reference| BlobKey::new(spec.identity.uid, &reference.hash));
    let text = key.map_or(Ok(None), |key| member.local.replica.blob(&key));
    let text = text.map_err(|why| Refusal::with(errno::ESLURM_INTERNAL, why.to_string()))?;
    let is_stored = stored != Stored::None;
    let text = text.or(is_stored.then(Default::default)).ok_or(Refusal::slurm(errno::ESLURM_JOB_SCRIPT_MISSING))?;
    Ok(Script { text, job_id: job.map_or(target.job_id, |job| job.row.job_id), is_stored })
}

/// The environment of a job of the user `uid`, if the queue or the history still has it.
pub(crate) fn own_environment(member: &ReplicaContext, uid: u32, target: &JobTarget) -> Result<Option<Bytes>, Refusal> {
    let spec = match member.local.read(|cluster| cluster.jobs.get(target.sluid).cloned()) {
        Some(job) => Some(job.spec().clone()),
        None => past_spec(member, target)?,
    };
    let Some(key) = spec.and_then(|spec| BlobKey::new(uid, &spec.exec.environment?.hash)) else { return Ok(None) };
    member.local.replica.blob(&key).map_err(|why| Refusal::with(errno::ESLURM_INTERNAL, why.to_string()))
}

/// Of a run of the job in the history.
fn past_spec(member: &ReplicaContext, target: &JobTarget) -> Result<Option<JobSpec>, Refusal> {
    let disk = Disk(member);
    for range in HistoryFilter::Job(target.job_id).ranges(0, 0) {
        let keys = disk.rows(range.table, &range.from, &range.to, RUNS_MAX)?;
        if let Some((key, _)) = keys.iter().find(|(key, _)| is_key_of(key, target.sluid)) {
            let key = history_key(key);
            let Some(value) = disk.row(Table::History, key)? else { return Ok(None) };
            return Ok(decode_row::<JobRow>(Table::History, key, &value)?.spec.map(|spec| *spec));
        }
    }
    Ok(None)
}
