//! Writes rows to an archive file before they are purged.

use std::fs::{File, OpenOptions};
use std::io::{self, Write};
use std::os::unix::fs::OpenOptionsExt;
use std::path::Path;
use std::time::Duration;

use muster_channel::outside::Lane;
use muster_dialect::errno;
use muster_proto::archive::{HEADER, encode};
use muster_proto::durable::{ArchivePart, StoredRow};
use rustix::fs::OFlags;

use crate::context::{ControllerContext, ReplicaContext};
use crate::request::Refusal;
use crate::services::health::Witness;

const KEY: &str = "ArchiveDir";
static ARCHIVES: Lane = Lane::new(KEY, 8).hangs_after(Duration::from_secs(10));
/// A part has a few megabytes at most, so a directory that takes longer hangs.
const WRITE_MAX: Duration = Duration::from_secs(60);

/// Returns `HOST:PATH` when the rows are on the disk. Nothing is written or returned if there are none.
pub(super) async fn append(
    controller: &ControllerContext,
    member: &ReplicaContext,
    directory: &str,
    rows: Vec<StoredRow>,
) -> Result<String, Refusal> {
    if rows.is_empty() {
        return Ok(String::new());
    }
    let meta = member.local.read(|cluster| cluster.meta().clone());
    let hour =
        jiff::Timestamp::from_millisecond(meta.cluster_ms.cast_signed()).unwrap_or_default().strftime("%Y-%m-%dT%HZ");
    // A file has one leadership. So no part follows one that a crash has cut, also in a shared directory.
    // A new cluster of the same name counts its generations and terms from 1 again.
    let tag = meta.cluster_id.last_chunk().copied().map_or(0, u64::from_be_bytes);
    let leadership = format!("{}.{}.{}.{tag:016x}", controller.name(), meta.generation, member.local.leadership().term);
    let path = Path::new(directory).join(format!("{}_archive_{hour}_{leadership}", meta.cluster_name));
    let shown = format!("{}:{}", controller.name(), path.display());
    let part = encode(&ArchivePart { cluster_id: meta.cluster_id, rows });
    let written = ARCHIVES.io(directory, WRITE_MAX, move || write(&path, &part)).await;
    // A command may name another directory, whose failure its caller sees.
    if controller.with_config(|config| config.retention.directory == directory) {
        let result =
            written.as_ref().copied().map_err(|why| format!("no archive can be written in {directory}: {why}"));
        controller.health.troubles.record(Witness::Leader, KEY, result);
    }
    written.map_err(|why| {
        Refusal::with(errno::ESLURM_WRITING_TO_FILE, format!("{shown}: {why}. The purge has stopped"))
    })?;
    Ok(shown)
}

/// Blocks: it writes the file.
fn write(path: &Path, part: &[u8]) -> io::Result<()> {
    let no_link = OFlags::NOFOLLOW.bits().cast_signed();
    let mut file = OpenOptions::new().append(true).create(true).mode(0o600).custom_flags(no_link).open(path)?;
    // A command and the leader's own purge may write at the same time.
    file.lock()?;
    let before = file.metadata()?.len();
    let header = if before == 0 { HEADER } else { &[] };
    if let Err(why) = file.write_all(&[header, part].concat()).and_then(|()| file.sync_all()) {
        file.set_len(before)?;
        return Err(why);
    }
    path.parent().map_or(Ok(()), |directory| File::open(directory)?.sync_all())
}
