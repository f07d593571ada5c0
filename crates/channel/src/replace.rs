//! Replaces a file as a whole. After a crash or a power failure it has its old content or its new one.
//!
//! May wait: daemons call this before they serve, or in a lane.

use std::fs::{self, File, OpenOptions, Permissions};
use std::io::{self, ErrorKind, Write};
use std::os::unix::fs::{OpenOptionsExt, PermissionsExt, fchown};
use std::path::Path;

use tempfile::NamedTempFile;

/// Replaces a file, unless it has this content. Returns whether it was written. `owner` is for root.
///
/// # Errors
/// It cannot be written. The error names the file.
///
/// Blocks: it writes the file.
pub fn replace_file(path: &Path, content: impl AsRef<[u8]>, mode: u32, owner: Option<u32>) -> io::Result<bool> {
    let content = content.as_ref();
    let has_length = fs::symlink_metadata(path).is_ok_and(|old| old.is_file() && old.len() == content.len() as u64);
    if has_length && fs::read(path).is_ok_and(|old| old == content) {
        return Ok(false);
    }
    let write = || {
        let draft = draft_of(path)?;
        draft.as_file().write_all(content)?;
        draft.as_file().set_permissions(Permissions::from_mode(mode))?;
        fchown(draft.as_file(), owner, None)?;
        put_in_place(draft, path)
    };
    write().map_err(|why| about(path, why))?;
    Ok(true)
}

/// A new file beside `path` that only its owner can read. It is deleted unless it is [put in place](put_in_place).
///
/// # Errors
/// It cannot be created.
///
/// Blocks: it creates the file.
pub fn draft_of(path: &Path) -> io::Result<NamedTempFile> {
    // The error of `tempfile_in` would name the draft, which means nothing to the reader.
    let create = |draft: &Path| OpenOptions::new().write(true).create_new(true).mode(0o600).open(draft);
    // If the process is killed, the name says what the draft was for.
    let prefix = path.with_added_extension("draft-");
    let prefix = prefix.file_name().unwrap_or_default();
    tempfile::Builder::new().prefix(prefix).suffix(".part").make_in(folder_of(path), create)
}

/// Syncs the draft, renames it to `path` in the same folder, and syncs that folder.
///
/// # Errors
/// One of these has failed.
///
/// Blocks: it waits for the disk.
pub fn put_in_place(draft: NamedTempFile, path: &Path) -> io::Result<()> {
    draft.as_file().sync_all()?;
    // This closes the file first. A script cannot be run while it is open for writing.
    draft.into_temp_path().persist(path)?;
    match File::open(folder_of(path)).and_then(|folder| folder.sync_all()) {
        // Some file systems cannot sync a folder, and a user may not be allowed to read it.
        Err(why)
            if [ErrorKind::InvalidInput, ErrorKind::Unsupported, ErrorKind::PermissionDenied].contains(&why.kind()) =>
        {
            Ok(())
        }
        synced => synced,
    }
}

fn folder_of(path: &Path) -> &Path {
    match path.parent() {
        Some(folder) if !folder.as_os_str().is_empty() => folder,
        _ => Path::new("."),
    }
}

/// The same error, with the path before its message.
pub(crate) fn about(path: &Path, why: io::Error) -> io::Error {
    io::Error::new(why.kind(), format!("{}: {why}", path.display()))
}

#[cfg(test)]
mod tests {
    use std::os::unix::fs::symlink;

    use super::*;

    #[test]
    fn a_link_is_replaced_and_not_followed() {
        let folder = tempfile::tempdir().unwrap();
        let [link, target] = ["link", "target"].map(|name| folder.path().join(name));
        symlink(&target, &link).unwrap();
        assert!(replace_file(&link, "new", 0o640, None).unwrap());
        assert!(!replace_file(&link, "new", 0o640, None).unwrap());
        assert_eq!(fs::symlink_metadata(&link).unwrap().permissions().mode(), 0o100_640);
        assert_eq!(fs::read_dir(&folder).unwrap().count(), 1);
    }

    #[test]
    fn a_draft_is_private_and_a_failure_leaves_none() {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("taken");
        assert_eq!(draft_of(&path).unwrap().as_file().metadata().unwrap().permissions().mode() & 0o077, 0);
        fs::create_dir(&path).unwrap();
        assert_eq!(replace_file(&path, "new", 0o600, None).unwrap_err().kind(), ErrorKind::IsADirectory);
        assert_eq!(fs::read_dir(&folder).unwrap().count(), 1);
    }
}
