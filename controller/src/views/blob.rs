//! The stored script or environment of a job, for the site's scripts.

use bytes::Bytes;
use muster_model::cluster::BlobKey;
use muster_proto::durable::BlobRef;

use crate::context::ReplicaContext;

/// Empty without a reference.
pub(crate) fn stored(member: &ReplicaContext, uid: u32, reference: Option<&BlobRef>) -> Result<Bytes, String> {
    let Some(key) = reference.and_then(|it| BlobKey::new(uid, &it.hash)) else { return Ok(Bytes::new()) };
    let found = member.local.replica.blob(&key).map_err(|why| why.to_string())?;
    found.ok_or_else(|| "the job's script or environment is not stored".to_owned())
}

/// The script of a job in the queue, which its listed row does not name. Empty if the job or its script is gone.
pub(crate) fn queued_script(member: &ReplicaContext, sluid: u64) -> Bytes {
    let Some(job) = member.local.read(|cluster| cluster.jobs.get(sluid).cloned()) else { return Bytes::new() };
    stored(member, job.spec().identity.uid, job.spec().script.as_ref()).unwrap_or_default()
}
