//! The identity of this machine and of its boot, and the clock that counts since then.
//!
//! May wait: it reads files of the kernel, and others only before the session begins.

use std::fs;
use std::io;
use std::sync::{Arc, OnceLock};

use muster_channel::WallClock;
use rustix::time::{ClockId, clock_gettime};
use sha2::{Digest, Sha256};

/// A hash of node key, machine id and node name. It names the machine without revealing the key.
#[must_use]
pub fn machine_hash(node_key: &[u8], node_name: &str) -> Vec<u8> {
    let machine_id = fs::read_to_string("/etc/machine-id").unwrap_or_default();
    let mut hash = Sha256::new();
    for part in [node_key, machine_id.trim().as_bytes(), node_name.as_bytes()] {
        hash.update((part.len() as u64).to_be_bytes());
        hash.update(part);
    }
    hash.finalize().to_vec()
}

/// Names the hardware, which a diskless node keeps from boot to boot: a hash of the board's UUID, else of the lowest
/// permanent MAC address. Empty if there is neither, as in a container.
pub(super) fn serial() -> Vec<u8> {
    let read = |path: &std::path::Path| fs::read_to_string(path).ok().filter(|text| !text.trim().is_empty());
    let lowest_address = || {
        let links = fs::read_dir("/sys/class/net").ok()?.flatten().map(|link| link.path());
        let permanent = links.filter(|link| read(&link.join("addr_assign_type")).as_deref() == Some("0\n"));
        permanent.filter(|link| link.join("device").exists()).filter_map(|link| read(&link.join("address"))).min()
    };
    let found = read("/sys/class/dmi/id/product_uuid".as_ref()).or_else(lowest_address);
    found.map(|text| Sha256::digest(text)[..16].to_vec()).unwrap_or_default()
}

/// The random id that the kernel gave this boot. It is never empty once a spool is open.
#[must_use]
pub fn boot_id() -> String {
    read_boot_id().unwrap_or_default()
}

/// The same, with the error. Another id proves that all processes have ended, so a failed read must not pass for one.
pub(crate) fn read_boot_id() -> io::Result<String> {
    const FILE: &str = "/proc/sys/kernel/random/boot_id";
    static KNOWN: OnceLock<String> = OnceLock::new();
    if let Some(known) = KNOWN.get() {
        return Ok(known.clone());
    }
    let text = fs::read_to_string(FILE).map_err(|e| io::Error::new(e.kind(), format!("{FILE}: {e}")))?;
    Ok(KNOWN.get_or_init(|| text.trim().to_owned()).clone())
}

/// The boot-time clock: milliseconds since boot, including time in suspension. It cannot be set.
#[must_use]
pub fn boot_clock() -> WallClock {
    Arc::new(since_boot_ms)
}

/// The current value of the boot-time clock, ms.
pub(crate) fn since_boot_ms() -> u64 {
    let now = clock_gettime(ClockId::Boottime);
    now.tv_sec as u64 * 1_000 + now.tv_nsec as u64 / 1_000_000
}

/// When the kernel booted, by the wall clock.
#[must_use]
pub fn boot_ms() -> u64 {
    let wall = (muster_channel::Platform::real().wall_ms)();
    wall.saturating_sub(since_boot_ms())
}
