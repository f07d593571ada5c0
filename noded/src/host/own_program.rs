//! The installed program of this daemon, from which supervisors and other helpers are started.

use std::fs::File;
use std::io::{self, Read};
use std::os::unix::fs::MetadataExt;
use std::path::Path;
use std::time::Duration;

use muster_channel::outside::Lane;

use super::shortage;

/// For calls that open or start it.
pub(crate) static OWN_PROGRAM: Lane = Lane::new("muster-noded", 4);

/// Differs after the program was replaced or changed.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) struct ProgramFile {
    device: u64,
    inode: u64,
    changed: (i64, i64),
}

/// Returns when the file system of `program` has answered. `None` stands for an error, which the start reports.
pub(crate) async fn answers(program: &Path, limit: Duration) -> io::Result<Option<ProgramFile>> {
    let path = program.to_owned();
    // May wait: it runs in the lane.
    shortage::call(&OWN_PROGRAM, &program.to_string_lossy(), limit, move || read(&path).ok()).await
}

/// Blocks: it reads the file.
fn read(program: &Path) -> io::Result<ProgramFile> {
    let mut file = File::open(program)?;
    file.read_exact(&mut [0])?;
    let about = file.metadata()?;
    Ok(ProgramFile { device: about.dev(), inode: about.ino(), changed: (about.ctime(), about.ctime_nsec()) })
}
