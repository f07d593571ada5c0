//! The installed program of this daemon, from which supervisors and other helpers are started.

use std::fs::File;
use std::io::{self, Read};
use std::path::Path;
use std::time::Duration;

use muster_channel::outside::Lane;

use super::shortage;

/// For calls that open or start it.
pub(crate) static OWN_PROGRAM: Lane = Lane::new("muster-noded", 4);

/// Returns when the file system of `program` has answered, be it with an error: the start reports that.
pub(crate) async fn answers(program: &Path, limit: Duration) -> io::Result<()> {
    let path = program.to_owned();
    // May wait: it runs in the lane.
    let read = move || drop(File::open(path).and_then(|mut file| file.read_exact(&mut [0])));
    shortage::call(&OWN_PROGRAM, &program.to_string_lossy(), limit, read).await
}
