//! Hashes to compare two copies of a configuration. Not for security: equal hashes are easy to create.

use std::collections::BTreeMap;

use super::extensions::optional_files;
use super::public_fence::{self, FenceFile};
use super::sent_scripts::is_script;
use super::source::file_name;

/// The name under which the root file and all includes are hashed.
pub const MAIN_FILE: &str = "slurm.conf";

/// One hash for slurm.conf with its includes, in the order in which they were read, and one for each sister file and
/// script, by name. Comments, empty lines, the location of the files and the password that copies lack do not count.
/// The files that fence.conf includes count for fence.conf. Its public form has no hash, as if the host lacked the file.
pub fn fingerprints<'a>(files: impl IntoIterator<Item = (&'a str, &'a str)>) -> BTreeMap<String, u64> {
    let mut all = BTreeMap::new();
    let files: Vec<_> = files.into_iter().map(|(path, text)| (path.to_owned(), text.to_owned())).collect();
    let fence_includes = FenceFile::of(&files).map(|fence| fence.includes).unwrap_or_default();
    for (path, text) in &files {
        if file_name(path) == public_fence::FILE && public_fence::is_public_form(text) {
            continue;
        }
        let has_own_hash = optional_files().any(|name| name == file_name(path)) || (is_script(text) && !all.is_empty());
        let name = if fence_includes.contains(path) {
            public_fence::FILE
        } else if has_own_hash {
            file_name(path)
        } else {
            MAIN_FILE
        };
        let text = super::secrets::public_text(text);
        let lines = text.lines().map(str::trim).filter(|line| !line.is_empty() && !line.starts_with('#'));
        let lines = lines.filter(|line| super::relocate::included(line).is_none());
        let bytes = lines.flat_map(|line| line.bytes().chain([b'\n']));
        // FNV-1a.
        let hash = all.entry(name.to_owned()).or_insert(0xcbf2_9ce4_8422_2325_u64);
        *hash = bytes.fold(*hash, |sum, byte| (sum ^ u64::from(byte)).wrapping_mul(0x0100_0000_01b3));
    }
    all
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn what_says_the_same_is_the_same_and_a_changed_value_is_not() {
        let one = fingerprints([("/etc/slurm/slurm.conf", "A=1\nB=2\n")]);
        let same =
            [("/other/site.conf", "# a copy\n\n  A=1  \n"), ("/other/b.conf", "B=2"), ("/other/gres.conf", "C=3")];
        let same = fingerprints(same);
        assert_eq!(same[MAIN_FILE], one[MAIN_FILE]);
        assert_eq!(same.keys().collect::<Vec<_>>(), ["gres.conf", MAIN_FILE]);
        assert_ne!(fingerprints([("/etc/slurm/slurm.conf", "A=1\nB=3\n")]), one);
        assert_eq!(one[MAIN_FILE], 0x435c_e698_856e_ba45, "it is the same on every machine");
    }
}
