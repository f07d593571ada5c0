//! `muster why`: the resources of which a waiting job needs more than is free.

use std::borrow::Cow;
use std::sync::Arc;

use crate::inventory::InventoryPartition;
use crate::policy::tres::expected;
use crate::resources::{GresKind, JobClass, NodeFree};
use crate::sched::demand::Demand;
use crate::sched::pool::Pool;
use crate::sched::prepared::Prepared;
use crate::sched::standing::Standing;

/// One resource that is short, on the nodes of one partition that could run the job.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Shortage {
    /// Its name.
    pub partition: String,
    /// What is counted.
    pub resource: Resource,
    /// What the job needs at least.
    pub needed: u64,
    /// What is free from now until the job's time limit.
    pub free: u64,
    /// What is free now beside that, and kept for jobs before it or for a reservation.
    pub kept: u64,
}

/// See [`Shortage::resource`].
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Resource {
    /// As Slurm counts them.
    Cpus,
    /// In MiB.
    Memory,
    /// Without a type, devices of any type count.
    Gres(GresKind),
    /// By its name.
    License(String),
    /// Nodes without any job.
    IdleNodes,
    /// Nodes that have so much of a resource free. All nodes together have enough of it.
    NodesWith(u64, Box<Resource>),
    /// Nodes that have room for a task. No single resource is short.
    NodesWithRoom,
    /// Tasks for which the nodes have room.
    Tasks,
}

impl Standing {
    /// Empty if enough is free in one of the job's partitions, and something else is in its way.
    pub(super) fn shortages(&self, class: &Arc<JobClass>) -> Vec<Shortage> {
        let mut all: Vec<Shortage> = Vec::new();
        // A magnetic reservation comes first, and the job does not depend on it.
        for (prepared, partition) in self.places_now(class).iter().rev() {
            if all.iter().any(|it| it.partition == prepared.scope.partition) {
                continue;
            }
            let found = Supply::of(&self.pool, prepared, partition).shortages(partition);
            if found.is_empty() {
                return found;
            }
            all.splice(..0, found);
        }
        all
    }
}

/// What the nodes that could run a job have free for it.
struct Supply<'a> {
    pool: &'a Pool,
    prepared: &'a Prepared,
    nodes: Vec<NodeSupply<'a>>,
}

struct NodeSupply<'a> {
    cpus_per_core: u32,
    now: &'a NodeFree,
    until_limit: Cow<'a, NodeFree>,
    /// The tasks that it takes. `None`: it takes no part of the job.
    tasks: Option<u32>,
}

impl<'a> Supply<'a> {
    fn of(pool: &'a Pool, prepared: &'a Prepared, partition: &InventoryPartition) -> Self {
        let until = pool.now.saturating_add(prepared.time_limit_s);
        let usable = prepared.nodes(pool, &partition.positions).filter(|at| pool.nodes[*at as usize].usable);
        let node = |position: u32| NodeSupply {
            cpus_per_core: pool.inventory.node_type(position).total.cpus_per_core(),
            now: &pool.nodes[position as usize].free,
            until_limit: pool.free_until(prepared, position, until),
            tasks: pool.capacity(prepared, position, until).map(|it| it.tasks),
        };
        Self { pool, prepared, nodes: usable.map(node).collect() }
    }

    /// The first kind of shortage that applies, from the plainest one on, and those of licenses.
    fn shortages(&self, partition: &InventoryPartition) -> Vec<Shortage> {
        let request = &self.prepared.request;
        let Some(demand) = Demand::of(self.prepared, self.pool) else { return Vec::new() };
        let nodes = u64::from(demand.nodes);
        let with_room = self.nodes.iter().filter(|node| node.tasks.is_some()).count() as u64;
        let needs = self.needs(partition);
        let mut found = if request.whole {
            Vec::from_iter(self.short(Resource::IdleNodes, nodes, with_room, 0))
        } else {
            needs.iter().filter_map(|(resource, needed)| self.in_total(resource, *needed)).collect()
        };
        if found.is_empty() {
            found.extend(needs.iter().filter_map(|(resource, needed)| self.on_each_node(resource, *needed, &demand)));
        }
        if found.is_empty() {
            found.extend(self.short(Resource::NodesWithRoom, nodes, with_room, 0));
        }
        if found.is_empty() {
            let tasks = self.nodes.iter().filter_map(|node| node.tasks).map(u64::from).sum();
            found.extend(self.short(Resource::Tasks, request.tasks.into(), tasks, 0));
        }
        found.extend(request.licenses.iter().filter_map(|(name, needed)| {
            let free = self.pool.licenses.free.0.get(name).copied().unwrap_or(0);
            self.short(Resource::License(name.clone()), *needed, free, 0)
        }));
        found
    }

    /// What the job needs on all its nodes together.
    fn needs(&self, partition: &InventoryPartition) -> Vec<(Resource, u64)> {
        let tres = expected(&self.prepared.class.request, Some(partition), &self.pool.inventory);
        let mut needs: Vec<_> = tres.gres.into_iter().map(|(kind, count)| (Resource::Gres(kind), count)).collect();
        needs.push((Resource::Cpus, tres.cpus));
        if self.prepared.request.select.memory {
            needs.push((Resource::Memory, tres.mem_mib));
        }
        needs
    }

    fn in_total(&self, resource: &Resource, needed: u64) -> Option<Shortage> {
        let free: u64 = self.nodes.iter().map(|node| node.amount(&node.until_limit, resource)).sum();
        let now: u64 = self.nodes.iter().map(|node| node.amount(node.now, resource)).sum();
        self.short(resource.clone(), needed, free, now.saturating_sub(free))
    }

    fn on_each_node(&self, resource: &Resource, total: u64, demand: &Demand) -> Option<Shortage> {
        let request = &self.prepared.request;
        let tasks = if request.fills_nodes { request.tasks_per_node } else { 1 };
        let each = match resource {
            _ if request.max_nodes == 1 => total,
            Resource::Cpus => u64::from(request.cpus_per_task.saturating_mul(tasks).max(request.min_cpus)),
            Resource::Memory => demand.each.memory_mib().into(),
            Resource::Gres(kind) => {
                let asked = request.gres_per_node.iter().chain(&request.gres_per_task);
                let own =
                    asked.filter(|it| it.name == kind.name && it.kind.as_deref().unwrap_or_default() == kind.kind);
                own.map(|it| it.count).max()?
            }
            Resource::License(_)
            | Resource::IdleNodes
            | Resource::NodesWith(..)
            | Resource::NodesWithRoom
            | Resource::Tasks => return None,
        };
        let free = self.nodes.iter().filter(|node| node.amount(&node.until_limit, resource) >= each).count() as u64;
        let now = self.nodes.iter().filter(|node| node.amount(node.now, resource) >= each).count() as u64;
        let nodes = Resource::NodesWith(each, Box::new(resource.clone()));
        self.short(nodes, demand.nodes.into(), free, now.saturating_sub(free))
    }

    fn short(&self, resource: Resource, needed: u64, free: u64, kept: u64) -> Option<Shortage> {
        (free < needed).then(|| Shortage {
            partition: self.prepared.scope.partition.clone(),
            resource,
            needed,
            free,
            kept,
        })
    }
}

impl NodeSupply<'_> {
    fn amount(&self, free: &NodeFree, resource: &Resource) -> u64 {
        match resource {
            Resource::Cpus => u64::from(free.cores.len() * self.cpus_per_core),
            Resource::Memory => free.mem_mib,
            Resource::Gres(wanted) => {
                let serves =
                    |of: &GresKind| of.name == wanted.name && (wanted.kind.is_empty() || of.kind == wanted.kind);
                free.gres.iter().filter(|(of, _)| serves(of)).map(|(_, pool)| pool.count).sum()
            }
            Resource::License(_)
            | Resource::IdleNodes
            | Resource::NodesWith(..)
            | Resource::NodesWithRoom
            | Resource::Tasks => 0,
        }
    }
}
