//! What this host tells about itself.

use std::collections::BTreeSet;
use std::fs;
use std::time::Duration;

use tokio::process::Command;
use tokio::time::timeout;

/// The warnings of each log in a report. They are enough for the last incident.
const WARNINGS_MAX: usize = 30;
/// A log can be on a file system that hangs.
const READ_WITHIN: Duration = Duration::from_secs(5);

/// The kernel, the cgroups and the drivers, in one line.
pub(in super::super) fn describe_host() -> String {
    let read = |path: &str| fs::read_to_string(path).unwrap_or_default().trim().to_owned();
    let uname = rustix::system::uname();
    let mut parts = vec![format!("Linux {} {}", uname.release().to_string_lossy(), uname.machine().to_string_lossy())];
    let groups = read("/proc/self/cgroup");
    let old: BTreeSet<&str> = groups.lines().filter_map(|line| line.split(':').nth(1)).collect();
    parts.push(format!("cgroup v1 [{}]", Vec::from_iter(old).join(" ").trim()));
    for root in ["/sys/fs/cgroup", "/sys/fs/cgroup/unified"] {
        if let Ok(controllers) = fs::read_to_string(format!("{root}/cgroup.controllers")) {
            parts.push(format!("cgroup v2 at {root} [{}]", controllers.trim()));
        }
    }
    for driver in ["nvidia", "amdgpu", "i915", "xe", "mlx5_core"] {
        if fs::metadata(format!("/sys/module/{driver}")).is_ok() {
            parts.push(format!("driver {driver} {}", read(&format!("/sys/module/{driver}/version"))));
        }
    }
    parts.join("; ")
}

/// The time and the text of a daemon's last warnings and errors. Without a file, they come from the journal.
pub(super) async fn last_warnings(daemon: &str, file: Option<&str>) -> Vec<(jiff::Timestamp, String)> {
    let mut command = Command::new(if file.is_some() { "tail" } else { "journalctl" });
    match file {
        Some(path) => command.args(["-c", "4000000", "--", path]),
        None => command.args(["--quiet", "--output=cat", "--priority=warning", "--lines=1000", "--unit", daemon]),
    };
    let Ok(Ok(output)) = timeout(READ_WITHIN, command.kill_on_drop(true).output()).await else { return Vec::new() };
    let log = String::from_utf8_lossy(&output.stdout);
    let mut warnings: Vec<_> = log.lines().rev().filter_map(warning).take(WARNINGS_MAX).collect();
    warnings.reverse();
    warnings
}

/// Reads a line in either format of the log.
fn warning(line: &str) -> Option<(jiff::Timestamp, String)> {
    let json = serde_json::from_str::<serde_json::Value>(line);
    let (time, level, text) = match &json {
        Ok(it) => (it["timestamp"].as_str()?, it["level"].as_str()?, it["fields"]["message"].as_str()?),
        Err(_) => {
            let (time, rest) = line.split_once(' ')?;
            let (level, text) = rest.trim_start().split_once(' ')?;
            (time, level, text)
        }
    };
    if !["WARN", "ERROR"].contains(&level) {
        return None;
    }
    Some((time.parse().ok()?, text.to_owned()))
}
