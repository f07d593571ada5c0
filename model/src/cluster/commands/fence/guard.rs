//! The limits of fencing: the storm guard, the quorum of controllers, and fence.conf.
//!
//! They are checked when a call is committed, against the newest state. So a leader with an outdated
//! view cannot fence too many nodes.

use std::collections::BTreeSet;
use std::sync::Arc;

use muster_proto::durable::{
    AutomaticRule, BeginFenceCall, Decision, FenceRow, FenceState, NodeBase, Restraint, Suspicion,
};

use crate::cluster::tables::cluster::Cluster;
use crate::cluster::tables::node::{NOT_RESPONDING, Node};

/// The pause is doubled this many times at most.
const DOUBLED_MAX: u32 = 16;
/// Lost nodes that are counted beyond `MaxFences`. The number is only for people, and each lost node asks for it.
const COUNTED_BEYOND_MAX: usize = 100;

/// Why a call may not begin now.
pub(super) struct Obstacle {
    pub(super) why: String,
    /// Too many nodes are lost.
    pub(super) storm: bool,
}

impl From<String> for Obstacle {
    fn from(why: String) -> Self {
        Self { why, storm: false }
    }
}

impl Cluster {
    /// Replicas that run on `node`, and would be switched off with it.
    pub fn replicas_on(&self, node: &Node) -> BTreeSet<u64> {
        let names = [node.name(), &node.line.hostname, &node.line.address];
        let addr_of = |name: &str| {
            let hosts = self.config().into_iter().flat_map(|config| &config.conf.slurmctld_hosts);
            hosts.into_iter().find(|host| host.name == name).map(|host| host.addr.clone()).unwrap_or_default()
        };
        let is_here = |host: &str| !host.is_empty() && names.iter().any(|name| is_same_host(name, host));
        let here = self.replicas.iter().filter(|row| {
            !row.retired
                && (is_here(&row.name)
                    || is_here(&addr_of(&row.name))
                    || is_here(host_of(&row.address))
                    || is_here(host_of(&row.client_address)))
        });
        here.map(|row| row.replica).collect()
    }

    pub(super) fn check_fence_guards(&self, row: &FenceRow, command: &BeginFenceCall) -> Result<(), Obstacle> {
        if row.started_ms == 0 && !row.force {
            self.check_storm(row, command)?;
        }
        Ok(self.check_quorum(row, command)?)
    }

    /// For a dry run: why an operator's fence of `name` would not start now; `None`: it would.
    pub fn fence_obstacle(
        &self,
        name: &str,
        force: bool,
        leader: u64,
        voters: &[u64],
        answering: &[u64],
    ) -> Option<String> {
        let node = self.nodes.by_name(name)?;
        if self.fence_levels(name).is_empty() {
            return Some(format!("fence.conf has no agent for {name}"));
        }
        if node.row.base() != NodeBase::Down {
            return Some(format!("{name} is not DOWN: set it DOWN first"));
        }
        let row = FenceRow { node: node.index(), by_operator: true, force, ..FenceRow::default() };
        let (voters, answering) = (voters.to_vec(), answering.to_vec());
        let command = BeginFenceCall { leader, voters, answering, ..BeginFenceCall::default() };
        self.check_fence_guards(&row, &command).err().map(|obstacle| obstacle.why)
    }

    /// Allows `MaxFences` in `FenceWindow`. If more nodes than that are lost at once, none is fenced automatically: it
    /// is more likely that the controllers' network has failed. When it works again, the nodes return one after the
    /// other, so the last ones get another `FenceRetry`.
    fn check_storm(&self, row: &FenceRow, command: &BeginFenceCall) -> Result<(), Obstacle> {
        let Some(conf) = self.fence_conf() else { return Err("no configuration".to_owned().into()) };
        let (max, window) = (conf.max_fences as usize, conf.window_s);
        let started = self.fences_started();
        if row.by_operator && started >= max {
            let why = format!("storm guard: {started} fences in {window} s, MaxFences={max}; use --force to ignore it");
            return Err(why.into());
        }
        let Some(decision) = self.decide_fence(row, command) else { return Ok(()) };
        if decision.restraint() == Restraint::ManyAlike {
            let why = format!(
                "storm guard: more than MaxFences={max} nodes were lost or fenced within {window} s, so the network may \
                 have failed; an operator may use --force"
            );
            return Err(Obstacle { why, storm: true });
        }
        if !decision.acts() {
            return Err(format!("held back: {}", decision.restraint().word()).into());
        }
        if row.storm {
            return Err("storm guard: other lost nodes have returned, and this one may follow".to_owned().into());
        }
        Ok(())
    }

    /// `None`: no suspicion is involved, because an operator has asked for the fence, or it has begun already.
    pub(super) fn decide_fence(&self, row: &FenceRow, command: &BeginFenceCall) -> Option<Decision> {
        if row.by_operator || row.started_ms != 0 {
            return None;
        }
        let counted_max = self.fence_conf()?.max_fences as usize + COUNTED_BEYOND_MAX;
        let alike =
            self.fences_started() + self.lost_together().take(counted_max).count() + command.late_nodes as usize;
        let silence = self.nodes.get(row.node).and_then(|node| node.faults().last());
        let lasted_ms = silence.map_or(0, |fault| self.now_ms().saturating_sub(fault.at_ms));
        let suspicion = Suspicion { lasted_ms, ..Suspicion::of_node(AutomaticRule::Fence, &row.node_name) };
        Some(self.decide(suspicion.among(alike), self.now_ms()))
    }

    /// Nodes whose automatic fence waits, idle nodes that were lost within `FenceWindow`, and nodes that are silent but
    /// not lost yet. So the guard sees a failed network when its first node is lost.
    fn lost_together(&self) -> impl Iterator<Item = u32> {
        let since_ms = self.now_ms().saturating_sub(self.fence_window_ms());
        let waits = |row: &&FenceRow| row.state() == FenceState::Requested && !row.by_operator;
        let is_lost = move |node: &&Arc<Node>| {
            let row = &node.row;
            let lost = row.base() == NodeBase::Down && row.not_responding && row.reason == NOT_RESPONDING;
            let fence = self.fences.newest_on(node.index());
            lost && row.reason_ms > since_ms
                && fence.is_none_or(|fence| fence.ended_ms != 0 && fence.started_ms <= since_ms)
        };
        let is_suspect = |node: &Node| node.row.base() == NodeBase::Up && node.row.not_responding && !node.row.removed;
        let others = self.nodes.iter().filter(move |node| is_lost(node) || is_suspect(node)).map(|node| node.index());
        self.fences.open().filter(waits).map(|row| row.node).chain(others)
    }

    /// The remaining controllers that answer must be a majority of the voters, and the leader must be among them.
    fn check_quorum(&self, row: &FenceRow, command: &BeginFenceCall) -> Result<(), String> {
        let Some(node) = self.nodes.get(row.node) else { return Err("no such node".to_owned()) };
        let here = self.replicas_on(node);
        let voters: BTreeSet<u64> = command.voters.iter().copied().collect();
        let left = command.answering.iter().filter(|id| voters.contains(id) && !here.contains(id));
        let left = left.collect::<BTreeSet<_>>().len();
        let majority = voters.len() / 2 + 1;
        if left < majority {
            return Err(format!(
                "it would cost the quorum of controllers: {left} would be left, {majority} are needed"
            ));
        }
        if here.contains(&command.leader) {
            return Err("the leading controller runs there: leadership moves first".to_owned());
        }
        Ok(())
    }

    /// The pause after all levels have failed `rounds` times.
    pub(crate) fn fence_retry_ms(&self, rounds: u32) -> u64 {
        let Some(conf) = self.fence_conf() else { return 0 };
        let doubled = u64::from(conf.retry_s) << rounds.saturating_sub(1).min(DOUBLED_MAX);
        doubled.min(u64::from(conf.retry_max_s)) * 1_000
    }

    /// The level of the next call: the same one if the result of the last call is unknown, else the next higher one.
    pub(crate) fn next_fence_level(&self, row: &FenceRow) -> Option<u32> {
        let levels = self.fence_levels(&row.node_name);
        let from = if row.calling { row.level } else { row.level + 1 };
        levels.iter().copied().find(|level| *level >= from).or_else(|| levels.first().copied())
    }

    /// Every device of a level is called twice: to switch off, and to read the state.
    pub(crate) fn fence_deadline_ms(&self, name: &str, level: u32) -> u64 {
        let Some(conf) = self.fence_conf() else { return 0 };
        conf.devices_of(name, level).map(|device| 2_000 * u64::from(device.timeout_s)).sum()
    }

    pub(crate) fn fence_powers_on(&self, name: &str, level: u32) -> bool {
        self.fence_conf().is_some_and(|conf| conf.devices_of(name, level).any(|device| device.power_on))
    }
}

fn host_of(address: &str) -> &str {
    address.rsplit_once(':').map_or(address, |(host, _)| host)
}

/// The domain is optional in both names.
fn is_same_host(one: &str, other: &str) -> bool {
    let short = |name: &str| -> String {
        let is_address = name.chars().all(|c| c.is_ascii_digit() || matches!(c, '.' | ':' | '[' | ']'));
        let cut = if is_address { name } else { name.split('.').next().unwrap_or(name) };
        cut.to_ascii_lowercase()
    };
    short(one) == short(other)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_host_is_known_by_its_short_name_too_and_addresses_are_not_cut() {
        assert!(is_same_host("Ctl1", "ctl1.example.org"));
        assert!(!is_same_host("10.0.0.1", "10.0.0.2"));
        assert!(is_same_host("127.0.0.1", "127.0.0.1"));
        assert_eq!((host_of("c1:6819"), host_of("[::1]:6819")), ("c1", "[::1]"));
    }
}
