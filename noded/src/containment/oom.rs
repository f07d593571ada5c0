//! Protection from the kernel's OOM killer: when memory is short, tasks are to end, not the daemon and not the supervisors, which
//! clean up after tasks.

use std::fs;
use std::sync::OnceLock;

use tracing::info;

const FILE: &str = "/proc/self/oom_score_adj";
/// The kernel never chooses a process with this value.
const NEVER: i32 = -1000;
/// Added for tasks where the supervisor may not lower its own value: it counts as a tenth of the memory, far more than a supervisor has.
const TASK_EXTRA: i32 = 100;
const HIGHEST: i32 = 1000;

/// The value that tasks get. Set by [`protect_supervisor`].
static OF_TASKS: OnceLock<i32> = OnceLock::new();

/// Protects this process, the node daemon. Its children inherit the protection until [`unprotect`] takes it back.
pub fn protect_daemon() {
    if let Err(e) = fs::write(FILE, NEVER.to_string()) {
        info!("cannot protect this daemon from the kernel's OOM killer: {e}");
    }
}

/// Takes the protection from a child that is a program of the site. Guards keep it.
pub(crate) fn unprotect(pid: Option<u32>) {
    if let Some(pid) = pid {
        // It may have ended already.
        let _ = fs::write(format!("/proc/{pid}/oom_score_adj"), "0");
    }
}

/// Protects this process, the supervisor of a step.
pub(crate) fn protect_supervisor() {
    let inherited = fs::read_to_string(FILE).ok().and_then(|text| text.trim().parse().ok()).unwrap_or(0);
    let is_protected = fs::write(FILE, NEVER.to_string()).is_ok();
    let _ = OF_TASKS.set(value_of_tasks(inherited, is_protected));
}

/// Takes the supervisor's protection from a forked child. To be called while the child is still root: a user cannot lower it again.
pub(crate) fn unprotect_task() {
    if let Some(value) = OF_TASKS.get() {
        let _ = fs::write(FILE, value.to_string());
    }
}

/// A negative value protects daemons and is not passed on. Any other value is the site's choice for what runs here.
fn value_of_tasks(inherited: i32, is_protected: bool) -> i32 {
    let is_lower = is_protected || inherited < 0;
    if is_lower { inherited.max(0) } else { (inherited + TASK_EXTRA).min(HIGHEST) }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn tasks_are_chosen_before_their_supervisor() {
        assert_eq!([value_of_tasks(-1000, true), value_of_tasks(0, true), value_of_tasks(300, true)], [0, 0, 300]);
        assert_eq!(
            [value_of_tasks(-500, false), value_of_tasks(0, false), value_of_tasks(1000, false)],
            [0, 100, 1000]
        );
    }
}
