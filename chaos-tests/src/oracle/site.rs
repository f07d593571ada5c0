//! The record of a run with `--site`: programs of the site, reservations, triggers, and what a client found wrong.

/// `PrologSlurmctld`.
pub const PROLOG: &str = "/sim/prolog";
/// `EpilogSlurmctld`.
pub const EPILOG: &str = "/sim/epilog";
/// The program of triggers.
pub const TRIGGER: &str = "/sim/trigger";
/// `SuspendProgram`.
pub const SUSPEND: &str = "/sim/suspend";
/// `ResumeProgram`.
pub const RESUME: &str = "/sim/resume";
/// `JobCompLoc`.
pub const FEED: &str = "/sim/feed";
/// Follows the name of a heterogeneous job in that of its second component.
pub const SECOND: &str = "+1";
/// Begins the name of a job with a burst buffer.
pub const BUFFERED: &str = "buffered-";
/// So many burst buffers fit into the pool.
pub const POOL_BUFFERS: usize = 2;

/// A program that ran to its end.
#[derive(Clone, Debug)]
pub struct Call {
    /// Its path, or a function of `burst_buffer.lua`.
    pub program: String,
    /// The job that it ran for.
    pub job_id: Option<u32>,
    /// Virtual ms.
    pub ended_ms: u64,
}

/// A node that was reserved for a user who submits nothing.
#[derive(Clone, Debug)]
pub struct Reserved {
    /// Its name.
    pub node: String,
    /// When the reservation was acknowledged, virtual ms.
    pub from_ms: u64,
    /// When its deletion was requested, virtual ms.
    pub until_ms: u64,
}

/// See the module.
#[derive(Debug, Default)]
pub struct SiteSeen {
    /// Whether the site has a prolog and an epilog.
    pub has_programs: bool,
    /// In the order of their ends.
    pub calls: Vec<Call>,
    /// Ids of the records that the receiver of the completion feed has accepted.
    pub records: Vec<String>,
    /// Ids of the jobs with an acknowledged trigger for their end.
    pub triggers: Vec<u32>,
    /// In order.
    pub reserved: Vec<Reserved>,
    /// Answers that cannot be right.
    pub wrong: Vec<String>,
}
