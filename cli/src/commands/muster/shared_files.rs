//! Tells a file system that several hosts share.

use std::path::Path;

/// By the number that statfs(2) gives.
const SHARED: [(u32, &str); 7] = [
    (0x6969, "NFS"),
    (0x0bd0_0bd0, "Lustre"),
    (0x4750_4653, "GPFS"),
    (0x00c3_6400, "CephFS"),
    (0x1983_0326, "BeeGFS"),
    (0xff53_4d42, "CIFS"),
    (0xfe53_4d42, "SMB"),
];

/// The kind of the shared file system that has this path, or would have it.
pub(super) fn kind_of(path: &Path) -> Option<&'static str> {
    let number = path.ancestors().find_map(|path| rustix::fs::statfs(path).ok())?.f_type as u32;
    SHARED.iter().find(|(known, _)| *known == number).map(|(_, name)| *name)
}
