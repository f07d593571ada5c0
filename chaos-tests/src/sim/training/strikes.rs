//! Applies the faults of the job's script.

use crate::sim::faults::What;
use crate::sim::storm::{Storm, Undo};

impl Storm {
    /// Lets the script hang or fail. Empty: it does not run now.
    pub(in crate::sim) fn strike_script(&self, now_ms: u64, what: What) -> Vec<Undo> {
        let Some(sluid) = self.world.oracle.seen().training.sluid else { return Vec::new() };
        let mut undo = Vec::new();
        for machine in self.world.machines.values() {
            let Some(step) = machine.script_of(sluid, now_ms) else { continue };
            if what == What::HangScript {
                machine.hang(step, now_ms);
                self.world.oracle.seen().training.hung.insert(step.attempt.attempt);
            } else {
                machine.fail(step, now_ms);
            }
            undo.push(Undo::Nothing);
        }
        undo
    }
}
