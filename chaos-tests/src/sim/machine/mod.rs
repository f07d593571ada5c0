//! A simulated computer: its boots, the disk of its journal, and its processes in virtual time.
//!
//! A process is a record with its end time, and needs no thread. So it continues while noded is down, like a real step
//! with its supervisor, and dies with the machine. Its exit record is on disk as soon as it ends.

mod lease;

use muster_dialect::step::StepId;
use muster_proto::durable::{GpuHealth, StepExit};
use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, MutexGuard};

use muster_model::agent::{AttemptKey, FoundStep, StepKey, SupervisorState};
use muster_noded::JournalStore;
use muster_noded::journal::MemoryJournal;
use tokio::sync::watch;

use super::clock::EPOCH_MS;
use super::trace::Trace;
use crate::oracle::{Oracle, Run};

/// Wait status of a process that SIGKILL ended.
const KILLED: u32 = 9;
/// Wait status of a process that SIGTERM ended.
const TERMINATED: u32 = 15;
/// Wait status of a process that exits with 1.
const FAILED: u32 = 0x100;

/// The behaviour of a process.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Work {
    /// Its run time, virtual ms.
    pub(crate) run_ms: u64,
    /// Its wait status if nothing ends it earlier.
    pub(crate) status: u32,
    /// Whether it ignores SIGTERM.
    pub(crate) stubborn: bool,
}

/// Shared by noded's interface to this machine, the faults and the run. Cheap to clone.
#[derive(Clone)]
pub(crate) struct Machine {
    /// `NodeName`.
    pub(crate) name: String,
    /// Its journal, which survives restarts of noded and of the machine.
    pub(crate) journal: MemoryJournal,
    /// The stored configuration from the leader.
    pub(crate) config: MemoryJournal,
    /// Its ledger of energy.
    pub(crate) ledger: MemoryJournal,
    /// What noded notices about its GPUs.
    pub(crate) gpus: watch::Sender<GpuHealth>,
    state: Arc<Mutex<State>>,
    oracle: Oracle,
    trace: Trace,
}

#[derive(Default)]
struct State {
    boots: u32,
    booted_ms: u64,
    spools: u8,
    is_spool_hung: bool,
    /// The host answers no packet.
    is_silent: bool,
    /// Every process fails at once.
    is_broken: bool,
    has_broken_prolog: bool,
    /// End of the node's lease as noded last saved it, virtual ms, and the boot.
    lease: Option<(u32, u64)>,
    processes: BTreeMap<StepKey, Process>,
}

struct Process {
    /// Index into the oracle's list.
    run: usize,
    stubborn: bool,
    ends_ms: u64,
    /// While it is stopped: the rest of its run time, virtual ms.
    left_ms: Option<u64>,
    /// Since when it makes no progress, virtual ms.
    hung_ms: Option<u64>,
    status: u32,
    ended_by_others: bool,
    /// Its supervisor ends it at this time, unless the lease was renewed.
    lease_ms: Option<u64>,
    lease_over: bool,
    /// Its supervisor freezes it at the end of the lease.
    freezes: bool,
    /// Since when it is frozen, virtual ms. Its own time stands still there.
    frozen_ms: Option<u64>,
    over: Over,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Over {
    No,
    /// Its exit record is on disk.
    Recorded,
    /// The machine died while it was running.
    Lost,
}

impl Machine {
    /// Powered on at virtual time 0.
    pub(crate) fn new(name: &str, oracle: &Oracle, trace: &Trace) -> Self {
        let state = State { boots: 1, spools: 1, ..State::default() };
        Self {
            name: name.to_owned(),
            journal: MemoryJournal::default(),
            config: MemoryJournal::default(),
            ledger: MemoryJournal::default(),
            gpus: watch::Sender::default(),
            state: Arc::new(Mutex::new(state)),
            oracle: oracle.clone(),
            trace: trace.clone(),
        }
    }

    /// Id of the current boot.
    pub(crate) fn boot_id(&self) -> String {
        format!("{}-boot-{}", self.name, self.state().boots)
    }

    pub(crate) fn is_spool_hung(&self) -> bool {
        self.state().is_spool_hung
    }

    pub(crate) fn set_spool_hung(&self, is_hung: bool) {
        self.state().is_spool_hung = is_hung;
    }

    pub(crate) fn is_silent(&self) -> bool {
        self.state().is_silent
    }

    pub(crate) fn set_silent(&self, is_silent: bool) {
        self.state().is_silent = is_silent;
    }

    /// From now on, every process that starts here fails at once.
    pub(crate) fn break_down(&self) {
        self.state().is_broken = true;
    }

    pub(crate) fn break_prolog(&self) {
        self.state().has_broken_prolog = true;
    }

    /// The error of a prolog that runs now.
    pub(crate) fn prolog_failure(&self) -> Option<String> {
        if self.state().has_broken_prolog { Some("exit status: 1".to_owned()) } else { None }
    }

    /// Id of the spool directory.
    pub(crate) fn spool_id(&self) -> Vec<u8> {
        [self.name.as_bytes(), &[self.state().spools; 16]].concat()[..16].to_vec()
    }

    /// Whether the spool was removed since the boot: earlier processes may be running without a journal entry.
    pub(crate) fn has_lost_a_spool(&self) -> bool {
        self.state().spools > 1
    }

    /// Removes noded's directory. Processes continue.
    pub(crate) fn wipe_spool(&self) {
        self.journal.replace(&[]).expect("this disk has room");
        self.ledger.replace(&[]).expect("this disk has room");
        self.config.replace(&[]).expect("this disk has room");
        let mut state = self.state();
        (state.spools, state.lease) = (state.spools + 1, None);
    }

    /// Time of the last boot, virtual ms.
    pub(crate) fn booted_ms(&self) -> u64 {
        self.state().booted_ms
    }

    /// The power fails at `now_ms`, and returns: all processes are dead.
    pub(crate) fn power_cut(&self, now_ms: u64) {
        self.settle(now_ms);
        let mut state = self.state();
        for process in state.processes.values_mut().filter(|process| process.over == Over::No) {
            process.over = Over::Lost;
            self.note_over(process.run, now_ms, None);
        }
        state.boots += 1;
        state.booted_ms = now_ms;
        self.journal.power_cut();
        self.ledger.power_cut();
    }

    /// End of the lease in this boot, virtual ms.
    pub(crate) fn lease_ms(&self) -> Option<u64> {
        let state = self.state();
        state.lease.filter(|(boot, _)| *boot == state.boots).map(|(_, until_ms)| until_ms)
    }

    /// noded saves the end of the lease at `now_ms`.
    pub(crate) fn keep_lease(&self, now_ms: u64, until_ms: u64) {
        // Supervisors whose known end has passed looked before this.
        self.settle(now_ms);
        let mut state = self.state();
        state.lease = Some((state.boots, until_ms));
    }

    /// Starts the process of `run`. Its supervisor knows this end of the node's lease.
    pub(crate) fn begin(&self, run: Run, work: Work, lease_ms: Option<u64>) {
        let now_ms = run.began_ms;
        let step = StepKey { attempt: AttemptKey { sluid: run.sluid, attempt: run.attempt }, step: run.step };
        self.trace.event_at(now_ms, &format!("{} begins {step} on cores {:02x?}", self.name, run.cores));
        let index = {
            let mut seen = self.oracle.seen();
            seen.runs.push(run);
            seen.runs.len() - 1
        };
        let work = if self.state().is_broken { Work { run_ms: 1, status: FAILED, ..work } } else { work };
        let (ends_ms, status, stubborn) = (now_ms + work.run_ms, work.status, work.stubborn);
        let (ended_by_others, lease_over, over) = (false, false, Over::No);
        let process = Process {
            run: index,
            stubborn,
            ends_ms,
            left_ms: None,
            hung_ms: None,
            status,
            ended_by_others,
            lease_ms,
            lease_over,
            freezes: false,
            frozen_ms: None,
            over,
        };
        self.state().processes.insert(step, process);
    }

    /// The job's script, if it runs here and is not being ended.
    pub(crate) fn script_of(&self, sluid: u64, now_ms: u64) -> Option<StepKey> {
        self.settle(now_ms);
        let state = self.state();
        let mut running = state
            .processes
            .iter()
            .filter(|(_, it)| it.over == Over::No && !it.ended_by_others && it.frozen_ms.is_none());
        running.find(|(step, _)| (step.attempt.sluid, step.step) == (sluid, StepId::BATCH.0)).map(|(step, _)| *step)
    }

    /// The step makes no more progress, and never ends by itself.
    pub(crate) fn hang(&self, step: StepKey, now_ms: u64) {
        if let Some(process) = self.state().processes.get_mut(&step) {
            process.ends_ms = u64::MAX;
            process.hung_ms = Some(now_ms);
        }
    }

    /// All steps make no progress from this time on. `None`: they make progress again.
    pub(crate) fn stall(&self, since_ms: Option<u64>) {
        for process in self.state().processes.values_mut() {
            process.hung_ms = since_ms;
        }
    }

    /// The step exits with 1.
    pub(crate) fn fail(&self, step: StepKey, now_ms: u64) {
        if let Some(process) = self.state().processes.get_mut(&step) {
            process.ends_ms = now_ms;
            process.status = FAILED;
        }
    }

    /// For how long the step has made no progress, virtual ms.
    pub(crate) fn quiet_ms(&self, step: StepKey, now_ms: u64) -> u64 {
        let hung_ms = self.state().processes.get(&step).and_then(|process| process.hung_ms);
        hung_ms.map_or(0, |hung_ms| now_ms.saturating_sub(hung_ms))
    }

    /// Stops a step or lets it continue, unless it is being ended.
    pub(crate) fn suspend(&self, step: StepKey, now_ms: u64, suspended: bool) {
        self.settle(now_ms);
        let mut state = self.state();
        let process = state.processes.get_mut(&step).filter(|it| it.over == Over::No && !it.ended_by_others);
        let Some(process) = process.filter(|it| it.left_ms.is_some() != suspended) else { return };
        let own_ms = process.frozen_ms.unwrap_or(now_ms);
        (process.ends_ms, process.left_ms) = match process.left_ms {
            Some(left_ms) => (own_ms + left_ms, None),
            None => (u64::MAX, Some(process.ends_ms - own_ms)),
        };
        self.oracle.seen().runs[process.run].switches_ms.push(now_ms);
        self.trace.event_at(now_ms, &format!("{} {} {step}", self.name, if suspended { "stops" } else { "continues" }));
    }

    /// Sends SIGTERM to one step at once, and SIGKILL after `kill_wait_ms`.
    pub(crate) fn end(&self, step: StepKey, now_ms: u64, term_ms: u64, kill_wait_ms: u64) {
        self.settle(now_ms);
        let mut state = self.state();
        let Some(process) = state.processes.get_mut(&step).filter(|process| process.over == Over::No) else { return };
        self.oracle.seen().runs[process.run].told_to_end_ms.get_or_insert(now_ms);
        process.freezes = false;
        if process.frozen_ms.is_some() {
            return process.kill_frozen(now_ms);
        }
        let (after, status) = if process.stubborn { (kill_wait_ms, KILLED) } else { (term_ms, TERMINATED) };
        if now_ms + after < process.ends_ms {
            (process.ends_ms, process.status, process.ended_by_others) = (now_ms + after, status, true);
        }
    }

    /// If the step is killed now, the cause is the end of the node's lease.
    pub(crate) fn note_lease_over(&self, step: StepKey) {
        if let Some(process) = self.state().processes.get_mut(&step).filter(|process| process.over == Over::No) {
            process.lease_over = true;
        }
    }

    /// When a step will end, without further changes; `None`: it is over, or never existed.
    pub(crate) fn ends_ms(&self, step: StepKey, now_ms: u64) -> Option<u64> {
        self.settle(now_ms);
        let state = self.state();
        state.processes.get(&step).filter(|process| process.over == Over::No).map(Process::expected_end_ms)
    }

    /// The exit record of a step that is over.
    pub(crate) fn exit(&self, step: StepKey) -> Option<StepExit> {
        let state = self.state();
        let process = state.processes.get(&step).filter(|process| process.over == Over::Recorded)?;
        let end_ms = EPOCH_MS + process.ends_ms;
        let (wait_status, lease_over) = (process.status, process.lease_over);
        Some(StepExit { wait_status, end_ms, empty: true, void: lease_over, ..StepExit::default() })
    }

    /// Running steps of an attempt.
    pub(crate) fn living(&self, attempt: AttemptKey, now_ms: u64) -> Vec<StepKey> {
        self.settle(now_ms);
        let state = self.state();
        let living =
            state.processes.iter().filter(|(step, process)| step.attempt == attempt && process.over == Over::No);
        living.map(|(step, _)| *step).collect()
    }

    /// Whether any process is running.
    pub(crate) fn works(&self, now_ms: u64) -> bool {
        self.settle(now_ms);
        self.state().processes.values().any(|process| process.over == Over::No)
    }

    /// The steps that a new noded finds.
    pub(crate) fn found(&self, now_ms: u64) -> Vec<FoundStep> {
        self.settle(now_ms);
        let steps: Vec<(StepKey, Over)> =
            self.state().processes.iter().map(|(step, process)| (*step, process.over)).collect();
        let found = steps.into_iter().map(|(step, over)| match over {
            Over::No => FoundStep { step, found: SupervisorState::Lives },
            Over::Recorded => {
                let exit = self.exit(step).expect("its record was just seen");
                FoundStep { step, found: SupervisorState::Exited(exit) }
            }
            Over::Lost => FoundStep { step, found: SupervisorState::Lost },
        });
        found.collect()
    }

    /// Deletes the files of an attempt.
    pub(crate) fn clean(&self, attempt: AttemptKey) {
        self.state().processes.retain(|step, process| step.attempt != attempt || process.over == Over::No);
    }

    /// Records the processes that ended by themselves before `now_ms`.
    pub(crate) fn settle(&self, now_ms: u64) {
        let mut state = self.state();
        let renewed_ms = state.lease.map(|(_, until_ms)| until_ms);
        if let Some(until_ms) = renewed_ms.filter(|until_ms| *until_ms <= now_ms) {
            self.note_lease_end(until_ms);
        }
        for (step, process) in &mut state.processes {
            if process.over == Over::No {
                process.obey_lease(now_ms, renewed_ms);
                if process.frozen_ms.is_some() {
                    self.oracle.seen().runs[process.run].frozen_ms = process.frozen_ms;
                }
            }
            if process.over == Over::No && process.expected_end_ms() <= now_ms {
                process.over = Over::Recorded;
                if process.lease_over {
                    // The end of its lease counts as a fault of the node, whatever prevented the renewal.
                    self.oracle.seen().node_faults.entry(self.name.clone()).or_insert(process.ends_ms);
                }
                let by_itself = (!process.ended_by_others).then_some(process.status);
                self.note_over(process.run, process.ends_ms, by_itself);
                let (name, at_ms, status) = (&self.name, process.ends_ms, process.status);
                self.trace.event_at(at_ms, &format!("{name} ended {step} with {status:#x}"));
            }
        }
    }

    /// The end of the lease also ends a job that has this node, and whose processes are elsewhere or have not begun.
    fn note_lease_end(&self, at_ms: u64) {
        let seen = &mut *self.oracle.seen();
        for (&(sluid, attempt), _) in seen.placed.iter().filter(|(_, nodes)| nodes.contains(&self.name)) {
            let runs = seen.runs.iter().filter(|run| (run.sluid, run.attempt) == (sluid, attempt));
            let over_ms = runs.map(|run| run.over_ms.unwrap_or(u64::MAX)).max();
            if over_ms.is_none_or(|over_ms| over_ms >= at_ms) && seen.endable.insert(sluid) {
                self.trace.event_at(at_ms, &format!("the lease of {} ends under sluid {sluid}", self.name));
            }
        }
    }

    fn note_over(&self, run: usize, at_ms: u64, by_itself: Option<u32>) {
        let mut seen = self.oracle.seen();
        (seen.runs[run].over_ms, seen.runs[run].ended_with) = (Some(at_ms), by_itself);
    }

    fn state(&self) -> MutexGuard<'_, State> {
        self.state.lock().expect("no holder of this lock panics")
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const STEP: StepKey = StepKey { attempt: AttemptKey { sluid: 7, attempt: 1 }, step: 0 };

    fn machine() -> (Machine, Oracle) {
        let oracle = Oracle::default();
        let machine = Machine::new("n1", &oracle, &Trace::new(false));
        let (sluid, attempt) = (STEP.attempt.sluid, STEP.attempt.attempt);
        let (node, cores) = ("n1".to_owned(), vec![1]);
        let run = Run { sluid, attempt, step: 0, node, cores, began_ms: 10, ..Run::default() };
        machine.begin(run, Work { run_ms: 100, status: 0x100, stubborn: true }, None);
        (machine, oracle)
    }

    #[test]
    fn a_process_ends_by_itself_and_leaves_a_record() {
        let (machine, oracle) = machine();
        assert_eq!(machine.ends_ms(STEP, 109), Some(110));
        assert_eq!(machine.found(110)[0].found, SupervisorState::Exited(machine.exit(STEP).unwrap()));
        assert_eq!(machine.exit(STEP).unwrap().wait_status, 0x100);
        assert_eq!(oracle.seen().runs[0].over_ms, Some(110));
    }

    #[test]
    fn a_stubborn_process_waits_for_sigkill_and_a_power_cut_leaves_no_record() {
        let (machine, oracle) = machine();
        machine.end(STEP, 20, 1, 50);
        assert_eq!(machine.ends_ms(STEP, 60), Some(70));
        let boot = machine.boot_id();
        machine.power_cut(65);
        assert_ne!(machine.boot_id(), boot);
        assert_eq!(machine.found(80)[0].found, SupervisorState::Lost);
        assert_eq!(oracle.seen().runs[0].over_ms, Some(65));
        assert!(machine.living(STEP.attempt, 80).is_empty());
    }

    #[test]
    fn the_end_of_a_lease_may_end_only_the_open_jobs_of_its_node() {
        for (until_ms, endable) in [(50, vec![7, 8]), (150, vec![8])] {
            let (first, oracle) = machine();
            for (sluid, node) in [(7, "n2"), (8, "n2"), (9, "n3")] {
                oracle.seen().placed.insert((sluid, 1), vec!["n1".into(), node.into()]);
            }
            first.settle(200);
            let second = Machine::new("n2", &oracle, &Trace::new(false));
            second.keep_lease(0, until_ms);
            second.keep_lease(200, 500);
            assert_eq!(Vec::from_iter(oracle.seen().endable.clone()), endable);
        }
    }
}
