//! Scripts, environments and arguments (blobs). Small ones are part of their job's command. Larger ones are stored before it, in
//! chunks. A blob belongs to the user of the job, also if an administrator submits it.

use bytes::Bytes;
use muster_dialect::errno;
use muster_proto::blob::{self, NAME_BYTES, PART_BYTES_MAX};
use muster_proto::durable::{BlobRef, PutBlobChunk, command};
use muster_proto::wire::PutBlob;

use super::call::{ApiResult, Call, done};
use super::disk_space::Purpose;
use crate::request::Refusal;

/// Blobs up to this size are part of the job's command, bytes.
const INLINE_BYTES_MAX: usize = 128 * 1024;

impl Call<'_> {
    /// A chunk that a client stores before it submits the job.
    pub(super) async fn put_blob(&self, request: PutBlob) -> ApiResult {
        self.require_current_leader().await?;
        let end = request.offset.saturating_add(request.data.len() as u64);
        let limit = self.script_bytes_max();
        if request.hash.len() != NAME_BYTES
            || request.data.len() > PART_BYTES_MAX
            || end > request.size
            || request.size > limit
        {
            return Err(Refusal::slurm(errno::SLURM_PROTOCOL_INSANE_MSG_LENGTH));
        }
        let owner = if request.uid == 0 { self.caller.uid } else { request.uid };
        if !self.caller.may_act_for(owner) {
            return Err(Refusal::slurm(errno::ESLURM_USER_ID_MISSING));
        }
        let PutBlob { hash, size, offset, data, .. } = request;
        let purpose = self.purpose_of_blob(owner, size);
        self.check_quota(owner, &BlobRef { hash: hash.clone(), size }, purpose)?;
        let chunk = PutBlobChunk { hash, size, offset, data, owner };
        let answer = self.propose_preparing(command::Body::PutBlobChunk(chunk), purpose).await?;
        Ok(done(answer.message, answer.count, answer.version))
    }

    /// Makes `bytes` a blob of `owner`. Returns its reference, and the bytes if they must be sent with the job's command.
    pub(super) async fn store_blob(
        &self,
        owner: u32,
        bytes: Bytes,
        purpose: Purpose,
    ) -> Result<(Bytes, Option<BlobRef>), Refusal> {
        if bytes.is_empty() {
            return Ok((bytes, None));
        }
        let reference = BlobRef { hash: blob::name(&bytes).to_vec().into(), size: bytes.len() as u64 };
        self.check_quota(owner, &reference, purpose)?;
        if bytes.len() <= INLINE_BYTES_MAX {
            return Ok((bytes, Some(reference)));
        }
        for offset in (0..bytes.len()).step_by(PART_BYTES_MAX) {
            let chunk = PutBlobChunk {
                hash: reference.hash.clone(),
                size: reference.size,
                offset: offset as u64,
                data: bytes.slice(offset..bytes.len().min(offset + PART_BYTES_MAX)),
                owner,
            };
            self.propose_preparing(command::Body::PutBlobChunk(chunk), purpose).await?;
        }
        Ok((Bytes::new(), Some(reference)))
    }

    /// Apply checks this too, but only after the bytes have been written to every controller's log.
    fn check_quota(&self, owner: u32, reference: &BlobRef, purpose: Purpose) -> Result<(), Refusal> {
        if purpose == Purpose::NewWork {
            self.check_share_of_disk(owner, reference)?;
        }
        let refused = self.member.local.read(|cluster| cluster.refuses_blob(owner, reference));
        refused.map_or(Ok(()), |answer| Err(Refusal::rejected(answer)))
    }

    /// `max_script_size`.
    pub(super) fn script_bytes_max(&self) -> u64 {
        self.member.local.read(|cluster| cluster.config().map_or(0, |config| config.settings.max_script_size))
    }
}
