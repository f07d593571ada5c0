//! When `HealthCheckProgram` runs, by slurm.conf(5). The node keeps the time itself, so checks go on without a leader.

use std::hash::{DefaultHasher, Hash, Hasher};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use muster_channel::WallClock;
use muster_dialect::conf::HealthCheck;
use muster_model::agent::{Agent, Phase};
use tokio::sync::watch;

use crate::supervisors::Steps;

/// The longest pause before the configuration is looked at again, ms.
const PAUSE_MS_MAX: u64 = 5_000;

pub(super) struct HealthProgram {
    pub(super) steps: Arc<dyn Steps>,
    pub(super) agent: Arc<Mutex<Agent>>,
    pub(super) wall_ms: WallClock,
    pub(super) node_name: String,
    /// As the leader said last. Closed when the node agent has ended.
    pub(super) drained: watch::Receiver<bool>,
    /// This is the first start of the daemon since the machine booted.
    pub(super) is_new_boot: bool,
}

/// What `HealthCheckNodeState` asks about.
#[derive(Clone, Copy)]
struct Occupation {
    cpus: u32,
    allocated_cpus: u32,
    drained: bool,
}

impl HealthProgram {
    /// Runs the check of the start, and starts the regular ones. Returns when the node may register: an idle node waits
    /// for the check, so that it gets no job before. A node with jobs does not, because their lease may end meanwhile.
    pub(super) async fn start(self) {
        let Some((check, _)) = self.steps.health_check() else { return };
        let mut is_due = runs_at_start(&check, self.is_new_boot);
        if is_due && self.allocated_cpus() == 0 {
            self.steps.check_health().await;
            is_due = false;
        }
        muster_channel::spawn(self.check_loop(is_due));
    }

    async fn check_loop(self, mut is_due: bool) {
        while self.drained.has_changed().is_ok() {
            if is_due {
                self.steps.check_health().await;
            }
            let Some((check, cpus)) = self.steps.health_check() else { return };
            let left_ms = until_next_ms(&check, &self.node_name, (self.wall_ms)());
            tokio::time::sleep(Duration::from_millis(left_ms.min(PAUSE_MS_MAX))).await;
            let now = Occupation { cpus, allocated_cpus: self.allocated_cpus(), drained: *self.drained.borrow() };
            is_due = left_ms <= PAUSE_MS_MAX && runs_in(&check, now);
        }
    }

    fn allocated_cpus(&self) -> u32 {
        let agent = self.agent.lock().expect("no holder of this lock panics");
        let live = agent.attempts().filter(|row| row.phase() < Phase::Released);
        live.filter_map(|row| Some(row.prepare.as_ref()?.allocation.as_ref()?.cpus)).sum()
    }
}

fn has(check: &HealthCheck, word: &str) -> bool {
    check.node_states.iter().any(|state| state == word)
}

fn runs_at_start(check: &HealthCheck, is_new_boot: bool) -> bool {
    if has(check, "REBOOT_ONLY") { is_new_boot } else { check.interval_s != 0 || has(check, "START_ONLY") }
}

/// All nodes check at multiples of the interval, so that they disturb a parallel job at the same time. With `CYCLE`,
/// each node has its own offset.
fn until_next_ms(check: &HealthCheck, node_name: &str, now_ms: u64) -> u64 {
    let interval_ms = u64::from(check.interval_s) * 1_000;
    if interval_ms == 0 {
        return u64::MAX;
    }
    let mut hasher = DefaultHasher::new();
    node_name.hash(&mut hasher);
    let offset_ms = if has(check, "CYCLE") { hasher.finish() % interval_ms } else { 0 };
    // One more, because the timer and the wall clock round differently.
    interval_ms - (now_ms + offset_ms) % interval_ms + 1
}

fn runs_in(check: &HealthCheck, now: Occupation) -> bool {
    let mut states = check.node_states.iter().filter(|state| *state != "CYCLE").peekable();
    states.peek().is_none()
        || states.any(|state| match state.as_str() {
            "ANY" => true,
            "ALLOC" => now.allocated_cpus >= now.cpus,
            "MIXED" => (1..now.cpus).contains(&now.allocated_cpus),
            "IDLE" => now.allocated_cpus == 0,
            "NONDRAINED_IDLE" => now.allocated_cpus == 0 && !now.drained,
            _ => false,
        })
}

#[cfg(test)]
mod tests {
    use super::*;

    fn check(interval_s: u32, states: &str) -> HealthCheck {
        HealthCheck { interval_s, node_states: states.split(',').map(String::from).collect(), ..HealthCheck::default() }
    }

    #[test]
    fn the_states_select_nodes() {
        let nodes = [(0, false), (0, true), (2, false), (4, false)];
        let runs = |states| {
            nodes.map(|(allocated_cpus, drained)| {
                u8::from(runs_in(&check(1, states), Occupation { cpus: 4, allocated_cpus, drained }))
            })
        };
        assert_eq!([runs("ANY"), runs("CYCLE"), runs("START_ONLY")], [[1; 4], [1; 4], [0; 4]]);
        assert_eq!([runs("IDLE,ALLOC"), runs("CYCLE,NONDRAINED_IDLE,MIXED")], [[1, 1, 0, 1], [1, 0, 1, 0]]);
    }

    #[test]
    fn the_start_is_checked_if_checks_are_on() {
        let runs = |interval_s, states| [false, true].map(|boot| runs_at_start(&check(interval_s, states), boot));
        assert_eq!([runs(0, "ANY"), runs(9, "ALLOC"), runs(0, "START_ONLY")], [[false; 2], [true; 2], [true; 2]]);
        assert_eq!(runs(9, "REBOOT_ONLY"), [false, true]);
    }

    #[test]
    fn nodes_check_together_unless_they_cycle() {
        let left = |states| ["n1", "n2"].map(|name| until_next_ms(&check(300, states), name, 610_000));
        assert_eq!(left("ANY"), [290_001; 2]);
        assert_ne!(left("CYCLE")[0], left("CYCLE")[1]);
    }
}
