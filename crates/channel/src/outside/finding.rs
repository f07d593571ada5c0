//! What is wrong with something outside the process, and the lines of the log about it.

use std::mem::discriminant;
use std::time::Duration;

use muster_proto::wire::Trouble;
use tracing::{info, warn};

use super::hangs::Hang;

/// One thing that hangs, is slow or fails.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Finding {
    /// The key of the configuration, or the name of a duty.
    pub subject: &'static str,
    /// The path or host. It is empty for a duty.
    pub target: String,
    /// What is wrong with it.
    pub fault: Fault,
    /// For how long it has had this fault.
    pub lasted: Duration,
}

/// What is wrong with a thing.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Fault {
    /// A call has not returned.
    Hangs,
    /// It works, but takes this long for a call.
    IsSlow(Duration),
    /// It cannot be used. The text has the path and the cause.
    Fails(String),
}

impl Finding {
    /// Whether both are about the same kind of fault of the same thing.
    pub(super) fn is_same_as(&self, other: &Self) -> bool {
        self.subject == other.subject
            && self.target == other.target
            && discriminant(&self.fault) == discriminant(&other.fault)
    }

    fn why(&self) -> String {
        match &self.fault {
            Fault::Hangs => format!("{} does not answer", self.target),
            Fault::IsSlow(took) => format!("{} is slow: it takes {:.0} s to answer", self.target, took.as_secs_f32()),
            Fault::Fails(why) => why.clone(),
        }
    }

    fn log_beginning(&self) {
        let Self { subject, target, fault, lasted } = self;
        match fault {
            Fault::Hangs => {
                warn!("{subject}: {target} has not answered for {} s; only what needs it waits", lasted.as_secs());
            }
            Fault::IsSlow(_) => warn!("{subject}: {}", self.why()),
            Fault::Fails(why) => warn!("{subject} fails: {why}"),
        }
    }

    fn log_end(&self) {
        let Self { subject, target, fault, lasted } = self;
        let seconds = lasted.as_secs();
        match fault {
            Fault::Hangs => info!("{subject}: {target} answers again after {seconds} s"),
            Fault::IsSlow(_) => info!("{subject}: {target} is no longer slow after {seconds} s"),
            Fault::Fails(why) => info!("{subject}: this failure has ended after {seconds} s: {why}"),
        }
    }
}

impl From<Hang> for Finding {
    fn from(hang: Hang) -> Self {
        Self { subject: hang.subject, target: hang.target, fault: Fault::Hangs, lasted: hang.lasted }
    }
}

impl From<Finding> for Trouble {
    fn from(finding: Finding) -> Self {
        Self {
            subject: finding.subject.to_owned(),
            why: finding.why(),
            lasted_s: finding.lasted.as_secs(),
            is_hang: !matches!(finding.fault, Fault::Fails(_)),
        }
    }
}

/// Writes a line to the log when a finding begins, and one when it ends.
#[derive(Debug, Default)]
pub struct FindingsLog {
    logged: Vec<Finding>,
}

impl FindingsLog {
    /// Logs how `findings` differ from those of the last call.
    pub fn update(&mut self, findings: Vec<Finding>) {
        for ended in self.logged.iter().filter(|old| !findings.iter().any(|new| new.is_same_as(old))) {
            ended.log_end();
        }
        for begun in findings.iter().filter(|new| !self.logged.iter().any(|old| old.is_same_as(new))) {
            begun.log_beginning();
        }
        self.logged = findings;
    }
}
