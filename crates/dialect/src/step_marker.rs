//! The variable that says to which step a process belongs: `MUSTER_STEP=SPOOL/SLUID.ATTEMPT.STEP`.
//!
//! A node finds the processes of a step by it if their supervisor was killed. `srun` learns from it in which run it executes.

/// The name of the variable. Every task has it.
pub const MARKER: &str = "MUSTER_STEP";

/// Returns the SLUID and the attempt that a value of the variable names.
#[must_use]
pub fn run_of(marker: &str) -> Option<(u64, u32)> {
    let (_spool, step) = marker.split_once('/')?;
    let mut numbers = step.split('.');
    let sluid = numbers.next()?.parse().ok()?;
    let attempt = numbers.next()?.parse().ok()?;
    Some((sluid, attempt))
}
