//! The MPIR process acquisition interface of the MPI Forum: a debugger of srun reads where the tasks are.
//!
//! A debugger that starts srun sets `MPIR_being_debugged`, and the tasks then wait at their start until it has returned
//! from `MPIR_Breakpoint`. A debugger that attaches later only reads the table.

use std::collections::BTreeMap;
use std::ffi::{CString, c_char, c_int};
use std::sync::atomic::Ordering::SeqCst;
use std::sync::atomic::{AtomicI32, AtomicPtr};

use muster_proto::wire::{StepMade, TaskStarted};

/// `MPIR_DEBUG_SPAWNED`
const SPAWNED: c_int = 1;

/// `MPIR_PROCDESC`
#[repr(C)]
struct Process {
    host_name: *const c_char,
    executable_name: *const c_char,
    pid: c_int,
}

// SAFETY: mpir.c defines these. Each atomic type has the layout of the C type, and no C code uses the variables.
unsafe extern "C" {
    safe static MPIR_proctable: AtomicPtr<Process>;
    safe static MPIR_proctable_size: AtomicI32;
    safe static MPIR_being_debugged: AtomicI32;
    safe static MPIR_debug_state: AtomicI32;
    safe static totalview_jobid: AtomicPtr<c_char>;
    safe static totalview_stepid: AtomicPtr<c_char>;
    safe fn MPIR_Breakpoint();
}

pub(super) fn is_debugged() -> bool {
    MPIR_being_debugged.load(SeqCst) != 0
}

/// The tasks that have started, until all have.
pub(super) struct ProcessTable {
    /// The program of each part of the step, and its number of tasks.
    programs: Vec<(String, usize)>,
    started: BTreeMap<u32, TaskStarted>,
}

impl ProcessTable {
    pub(super) fn new(step: &StepMade, programs: Vec<(String, usize)>) -> Self {
        totalview_jobid.store(forever(&step.job_id.to_string()).cast_mut(), SeqCst);
        totalview_stepid.store(forever(&step.step_id.to_string()).cast_mut(), SeqCst);
        Self { programs, started: BTreeMap::new() }
    }

    /// After the last task, it shows the table to the debugger. Returns whether the tasks have to be continued now.
    pub(super) fn on_started(&mut self, task: TaskStarted) -> bool {
        let is_new = self.started.insert(task.task, task).is_none();
        if !is_new || self.started.len() != self.programs.iter().map(|(_, tasks)| tasks).sum::<usize>() {
            return false;
        }
        let programs = self.programs.iter().flat_map(|(program, tasks)| std::iter::repeat_n(forever(program), *tasks));
        let process = |(task, executable_name): (&TaskStarted, _)| Process {
            host_name: forever(&task.host),
            executable_name,
            pid: task.pid as c_int,
        };
        let table: Vec<Process> = self.started.values().zip(programs).map(process).collect();
        MPIR_proctable_size.store(table.len() as c_int, SeqCst);
        MPIR_proctable.store(table.leak().as_mut_ptr(), SeqCst);
        MPIR_debug_state.store(SPAWNED, SeqCst);
        let were_stopped = is_debugged();
        MPIR_Breakpoint();
        were_stopped
    }
}

fn forever(text: &str) -> *const c_char {
    CString::new(text).unwrap_or_default().into_raw()
}
