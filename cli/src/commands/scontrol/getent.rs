//! `scontrol getent [NODE]`: the user and the groups that each step on this host knows. It asks no daemon.

use std::fs::{self, File, TryLockError};
use std::io::Read;
use std::path::Path;

use super::Control;

/// `noded/src/spool/nss.rs` writes it, and has the format of its files.
const DIRECTORY: &str = "/run/nss_slurm";

/// As in Slurm, further words are ignored.
pub(super) fn run(control: &Control, words: &[String]) -> u8 {
    let node = words.first().cloned().or_else(|| std::env::var("SLURMD_NODENAME").ok());
    let files = fs::read_dir(DIRECTORY).into_iter().flatten().flatten();
    let mut pages: Vec<String> = files.filter_map(|file| page(&file.path(), node.as_deref())).collect();
    if !pages.is_empty() {
        pages.sort();
        return control.print(&pages.concat());
    }
    match control.site() {
        Ok(site) if site.config.launch_parameters.contains_key("enable_nss_slurm") => 0,
        Ok(_) => control.fail("getent needs LaunchParameters=enable_nss_slurm in slurm.conf"),
        Err(code) => code,
    }
}

/// `None` if the step belongs to another node of this host, or if its supervisor no longer holds the lock.
fn page(path: &Path, node: Option<&str>) -> Option<String> {
    let mut file = File::open(path).ok()?;
    if !matches!(file.try_lock_shared(), Err(TryLockError::WouldBlock)) {
        return None;
    }
    let mut text = String::new();
    file.read_to_string(&mut text).ok()?;
    let (own_node, entries) = text.strip_prefix("NodeName=")?.split_once('\n')?;
    if node.is_some_and(|wanted| wanted != own_node) {
        return None;
    }
    Some(format!("{entries}\n"))
}
