//! Whether a job must wait for reasons of its own.

use muster_dialect::state::Reason;

use crate::policy::Denial;

/// Whether the dependencies of a job are satisfied.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub enum DependencyState {
    /// All are satisfied, or there are none.
    #[default]
    Met,
    /// Not satisfied yet.
    Waits,
    /// Can never be satisfied.
    Never,
}

/// What a job waits for because of its burst buffer.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum BufferWait {
    /// It is staged in, or the job needs none.
    None,
    /// The stage-in runs.
    StageIn,
    /// The stage-in has not begun.
    Space,
}

/// State of a pending job, or of an array with tasks that have not started.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Readiness {
    /// Held by its user or an administrator.
    pub held: bool,
    /// After a restore: a node that has not reported may run it already.
    pub in_doubt: bool,
    /// State of its dependencies.
    pub dependency: DependencyState,
    /// State of its burst buffer.
    pub buffer: BufferWait,
    /// Start no earlier than this; 0: at once.
    pub begin_ms: u64,
    /// Start no later than this; 0: no deadline.
    pub deadline_ms: u64,
    /// How many more tasks of its array may run at the same time; `u32::MAX`: no limit.
    pub array_room: u32,
}

impl Default for Readiness {
    fn default() -> Self {
        let (held, dependency) = (false, DependencyState::Met);
        Self {
            held,
            in_doubt: false,
            dependency,
            buffer: BufferWait::None,
            begin_ms: 0,
            deadline_ms: 0,
            array_room: u32::MAX,
        }
    }
}

impl Readiness {
    /// For a job that was just submitted or released: its dependencies were not checked yet.
    pub fn at_first(held: bool, depends: bool, begin_ms: u64) -> Self {
        let dependency = if depends { DependencyState::Waits } else { DependencyState::Met };
        Self { held, dependency, begin_ms, ..Self::default() }
    }

    /// For two jobs that start together.
    #[must_use]
    pub fn and(self, other: Self) -> Self {
        Self {
            held: self.held || other.held,
            in_doubt: self.in_doubt || other.in_doubt,
            dependency: self.dependency.max(other.dependency),
            buffer: self.buffer.max(other.buffer),
            begin_ms: self.begin_ms.max(other.begin_ms),
            deadline_ms: [self.deadline_ms, other.deadline_ms].into_iter().filter(|at| *at != 0).min().unwrap_or(0),
            ..self
        }
    }

    /// Whether the job itself allows a start at `now_ms`.
    pub fn check(&self, now_ms: u64) -> Result<(), Denial> {
        let denial = match () {
            () if self.held => Denial::Held,
            () if self.dependency == DependencyState::Never => Denial::DependencyNever,
            () if self.dependency == DependencyState::Waits => Denial::Dependency,
            () if self.begin_ms > now_ms => Denial::BeginTime,
            () if self.deadline_ms != 0 && self.deadline_ms <= now_ms => Denial::Deadline,
            () if self.in_doubt => Denial::Restored,
            () if self.array_room == 0 => Denial::ArrayLimit,
            () if self.buffer == BufferWait::Space => Denial::BufferSpace,
            () if self.buffer == BufferWait::StageIn => Denial::StageIn,
            () => return Ok(()),
        };
        Err(denial)
    }

    /// The reason that `squeue` shows before the scheduler has considered the job: most jobs wait for their turn, so it
    /// rarely has to be changed.
    pub fn reason(&self, now_ms: u64) -> Reason {
        self.check(now_ms).err().map_or(Reason::Priority, Denial::reason)
    }
}
