//! What power saving has to do next. The leader asks whether anything is due, and `AdvancePower` does the same list.

use std::collections::BTreeSet;

use muster_dialect::conf::PowerConf;
use muster_dialect::state::NodeFlags;
use muster_proto::durable::power::{Request, State};
use muster_proto::durable::{AdvancePower, NodeBase, NodePhase, Power, ReservationFlag, call_row::Kind};

use crate::cluster::tables::cluster::Cluster;
use crate::cluster::tables::job::is_ending;
use crate::cluster::tables::node::Node;

/// Entries of each list of power saving that one command handles. The others follow a second later.
const POWER_CHANGES_MAX: usize = 1_000;
/// `SuspendRate` and `ResumeRate` count the nodes of this time, ms.
const RATE_WINDOW_MS: u64 = 60_000;

/// Nodes by index. A node is in one of these lists at most, apart from `release`.
#[derive(Debug, Default, PartialEq, Eq)]
pub(crate) struct PowerDue {
    /// (sluid, node): attempts that have ended before the node woke.
    pub(crate) release: Vec<(u64, u32)>,
    pub(crate) suspend: Vec<u32>,
    /// They were to be suspended after their job, and power saving has been turned off since.
    pub(crate) spared: Vec<u32>,
    /// `SuspendTimeout` has passed.
    pub(crate) off: Vec<u32>,
    pub(crate) resume: Vec<u32>,
    /// `ResumeTimeout` has passed.
    pub(crate) late: Vec<u32>,
}

impl Cluster {
    /// Whether the command would change something at `now_ms`.
    pub fn is_power_due(&self, command: &AdvancePower, now_ms: u64) -> bool {
        self.power_due(command, now_ms) != PowerDue::default()
    }

    pub(crate) fn power_due(&self, command: &AdvancePower, now_ms: u64) -> PowerDue {
        let mut due = PowerDue::default();
        let Some(conf) = self.config().map(|config| &config.conf.power) else { return due };
        let spares: BTreeSet<u32> = self.spare_nodes(conf).into_iter().chain(self.needed_witnesses()).collect();
        let has_passed = |since_ms: u64, seconds: u32| since_ms + u64::from(seconds) * 1_000 <= now_ms;
        for node in self.nodes.iter() {
            let (index, power, times) = (node.index(), node.power(), node.line.power);
            let is_idle = || !spares.contains(&index) && self.is_idle_for_long(node, conf, now_ms);
            let awaited_since_ms = power.resumed_ms.max(command.led_since_ms);
            due.release.extend(self.ended_in_sleep(node).map(|sluid| (sluid, index)));
            match power.state() {
                State::PoweringDown if has_passed(power.suspended_ms, times.suspend_timeout_s()) => due.off.push(index),
                State::PoweringDown => {}
                State::On if self.is_in_slurm(node) || self.is_unjoined(node) => {}
                // After a restore it may run jobs that the state does not know yet.
                State::On | State::PoweringUp if node.row.unreported && (self.awaits_nodes() || !wants_down(power)) => {
                }
                _ if conf.is_on() && may_suspend(node) && (wants_down(power) || is_idle()) => due.suspend.push(index),
                _ if !conf.is_on() && power.request() == Request::DownOnIdle => due.spared.push(index),
                State::PoweringUp if has_passed(awaited_since_ms, times.resume_timeout_s()) => due.late.push(index),
                State::PoweredDown if self.is_to_be_resumed(node) => due.resume.push(index),
                State::On | State::PoweringUp | State::PoweredDown => {}
            }
        }
        due.suspend.truncate(self.room(Kind::Suspend, conf.suspend_rate, now_ms, |power| power.suspended_ms));
        due.resume.truncate(self.room(Kind::Resume, conf.resume_rate, now_ms, |power| power.resumed_ms));
        due.release.truncate(POWER_CHANGES_MAX);
        due.spared.truncate(POWER_CHANGES_MAX);
        due.off.truncate(POWER_CHANGES_MAX);
        due.late.truncate(POWER_CHANGES_MAX);
        due
    }

    /// How many nodes the next call may have. `called_ms`: when the program was last called for a node.
    fn room(&self, kind: Kind, rate: u32, now_ms: u64, called_ms: fn(Power) -> u64) -> usize {
        let is_recent = |at: &u64| *at != 0 && at + RATE_WINDOW_MS > now_ms;
        let recent = || self.nodes.iter().map(|node| called_ms(node.power())).filter(is_recent).count();
        match rate {
            _ if !self.calls.has_room(kind) => 0,
            0 => POWER_CHANGES_MAX,
            rate => (rate as usize).saturating_sub(recent()).min(POWER_CHANGES_MAX),
        }
    }

    /// The jobs that have resources on a sleeping node, and do not need them any more.
    fn ended_in_sleep<'a>(&'a self, node: &'a Node) -> impl Iterator<Item = u64> + 'a {
        let sleeping = (!node.is_awake()).then(|| node.allocations.keys().copied());
        sleeping.into_iter().flatten().filter(|sluid| {
            let attempt = self.jobs.get(*sluid).and_then(|job| job.live_attempt());
            attempt.is_some_and(is_ending)
                || self.live_part(*sluid, node.index()).is_some_and(|part| part.phase() != NodePhase::Placed)
        })
    }

    /// A late or repeated `SuspendProgram` must not hit the node after it has woken, so that call has to end first.
    fn is_to_be_resumed(&self, node: &Node) -> bool {
        let has_work = node.allocations.len() > self.ended_in_sleep(node).count();
        (has_work || node.power().request() == Request::Up) && !node.row.fencing && !self.calls.has(node.power().call)
    }

    fn is_idle_for_long(&self, node: &Node, conf: &PowerConf, now_ms: u64) -> bool {
        if self.may_be_in_slurm(node) {
            return false;
        }
        let Some(idle_ms) = node.line.power.idle_ms().filter(|_| node.is_awake()) else { return false };
        let since_ms = match node.row.last_busy_ms.max(node.power().awake_ms) {
            // It has never registered.
            0 => self.configs.get(&self.meta.config_version).map_or(now_ms, |row| row.applied_ms),
            since_ms => since_ms,
        };
        since_ms + idle_ms <= now_ms && node.row.reboot.is_none() && !self.is_excluded_by_state(node, conf, now_ms)
    }

    fn is_excluded_by_state(&self, node: &Node, conf: &PowerConf, now_ms: u64) -> bool {
        let (row, all) = (&node.row, self.reservations.in_force());
        let reserved = || all.iter().filter(|it| it.is_active(now_ms) && it.cores_on(node.index()).is_some());
        let excludes = |flag| conf.excluded_flags.contains(flag);
        (conf.excludes_down && row.base() == NodeBase::Down)
            || (excludes(NodeFlags::CLOUD) && node.is_cloud())
            || (excludes(NodeFlags::DRAIN) && row.drain)
            || (excludes(NodeFlags::DYNAMIC_NORM) && node.is_dynamic())
            || (excludes(NodeFlags::FAIL) && row.fail)
            || (excludes(NodeFlags::NOT_RESPONDING) && row.not_responding)
            || (excludes(NodeFlags::RESERVED) && reserved().next().is_some())
            || (excludes(NodeFlags::MAINTENANCE) && reserved().any(|it| it.has(ReservationFlag::Maint)))
    }

    /// The witnesses of silent nodes that have jobs. The proof that these jobs have ended needs them awake.
    pub(crate) fn needed_witnesses(&self) -> impl Iterator<Item = u32> {
        let silent = self.nodes.iter().filter(|node| node.row.not_responding && !node.allocations.is_empty());
        silent.flat_map(|node| &node.row.witness_sets).flat_map(|set| &set.witnesses).map(|witness| witness.node)
    }

    /// The nodes that the counts of `SuspendExcNodes` keep awake: the first idle ones of each set.
    fn spare_nodes(&self, conf: &PowerConf) -> BTreeSet<u32> {
        let mut spares = BTreeSet::new();
        for (names, count) in &conf.spares {
            let nodes = names.iter().filter_map(|name| self.nodes.by_name(name));
            let idle = nodes.filter(|node| node.is_awake() && node.is_usable() && node.allocations.is_empty());
            spares.extend(idle.take(*count).map(|node| node.index()));
        }
        spares
    }
}

/// A node with resources of a job is never suspended, not even a lost one: `SuspendProgram` is no proof of death.
fn may_suspend(node: &Node) -> bool {
    let row = &node.row;
    node.allocations.is_empty() && !(row.removed || row.fencing || row.external) && row.base() != NodeBase::Future
}

fn wants_down(power: Power) -> bool {
    !matches!(power.request(), Request::None | Request::Up)
}
