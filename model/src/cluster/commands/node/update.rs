//! `UpdateNode`, `UpdatePartition`: changes by `scontrol update`.

use std::collections::{BTreeMap, BTreeSet};

use muster_dialect::extra::NodeExtra;
use muster_dialect::state::NodeUpdate;
use muster_dialect::{errno, hostlist};
use muster_proto::durable::power::{Request, State};
use muster_proto::durable::{
    FaultKind, NodeBase, Origin, PartitionRow, RefusalCode, ResumeAfter, UpdateNode, UpdatePartition,
};

use super::gres::lowered_counts;
use super::topology::{check_places, check_topology};
use crate::cluster::command_result::{CommandResult, Refusal, done, require_admin};
use crate::cluster::lifecycle::reboot::{forget_reboot, is_rebooting};
use crate::cluster::lifecycle::recovery::bad_nodes::MAY_FAIL_JOBS;
use crate::cluster::tables::changes::Event;
use crate::cluster::tables::cluster::Cluster;
use crate::cluster::tables::node::clear_reason;
use crate::config::Partition;

/// `NodeAddr` or `NodeHostname` that scontrol sets, bytes: the length of a DNS name.
const HOST_NAME_BYTES_MAX: usize = 253;

impl Cluster {
    pub(crate) fn update_node(&mut self, origin: &Origin, command: &UpdateNode) -> CommandResult {
        require_admin(origin)?;
        let indexes = self.listed_nodes(&command.names)?;
        let wish = match command.state.as_str() {
            "" => None,
            state => Some(NodeUpdate::parse(state).ok_or(errno::ESLURM_INVALID_NODE_STATE)?),
        };
        let has_reason = command.reason.as_ref().is_some_and(|reason| !reason.is_empty());
        if wish.is_some_and(NodeUpdate::needs_reason) && !has_reason {
            let text = "You must specify a reason when DOWNING or DRAINING a node. Request denied";
            return Err(Refusal::new(errno::ESLURM_INVALID_NODE_STATE, text));
        }
        if command.resume_after_s.is_some() && !matches!(wish, Some(NodeUpdate::Down | NodeUpdate::Drain)) {
            let text = "You can only specify a resume time when DOWNING or DRAINING a node. Request denied";
            return Err(Refusal::new(errno::ESLURM_INVALID_NODE_STATE, text));
        }
        let is_power_request = matches!(
            wish,
            Some(NodeUpdate::PowerDown | NodeUpdate::PowerDownAsap | NodeUpdate::PowerDownForce | NodeUpdate::PowerUp)
        );
        if !command.power_action.is_empty() && self.power_action(&command.power_action).is_none() {
            return Err(errno::ESLURM_INVALID_POWER_ACTION.into());
        }
        if wish == Some(NodeUpdate::PowerUp) {
            self.check_power_up(&indexes)?;
        }
        let addresses = one_for_each("NodeAddr", command.address.as_deref(), indexes.len())?;
        let host_names = one_for_each("NodeHostname", command.host_name.as_deref(), indexes.len())?;
        let ids = instances("InstanceId", command.instance_id.as_deref(), indexes.len())?;
        let types = instances("InstanceType", command.instance_type.as_deref(), indexes.len())?;
        let gres_counts = self.gres_counts(&indexes, command)?;
        if self.has_extra_constraints() && command.extra.as_deref().is_some_and(|it| NodeExtra::parse(it).is_none()) {
            return Err(errno::ESLURM_INVALID_EXTRA.into());
        }
        if let Some((config, places)) = self.config().zip(command.topology.as_ref()) {
            check_places(config, places)?;
        }
        // As in Slurm, a node that cannot be changed does not keep the others from it.
        let (mut refusal, mut unchanged) = (None, Vec::new());
        for (at, index) in indexes.iter().copied().enumerate() {
            if let Err(why) = self.check_wish(index, wish).and_then(|()| self.check_features(index, command)) {
                refusal = Some(why);
                unchanged.extend(self.nodes.get(index).map(|node| node.name().to_owned()));
                continue;
            }
            self.change_node(origin, command, index, [addresses.get(at), host_names.get(at)]);
            if !ids.is_empty() || !types.is_empty() {
                self.edit_node(index, |row| {
                    row.instance_id = ids.get(at).cloned().or(row.instance_id.take());
                    row.instance_type = types.get(at).cloned().or(row.instance_type.take());
                });
            }
            if let Some(counts) = gres_counts.get(at) {
                self.edit_node(index, |row| row.gres_counts.clone_from(counts));
            }
            if is_power_request {
                self.edit_node(index, |row| row.power_action.clone_from(&command.power_action));
            }
            self.grant_wish(index, wish);
        }
        self.events.push(Event::ScheduleAgain);
        let Some(mut refusal) = refusal else { return Ok(done()) };
        if indexes.len() > 1 && refusal.message.is_empty() {
            let (names, changed) = (hostlist::fold(&unchanged), indexes.len() - unchanged.len());
            refusal.message = format!("not changed: {names} (changed: {changed} of {} nodes)", indexes.len());
        }
        Err(refusal)
    }

    /// For each node, or for none if the command has no `Gres`.
    fn gres_counts(&self, indexes: &[u32], command: &UpdateNode) -> Result<Vec<BTreeMap<String, u64>>, Refusal> {
        let Some(list) = &command.gres else { return Ok(Vec::new()) };
        indexes.iter().filter_map(|index| self.nodes.get(*index)).map(|node| lowered_counts(node, list)).collect()
    }

    /// Active features are a part of the available ones. Unless an operator has set them, they are all of these.
    fn check_features(&self, index: u32, command: &UpdateNode) -> Result<(), Refusal> {
        let Some(node) = self.nodes.get(index) else { return Ok(()) };
        let mut available: BTreeSet<&str> =
            command.features.as_deref().unwrap_or(node.written_features()).split(',').collect();
        available.extend(node.row.feature_state.iter().flat_map(|it| &it.available).map(String::as_str));
        let active = command.active_features.as_deref().or(node.row.active_features.as_deref()).unwrap_or_default();
        let fits = active.split_terminator(',').all(|feature| available.contains(feature));
        if fits { Ok(()) } else { Err(errno::ESLURM_ACTIVE_FEATURE_NOT_SUBSET.into()) }
    }

    /// Checks that the node's current state allows the change.
    pub(super) fn check_wish(&self, index: u32, wish: Option<NodeUpdate>) -> Result<(), Refusal> {
        let Some(node) = self.nodes.get(index) else { return Ok(()) };
        if let Some(lost) = node.lost_gpu()
            && matches!(wish, Some(NodeUpdate::Resume | NodeUpdate::Idle))
        {
            let why = format!("{}: {lost}. Repair the node, and reboot it or restart muster-noded there", node.name());
            return Err(Refusal::new(errno::ESLURM_INVALID_NODE_STATE, why));
        }
        let (row, down) = (&node.row, node.row.base() == NodeBase::Down);
        let goes_off = node.power().state() == State::PoweringDown || node.power().request() == Request::Down;
        let allowed = match wish {
            None
            | Some(
                NodeUpdate::Down | NodeUpdate::Drain | NodeUpdate::Fail | NodeUpdate::NoResp | NodeUpdate::Undrain,
            ) => true,
            Some(NodeUpdate::Resume) => {
                down || row.drain
                    || row.fail
                    || row.not_responding
                    || row.reboot.is_some()
                    || goes_off
                    || row.too_hot_ms != 0
                    || node.launch_pauses().iter().any(|pause| self.now_ms() < pause.until_ms)
            }
            Some(NodeUpdate::CancelReboot) => row.reboot.is_some() && !is_rebooting(row),
            Some(NodeUpdate::Idle) => row.epoch != 0 || row.base() == NodeBase::Future,
            Some(NodeUpdate::Future) => down || row.epoch == 0,
            Some(
                NodeUpdate::PowerDown | NodeUpdate::PowerDownAsap | NodeUpdate::PowerDownForce | NodeUpdate::PowerUp,
            ) => {
                if !self.config().is_some_and(|config| config.conf.power.is_on()) {
                    let why = "power saving is off: slurm.conf needs SuspendProgram and ResumeProgram";
                    return Err(Refusal::new(errno::ESLURM_NOT_SUPPORTED, why));
                }
                self.require_own_node(node)?;
                if wish != Some(NodeUpdate::PowerUp) && node.is_awake() && self.is_unjoined(node) {
                    let code = RefusalCode::NodeHasNotJoined;
                    return Err(Refusal::coded(errno::ESLURM_INVALID_NODE_STATE, code, [node.name()]));
                }
                row.base() != NodeBase::Future && !row.external
            }
        };
        if allowed { Ok(()) } else { Err(errno::ESLURM_INVALID_NODE_STATE_TRANSITION.into()) }
    }

    /// `names`: its new `NodeAddr` and `NodeHostname`.
    fn change_node(&mut self, origin: &Origin, command: &UpdateNode, index: u32, names: [Option<&String>; 2]) {
        let now = self.now_ms();
        self.edit_node(index, |row| {
            if let Some(reason) = &command.reason {
                row.reason.clone_from(reason);
                row.reason_uid = origin.uid;
                row.reason_ms = now;
                // The end of a pause must not resume a node that an operator has taken out.
                if row.drain_auto.starts_with(MAY_FAIL_JOBS) {
                    row.resume_after = None;
                }
                row.drain_auto.clear();
            }
            if let Some(after_s) = command.resume_after_s {
                row.resume_after = (after_s != u32::MAX).then_some(ResumeAfter { since_ms: now, after_s });
            }
            row.weight = command.weight.or(row.weight);
            row.cpu_bind = command.cpu_bind.or(row.cpu_bind);
            for (new, field) in [
                (&command.features, &mut row.features),
                (&command.active_features, &mut row.active_features),
                (&command.comment, &mut row.comment),
                (&command.extra, &mut row.extra),
                (&command.topology, &mut row.topology),
            ] {
                if new.is_some() {
                    field.clone_from(new);
                }
            }
            for (new, field) in names.into_iter().zip([&mut row.node_addr, &mut row.host_name]) {
                new.into_iter().for_each(|new| field.clone_from(new));
            }
        });
        self.update_changeable_features(index, command);
    }

    pub(super) fn grant_wish(&mut self, index: u32, wish: Option<NodeUpdate>) {
        if wish == Some(NodeUpdate::Resume) {
            self.forget_heat(index);
            self.end_launch_pauses(index);
        }
        self.note_wish_as_fault(index, wish);
        self.edit_node(index, |row| match wish {
            Some(NodeUpdate::Drain) => {
                (row.drain, row.fail) = (true, false);
                // This drain outlasts POWER_DOWN_ASAP.
                row.power.iter_mut().for_each(|power| power.drained = false);
            }
            Some(NodeUpdate::Fail) => (row.drain, row.fail) = (false, true),
            Some(NodeUpdate::CancelReboot) => forget_reboot(row),
            Some(NodeUpdate::Down) => row.set_base(NodeBase::Down),
            Some(NodeUpdate::Future) => row.set_base(NodeBase::Future),
            Some(NodeUpdate::NoResp) => row.not_responding = true,
            Some(NodeUpdate::Undrain) => {
                row.drain = false;
                clear_reason(row);
            }
            Some(NodeUpdate::Resume | NodeUpdate::Idle) => {
                row.drain = false;
                row.fail = false;
                row.reboot = None;
                row.not_responding &= !row.external;
                row.set_base(if row.epoch == 0 { NodeBase::Unknown } else { NodeBase::Up });
                clear_reason(row);
            }
            Some(
                NodeUpdate::PowerDown | NodeUpdate::PowerDownAsap | NodeUpdate::PowerDownForce | NodeUpdate::PowerUp,
            )
            | None => {}
        });
        match wish {
            // The node may still answer. Its jobs are ended there as usual, and their resources wait for its report.
            Some(NodeUpdate::Down) => self.fail_jobs_on(index),
            Some(NodeUpdate::Fail) => self.leave_failing_node(index),
            Some(NodeUpdate::Drain) => self.stay_on_node(index),
            Some(NodeUpdate::Undrain) => self.uncover_failure(index),
            Some(NodeUpdate::Resume | NodeUpdate::Idle) => {
                self.stay_on_node(index);
                self.resume_power(index);
            }
            Some(NodeUpdate::PowerUp) => self.request_power(index, Request::Up),
            Some(NodeUpdate::PowerDown) => self.request_power(index, Request::Down),
            Some(NodeUpdate::PowerDownAsap) => self.request_power(index, Request::DownAsap),
            Some(NodeUpdate::PowerDownForce) => self.request_power(index, Request::DownForce),
            _ => {}
        }
    }

    fn note_wish_as_fault(&mut self, index: u32, wish: Option<NodeUpdate>) {
        let Some(row) = self.nodes.get(index).map(|node| &node.row) else { return };
        let kind = match wish {
            Some(NodeUpdate::Down) if row.base() != NodeBase::Down => FaultKind::Down,
            Some(NodeUpdate::Fail) if !row.fail => FaultKind::Failing,
            _ => return,
        };
        let reason = row.reason.clone();
        self.note_fault(index, kind, &reason);
    }

    pub(crate) fn update_partition(&mut self, origin: &Origin, command: &UpdatePartition) -> CommandResult {
        require_admin(origin)?;
        let known = self.partitions.get(&command.name).cloned();
        match (&known, command.create) {
            (None, false) => return Err(errno::ESLURM_INVALID_PARTITION_NAME.into()),
            (Some(_), true) => {
                return Err(Refusal::new(errno::ESLURM_INVALID_PARTITION_NAME, "the partition exists"));
            }
            (None, true) | (Some(_), false) => {}
        }
        if command.delete && self.has_jobs_in(&command.name) {
            return Err(errno::ESLURM_PARTITION_IN_USE.into());
        }
        let mut changed = known.map_or_else(|| Partition::empty(&command.name, 0), |partition| (*partition).clone());
        let topology = changed.topology.clone();
        let known = changed.lay_over(&command.keys, self.names_in_lists());
        known.map_err(|(error, text)| Refusal::new(error, text))?;
        if let Some(config) = self.config().filter(|_| changed.topology != topology) {
            check_topology(config, &changed.topology)?;
        }
        let mut keys = command.keys.clone();
        // What is stored is the result of `Nodes+=` and `Nodes-=`.
        if keys.remove("Nodes+").or(keys.remove("Nodes-")).is_some() {
            let names: Vec<&str> =
                changed.nodes.iter().filter_map(|index| self.nodes.get(*index)).map(|it| it.name()).collect();
            keys.insert("Nodes".to_owned(), hostlist::fold(&names));
        }
        let mut row = self.partitions.change_of(&command.name).cloned().unwrap_or_default();
        row = PartitionRow { name: command.name.clone(), deleted: command.delete, ..row };
        row.created |= command.create;
        if command.create || command.delete {
            row.keys.clear();
        }
        row.keys.extend(keys.iter().map(|(key, text)| (key.to_ascii_lowercase(), text.clone())));
        self.partitions.put_change(row, &mut self.changed);
        self.rebuild_partitions();
        self.follow_partitions();
        self.events.push(Event::ScheduleAgain);
        Ok(done())
    }
}

/// The value of a key for each of `count` nodes: a single name is for all of them. Empty if the key is not given.
fn one_for_each(key: &str, list: Option<&str>, count: usize) -> Result<Vec<String>, Refusal> {
    let Some(list) = list else { return Ok(Vec::new()) };
    let names = if list.is_empty() { vec![String::new()] } else { hostlist::parse(list).unwrap_or_default() };
    for_each_node(key, names, count)
}

/// The same for a list that is no host list.
fn instances(key: &str, list: Option<&str>, count: usize) -> Result<Vec<String>, Refusal> {
    list.map_or(Ok(Vec::new()), |list| for_each_node(key, list.split(',').map(str::to_owned).collect(), count))
}

fn for_each_node(key: &str, names: Vec<String>, count: usize) -> Result<Vec<String>, Refusal> {
    match &names[..] {
        _ if names.iter().any(|name| name.len() > HOST_NAME_BYTES_MAX) => Err(errno::ESLURM_PATHNAME_TOO_LONG.into()),
        [one] => Ok(vec![one.clone(); count]),
        _ if names.len() == count => Ok(names),
        _ => Err(Refusal::new(
            errno::ESLURM_INVALID_NODE_NAME,
            format!("{key} has {} names for {count} nodes", names.len()),
        )),
    }
}
