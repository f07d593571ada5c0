//! The names of automatic rules and of their restraints. Commands, JSON and the audit use them, so they never change.

use crate::durable::{AutomaticRule, Decision, Restraint, Suspicion};

impl AutomaticRule {
    /// All rules, in the order of listings.
    pub const ALL: [Self; 10] = [
        Self::EarlyLoss,
        Self::TimeoutLoss,
        Self::Fence,
        Self::SuspectNodes,
        Self::PrologEpilog,
        Self::Move,
        Self::Hang,
        Self::IdleGpus,
        Self::ClosedPort,
        Self::Inactive,
    ];

    /// Its name in `muster automation`.
    pub fn word(self) -> &'static str {
        match self {
            Self::Unspecified => "unknown",
            Self::EarlyLoss => "early-loss",
            Self::TimeoutLoss => "timeout-loss",
            Self::Fence => "fence",
            Self::SuspectNodes => "suspect-nodes",
            Self::PrologEpilog => "prolog-epilog",
            Self::Move => "move",
            Self::Hang => "hang",
            Self::IdleGpus => "idle-gpus",
            Self::ClosedPort => "closed-port",
            Self::Inactive => "inactive",
        }
    }

    /// Whether a pause stops it. A node with a failing prolog that stayed in service would get every waiting job held.
    pub fn can_pause(self) -> bool {
        self != Self::PrologEpilog
    }
}

impl Restraint {
    /// Its name in JSON and in the audit.
    pub fn word(self) -> &'static str {
        match self {
            Self::None => "taken",
            Self::Paused => "paused",
            Self::ReportOnly => "report-only",
            Self::Unclear => "unclear",
            Self::ManyAlike => "many-alike",
            Self::FollowsJob => "follows-job",
            Self::JobBound => "job-bound",
            Self::UserBound => "user-bound",
            Self::NoStart => "no-start",
        }
    }
}

impl Suspicion {
    /// A suspicion about a node, without further evidence.
    pub fn of_node(rule: AutomaticRule, name: &str) -> Self {
        Self { rule: rule.into(), node: name.to_owned(), ..Self::default() }
    }

    /// A suspicion about a job, without further evidence.
    pub fn of_job(rule: AutomaticRule, sluid: u64) -> Self {
        Self { rule: rule.into(), sluid, ..Self::default() }
    }

    /// Adds the number of nodes or jobs that have the same symptom.
    #[must_use]
    pub fn among(self, alike: usize) -> Self {
        Self { alike: u32::try_from(alike).unwrap_or(u32::MAX), ..self }
    }
}

impl Decision {
    /// An action that is still held back is recorded again after this time, ms.
    pub const REPEATED_AFTER_MS: u64 = 10 * 60 * 1_000;

    /// Whether the action is taken.
    pub fn acts(&self) -> bool {
        self.restraint() == Restraint::None
    }
}
