//! The accounts and limits of a run with `--accounts`. Both the administrator and the checkers read them here.

/// Accounts, each with the one above it.
pub const ACCOUNTS: [(&str, &str); 3] = [("lab", "root"), ("team", "lab"), ("guests", "root")];
/// QOS, each with its `UsageFactor`. Jobs of the last one preempt those of the first.
pub const QOS: [(&str, u64); 3] = [("low", 1), ("plain", 2), ("urgent", 3)];
/// For an account or a QOS. No QOS replaces a limit of an account.
pub const LIMITS: [(&str, Bound, u64); 4] =
    [("lab", Bound::Cpus, 18), ("team", Bound::Jobs, 3), ("guests", Bound::Cpus, 12), ("urgent", Bound::JobsOfUser, 1)];

/// What a limit counts.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Bound {
    /// `GrpTRES=cpu`
    Cpus,
    /// `GrpJobs`
    Jobs,
    /// `MaxJobsPerUser`
    JobsOfUser,
}

/// One run of a job, from the history on disk. Limits and usage never read that.
#[derive(Clone, Debug, Default)]
pub struct PastRun {
    /// SLUID of the job, and number of the attempt.
    pub id: (u64, u32),
    /// Name of its user.
    pub user: String,
    /// Its account.
    pub account: String,
    /// Its QOS.
    pub qos: String,
    /// On all nodes.
    pub cpus: u64,
    /// When it got its resources, cluster time.
    pub placed_ms: u64,
    /// When all nodes were prepared; 0: never.
    pub start_ms: u64,
    /// When its work ended.
    pub end_ms: u64,
    /// Whether another job ended it.
    pub preempted: bool,
    /// Its energy.
    pub joules: u64,
}

impl PastRun {
    /// Its user, its QOS, its account and those above. No name has two meanings.
    pub fn names(&self) -> Vec<&str> {
        let above = |name: &&str| ACCOUNTS.iter().find(|(own, _)| own == name).map(|(_, above)| *above);
        std::iter::successors(Some(self.account.as_str()), above).chain([&self.user[..], &self.qos[..]]).collect()
    }
}
