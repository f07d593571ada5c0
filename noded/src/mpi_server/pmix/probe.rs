//! Finds out before the first job whether libpmix can be used. A child loads it, so it cannot harm the daemon.
//!
//! May wait: the daemon's part runs in the lane of the trials.

use std::os::unix::process::CommandExt;
use std::process::{Command, ExitCode};
use std::time::Duration;

use muster_channel::outside::Thing;
use muster_dialect::mpi::MpiType;

use super::library::{Library, NAME};

/// The pause between two probes of a working libpmix. Each starts a process, which takes processor time from jobs.
const PROBE_PAUSE: Duration = Duration::from_secs(600);
/// The pause between two probes of a libpmix that cannot be used.
const PROBE_PAUSE_AFTER_FAILURE: Duration = Duration::from_secs(60);

/// Returns the probe if this value of `MpiDefault` needs the library.
#[must_use]
pub fn pmix_probe(mpi_default: &str) -> Option<Thing> {
    if MpiType::parse(mpi_default) != Some(MpiType::Pmix) {
        return None;
    }
    // Nodes that started together drift apart, because they may share a file server.
    let jitter = rand::random_range(1.0..1.25);
    let probe = Thing::new("MpiDefault", NAME, load_in_child).every(PROBE_PAUSE.mul_f64(jitter));
    Some(probe.after_failure(PROBE_PAUSE_AFTER_FAILURE.mul_f64(jitter)))
}

/// `muster-noded load-pmix`: prints why the library cannot be used.
pub fn load_pmix() -> ExitCode {
    let Err(why) = Library::load() else { return ExitCode::SUCCESS };
    println!("{why}");
    ExitCode::FAILURE
}

fn load_in_child() -> Result<(), String> {
    // The installed program may be of another release.
    let output = Command::new("/proc/self/exe").arg0("muster-noded").arg("load-pmix").output();
    let output = output.map_err(|e| format!("cannot start the process that checks {NAME}: {e}"))?;
    if output.status.success() {
        return Ok(());
    }
    match String::from_utf8_lossy(&output.stdout).lines().last() {
        Some(why) => Err(why.to_owned()),
        None => Err(format!("the process that checks {NAME} ended with {}", output.status)),
    }
}
