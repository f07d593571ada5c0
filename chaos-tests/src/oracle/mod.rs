//! An independent record of a run: the answers that clients received, and the processes that ran on nodes.
//!
//! The guarantees are checked against this record and the final state, never against what the
//! cluster reported during the run.

pub mod accounts;
pub mod links;
pub mod outages;
pub mod racks;
mod registers;
pub mod repairs;
pub mod results;
pub mod site;
pub mod training;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, Mutex, MutexGuard};

pub use registers::{Value, Write, Written, comment_of, drain_of, hold_of, may_be, remark_of};

/// What a simulated node draws without jobs.
pub const IDLE_WATTS: u32 = 100;
/// What each busy core adds.
pub const CORE_WATTS: u32 = 10;
/// So many jobs may use the one kind of license at a time.
pub const LICENSES: usize = 2;

/// The answer to a submit.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Told {
    /// The job was accepted.
    Accepted {
        /// Slurm's number.
        job_id: u32,
        /// Never reused.
        sluid: u64,
    },
    /// The job was refused, and will never run.
    Refused,
    /// No answer: the job may exist or not.
    Unknown,
}

/// One submit. Its job name is unique, so that a duplicate is visible.
#[derive(Clone, Debug)]
pub struct Submit {
    /// When the client sent it, virtual ms.
    pub asked_ms: u64,
    /// When the client received the answer, virtual ms.
    pub told_ms: u64,
    /// The answer.
    pub told: Told,
}

/// The processes of one step on one node.
#[derive(Clone, Debug, Default)]
pub struct Run {
    /// SLUID of the job.
    pub sluid: u64,
    /// Its attempt.
    pub attempt: u32,
    /// Slurm's number of the step.
    pub step: u32,
    /// Name of the node.
    pub node: String,
    /// Bitmap of its cores, least significant bit first.
    pub cores: Vec<u8>,
    /// When its processes started, virtual ms.
    pub began_ms: u64,
    /// When the last of its processes ended, virtual ms; `None`: some are running.
    pub over_ms: Option<u64>,
    /// The status of wait(2), if they ended by themselves; `None`: they are running, were
    /// ended, or died in a power cut.
    pub ended_with: Option<u32>,
    /// When its processes were stopped and continued, in turn, virtual ms.
    pub switches_ms: Vec<u64>,
    /// When they were told to end, virtual ms.
    pub told_to_end_ms: Option<u64>,
    /// Since when they are frozen, virtual ms. `None` also after a thaw, because they then count as having run all the time.
    pub frozen_ms: Option<u64>,
}

/// A listing that a client received.
#[derive(Clone, Debug)]
pub struct Read {
    /// When the client sent the request, virtual ms.
    pub asked_ms: u64,
    /// When the client received the answer, virtual ms.
    pub told_ms: u64,
    /// The controller that answered.
    pub from: String,
    /// Log index of the listed state, according to the controller.
    pub index: u64,
    /// Uid and job id of all jobs in it.
    pub jobs: Vec<(u64, u32)>,
    /// Jobs that were pending or running.
    pub live: Vec<u64>,
    /// Jobs that were held by their user.
    pub held: Vec<u64>,
}

/// One `muster status`.
#[derive(Clone, Copy, Debug)]
pub struct Status {
    /// When the command began, virtual ms.
    pub asked_ms: u64,
    /// When it ended, virtual ms.
    pub told_ms: u64,
    /// Whether it showed a cluster that serves.
    pub is_green: bool,
}

/// The time limit of an attempt.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Limit {
    /// Length of the limit.
    pub ms: u64,
    /// The earliest time at which the limit may end the attempt, virtual ms, according to committed states. Cluster
    /// time may pass the end earlier than virtual time, if a leader's clock is ahead.
    pub passes_ms: u64,
}

/// Everything that was recorded.
#[derive(Debug, Default)]
pub struct Seen {
    /// With racks: what each job has asked of them, by its name.
    pub racks: BTreeMap<String, racks::RackRequest>,
    /// By job name.
    pub submits: BTreeMap<String, Submit>,
    /// Accepted cancels: sluid and time.
    pub cancelled: BTreeMap<u64, u64>,
    /// Accepted releases of held jobs: sluid and time.
    pub released: BTreeMap<u64, u64>,
    /// In order of their start.
    pub runs: Vec<Run>,
    /// Nodes of each committed attempt, by sluid and number, including nodes on which nothing ran.
    pub placed: BTreeMap<(u64, u32), Vec<String>>,
    /// In the order of their answers.
    pub reads: Vec<Read>,
    /// One after the other.
    pub statuses: Vec<Status>,
    /// Writes of each register, in order. Each register has a single writer. The first entry is the initial value.
    pub writes: BTreeMap<String, Vec<Write>>,
    /// In the order of their answers.
    pub values: Vec<Value>,
    /// Jobs that their users may end.
    pub endable: BTreeSet<u64>,
    /// Jobs that have asked for one license.
    pub licensed: BTreeSet<u64>,
    /// The nodes and the watts of each power budget.
    pub budgets: Vec<(Vec<String>, u32)>,
    /// Time limit of each committed attempt, by sluid and number.
    pub limits: BTreeMap<(u64, u32), Limit>,
    /// Time of the first fault of each node, by name.
    pub node_faults: BTreeMap<String, u64>,
    /// Periods in which a majority of controllers ran without faults.
    pub calm: Vec<(u64, u64)>,
    /// The time that slow disks and distance add to a failover, ms.
    pub allowance_ms: u64,
    /// Periods without a leader that has a quorum.
    pub leaderless: Vec<(u64, u64)>,
    /// Valid requests that were finally refused: name and reason.
    pub turned_away: Vec<(String, String)>,
    /// The jobs that a submit filter has refused.
    pub refused_by_filter: Vec<String>,
    /// Actions of an administrator, and whether they succeeded in the end.
    pub deeds: Vec<(String, bool)>,
    /// Invalid requests: name, and the outcome if they were not refused.
    pub poison: Vec<(String, Option<String>)>,
    /// The number of repeated requests with a correct answer, by kind.
    pub repeats: BTreeMap<&'static str, u64>,
    /// When a snapshot was restored, virtual ms.
    pub restored_ms: Option<u64>,
    /// Empty without `--site`.
    pub site: site::SiteSeen,
    /// Empty without `--training`.
    pub training: training::TrainingSeen,
    /// Empty without `--outages`.
    pub outages: outages::OutagesSeen,
    /// Empty without `--links` and `--each-link`.
    pub links: links::LinksSeen,
    /// Empty without a restore or a long outage of all nodes.
    pub results: results::ResultsSeen,
    /// Empty unless a store is damaged.
    pub repairs: repairs::RepairsSeen,
    /// Daemons that ended by themselves although they had no fault.
    pub ended: Vec<String>,
}

/// Shared by the clients and machines of a run. Cheap to clone.
#[derive(Clone, Debug, Default)]
pub struct Oracle(Arc<Mutex<Seen>>);

impl Oracle {
    /// For recording and checking.
    pub fn seen(&self) -> MutexGuard<'_, Seen> {
        self.0.lock().expect("no holder of this lock panics")
    }
}
