//! The controllers look up the user of each job. So a benchmark with many users runs in a mount namespace whose
//! `/etc/passwd` has them. This needs root, and changes nothing outside.

use std::io::Write as _;
use std::process::Command;

use anyhow::{Result, ensure};

use super::accounts::{FIRST_UID, USERS, user_name};

/// Runs this program again with these users. `false`: they exist already, so the caller measures by itself.
pub(super) fn measured_with_users() -> Result<bool> {
    let line = |user| format!("{}:x:{}:100::/:/bin/sh\n", user_name(user), FIRST_UID + user);
    let (known, more) = (std::fs::read_to_string("/etc/passwd")?, (0..USERS).map(line).collect::<String>());
    if known.ends_with(&more) {
        return Ok(false);
    }
    let path = std::env::temp_dir().join(format!("muster-bench-passwd-{}", std::process::id()));
    std::fs::File::create_new(&path)?.write_all((known + &more).as_bytes())?;
    let mut again = Command::new("unshare");
    again.args(["--mount", "sh", "-c", r#"mount --bind "$0" /etc/passwd && exec "$@""#]).arg(&path);
    let status = again.arg(std::env::current_exe()?).args(std::env::args_os().skip(1)).status();
    std::fs::remove_file(path)?;
    ensure!(status?.success(), "the benchmark with {USERS} users failed; it needs root");
    Ok(true)
}
