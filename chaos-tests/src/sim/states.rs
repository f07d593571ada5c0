//! Everything that a run can reach and that a soak reports. What no run reaches is not tested.

/// A node refused an order of an old leader.
pub(super) const OLDER_AUTHORITY: &str = "orders of an older authority refused";
/// A node refused an order for one of its earlier epochs.
pub(super) const OTHER_EPOCH: &str = "orders for another epoch refused";
/// A controller acknowledged an outdated report.
pub(super) const STALE_REPORTS: &str = "stale reports";
/// A leader handed over its leadership.
pub(super) const HAND_OVERS: &str = "leadership handed over";

/// After a downgrade before the new level was in force, the old program followed or led, and applied new entries.
pub(super) const OLD_PROGRAMS_SERVED: &str = "older programs that served";

/// A program that was too old for the level in force ended with an error.
pub(super) const OLD_PROGRAMS_REFUSED: &str = "older programs refused";

/// A node's lease ended, and ended work.
pub(super) const LEASES_OVER: &str = "leases that ended work";
/// A node's lease ended, and its work was frozen.
pub(super) const FROZEN: &str = "leases that froze work";
/// A leader proved a lost node dead by the end of its lease.
pub(super) const PROVEN_BY_TIME: &str = "nodes proven dead by time";

/// A fence ended processes.
pub(super) const STRIKES_ON_WORK: &str = "strikes that ended work";

/// A fence was tried from another controller, after it had failed at one.
pub(super) const FOLLOWERS_CALLED: &str = "fences tried from another controller";

/// A job ended for one of a higher QOS.
pub(super) const PREEMPTED: &str = "runs preempted";
/// Running jobs had exactly what a limit allows.
pub(super) const LIMITS_REACHED: &str = "limits reached";

/// A job restarted, because a silent node was lost before `SlurmdTimeout`.
pub(super) const EARLY_RESTARTS: &str = "restarts before SlurmdTimeout";
/// A job left a node that had lost a GPU.
pub(super) const RESTARTS_FOR_GPUS: &str = "restarts after a lost GPU";
/// A job restarted after its `--hang-timeout`.
pub(super) const RESTARTS_AFTER_HANGS: &str = "restarts after a hang";
/// A job restarted after a bad exit that was its own.
pub(super) const RESTARTS_AFTER_EXITS: &str = "restarts after a bad exit";
/// A node was drained, because jobs failed only there.
pub(super) const DRAINED_FOR_FAILURES: &str = "nodes drained for failed jobs";
/// A restraint kept a node in service whose prolog had failed.
pub(super) const KEPT_IN_SERVICE: &str = "nodes kept in service by a restraint";
/// A launch failed that would also fail with Slurm's rule, which drains a node at its first failure.
pub(super) const LAUNCHES_OF_PLAIN_RULE: &str = "failed launches that Slurm's rule costs too";
/// A launch failed only because a restraint had kept its node in service.
pub(super) const LAUNCHES_AFTER_RESTRAINT: &str = "failed launches that a restraint has cost";

/// A node took a relay to the leader.
pub(super) const RELAYED_SESSIONS: &str = "sessions that took a relay";
/// A node left its relay for the direct path.
pub(super) const DIRECT_AGAIN: &str = "sessions that returned to the direct path";

/// A node lost a feature just after a job had been placed there for it.
pub(super) const CHANGES_AFTER_PLANS: &str = "changes just after a plan";
/// A node lost a feature just before a job would have been placed there for it.
pub(super) const CHANGES_BEFORE_PLANS: &str = "changes just before a plan";

/// Stories that did not reach their subject under another seed. Not a state to be reached.
pub(super) const UNTOLD: &str = "stories not told under a seed of another's";

/// In the form in which runs count them.
pub const STATES: &[&str] = &[
    // Faults.
    "bridges between controllers",
    "clients cut off",
    "controller crashes",
    "controllers cut off",
    "deaths of munged",
    "isolated leaders",
    "leaders isolated with a node",
    "leader crashes",
    "leaders without a voice",
    "leaders' clocks ahead",
    "links that flap",
    "node reboots",
    "noded kills",
    "nodes cut off",
    "nodes that hear nothing",
    "nodes without a voice",
    "one-way partitions",
    "power cuts of all controllers",
    "slow disks",
    "slow disks at all controllers",
    "distant controllers",
    "silent leaders",
    "hung node daemons",
    "hung spools",
    "moves of all controllers",
    "slow networks",
    "wiped spools",
    // Outcomes.
    "attempts of requeued jobs",
    "boots registered",
    "elections won",
    "logs purged",
    "logs truncated",
    "nodes lost",
    OLDER_AUTHORITY,
    OTHER_EPOCH,
    "shares that wait for proof",
    "snapshots installed",
    STALE_REPORTS,
    HAND_OVERS,
    "submits repeated until they were answered",
    "submits without an answer",
    "time limits passed",
    "unsynced writes lost",
    // With accounts.
    LIMITS_REACHED,
    PREEMPTED,
    // With leases.
    LEASES_OVER,
    FROZEN,
    PROVEN_BY_TIME,
    // With a job that recovers.
    "failed scripts",
    "hung scripts",
    "lost GPUs",
    "nodes with stalled jobs",
    "nodes that fail every job",
    "nodes whose prolog fails",
    LAUNCHES_OF_PLAIN_RULE,
    LAUNCHES_AFTER_RESTRAINT,
    KEPT_IN_SERVICE,
    "silent nodes",
    DRAINED_FOR_FAILURES,
    EARLY_RESTARTS,
    RESTARTS_AFTER_EXITS,
    RESTARTS_AFTER_HANGS,
    RESTARTS_FOR_GPUS,
    // With cut links.
    "links cut",
    "links that lose large packets",
    "links to fence devices cut",
    DIRECT_AGAIN,
    RELAYED_SESSIONS,
    // With a restore.
    "jobs cancelled after a restore",
    "restores",
    // With dynamic nodes.
    "deletions refused",
    "nodes deleted",
    // With racks.
    "jobs with a rack alone",
    "jobs with spread segments",
    // With changing features.
    CHANGES_AFTER_PLANS,
    CHANGES_BEFORE_PLANS,
    // With gangs.
    "steps resumed",
    // With the features of a site.
    "heterogeneous jobs",
    "imports",
    "nodes resumed",
    "nodes suspended",
    "reservations",
    "runs of crontabs",
    "triggers set",
    // With fencing.
    FOLLOWERS_CALLED,
    "fence calls repeated",
    "fence levels that failed",
    "fences asked for",
    "fences cancelled",
    "fences confirmed",
    "fences held back",
    "fences superseded",
    "fences started",
    "expensive requests accepted",
    "repeats answered as at first",
    "repeats by another user",
    "repeats refused",
    "story moments reached",
    "strikes",
    STRIKES_ON_WORK,
    "strikes without an open fence",
    // With damaged stores.
    "disks reverted",
    "harmed stores",
    "repairs completed",
    "stores left to an administrator",
    "stores set aside",
    // With changes of the cluster.
    "clocks that jump",
    "jumps of all clocks",
    "controllers that ended for their disk",
    "disks replaced",
    "disks that fail to sync",
    "disks that lost what was synced",
    "forced recoveries",
    "full disks",
    "leaders that return alone",
    "majorities lost",
    "majorities reinstalled",
    "levels to be raised",
    "membership changes",
    OLD_PROGRAMS_REFUSED,
    OLD_PROGRAMS_SERVED,
    "programs put back",
    "programs upgraded",
    "reconfigurations",
    "poisonous requests refused",
    "removed replicas that ended",
    "stalled disks",
    "upgrades",
];
