//! Finds the files of a configuration that the site hides from its users.

use std::fs;
use std::io::{self, ErrorKind};
use std::os::unix::fs::MetadataExt;
use std::path::Path;

/// The bits of a mode that let all users read a file, and enter a folder.
const OTHERS_READ: u32 = 0o004;
const OTHERS_ENTER: u32 = 0o001;

/// The paths that not all users can read. `files` have path and text, slurm.conf first.
///
/// Blocks: it reads the modes of the files and their folders.
pub fn private_paths(files: &[(String, String)]) -> Vec<String> {
    let mut private = Vec::new();
    for (path, _) in files {
        // A controller has read its files as root, and may not reach them any more.
        let found = is_private(path.as_ref(), files[0].0.as_ref());
        if found.unwrap_or_else(|why| why.kind() == ErrorKind::PermissionDenied) {
            private.push(path.clone());
        }
    }
    private
}

/// The folders above slurm.conf do not count, because an operator may keep a copy of the files in a home folder.
///
/// Blocks: it reads the modes of the file and its folders.
fn is_private(path: &Path, root: &Path) -> io::Result<bool> {
    let (path, root) = (path.canonicalize()?, root.canonicalize()?);
    for folder in path.ancestors().skip(1).take_while(|folder| !root.starts_with(folder)) {
        if fs::metadata(folder)?.mode() & OTHERS_ENTER == 0 {
            return Ok(true);
        }
    }
    Ok(fs::metadata(&path)?.mode() & OTHERS_READ == 0)
}

#[cfg(test)]
mod tests {
    use std::os::unix::fs::PermissionsExt;

    use super::*;

    #[test]
    fn a_file_is_private_by_its_own_mode_or_that_of_a_folder_below_slurm_conf() {
        let dir = tempfile::tempdir().unwrap();
        let set_mode = |path: &Path, mode| fs::set_permissions(path, fs::Permissions::from_mode(mode)).unwrap();
        let path_of = |name: &str| dir.path().join(name).to_string_lossy().into_owned();
        fs::create_dir(path_of("closed")).unwrap();
        set_mode(path_of("closed").as_ref(), 0o750);
        set_mode(dir.path(), 0o700);
        let mut files = Vec::new();
        for (name, mode) in [("slurm.conf", 0o644), ("nodes.conf", 0o444), ("prolog", 0o750), ("closed/more", 0o644)] {
            fs::write(path_of(name), "").unwrap();
            set_mode(path_of(name).as_ref(), mode);
            files.push((path_of(name), String::new()));
        }
        files.push((path_of("absent.conf"), String::new()));
        assert_eq!(private_paths(&files), ["prolog", "closed/more"].map(path_of));
    }
}
