//! The end of the node's lease as a file. The node daemon writes it at each renewal, for its own next run and for supervisors that it
//! does not reach through shared memory.

use std::fs;
use std::io;
use std::path::Path;

use rustix::fs::{CWD, RenameFlags, renameat_with};

use super::{in_place, paths};

/// Exchanges the file with a new one, so that a reader finds all of it. Both stay, because a full disk must not end the
/// steps of this node. The files are not synced: the lease ends with the kernel anyway.
pub(crate) fn write(spool: &Path, boot_id: &str, until_ms: u64) -> io::Result<()> {
    let (next, current) = (spool.join("lease.new"), spool.join(paths::LEASE));
    in_place::write(&next, format!("{boot_id} {until_ms}\n").as_bytes())?;
    match renameat_with(CWD, &next, CWD, &current, RenameFlags::EXCHANGE) {
        Ok(()) => Ok(()),
        // There is no file yet, or the file system cannot exchange two.
        Err(_) => fs::rename(next, current),
    }
}

/// The end of the lease by the boot-time clock, if it was renewed in this boot.
pub(crate) fn read(spool: &Path, boot_id: &str) -> Option<u64> {
    let text = fs::read_to_string(spool.join(paths::LEASE)).ok()?;
    let (boot, until_ms) = text.trim_end().split_once(' ')?;
    (boot == boot_id).then(|| until_ms.parse().ok()).flatten()
}

#[cfg(test)]
mod tests {
    use muster_model::agent::NO_END;

    use super::*;

    #[test]
    fn the_file_of_another_boot_and_a_torn_file_are_no_lease() {
        let spool = tempfile::tempdir().unwrap();
        assert_eq!(read(spool.path(), "b1"), None);
        write(spool.path(), "b1", 12_345).unwrap();
        assert_eq!((read(spool.path(), "b1"), read(spool.path(), "b2")), (Some(12_345), None));
        let text = fs::read_to_string(spool.path().join(paths::LEASE)).unwrap();
        assert_eq!(text, "b1 12345\n", "supervisors of the previous version read it");
        write(spool.path(), "b1", NO_END).unwrap();
        assert_eq!(read(spool.path(), "b1"), Some(NO_END));
        fs::write(spool.path().join(paths::LEASE), "b1 12x").unwrap();
        assert_eq!(read(spool.path(), "b1"), None);
    }

    #[test]
    fn renewals_need_no_new_room_on_the_disk() {
        use std::os::unix::fs::MetadataExt;
        let spool = tempfile::tempdir().unwrap();
        let renewed = |until_ms| {
            write(spool.path(), "b1", until_ms).unwrap();
            assert_eq!(read(spool.path(), "b1"), Some(until_ms));
            fs::metadata(spool.path().join(paths::LEASE)).unwrap().ino()
        };
        let files = [renewed(1_000), renewed(22_000)];
        assert_eq!([renewed(333), renewed(4_000)], files);
    }
}
