//! Records the periods in which a majority of controllers runs without faults of disks and network.

use super::faults::What;
use super::storm::Storm;

/// The current period, if there is one.
#[derive(Debug, Default)]
pub(super) struct Calm {
    since_ms: Option<u64>,
    /// A sync that began on a slow disk takes its time, even if the disk is fast again.
    pub(super) not_before_ms: u64,
}

impl What {
    /// Index of the node that may lose work by this fault.
    pub(super) fn node(self) -> Option<usize> {
        match self {
            What::RebootNode(node)
            | What::KillNoded(node)
            | What::CutNode(node)
            | What::MuteNode(node)
            | What::DeafenNode(node)
            | What::WipeSpool(node)
            | What::HangNoded(node)
            | What::HangSpool(node)
            | What::SilentNode(node)
            | What::LoseGpu(node)
            | What::BreakNode(node)
            | What::BreakProlog(node)
            | What::IsolateLeaderWith(node)
            | What::Rejoin(node) => Some(node),
            _ => None,
        }
    }

    /// Whether the fault affects controllers, or their network.
    pub(super) fn disturbs_controllers(self) -> bool {
        match self {
            What::IsolateLeaderWith(_) => true,
            What::HangScript | What::FailScript | What::StallJobs(_) => false,
            _ => self.node().is_none(),
        }
    }

    /// Whether the fault is over at once, except that a controller is down for a while.
    pub(super) fn is_a_crash(self) -> bool {
        matches!(
            self,
            What::CrashLeader
                | What::CrashController(_)
                | What::CrashAll
                | What::MoveControllers
                | What::WipeDisk(_)
                | What::Upgrade(_)
                | What::Downgrade(_)
                | What::RaiseLevel
                | What::Rejoin(_)
        )
    }
}

impl Storm {
    /// A fault of controllers began or ended: they get time to recover.
    pub(super) fn disturb(&mut self, now_ms: u64) {
        if let Some(since_ms) = self.calm.since_ms.take() {
            self.world.oracle.seen().calm.push((since_ms, now_ms));
        }
    }

    /// Checks whether a majority runs without faults now.
    pub(crate) fn look_for_calm(&mut self, now_ms: u64) {
        let wanted = self.world.changes.members();
        let running = self.world.seats.replicas();
        let voters = running.iter().map(|(_, replica)| replica.members().len()).max().unwrap_or(0);
        let majority = running.len() * 2 > wanted.len().max(voters);
        let calm = self.disturbances == 0 && majority && now_ms >= self.calm.not_before_ms;
        match (calm, self.calm.since_ms) {
            (true, None) => self.calm.since_ms = Some(now_ms),
            (false, Some(_)) => self.disturb(now_ms),
            _ => {}
        }
    }
}
