//! `CreateNodes`, `DeleteNodes`, and the registration of a new name: nodes that are in no file
//! (docs/internals/nodes.md#dynamic-nodes).
//!
//! A replica that starts later reads the files with the lines of these nodes, and must get the same configuration.
//! A change only edits the parsed configuration, so tests compare its result with that of reading the files.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use muster_dialect::conf::{ConfiguredState, NodeConf, NodeKeys};
use muster_dialect::errno::{self, SlurmError};
use muster_proto::durable::{
    CreateNodes, DeleteNodes, NodeBase, NodeRow, Origin, RegisterNode, ReservationFlag, ReservationRow,
};

use super::register::check_form;
use super::topology::check_places;
use crate::cluster::bounds;
use crate::cluster::command_result::{CommandResult, Refusal, done, require_admin};
use crate::cluster::tables::changes::Event;
use crate::cluster::tables::cluster::Cluster;
use crate::cluster::tables::node::{Node, WAS_DELETED};
use crate::config::{InForce, NodeLine};
use crate::policy::reservation::has_flag;

impl Cluster {
    pub(crate) fn create_nodes(&mut self, origin: &Origin, command: &CreateNodes) -> CommandResult {
        require_admin(origin)?;
        let is_external = command.keys.get("State").is_some_and(|state| state.eq_ignore_ascii_case("EXTERNAL"));
        if is_external {
            return self.create_external_nodes(command.keys.clone());
        }
        let new = self.nodes_of_line(&command.keys)?;
        if !new.iter().all(|(node, _)| matches!(node.state, ConfiguredState::Cloud | ConfiguredState::Future)) {
            let why = "a new node needs State=CLOUD, State=EXTERNAL or State=FUTURE";
            return Err(Refusal::new(errno::ESLURM_INVALID_NODE_STATE, why));
        }
        let first = self.meta.next_node;
        self.add_nodes(new)?;
        // As in Slurm, also without power saving.
        let awake = self.nodes.from(first).filter(|node| node.is_cloud() && node.is_awake());
        Vec::from_iter(awake.map(|node| node.index())).into_iter().for_each(|index| self.power_off(index));
        Ok(done())
    }

    /// They are up at once. No file can have their state, so it is in the row and not in the line.
    fn create_external_nodes(&mut self, mut line: NodeKeys) -> CommandResult {
        // `GresConf` names device files, which only a daemon would use.
        line.retain(|key, _| key != "State" && !key.eq_ignore_ascii_case("GresConf"));
        let new = self.nodes_of_line(&line)?;
        let names: Vec<String> = new.iter().map(|(node, _)| node.name.clone()).collect();
        self.add_nodes(new)?;
        let (epoch, now) = (self.meta.next_epoch, self.now_ms());
        self.meta.next_epoch += 1;
        for index in Vec::from_iter(names.iter().filter_map(|name| self.nodes.by_name(name)).map(|it| it.index())) {
            self.edit_node(index, |row| {
                (row.external, row.epoch, row.last_busy_ms) = (true, epoch, now);
                row.set_base(NodeBase::Up);
            });
        }
        self.forget_inventory();
        Ok(done())
    }

    pub(crate) fn delete_nodes(&mut self, origin: &Origin, command: &DeleteNodes) -> CommandResult {
        require_admin(origin)?;
        let indexes = BTreeSet::from_iter(self.listed_nodes(&command.names)?);
        if indexes.is_empty() {
            return Err(errno::ESLURM_INVALID_NODE_NAME.into());
        }
        let witnesses: BTreeSet<u32> = self.needed_witnesses().collect();
        for node in indexes.iter().filter_map(|index| self.nodes.get(*index)) {
            if !node.is_dynamic() {
                return refuse(errno::ESLURM_INVALID_NODE_STATE, node, "is not a dynamic node");
            }
            self.check_unused(node)?;
            if node.is_reachable() && witnesses.contains(&node.index()) {
                return refuse(errno::ESLURM_NODES_BUSY, node, "is a witness of a silent node that has jobs");
            }
        }
        self.change_nodes(&indexes, &[])?;
        Ok(done())
    }

    /// Creates the node of a daemon with `-Z`, unless it exists. After that, nothing refuses the registration.
    pub(super) fn create_registering_node(&mut self, command: &RegisterNode) -> Result<(), Refusal> {
        let exists = self.nodes.by_name(&command.name).is_some_and(|it| !it.row.removed || !it.allocations.is_empty());
        if exists || command.dynamic_keys.is_empty() {
            return Ok(());
        }
        bounds::check(bounds::REGISTRATION, command)?;
        check_form(command)?;
        let new = self.nodes_of_line(&command.dynamic_keys)?;
        if !matches!(&new[..], [(node, _)] if node.name == command.name) {
            return Err(Refusal::new(errno::ESLURM_ACCESS_DENIED, "a daemon creates only its own node"));
        }
        let in_table = || self.nodes.iter().map(|node| &node.row).filter(|row| row.name == command.name).last();
        if let Some(former) = self.nodes.deleted.by_name(&command.name).or_else(in_table) {
            check_return(former, command)?;
        }
        self.add_nodes(new)
    }

    /// The name of a dynamic node need not resolve. Without `NodeAddr`, a new daemon is reached where it connects from.
    pub(super) fn note_dynamic_address(&mut self, before: &Node, command: &RegisterNode) {
        let has_no_address =
            before.is_dynamic() && !before.is_cloud() && !before.row.dynamic_keys.contains_key("NodeAddr");
        if has_no_address && before.row.start_ms != command.start_ms {
            self.edit_node(before.index(), |row| row.node_addr.clone_from(&command.peer_host));
        }
    }

    /// Adds the dynamic nodes to a `new` version. Those that it names become nodes of the files, and keep their jobs.
    pub(crate) fn carry_dynamic_nodes(&mut self, mut new: InForce) -> Result<InForce, Refusal> {
        let named = self.nodes.iter().filter(|node| node.is_dynamic() && new.conf.node(node.name()).is_some());
        let named: BTreeSet<u32> = named.map(|node| node.index()).collect();
        if let Some(node) = named.iter().filter_map(|index| self.nodes.get(*index)).find(|node| node.row.external) {
            return refuse(errno::ESLURM_NODE_ALREADY_EXISTS, node, "is an external node: delete it first");
        }
        let lines = self.nodes.dynamic_lines(|node| !named.contains(&node.index()));
        if !lines.is_empty() {
            new = InForce::parse_changed(new.version, &new.files, &BTreeMap::new(), &lines).map_err(misfit)?;
        }
        for index in named {
            self.edit_node(index, |row| (row.dynamic_keys, row.node_addr) = Default::default());
        }
        Ok(new)
    }

    fn nodes_of_line(&self, line: &NodeKeys) -> Result<Vec<(NodeConf, NodeKeys)>, Refusal> {
        let config = self.config().ok_or(errno::ESLURM_DISABLED)?;
        let nodes = config.conf.dynamic_nodes(line);
        let nodes = nodes.map_err(|why| Refusal::new(errno::ESLURM_INVALID_NODE_NAME, why))?;
        line.get("Topology").map_or(Ok(()), |places| check_places(config, places)).map(|()| nodes)
    }

    fn add_nodes(&mut self, new: Vec<(NodeConf, NodeKeys)>) -> Result<(), Refusal> {
        let replaced = self.removed_namesakes(&new)?;
        let room = self.config().map_or(0, |config| config.conf.room_for_nodes());
        if new.len() as u64 > room {
            return Err(Refusal::new(errno::ESLURM_NODE_TABLE_FULL, format!("MaxNodeCount allows {room} more nodes")));
        }
        let first = self.meta.next_node;
        self.change_nodes(&replaced, &new)?;
        for (index, (_, line)) in (first..).zip(new) {
            self.edit_node(index, |row| {
                row.dynamic_keys = line;
                row.is_transient = true;
            });
        }
        Ok(())
    }

    /// The nodes with these names. They must have left the files.
    fn removed_namesakes(&self, new: &[(NodeConf, NodeKeys)]) -> Result<BTreeSet<u32>, Refusal> {
        let namesakes = new.iter().filter_map(|(node, _)| self.nodes.by_name(&node.name));
        let index = |node: &Node| match node.row.removed {
            true => self.check_unused(node).map(|()| node.index()),
            false => refuse(errno::ESLURM_NODE_ALREADY_EXISTS, node, "exists"),
        };
        namesakes.map(|node| index(node)).collect()
    }

    /// A lost node keeps its allocations until there is proof, so deleting it never ends the wait for that.
    fn check_unused(&self, node: &Node) -> Result<(), Refusal> {
        let reserves = |row: &&ReservationRow| {
            !row.deleted
                && !has_flag(row, ReservationFlag::PartNodes)
                && row.nodes.iter().any(|it| it.node == node.index())
        };
        let busy = |why: &str| refuse(errno::ESLURM_NODES_BUSY, node, why);
        match self.reservations.rows().find(reserves) {
            _ if !node.allocations.is_empty() => busy("has jobs that are not known to have ended"),
            _ if node.row.unreported => busy("has not reported its jobs since the restore"),
            _ if self.fences.open_on(node.index()).is_some() => busy("is being fenced"),
            Some(row) => busy(&format!("is in reservation {}", row.name)),
            None => Ok(()),
        }
    }

    /// After a refusal nothing has changed.
    fn change_nodes(&mut self, deleted: &BTreeSet<u32>, new: &[(NodeConf, NodeKeys)]) -> Result<(), Refusal> {
        let lines = self.edit_in_force(deleted, new)?;
        let names = deleted.iter().filter_map(|index| self.nodes.get(*index)).map(|node| node.name());
        self.partitions.forget_nodes(&names.collect(), &mut self.changed);
        deleted.iter().for_each(|index| self.delete_node(*index));
        self.insert_new_nodes(lines);
        self.rebuild_partitions();
        self.follow_nodes();
        self.events.push(Event::ScheduleAgain);
        Ok(())
    }

    /// Returns the lines of the new nodes.
    fn edit_in_force(
        &mut self,
        deleted: &BTreeSet<u32>,
        new: &[(NodeConf, NodeKeys)],
    ) -> Result<Vec<NodeLine>, Refusal> {
        let deleted = deleted.iter().filter_map(|index| self.nodes.get(*index)).filter(|node| node.is_dynamic());
        let names: Vec<String> = deleted.map(|node| node.name().to_owned()).collect();
        let conf = &mut Arc::make_mut(self.in_force.as_mut().ok_or(errno::ESLURM_DISABLED)?).conf;
        conf.change_nodes(&names, new.iter().map(|(node, _)| node.clone()).collect())
            .map_err(|why| misfit(vec![why]))?;
        let nodes = &self.config().ok_or(errno::ESLURM_DISABLED)?.conf.nodes;
        Ok(nodes[nodes.len() - new.len()..].iter().map(|node| self.node_line_of(node)).collect())
    }
}

/// A daemon that still runs must not undo a deletion, and a revoked certificate stays revoked.
fn check_return(former: &NodeRow, command: &RegisterNode) -> Result<(), Refusal> {
    if former.start_ms == command.start_ms {
        return Err(Refusal::new(errno::ESLURM_INVALID_NODE_NAME, format!("{} {WAS_DELETED}", former.name)));
    }
    if !former.key.is_empty() && !command.node_key.is_empty() && former.key != command.node_key {
        return Err(Refusal::new(
            errno::ESLURM_ACCESS_DENIED,
            format!("{} has joined with another key since", former.name),
        ));
    }
    Ok(())
}

fn refuse<T>(error: SlurmError, node: &Node, why: &str) -> Result<T, Refusal> {
    Err(Refusal::new(error, format!("{} {why}", node.name())))
}

fn misfit(errors: Vec<String>) -> Refusal {
    let why = format!("the configuration and the dynamic nodes would not fit together:\n{}", errors.join("\n"));
    Refusal::new(errno::ESLURM_INVALID_NODE_NAME, why)
}
