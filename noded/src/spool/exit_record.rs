//! The exit record of a step, as a file. The supervisor writes it before it reports the exit, and
//! always replaces the whole file.
//!
//! It is not synced. It survives the death of every process, and after the death of the kernel no step of that boot counts. The
//! node daemon syncs the exit with its journal before it reports to the leader.

use std::fs;
use std::io;
use std::path::Path;

use prost::Message;
use tokio::time::{Duration, Instant, sleep};
use tracing::error;

use super::{in_place, paths};
use crate::host::reading::unless_gone;
use muster_proto::durable::StepExit;

/// How long a supervisor retries on a full disk: an administrator has to notice and make room.
pub(crate) const RETRY_MAX: Duration = Duration::from_hours(24);
/// The same where the node daemon learns the exit from the supervisor itself, and the file is only a second copy.
pub(crate) const COPY_RETRY_MAX: Duration = Duration::from_secs(5);
/// Between two tries.
pub(crate) const RETRY_AFTER: Duration = Duration::from_secs(1);

/// Most records have fewer bytes. The text of an error may be longer.
const BYTES_USUAL: usize = 4096;

/// Reserves room for the record of a step that is being started: the disk may be full when the step ends.
pub(super) fn reserve(dir: &Path) -> io::Result<()> {
    in_place::write(&dir.join(paths::EXIT_NEXT), &[0; BYTES_USUAL])
}

/// Writes the record once.
pub(crate) fn write(dir: &Path, record: &StepExit) -> io::Result<()> {
    let next = dir.join(paths::EXIT_NEXT);
    in_place::write(&next, &record.encode_to_vec())?;
    fs::rename(&next, dir.join(paths::EXIT))
}

/// Writes the record, and retries after each `pause` for up to `limit` while the disk refuses it: there is no other copy.
pub(crate) async fn write_with_retries(
    dir: &Path,
    record: &StepExit,
    limit: Duration,
    pause: Duration,
) -> io::Result<()> {
    let until = Instant::now() + limit;
    let mut is_logged = false;
    loop {
        match write(dir, record) {
            // The directory was removed, so the record is not needed.
            Err(why) if why.kind() == io::ErrorKind::NotFound => return Err(why),
            Err(why) if Instant::now() < until => {
                if !std::mem::replace(&mut is_logged, true) {
                    error!("cannot write the exit record of this step, retrying: {why}");
                }
                sleep(pause).await;
            }
            written => return written,
        }
    }
}

/// The record, if the step has ended and it can be read.
pub(crate) fn read(dir: &Path) -> Option<StepExit> {
    try_read(dir).ok()?
}

/// `None` if the supervisor has written no record.
pub(crate) fn try_read(dir: &Path) -> io::Result<Option<StepExit>> {
    Ok(unless_gone(fs::read(dir.join(paths::EXIT)))?.and_then(|bytes| StepExit::decode(&bytes[..]).ok()))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn a_record_is_written_once_the_disk_has_room() {
        let dir = tempfile::tempdir().unwrap();
        let in_the_way = dir.path().join(paths::EXIT_NEXT);
        fs::create_dir(&in_the_way).unwrap();
        let record = StepExit { wait_status: 0x0700, ..StepExit::default() };
        // Polled after the first try.
        let room = async { fs::remove_dir(&in_the_way).unwrap() };
        let pause = Duration::from_millis(1);
        let (written, ()) = tokio::join!(write_with_retries(dir.path(), &record, RETRY_MAX, pause), room);
        written.unwrap();
        assert_eq!(read(dir.path()).unwrap().wait_status, 0x0700);
    }

    #[test]
    fn the_record_takes_the_room_that_was_reserved_for_it() {
        use std::os::unix::fs::MetadataExt;
        let dir = tempfile::tempdir().unwrap();
        reserve(dir.path()).unwrap();
        let reserved = fs::metadata(dir.path().join(paths::EXIT_NEXT)).unwrap();
        let record = StepExit { wait_status: 0x0700, ..StepExit::default() };
        write(dir.path(), &record).unwrap();
        assert_eq!(fs::metadata(dir.path().join(paths::EXIT)).unwrap().ino(), reserved.ino());
        assert_eq!(read(dir.path()), Some(record));
    }

    #[tokio::test]
    async fn retries_end_after_their_limit() {
        let dir = tempfile::tempdir().unwrap();
        fs::create_dir(dir.path().join(paths::EXIT_NEXT)).unwrap();
        let pause = Duration::from_millis(1);
        assert!(write_with_retries(dir.path(), &StepExit::default(), pause, pause).await.is_err());
    }

    #[tokio::test]
    async fn no_record_is_written_for_a_removed_directory() {
        let gone = tempfile::tempdir().unwrap().path().join("step");
        let written = write_with_retries(&gone, &StepExit::default(), RETRY_MAX, RETRY_AFTER).await;
        assert_eq!(written.unwrap_err().kind(), io::ErrorKind::NotFound);
    }
}
