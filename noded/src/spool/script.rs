//! The batch script: a file of root in a directory of root, which the job's user may read and execute. Users can create nothing in
//! the spool, neither directories that cannot be removed nor data that fills it.

use std::fs::{self, OpenOptions, Permissions};
use std::io::{self, Write};
use std::os::unix::fs::{DirBuilderExt, OpenOptionsExt, PermissionsExt, chown};
use std::path::{Path, PathBuf};

use nix::unistd::Uid;
use rustix::fs::{XattrFlags, setxattr};

use super::paths;
use crate::job_user::JobUser;

pub(crate) const NAME: &str = "slurm_script";

/// Path of the script, which the job sees as `$0`.
pub(crate) fn path(spool: &Path, job_id: u32, attempt: u32) -> PathBuf {
    paths::job(spool, job_id, attempt).join(NAME)
}

/// Writes the script. If that fails, no part of it stays: a full spool needs the room, for the exit record among others.
pub(crate) fn write(spool: &Path, job_id: u32, attempt: u32, script: &[u8]) -> io::Result<()> {
    remove(spool, job_id, attempt)?;
    fill(&paths::job(spool, job_id, attempt), script).inspect_err(|_| {
        let _ = remove(spool, job_id, attempt);
    })
}

/// Lets the user read and execute it, and no other user.
pub(crate) fn give(spool: &Path, job_id: u32, attempt: u32, user: &JobUser) -> io::Result<()> {
    if !Uid::effective().is_root() || user.uid == 0 {
        return Ok(());
    }
    let script = path(spool, job_id, attempt);
    match setxattr(&script, "system.posix_acl_access", &access_list(user.uid), XattrFlags::empty()) {
        // A file system without access lists: the user owns the file and can write to it, but cannot create another.
        Err(rustix::io::Errno::OPNOTSUPP) => chown(script, Some(user.uid), Some(user.gid)),
        given => given.map_err(io::Error::from),
    }
}

/// The access list of acl(5) in the kernel's form (linux/posix_acl_xattr.h): root everything, `uid` read and execute, others nothing.
fn access_list(uid: u32) -> Vec<u8> {
    const VERSION: u32 = 2;
    const NOBODY: u32 = u32::MAX;
    const ENTRIES: [(u16, u16); 5] = [(0x01, 7), (0x02, 5), (0x04, 0), (0x10, 5), (0x20, 0)];
    let mut list = VERSION.to_le_bytes().to_vec();
    for (tag, permissions) in ENTRIES {
        list.extend(tag.to_le_bytes());
        list.extend(permissions.to_le_bytes());
        list.extend(if tag == 0x02 { uid } else { NOBODY }.to_le_bytes());
    }
    list
}

/// Removes script and directory. Nothing else can be in there, so no tree is walked and no link followed.
pub(crate) fn remove(spool: &Path, job_id: u32, attempt: u32) -> io::Result<()> {
    let absent = |removed: io::Result<()>| match removed {
        Err(e) if e.kind() == io::ErrorKind::NotFound => Ok(()),
        other => other,
    };
    absent(fs::remove_file(path(spool, job_id, attempt)))?;
    absent(fs::remove_dir(paths::job(spool, job_id, attempt)))
}

fn fill(dir: &Path, script: &[u8]) -> io::Result<()> {
    fs::DirBuilder::new().mode(0o755).create(dir)?;
    // Independent of the umask.
    fs::set_permissions(dir, Permissions::from_mode(0o755))?;
    let file = dir.join(NAME);
    let mut out = OpenOptions::new().write(true).create_new(true).mode(0o700).open(&file)?;
    out.write_all(script)?;
    out.set_permissions(Permissions::from_mode(0o700))?;
    // The kernel does not execute a file that is open for writing.
    drop(out);
    Ok(())
}
