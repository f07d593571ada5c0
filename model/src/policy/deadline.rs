//! `--deadline`: a job starts only if it can end in time. Source: sbatch(1).

use muster_proto::durable::Timing;

use crate::resources::UNLIMITED;

/// From when on the job may not start any more, ms; 0: it has no deadline. As in Slurm, whole seconds are compared.
pub fn too_late_ms(timing: &Timing) -> u64 {
    if timing.deadline_ms == 0 {
        return 0;
    }
    let limits = [Some(timing.time_min_s), timing.time_limit_s.filter(|_| !timing.limit_is_default)];
    let needed_s = limits.into_iter().flatten().filter(|limit_s| ![0, UNLIMITED].contains(limit_s)).min();
    timing.deadline_ms.saturating_sub(needed_s.map_or(0, |needed_s| u64::from(needed_s - 1) * 1_000)).max(1)
}

/// The longest time limit of a job that starts now, seconds: whole minutes, and at least one.
pub fn time_left_s(timing: &Timing, now_ms: u64) -> u32 {
    let minutes = (timing.deadline_ms / 1_000).saturating_sub(now_ms / 1_000) / 60;
    u32::try_from(minutes.max(1) * 60).ok().filter(|_| timing.deadline_ms != 0).unwrap_or(UNLIMITED)
}
