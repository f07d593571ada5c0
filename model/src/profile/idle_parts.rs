//! Which GPUs and CPUs of this node an attempt has left idle for its whole time.

use muster_proto::durable::{IdleNode, Profile, Recording};

/// CPUs count as idle if all of them together have worked for less than one part in so many of the time.
const IDLE_CPU_PARTS: u64 = 50;

/// The profile of the recording, with what was idle on the node `name`. `None`: it has had no sample.
pub(super) fn profile(recording: &Recording, name: &str) -> Option<Profile> {
    let mut profile = recording.profile.clone()?;
    let age_ms = recording.sampled_ms - recording.began_ms;
    // A few samples do not show that something was idle all the time.
    let is_covered = |measured_ms: u64| 2 * measured_ms > age_ms;
    let mut working = 0;
    let mut gpus = Vec::new();
    for (index, gpu) in recording.gpus.iter().filter(|(_, gpu)| gpu.measured_ms != 0) {
        if gpu.busy_ms != 0 || gpu.has_changed_memory {
            working += 1;
        } else if is_covered(gpu.measured_ms) {
            gpus.push(*index);
        }
    }
    profile.idle_gpus = gpus.len() as u32;
    profile.gpus = working + profile.idle_gpus;
    let total = profile.total();
    let has_idle_cpus =
        working == 0 && is_covered(total.measured_ms) && total.cpu_ms < total.measured_ms / IDLE_CPU_PARTS;
    if has_idle_cpus || !gpus.is_empty() {
        profile.idle_nodes = vec![IdleNode { name: name.to_owned(), has_idle_cpus, gpus }];
    }
    Some(profile)
}
