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
