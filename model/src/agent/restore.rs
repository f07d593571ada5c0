//! Continues after a restart, with the rows of the journal and the steps that were found.

use super::machine::step_key;
use super::progress::{BATCH, EXTERN};
use super::row::record;
use super::{Action, Agent, AgentOptions, AttemptKey, FoundStep, Phase, Record, StepKey, SupervisorState};
use muster_proto::durable::StepExit;

/// Wait status "exit code 1", for a step that left neither a supervisor nor an exit record.
const LOST_STATUS: u32 = 0x0100;

impl Agent {
    /// The agent that `records` describe, and its first actions. A step that is not in `found` has never begun.
    #[must_use]
    pub fn restore(
        options: AgentOptions,
        boot_id: &str,
        records: Vec<Record>,
        found: Vec<FoundStep>,
        now_ms: u64,
    ) -> (Self, Vec<Action>) {
        let mut agent = Self::empty(options);
        // The previous daemon may have vouched until now.
        agent.witnessing.vouched_ms = now_ms;
        for record in records {
            agent.put(record);
        }
        let mut out = Vec::new();
        if agent.boot_id != boot_id {
            agent.begin_boot(boot_id, &mut out);
        }
        for stray in found.iter().filter(|found| !agent.knows(found)) {
            // It is not in the journal, so the cluster does not know of it.
            out.push(Action::Kill { step: stray.step });
        }
        let keys: Vec<AttemptKey> = agent.attempts.keys().copied().collect();
        for key in keys {
            agent.resume_steps(key, &found, now_ms, &mut out);
            agent.resume_attempt(key, now_ms, &mut out);
        }
        (agent, out)
    }

    /// After a boot nothing is left of older attempts. The registration tells the cluster so.
    fn begin_boot(&mut self, boot_id: &str, out: &mut Vec<Action>) {
        let of_another = !self.boot_id.is_empty();
        self.boot_id = boot_id.to_owned();
        out.push(self.journal(record::Body::Boot(self.boot_id.clone())));
        let open = self.attempts.values_mut().filter(|row| of_another && row.phase() < Phase::Released);
        let mut closed = Vec::new();
        for row in open {
            row.set_phase(Phase::Released);
            row.steps.clear();
            closed.push(row.key());
        }
        out.extend(closed.into_iter().map(|key| self.journal_attempt(key)));
    }

    fn knows(&self, found: &FoundStep) -> bool {
        let row = self.attempts.get(&found.step.attempt);
        found.found != SupervisorState::Lives
            || row.is_some_and(|row| row.steps.iter().any(|step| step.step == found.step.step))
    }

    fn resume_steps(&mut self, key: AttemptKey, found: &[FoundStep], now: u64, out: &mut Vec<Action>) {
        let row = self.attempts.get(&key).expect("keys were just listed");
        let open: Vec<u32> = row.steps.iter().filter(|step| step.exit.is_none()).map(|step| step.step).collect();
        for step in open {
            let step = step_key(key, step);
            let Some(FoundStep { found: class, .. }) = found.iter().find(|found| found.step == step) else {
                self.resume_never_begun(step, now, out);
                continue;
            };
            match class {
                // Its supervisor reports its start and its exit again.
                SupervisorState::Lives => {}
                SupervisorState::Exited(exit) => self.on_step_exited(step, exit.clone(), now, out),
                SupervisorState::Lost => {
                    let error = "the step's supervisor is gone, and left no exit record".to_owned();
                    let exit = StepExit { wait_status: LOST_STATUS, error, ..StepExit::default() };
                    self.on_step_exited(step, exit, now, out);
                }
            }
        }
    }

    /// The journal does not have what a step runs. So the step is forgotten, and the leader sends its launch again. If the leader
    /// would not, the attempt ends as by a failure of the node, and the job may be requeued.
    fn resume_never_begun(&mut self, step: StepKey, now: u64, out: &mut Vec<Action>) {
        let row = self.attempts.get_mut(&step.attempt).expect("keys were just listed");
        let is_confirmed = row.steps.iter().any(|known| known.step == step.step && known.started);
        if row.phase() == Phase::Prepared && !is_confirmed && step.step != EXTERN {
            row.steps.retain(|known| known.step != step.step);
            return out.push(self.journal_attempt(step.attempt));
        }
        // Only a script is confirmed before it begins. Any other step has run then, and its files were removed by hand.
        let void = !is_confirmed || step.step == BATCH;
        let error = "the step has left nothing in the node's spool".to_owned();
        self.on_step_exited(step, StepExit { wait_status: LOST_STATUS, error, void, ..StepExit::default() }, now, out);
    }

    fn resume_attempt(&mut self, key: AttemptKey, now: u64, out: &mut Vec<Action>) {
        let row = self.attempts.get_mut(&key).expect("keys were just listed");
        let prepare = row.prepare.clone().unwrap_or_default();
        match row.phase() {
            // An interrupted prolog runs again, as after a restart of slurmd.
            Phase::Prologue => out.push(Action::RunProlog { attempt: key, prepare }),
            Phase::Ending if row.has_live_steps() => {
                for step in row.steps.iter_mut().filter(|step| step.exit.is_none()) {
                    step.kill_at_ms = 0;
                }
                self.begin_end(key, now, out);
            }
            Phase::Ending => self.begin_end(key, now, out),
            Phase::Emptying => {
                let told = out.contains(&Action::VerifyEmpty { attempt: key });
                if !told {
                    out.push(Action::VerifyEmpty { attempt: key });
                }
            }
            Phase::Epilogue => out.push(Action::RunEpilog { attempt: key, prepare }),
            Phase::Prepared => self.tell_suspension(key, out),
            Phase::Released | Phase::Refused => {}
        }
    }
}
