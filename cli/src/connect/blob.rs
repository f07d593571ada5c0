//! Bytes that are too large for one message go ahead of it, in parts.

use muster_channel::CallError;
use muster_proto::blob::{self, PART_BYTES_MAX};
use muster_proto::durable::BlobRef;
use muster_proto::wire::request;

use super::Client;

/// Whether these are sent ahead.
pub(crate) fn is_large(bytes: &[u8]) -> bool {
    bytes.len() > PART_BYTES_MAX
}

/// Sends `bytes` ahead if they are large, empties them and gives their reference; small ones are left alone. `uid` is
/// the user for whom the job runs; 0: this one.
pub(crate) async fn send_ahead(client: &Client, uid: u32, bytes: &mut Vec<u8>) -> Result<Option<BlobRef>, CallError> {
    if !is_large(bytes) {
        return Ok(None);
    }
    let (reference, parts) = blob::parts(std::mem::take(bytes).into(), uid);
    for put in parts {
        client.call(request::Body::PutBlob(put)).await?;
    }
    Ok(Some(reference))
}
