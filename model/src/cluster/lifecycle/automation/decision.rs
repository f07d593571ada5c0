//! Decides whether an action is taken, or why it is held back.

use muster_proto::durable::{AutomaticRule, AutomationRow, Decision, Restraint, Suspicion};

use crate::cluster::tables::cluster::Cluster;

/// So many nodes or jobs may fail at once by chance, even if `MaxFences` is lower.
const ALIKE_MIN: u32 = 3;
/// One job, and `muster_suspect_nodes`, may drain one node in so many.
const JOB_SHARE: u32 = 50;
/// All jobs of one user may drain one node in so many.
const USER_SHARE: u32 = 10;

static UNCHANGED: AutomationRow = AutomationRow {
    is_paused: false,
    changed_ms: 0,
    changed_by: String::new(),
    why: String::new(),
    report_only: Vec::new(),
    decisions: Vec::new(),
};

impl Cluster {
    /// What operators have set, and the newest decisions.
    pub fn automation(&self) -> &AutomationRow {
        self.automation.iter().next().unwrap_or(&UNCHANGED)
    }

    /// Changes nothing. A rule that only reports is checked last, so it reports exactly what it would have done.
    pub fn decide(&self, suspicion: Suspicion, now_ms: u64) -> Decision {
        let rule = suspicion.rule();
        let job = self.jobs.get(suspicion.sluid);
        let job_id = job.map_or(0, |job| job.row.job_id);
        let decision = Decision { suspicion, at_ms: now_ms, job_id, ..Decision::default() };
        let held = |restraint: Restraint, bound| Decision { restraint: restraint.into(), bound, ..decision.clone() };

        if decision.suspicion.is_unclear {
            return held(Restraint::Unclear, 0);
        }
        if self.automation().is_paused && rule.can_pause() {
            return held(Restraint::Paused, 0);
        }
        if decision.suspicion.alike > self.alike_max(rule) {
            return held(Restraint::ManyAlike, self.alike_max(rule));
        }
        if decision.suspicion.follows_job {
            return held(Restraint::FollowsJob, 0);
        }
        if let (AutomaticRule::PrologEpilog, Some(job)) = (rule, job)
            && !decision.suspicion.is_epilog
        {
            let drained = self.drained_by(job, now_ms);
            if drained.by_job >= self.drained_max(JOB_SHARE) {
                return held(Restraint::JobBound, self.drained_max(JOB_SHARE));
            }
            let user_max = self.drained_max(USER_SHARE);
            if drained.by_user >= user_max {
                return held(Restraint::UserBound, user_max);
            }
        }
        if let (AutomaticRule::Move, Some(job)) = (rule, job)
            && let Some(reason) = self.restart_obstacle(job, now_ms)
        {
            return Decision { reason: reason.code().into(), ..held(Restraint::NoStart, 0) };
        }
        if self.automation().report_only().any(|listed| listed == rule) {
            return held(Restraint::ReportOnly, 0);
        }
        decision
    }

    /// So many nodes or jobs may fail at once by chance.
    pub fn failures_by_chance_max(&self) -> u32 {
        self.max_fences().max(ALIKE_MIN)
    }

    /// If more nodes or jobs than this have the same symptom, the site is at fault.
    fn alike_max(&self, rule: AutomaticRule) -> u32 {
        match rule {
            AutomaticRule::Fence => self.max_fences(),
            AutomaticRule::SuspectNodes => self.share_of_nodes(JOB_SHARE).max(1),
            AutomaticRule::EarlyLoss
            | AutomaticRule::Move
            | AutomaticRule::Hang
            | AutomaticRule::IdleGpus
            | AutomaticRule::Inactive
            | AutomaticRule::ClosedPort => self.failures_by_chance_max(),
            // Slurm has these rules without such a bound, and sites rely on that.
            AutomaticRule::TimeoutLoss | AutomaticRule::PrologEpilog | AutomaticRule::Unspecified => u32::MAX,
        }
    }

    fn drained_max(&self, share: u32) -> u32 {
        self.share_of_nodes(share).max(self.failures_by_chance_max())
    }

    fn share_of_nodes(&self, share: u32) -> u32 {
        u32::try_from(self.nodes.count()).unwrap_or(u32::MAX) / share
    }

    fn max_fences(&self) -> u32 {
        self.fence_conf().map_or(0, |conf| conf.max_fences)
    }

    /// `FenceWindow`: nodes that fail within this time have failed together, ms.
    pub fn fence_window_ms(&self) -> u64 {
        self.fence_conf().map_or(0, |conf| u64::from(conf.window_s) * 1_000)
    }
}
