//! The records of the journal.
//! DURABLE: they are on the node's own disk. Never renumber a tag; only add new ones.
//!
//! A record contains the whole row that changed, so that replaying a record means storing its row.

use muster_proto::durable::{StepExit, StepNode};
use muster_proto::wire;

/// A row is compacted when it has this many steps that are over and acknowledged.
const STEPS_KEPT: usize = 32;

/// One record of the journal.
#[derive(Clone, PartialEq, prost::Message)]
pub struct Record {
    /// The number that the next report gets.
    #[prost(uint64, tag = "1")]
    pub next_seq: u64,
    /// The row that changed.
    #[prost(oneof = "record::Body", tags = "2, 3, 4, 5, 6, 520")]
    pub body: Option<record::Body>,
    /// The `log_index` of the newest fencing token. It rises with most messages, so it gets no write of its own.
    #[prost(uint64, tag = "12300")]
    pub log_index: u64,
}

/// The kinds of record.
pub mod record {
    use muster_proto::wire;

    /// The changed row.
    #[derive(Clone, PartialEq, prost::Oneof)]
    pub enum Body {
        /// The newest fencing token that was seen.
        #[prost(message, tag = "2")]
        FencingToken(wire::FencingToken),
        /// Index and epoch of this node.
        #[prost(message, tag = "3")]
        Registration(super::RegistrationRow),
        /// The current row of an attempt.
        #[prost(message, tag = "4")]
        Attempt(Box<super::AttemptRow>),
        /// An attempt that the leader ordered to forget.
        #[prost(message, tag = "5")]
        Forgotten(super::ForgottenRow),
        /// The current boot of the machine.
        #[prost(string, tag = "6")]
        Boot(String),
        /// The nodes that may extend this node's lease.
        #[prost(message, tag = "520")]
        Witnesses(muster_proto::durable::WitnessSet),
    }
}

/// The result of the last registration.
#[derive(Clone, Copy, PartialEq, Eq, Hash, prost::Message)]
pub struct RegistrationRow {
    /// The node's index.
    #[prost(uint32, tag = "1")]
    pub node: u32,
    /// Its epoch.
    #[prost(uint64, tag = "2")]
    pub epoch: u64,
    /// The lease that the node keeps, ms; 0: none.
    #[prost(uint64, tag = "3")]
    pub lease_ms: u64,
}

/// An attempt that is over and forgotten.
#[derive(Clone, Copy, PartialEq, Eq, Hash, prost::Message)]
pub struct ForgottenRow {
    /// The job's sluid.
    #[prost(uint64, tag = "1")]
    pub sluid: u64,
    /// The attempt.
    #[prost(uint32, tag = "2")]
    pub attempt: u32,
    /// `None`: the job was no task of an array.
    #[prost(message, optional, tag = "3")]
    pub task: Option<muster_proto::durable::ArrayTask>,
}

/// Progress of an attempt on this node. It only moves forward.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, PartialOrd, Ord, prost::Enumeration)]
#[repr(i32)]
pub enum Phase {
    /// Recorded; its prolog is running. Ends with the prolog.
    Prologue = 0,
    /// Steps may run. Ends with EndAttempt.
    Prepared = 1,
    /// Its steps are being ended.
    Ending = 2,
    /// No step is left; the daemon checks that no process is left.
    Emptying = 3,
    /// The epilog runs.
    Epilogue = 4,
    /// It has ended, which is reported. Ends with Forget.
    Released = 5,
    /// A tombstone: the node will never run this attempt. Ends with Forget.
    Refused = 6,
}

/// Everything that the node knows about an attempt.
#[derive(Clone, PartialEq, prost::Message)]
pub struct AttemptRow {
    /// The job's sluid.
    #[prost(uint64, tag = "1")]
    pub sluid: u64,
    /// The attempt.
    #[prost(uint32, tag = "2")]
    pub attempt: u32,
    /// Its progress.
    #[prost(enumeration = "Phase", tag = "3")]
    pub phase: i32,
    /// The order that prepared it; none in a tombstone.
    #[prost(message, optional, boxed, tag = "4")]
    pub prepare: Option<Box<wire::PrepareAttempt>>,
    /// Its steps on this node, in the order of their launch.
    #[prost(message, repeated, tag = "5")]
    pub steps: Vec<StepRow>,
    /// Set when the attempt has to end.
    #[prost(message, optional, tag = "6")]
    pub ending: Option<EndingRow>,
    /// The newest time limit, seconds; `u32::MAX`: none.
    #[prost(uint32, tag = "7")]
    pub time_limit_s: u32,
    /// When its first step was launched, plus its suspensions, boot-time clock, ms; 0: not yet.
    #[prost(uint64, tag = "8")]
    pub running_since_ms: u64,
    /// Whether the warning signal before the limit was sent.
    #[prost(bool, tag = "9")]
    pub warned: bool,
    /// Whether the limit has passed and its steps are being ended.
    #[prost(bool, tag = "10")]
    pub timed_out: bool,
    /// Part of the Released report.
    #[prost(string, tag = "11")]
    pub drain_reason: String,
    /// All its reports, until it is forgotten.
    #[prost(message, repeated, tag = "12")]
    pub reports: Vec<ReportRow>,
    /// Ids of steps that are over and acknowledged, as pairs: first and last of each range.
    #[prost(uint32, repeated, tag = "13")]
    pub done: Vec<u32>,
    /// A step ended without its containment seen empty: the end of the attempt checks for processes.
    #[prost(bool, tag = "14")]
    pub unproven: bool,
    /// How long it may run over its time limit, seconds; `u32::MAX`: as long as it likes.
    #[prost(uint32, tag = "15")]
    pub grace_s: u32,
    /// Since when its steps are stopped, boot-time clock, ms; 0: they were resumed; `None`: they never were stopped.
    #[prost(uint64, optional, tag = "16")]
    pub suspended_since_ms: Option<u64>,
}

/// A step on this node.
#[derive(Clone, PartialEq, prost::Message)]
pub struct StepRow {
    /// Slurm's step id.
    #[prost(uint32, tag = "1")]
    pub step: u32,
    /// Whether its tasks have started.
    #[prost(bool, tag = "2")]
    pub started: bool,
    /// How it ended.
    #[prost(message, optional, tag = "3")]
    pub exit: Option<StepExit>,
    /// When it was launched, plus its suspensions, boot-time clock, ms.
    #[prost(uint64, tag = "4")]
    pub launched_ms: u64,
    /// Its own time limit, seconds; `u32::MAX`: none.
    #[prost(uint32, tag = "5")]
    pub time_limit_s: u32,
    /// Whether it is being ended because of a time limit.
    #[prost(bool, tag = "6")]
    pub timed_out: bool,
    /// When the agent itself sends SIGKILL; 0: the step is not being ended.
    #[prost(uint64, tag = "7")]
    pub kill_at_ms: u64,
    /// Whether its supervisor ends it with the node's lease.
    #[prost(bool, tag = "8")]
    pub leased: bool,
    /// Its name, for a cluster that is restored.
    #[prost(string, tag = "480")]
    pub name: String,
    /// Likewise its resources on this node; `None`: all that the job has.
    #[prost(message, optional, tag = "481")]
    pub place: Option<StepNode>,
}

/// Why and how an attempt ends.
#[derive(Clone, Copy, PartialEq, Eq, Hash, prost::Message)]
pub struct EndingRow {
    /// `EndCause`.
    #[prost(int32, tag = "1")]
    pub cause: i32,
    /// Time between SIGTERM and SIGKILL.
    #[prost(uint32, tag = "2")]
    pub kill_wait_s: u32,
    /// With SIGKILL, without SIGTERM.
    #[prost(bool, tag = "3")]
    pub at_once: bool,
}

/// One report to the leader.
#[derive(Clone, PartialEq, prost::Message)]
pub struct ReportRow {
    /// The report, with its number.
    #[prost(message, optional, boxed, tag = "1")]
    pub report: Option<Box<wire::Report>>,
    /// Whether the leader has committed it.
    #[prost(bool, tag = "2")]
    pub acked: bool,
}

impl AttemptRow {
    /// The row's key.
    #[must_use]
    pub fn key(&self) -> super::AttemptKey {
        super::AttemptKey { sluid: self.sluid, attempt: self.attempt }
    }

    pub(crate) fn is_suspended(&self) -> bool {
        self.suspended_since_ms.is_some_and(|since_ms| since_ms != 0)
    }

    /// Whether a step may still live.
    #[must_use]
    pub fn has_live_steps(&self) -> bool {
        self.steps.iter().any(|step| step.exit.is_none())
    }

    /// Whether a process of the attempt may be left.
    #[must_use]
    pub fn may_live(&self) -> bool {
        self.phase() < Phase::Released && (self.has_live_steps() || self.unproven)
    }

    /// Whether a step is over, acknowledged, and kept only as an id.
    #[must_use]
    pub fn is_done(&self, step: u32) -> bool {
        self.done.chunks_exact(2).any(|run| (run[0]..=run[1]).contains(&step))
    }

    /// If there are many steps, keeps only the ids of those that are acknowledged: a job may run thousands.
    pub(super) fn compact(&mut self) {
        let is_over = |row: &ReportRow, step: u32| {
            let body = row.report.as_ref().and_then(|report| report.body.as_ref());
            row.acked && matches!(body, Some(wire::report::Body::StepExit(exit)) if exit.step_id == step)
        };
        let over = |step: &&StepRow| self.reports.iter().any(|report| is_over(report, step.step));
        let over: Vec<u32> = self.steps.iter().filter(over).map(|step| step.step).collect();
        if over.len() < STEPS_KEPT {
            return;
        }
        self.steps.retain(|step| !over.contains(&step.step));
        self.reports.retain(|row| match row.report.as_ref().and_then(|report| report.body.as_ref()) {
            Some(wire::report::Body::StepExit(exit)) => !over.contains(&exit.step_id),
            Some(wire::report::Body::StepStarted(started)) => !over.contains(&started.step_id),
            _ => true,
        });
        over.into_iter().for_each(|step| self.note_done(step));
    }

    fn note_done(&mut self, step: u32) {
        match self.done.chunks_exact_mut(2).find(|run| run[1].checked_add(1) == Some(step)) {
            Some(run) => run[1] = step,
            None => self.done.extend([step, step]),
        }
    }

    pub(super) fn step_mut(&mut self, step: u32) -> Option<&mut StepRow> {
        self.steps.iter_mut().find(|row| row.step == step)
    }
}

impl Record {
    /// Whether it says that the daemon has run in this boot.
    #[must_use]
    pub fn begins_boot(&self, boot_id: &str) -> bool {
        matches!(&self.body, Some(record::Body::Boot(id)) if id == boot_id)
    }

    /// Whether this journal ends with an attempt that the node has not released.
    #[must_use]
    pub fn have_live_attempt(journal: &[Self]) -> bool {
        let mut is_live = std::collections::BTreeMap::new();
        for body in journal.iter().filter_map(|record| record.body.as_ref()) {
            if let record::Body::Attempt(row) = body {
                is_live.insert((row.sluid, row.attempt), row.phase() < Phase::Released);
            } else if let record::Body::Forgotten(row) = body {
                is_live.remove(&(row.sluid, row.attempt));
            }
        }
        is_live.into_values().any(|is_live| is_live)
    }
}
