//! Whether the owner of the test job can work in the home folder on this node.

use std::fs::{self, File};
use std::io::{self, Write};
use std::path::Path;

use super::super::verdict::Verdict;
use crate::connect::os_error;

/// Writes a file and removes it.
pub(super) fn try_folder(home: &Path) {
    let path = home.join(format!(".muster-doctor-{:016x}", rand::random::<u64>()));
    let write = || -> io::Result<()> {
        let written =
            File::create_new(&path).and_then(|mut file| file.write_all(b"test\n").and_then(|()| file.sync_all()));
        written.and(fs::remove_file(&path))
    };
    match write() {
        Ok(()) => Verdict::Passed("the user can write in the home folder".into()),
        Err(why) => {
            Verdict::Failed(format!("the user cannot write in the home folder {}: {}", home.display(), os_error(&why)))
        }
    }
    .print();
}
