//! Finds out whether a folder could be used.

use std::fs::{self, OpenOptions};
use std::io::{self, ErrorKind, Write};
use std::path::Path;

use rustix::fs::{Access, access, statvfs};

/// Blocks: it looks at the folder.
pub(crate) fn check_folder(path: &Path) -> io::Result<()> {
    if fs::metadata(path)?.is_dir() { Ok(()) } else { Err(ErrorKind::NotADirectory.into()) }
}

/// For a folder that is created when it is needed: returns the folder itself, or the one in which its creation would begin.
///
/// Blocks: it looks at the folders.
pub fn nearest_folder(path: &Path) -> io::Result<&Path> {
    for folder in path.ancestors() {
        match check_folder(folder) {
            Err(why) if why.kind() == ErrorKind::NotFound => {}
            found => return found.map(|()| folder),
        }
    }
    // The path is relative.
    Ok(Path::new("."))
}

/// Asks the file system whether this daemon could write to a file or folder. It writes nothing.
///
/// Blocks: it asks the file system.
pub fn check_writable(path: &Path) -> io::Result<()> {
    access(path, Access::WRITE_OK)?;
    check_room(path)
}

/// Checks that the file system of `path` has a free block for this daemon.
///
/// Blocks: it asks the file system.
pub(crate) fn check_room(path: &Path) -> io::Result<()> {
    let space = statvfs(path)?;
    let free_blocks = if rustix::process::geteuid().is_root() { space.f_bfree } else { space.f_bavail };
    // Some file systems count no blocks at all.
    if space.f_blocks > 0 && free_blocks == 0 {
        return Err(rustix::io::Errno::NOSPC.into());
    }
    Ok(())
}

/// Writes one byte to a new file in the folder. Only a write shows that the server behind a mount refuses writes.
///
/// Blocks: it creates and removes a file.
pub fn check_by_writing(folder: &Path) -> io::Result<()> {
    let path = folder.join(format!(".muster-trial-{:x}", rand::random::<u64>()));
    let written = OpenOptions::new().write(true).create_new(true).open(&path)?.write_all(b"\n");
    let removed = fs::remove_file(&path);
    written.and(removed)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_folder_can_be_created_below_a_folder_and_not_below_a_file() {
        let folder = tempfile::tempdir().unwrap();
        let wanted = folder.path().join("a/b");
        assert_eq!(nearest_folder(&wanted).unwrap(), folder.path());
        fs::write(folder.path().join("a"), "").unwrap();
        assert_eq!(nearest_folder(&wanted).unwrap_err().kind(), ErrorKind::NotADirectory);
    }

    #[test]
    fn a_trial_by_writing_leaves_no_file() {
        let folder = tempfile::tempdir().unwrap();
        check_by_writing(folder.path()).unwrap();
        assert_eq!(fs::read_dir(folder.path()).unwrap().count(), 0);
    }
}
