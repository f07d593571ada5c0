//! Freezes the step at the end of the node's lease, and thaws it when the node daemon allows that
//! (docs/internals/failures.md#frozen-jobs).
//!
//! Its job may run elsewhere by then. So a frozen step never executes again without that permission: every other way out
//! is SIGKILL. If the freeze is not certain, the step is killed as on a node without a freezer.

use std::collections::BTreeSet;
use std::io::ErrorKind::NotFound;

use muster_dialect::timing::FREEZE_WITHIN_MS;
use tokio::time::sleep;

use super::lease::{LOOK_AGAIN, Lease};
use super::state::{Stage, StepState};
use crate::containment::proc_files;
use crate::containment::process::Process;
use crate::containment::search::Search;
use crate::host::since_boot_ms;
use crate::step_protocol::confinement::Cgroups;

/// The lease has just ended. Returns true when the step runs again, and false if it has to be killed.
pub(super) async fn outlast(state: &StepState, lease: &Lease) -> bool {
    let Some(cgroups) = state.launch.cgroups() else { return false };
    if !may_freeze(state, lease) || !cgroups.freeze(true) || !holds_all(state, cgroups) || !is_in_time(lease) {
        return false;
    }
    if !lease.page.on_frozen() {
        return false;
    }
    state.set_frozen(true);
    while !state.is_ending.get() && !lease.page.revive(since_boot_ms()) {
        sleep(LOOK_AGAIN).await;
    }
    // This process may have stood still since it read the clock.
    if state.is_ending.get() || since_boot_ms() >= lease.page.until_ms() {
        return false;
    }
    state.set_frozen(false);
    state.is_suspended() || cgroups.freeze(false)
}

/// Before and after its tasks, the supervisor starts processes that the freezer would not hold.
fn may_freeze(state: &StepState, lease: &Lease) -> bool {
    let is_extern = state.launch.order.is_none();
    let runs = *state.stage.borrow() == Stage::Started && (is_extern || state.tasks.has_live());
    lease.freezes && runs && !state.is_ending.get()
}

/// `systemd-run --scope` and some container runtimes move processes into cgroups of their own.
fn holds_all(state: &StepState, cgroups: &Cgroups) -> bool {
    // In this order, a process that forks or exits while the freeze takes effect does not seem to be outside.
    let members: Vec<Process> = state.members().collect();
    let frozen: BTreeSet<i32> = cgroups.members(&Search::default()).iter().map(|process| process.pid).collect();
    // A process that is exiting has no program any more.
    let has_ended = |pid: i32| proc_files::link(pid, "exe").is_err_and(|e| e.kind() == NotFound);
    members.iter().all(|member| {
        frozen.contains(&member.pid) || member.is_zombie() || (member.state != 'Z' && has_ended(member.pid))
    })
}

fn is_in_time(lease: &Lease) -> bool {
    since_boot_ms() < lease.page.until_ms().saturating_add(FREEZE_WITHIN_MS)
}
