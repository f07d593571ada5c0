//! `UpdateNode`, `UpdatePartition`: changes by `scontrol update`.

use std::collections::BTreeSet;

use muster_dialect::errno;
use muster_dialect::state::NodeUpdate;
use muster_proto::durable::{NodeBase, Origin, PartitionRow, UpdateNode, UpdatePartition};

use crate::cluster::command_result::{CommandResult, Refusal, done, require_admin};
use crate::cluster::lifecycle::reboot::{forget_reboot, is_rebooting};
use crate::cluster::tables::changes::Event;
use crate::cluster::tables::cluster::Cluster;
use crate::cluster::tables::node::clear_reason;
use crate::config::Partition;

impl Cluster {
    pub(crate) fn update_node(&mut self, origin: &Origin, command: &UpdateNode) -> CommandResult {
        require_admin(origin)?;
        let indexes = self.nodes.named(&command.names)?;
        let wish = match command.state.as_str() {
            "" => None,
            state => Some(NodeUpdate::parse(state).ok_or(errno::ESLURM_INVALID_NODE_STATE)?),
        };
        let has_reason = command.reason.as_ref().is_some_and(|reason| !reason.is_empty());
        if wish.is_some_and(NodeUpdate::needs_reason) && !has_reason {
            let text = "You must specify a reason when DOWNING or DRAINING a node. Request denied";
            return Err(Refusal::new(errno::ESLURM_INVALID_NODE_STATE, text));
        }
        // As in Slurm, a node that cannot be changed does not keep the others from it.
        let mut result = Ok(done());
        for index in indexes {
            if let Err(refusal) = self.check_wish(index, wish).and_then(|()| self.check_features(index, command)) {
                result = Err(refusal);
                continue;
            }
            self.change_node(origin, command, index);
            self.grant_wish(index, wish);
        }
        self.events.push(Event::ScheduleAgain);
        result
    }

    /// Active features are a part of the available ones. Unless an operator has set them, they are all of these.
    fn check_features(&self, index: u32, command: &UpdateNode) -> Result<(), Refusal> {
        let Some(node) = self.nodes.get(index) else { return Ok(()) };
        let available: BTreeSet<&str> = command.features.as_deref().unwrap_or(node.features()).split(',').collect();
        let active = command.active_features.as_deref().or(node.row.active_features.as_deref()).unwrap_or_default();
        let fits = active.split_terminator(',').all(|feature| available.contains(feature));
        if fits { Ok(()) } else { Err(errno::ESLURM_ACTIVE_FEATURE_NOT_SUBSET.into()) }
    }

    /// Checks that the node's current state allows the change.
    fn check_wish(&self, index: u32, wish: Option<NodeUpdate>) -> Result<(), Refusal> {
        let Some(row) = self.nodes.get(index).map(|node| &node.row) else { return Ok(()) };
        let down = row.base() == NodeBase::Down;
        let allowed = match wish {
            None
            | Some(
                NodeUpdate::Down | NodeUpdate::Drain | NodeUpdate::Fail | NodeUpdate::NoResp | NodeUpdate::Undrain,
            ) => true,
            Some(NodeUpdate::Resume) => down || row.drain || row.fail || row.not_responding || row.reboot.is_some(),
            Some(NodeUpdate::CancelReboot) => row.reboot.is_some() && !is_rebooting(row),
            Some(NodeUpdate::Idle) => row.epoch != 0 || row.base() == NodeBase::Future,
            Some(NodeUpdate::Future) => down || row.epoch == 0,
            Some(
                NodeUpdate::PowerDown | NodeUpdate::PowerDownAsap | NodeUpdate::PowerDownForce | NodeUpdate::PowerUp,
            ) => return Err(errno::ESLURM_NOT_SUPPORTED.into()),
        };
        if allowed { Ok(()) } else { Err(errno::ESLURM_INVALID_NODE_STATE.into()) }
    }

    fn change_node(&mut self, origin: &Origin, command: &UpdateNode, index: u32) {
        let now = self.now_ms();
        self.edit_node(index, |row| {
            if let Some(reason) = &command.reason {
                row.reason.clone_from(reason);
                row.reason_uid = origin.uid;
                row.reason_ms = now;
                row.drain_auto.clear();
            }
            row.weight = command.weight.or(row.weight);
            for (new, field) in [
                (&command.features, &mut row.features),
                (&command.active_features, &mut row.active_features),
                (&command.comment, &mut row.comment),
                (&command.extra, &mut row.extra),
            ] {
                if new.is_some() {
                    field.clone_from(new);
                }
            }
            if let Some(address) = &command.address {
                row.address.clone_from(address);
            }
        });
    }

    fn grant_wish(&mut self, index: u32, wish: Option<NodeUpdate>) {
        self.edit_node(index, |row| match wish {
            Some(NodeUpdate::Drain) => (row.drain, row.fail) = (true, false),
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
                row.set_base(if row.epoch == 0 { NodeBase::Unknown } else { NodeBase::Up });
                clear_reason(row);
            }
            Some(
                NodeUpdate::PowerDown | NodeUpdate::PowerDownAsap | NodeUpdate::PowerDownForce | NodeUpdate::PowerUp,
            )
            | None => {}
        });
        if wish == Some(NodeUpdate::Down) {
            // The node may still answer. Its jobs are ended there as usual, and their resources wait for its report.
            for sluid in self.nodes.jobs_on(index) {
                self.end_for_node_failure(sluid, index);
            }
        }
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
        let in_use = |cluster: &Self| {
            cluster.jobs.active().any(|job| job.row.last_partition == command.name)
                || cluster
                    .jobs
                    .startable()
                    .any(|job| job.spec().policy.partitions.split(',').any(|name| name == command.name))
        };
        if command.delete && in_use(self) {
            return Err(errno::ESLURM_PARTITION_IN_USE.into());
        }
        let mut changed = known.map_or_else(|| Partition::empty(&command.name, 0), |partition| (*partition).clone());
        changed.lay_over(&command.keys, self.nodes.indexes()).map_err(|(error, text)| Refusal::new(error, text))?;
        let mut keys = command.keys.clone();
        // What is stored is the result of `Nodes+=` and `Nodes-=`.
        if keys.remove("Nodes+").or(keys.remove("Nodes-")).is_some() {
            let names: Vec<&str> =
                changed.nodes.iter().filter_map(|index| self.nodes.get(*index)).map(|it| it.name()).collect();
            keys.insert("Nodes".to_owned(), muster_dialect::hostlist::fold(&names));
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
