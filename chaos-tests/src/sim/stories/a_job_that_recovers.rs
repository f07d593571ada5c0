//! A job on three of five nodes asks to recover by itself, while other jobs wait and leaders die. It starts on the first three
//! nodes, and its script runs on the first.

use super::{PLAIN, Story, Training, WORKING, What, fault};
use crate::sim::states::{
    DRAINED_FOR_FAILURES, EARLY_RESTARTS, KEPT_IN_SERVICE, LAUNCHES_OF_PLAIN_RULE, PROVEN_BY_TIME,
    RESTARTS_AFTER_EXITS, RESTARTS_AFTER_HANGS, RESTARTS_FOR_GPUS,
};

/// A node falls silent, and the leader dies during the recovery.
pub(super) const SILENT_NODE: Story = Story {
    name: "recovery-from-a-silent-node",
    seed: 1,
    devices: WORKING,
    faults: &[fault(1_500, 12_000, What::SilentNode(1)), fault(4_500, 400, What::CrashLeader)],
    must_reach: &[EARLY_RESTARTS, "fences confirmed", "leader crashes"],
    ..RESUMES
};

/// The node of the script falls silent, and the script runs on until its lease ends.
pub(super) const SILENT_NODE_WITHOUT_BMC: Story = Story {
    name: "recovery-after-the-lease-of-a-silent-node",
    seed: 1,
    leases: true,
    faults: &[fault(1_500, 12_000, What::SilentNode(0))],
    must_reach: &[EARLY_RESTARTS, PROVEN_BY_TIME],
    ..RESUMES
};

/// The script exits with 1 before the cluster knows of the silent node, and the leader dies before the verdict.
pub(super) const RANKS_NOTICE_FIRST: Story = Story {
    name: "recovery-when-the-ranks-notice-first",
    seed: 1,
    devices: WORKING,
    training: Some(Training::Expedited),
    faults: &[
        fault(1_500, 12_000, What::SilentNode(2)),
        fault(1_700, 1, What::FailScript),
        fault(2_200, 400, What::CrashLeader),
    ],
    must_reach: &["failed scripts", "attempts of requeued jobs", "fences confirmed"],
    ..PLAIN
};

/// A node loses a GPU. The next run hangs, and the leader dies while it does.
pub(super) const GPU_AND_HANG: Story = Story {
    name: "recovery-from-a-lost-gpu-and-a-hang",
    seed: 1,
    faults: &[
        fault(1_000, 1, What::LoseGpu(1)),
        fault(9_000, 1, What::HangScript),
        fault(10_000, 400, What::CrashLeader),
    ],
    must_reach: &[RESTARTS_FOR_GPUS, RESTARTS_AFTER_HANGS],
    ..RESUMES
};

/// Daemons of its nodes are dead for much longer than three heartbeats, and a leader stands still. The job runs once.
pub(super) const DAEMONS_RESTART: Story = Story {
    name: "recovery-is-not-needed-when-daemons-restart",
    seed: 1,
    devices: WORKING,
    faults: &[
        fault(500, 4_000, What::KillNoded(1)),
        fault(1_000, 3_500, What::KillNoded(0)),
        fault(5_000, 3_000, What::SilentLeader),
    ],
    must_reach: &["noded kills", "silent leaders"],
    must_not_reach: &["nodes lost", EARLY_RESTARTS, RESTARTS_AFTER_HANGS],
    ..RESUMES
};

/// The script fails in every run. No new leader forgets how often it has.
pub(super) const HOPELESS: Story = Story {
    name: "recovery-ends-for-a-script-that-always-fails",
    seed: 1,
    training: Some(Training::Hopeless),
    faults: &[fault(500, 400, What::CrashLeader), fault(2_500, 400, What::CrashLeader)],
    must_reach: &[RESTARTS_AFTER_EXITS, "leader crashes"],
    ..PLAIN
};

/// The jobs of two users fail on one node, and do well on the others.
pub(super) const BAD_NODE: Story = Story {
    name: "a-node-that-fails-every-job",
    seed: 2,
    training: Some(Training::Stream(2)),
    faults: &[fault(100, 1, What::BreakNode(0)), fault(900, 400, What::CrashLeader)],
    must_reach: &[DRAINED_FOR_FAILURES],
    ..PLAIN
};

/// The same with one user, whose jobs might do so on purpose.
pub(super) const ONE_USER: Story = Story {
    name: "a-node-that-fails-the-jobs-of-one-user",
    training: Some(Training::Stream(1)),
    must_reach: &["nodes that fail every job"],
    ..BAD_NODE
};

/// The prolog fails on more nodes than one user may drain. The one that stays in service gets no further job.
pub(super) const BAD_PROLOGS: Story = Story {
    name: "more-prologs-fail-than-one-user-may-drain",
    seed: 1,
    training: Some(Training::Stream(1)),
    faults: &[
        fault(100, 1, What::BreakProlog(0)),
        fault(100, 1, What::BreakProlog(1)),
        fault(100, 1, What::BreakProlog(2)),
        fault(100, 1, What::BreakProlog(3)),
        fault(3_000, 400, What::CrashLeader),
    ],
    must_reach: &[KEPT_IN_SERVICE, LAUNCHES_OF_PLAIN_RULE, "leader crashes"],
    ..PLAIN
};

const RESUMES: Story = Story { training: Some(Training::Resumes), ..PLAIN };
