//! The programs that a leader runs for the site: they take a moment, are recorded, and switch nodes off and on.

use std::path::PathBuf;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use muster_channel::{BoxFuture, Random};
use muster_controller::{Interpreter, ProgramCall, ProgramError, ProgramKind, Programs};
use turmoil::Sim;

use super::clock::now_ms;
use super::storm::Storm;
use super::world::World;
use crate::oracle::site::{Call, FEED, RESUME, SUSPEND};

/// Longest run of a program, virtual ms.
const RUN_MS_MAX: u64 = 150;
/// The receiver of the completion feed refuses one of so many records.
const FEED_FAILS_EVERY: u64 = 8;

/// Nodes that power saving switches on (`true`) or off.
pub(crate) type Switches = Arc<Mutex<Vec<(String, bool)>>>;

/// The programs on the host of one controller.
pub(crate) struct SimPrograms {
    pub(crate) oracle: crate::oracle::Oracle,
    pub(crate) switches: Switches,
    pub(crate) random: Random,
}

impl SimPrograms {
    pub(crate) fn new(world: &World, random: Random) -> Self {
        Self { oracle: world.oracle.clone(), switches: world.switches.clone(), random }
    }

    fn receive(&self, call: ProgramCall<'_>) -> Result<(), String> {
        if self.random.below(FEED_FAILS_EVERY) == 0 {
            return Err("the receiver is down".to_owned());
        }
        let id = call.variables.iter().find(|(name, _)| name == "SLURM_JOBCOMP_ID");
        self.oracle.seen().site.records.extend(id.map(|(_, id)| id.clone()));
        Ok(())
    }
}

impl Programs for SimPrograms {
    fn run<'a>(&'a self, call: ProgramCall<'a>) -> BoxFuture<'a, Result<(), ProgramError>> {
        Box::pin(async move {
            tokio::time::sleep(Duration::from_millis(self.random.below(RUN_MS_MAX))).await;
            let (program, argument) = (call.program.display().to_string(), call.arguments.last());
            if program == FEED {
                return self.receive(call).map_err(ProgramError::Failed);
            }
            if let Some(node) = argument.filter(|_| program == SUSPEND || program == RESUME) {
                self.switches.lock().expect("no holder of this lock panics").push((node.clone(), program == RESUME));
            }
            let variable = call.variables.iter().find(|(name, _)| name == "SLURM_JOB_ID").map(|(_, value)| value);
            let job_id = variable.or(argument).and_then(|id| id.parse().ok());
            self.oracle.seen().site.calls.push(Call { program, job_id, ended_ms: now_ms() });
            Ok(())
        })
    }

    fn matching<'a>(&'a self, _: ProgramKind, pattern: &'a str) -> BoxFuture<'a, Result<Vec<PathBuf>, ProgramError>> {
        Box::pin(async move { Ok(vec![pattern.into()]) })
    }

    fn interpreter(&self) -> BoxFuture<'_, std::io::Result<Box<dyn Interpreter>>> {
        let interpreter = super::scripts::SimInterpreter { oracle: self.oracle.clone(), random: self.random.clone() };
        Box::pin(async { Ok(Box::new(interpreter) as Box<dyn Interpreter>) })
    }

    fn is_simulated(&self) -> bool {
        true
    }
}

impl Storm {
    /// Carries out power saving. It is no fault of the node, so no job may end by it.
    pub(crate) fn save_power(&mut self, sim: &mut Sim<'_>, now_ms: u64) {
        let switches = std::mem::take(&mut *self.world.switches.lock().expect("no holder of this lock panics"));
        for (node, on) in switches {
            self.world.trace.event_at(now_ms, &format!("power saving switches {node} on: {on}"));
            self.count(if on { "nodes resumed" } else { "nodes suspended" });
            if on {
                self.start(sim, &node);
                continue;
            }
            if self.down.insert(node.clone()) {
                sim.crash(node.as_str());
            }
            self.world.machines[&node].power_cut(now_ms);
        }
    }
}
