//! Files that the site hides from its users. Every host gets the cluster's configuration, and every user can read it.

use std::fs;
use std::os::unix::fs::MetadataExt;
use std::path::Path;

use muster_dialect::conf::survey::{Effect, Verdict};
use muster_dialect::conf::{file_name, public_files};

/// The bits of a mode that let all users read a file, and enter a folder.
const OTHERS_READ: u32 = 0o004;
const OTHERS_ENTER: u32 = 0o001;
const REMARK: &str = "not all users can read this file, but all would get it from the cluster. Move its secrets into \
    another file, and make it readable for all";

/// Returns a verdict for each private file that the cluster would publish. The first file is slurm.conf.
pub(crate) fn verdicts(files: &[(String, String)]) -> Vec<Verdict> {
    let mut verdicts = Vec::new();
    for (path, _) in files {
        if is_private(path.as_ref(), files[0].0.as_ref()) && !is_for_controllers(path, files) {
            let file = file_name(path).to_owned();
            verdicts.push(Verdict {
                effect: Effect::NotEnforced,
                file,
                remark: REMARK.to_owned(),
                what: String::new(),
            });
        }
    }
    verdicts
}

/// Whether only controllers get this one of the files, or its secrets.
pub(crate) fn is_for_controllers(path: &str, files: &[(String, String)]) -> bool {
    file_name(path) == "fence.conf"
        || public_files(files).iter().all(|(public, text)| public != path || text.is_empty())
}

/// The folders above slurm.conf do not count, because an operator may keep a copy of the files in a home folder.
fn is_private(path: &Path, root: &Path) -> bool {
    let (Ok(path), Ok(root)) = (path.canonicalize(), root.canonicalize()) else { return false };
    let lacks = |path: &Path, bit: u32| fs::metadata(path).is_ok_and(|found| found.mode() & bit == 0);
    let mut own_folders = path.ancestors().skip(1).take_while(|folder| !root.starts_with(folder));
    lacks(&path, OTHERS_READ) || own_folders.any(|folder| lacks(folder, OTHERS_ENTER))
}

#[cfg(test)]
mod tests {
    use std::os::unix::fs::PermissionsExt;

    use super::*;

    #[test]
    fn a_file_is_named_if_users_cannot_read_it_now_and_could_then() {
        let dir = tempfile::tempdir().unwrap();
        let set_mode = |path: &Path, mode| fs::set_permissions(path, fs::Permissions::from_mode(mode)).unwrap();
        fs::create_dir(dir.path().join("closed")).unwrap();
        set_mode(&dir.path().join("closed"), 0o750);
        set_mode(dir.path(), 0o700);
        let modes = [
            ("slurm.conf", 0o644),
            ("nodes.conf", 0o444),
            ("prolog", 0o750),
            ("closed/more.conf", 0o644),
            ("cli_filter.lua", 0o600),
            ("job_submit.lua", 0o600),
            ("fence.conf", 0o600),
        ];
        let files = modes.map(|(name, mode)| {
            let path = dir.path().join(name);
            fs::write(&path, "").unwrap();
            set_mode(&path, mode);
            (path.to_string_lossy().into_owned(), "# text\n".to_owned())
        });
        let named: Vec<String> = verdicts(&files).into_iter().map(|verdict| verdict.file).collect();
        assert_eq!(named, ["prolog", "more.conf", "cli_filter.lua"]);
    }
}
