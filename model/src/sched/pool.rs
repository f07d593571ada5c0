//! The nodes, and what is free on them now and later. A cycle takes from the pool what it places and plans.

mod leaves;
mod power;
mod powered;
mod reservations;
mod trial;

use std::borrow::Cow;
use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use muster_proto::durable::NodeAllocation;

pub use self::power::Shortfall;
use self::power::{Heat, WattPool};
use crate::config::Partition;
use crate::inventory::{Inventory, InventoryPartition};
use crate::policy::allocation::{NodeNow, Nodes};
use crate::policy::preemption::Party;
use crate::policy::reservation::{Reservation, Reservations};
use crate::policy::reserved::{Stay, open_cores, open_devices};
use crate::policy::watts::Draw;
use crate::policy::{Extent, Occupants};
use crate::resources::licenses::Licenses;
use crate::resources::{BitSet, GresKind, JobClass, NodeFree, devices_in};
use crate::sched::amounts::{Amounts, Counted};
use crate::sched::availability::{Availability, Planned, Precedence};
use crate::sched::license_pool::LicensePool;
use crate::sched::paused_nodes::PausedNodes;
use crate::sched::queue::Scope;
use crate::sched::timeline::{Time, Timeline};

pub(super) use trial::{Fate, Trial};

/// What is overdue is expected to take at least so long, seconds.
const OVERDUE_MIN_S: u32 = 30;

/// A running job, as far as it matters to others.
#[derive(Clone, Debug, Default, PartialEq)]
pub(crate) struct Running {
    /// Its sluid.
    pub sluid: u64,
    /// Its partition.
    pub partition: String,
    /// Its user.
    pub user: u32,
    /// Whether it was started with `--exclusive=user`.
    pub user_exclusive: bool,
    /// Whether it has whole nodes, including resources that were added to them since.
    pub whole_nodes: bool,
    /// When its resources should be free again, cluster time.
    pub end_ms: u64,
    /// Licenses that it holds.
    pub licenses: Licenses,
    /// What it has of each power budget.
    pub watts: Draw,
    /// Id of the reservation in which it runs; 0: none.
    pub reservation: u32,
    /// Positions of its nodes.
    pub positions: Vec<u32>,
    /// `--exclusive=topo`: positions of all nodes of its leaves.
    pub blocked: Vec<u32>,
    /// Its QOS.
    pub qos: String,
    /// Whether another system runs its work.
    pub is_external: bool,
    /// When it started, ms.
    pub start_ms: u64,
    /// What it does with its resources.
    pub activity: Activity,
    /// Other jobs that may have each of its cores.
    pub core_mates: u32,
    /// See [`Party::priority`].
    pub priority: u32,
}

/// What a job with resources does, as far as it matters to one that could preempt it.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) enum Activity {
    /// It starts or ends, and cannot be preempted.
    #[default]
    Changing,
    /// It runs.
    Running,
    /// It is suspended.
    Suspended,
    /// It was preempted, and has not released all its resources yet.
    Leaving,
}

impl Running {
    /// `None`: its partition is gone.
    pub(super) fn party<'a>(&'a self, inventory: &'a Inventory) -> Option<Party<'a>> {
        let partition = &inventory.partitions.get(&self.partition)?.rules;
        Some(Party { qos: &self.qos, partition, priority: self.priority, is_external: self.is_external })
    }

    /// Whether it runs or is suspended.
    pub(super) fn is_settled(&self) -> bool {
        matches!(self.activity, Activity::Running | Activity::Suspended)
    }

    pub(super) fn end(&self) -> Time {
        seconds(self.end_ms.saturating_add(999))
    }
}

/// When a job ends that starts now: at its time limit, or with the reservation that it runs in.
pub(super) fn ends_within(own: Option<&Reservation>, now_ms: u64, limit_ms: u64) -> u64 {
    let limit_ms = now_ms.saturating_add(limit_ms);
    own.filter(|own| own.confines()).map_or(limit_ms, |own| own.window(now_ms).end.min(limit_ms))
}

/// The full seconds in `ms`.
pub(super) fn seconds(ms: u64) -> Time {
    Time::try_from(ms / 1_000).unwrap_or(Time::MAX - 1)
}

/// What is overdue is expected to take up to as long again. Otherwise a node that hangs would seem to become free soon for
/// ever, and nothing could start beside it.
pub(super) fn expected(end: Time, now: Time) -> Time {
    match now.checked_sub(end) {
        None => end,
        Some(late) => {
            let times = (late / OVERDUE_MIN_S + 1).checked_next_power_of_two().unwrap_or(Time::MAX);
            end.saturating_add(OVERDUE_MIN_S.saturating_mul(times))
        }
    }
}

/// The part of a running job on one node.
#[derive(Clone, Debug, PartialEq)]
struct Part {
    job: Arc<Running>,
    /// What becomes free when it ends. A core that several jobs have counts for the last of them.
    taken: Amounts,
    /// The number of all its cores.
    cores: u32,
    extent: Extent,
    allocation: NodeAllocation,
}

impl Part {
    fn new(job: Arc<Running>, allocation: NodeAllocation, counted: &Counted) -> Self {
        let taken = counted.taken(&allocation);
        let extent = Extent::of(&allocation.cores, job.whole_nodes, &BitSet::default());
        Self { job, taken, cores: taken.cores(), extent, allocation }
    }
}

/// One node.
#[derive(Clone, Debug, Default, PartialEq)]
pub(super) struct PoolNode {
    /// Whether new work may start there.
    pub(super) usable: bool,
    /// 0: it is awake. Among nodes of one weight, jobs get those with a lower rank.
    pub(super) sleep_rank: u8,
    /// What is free now.
    pub(super) free: NodeFree,
    parts: Vec<Part>,
    /// The jobs that have it in [`Running::blocked`].
    blockers: Vec<Arc<Running>>,
    occupants: Occupants,
    /// When the first part should end, or a reservation begins or ends. Then the timelines have to be made again.
    due: Option<Time>,
    /// For jobs without a reservation.
    common: Availability,
    /// For jobs of each reservation that has the node, by its id.
    reserved: BTreeMap<u32, Availability>,
    /// These reservations, by name.
    reservations: Vec<Arc<Reservation>>,
}

impl PoolNode {
    /// What is free for jobs of this reservation; 0: for jobs without one.
    pub(super) fn for_jobs_of(&self, reservation: u32) -> &Availability {
        self.reserved.get(&reservation).unwrap_or(&self.common)
    }

    fn for_jobs_of_mut(&mut self, reservation: u32) -> &mut Availability {
        self.reserved.get_mut(&reservation).unwrap_or(&mut self.common)
    }

    fn forget_plans(&mut self, keep: Option<Precedence>) {
        self.common.forget_plans(keep);
        self.reserved.values_mut().for_each(|it| it.forget_plans(keep));
    }

    /// If several jobs have a core, it becomes free with the one that ends last.
    fn count_cores_once(&mut self, total: Amounts, now: Time) {
        if self.parts.iter().map(|part| part.cores).sum::<u32>() + self.free.cores.len() <= total.cores() {
            return;
        }
        self.parts.sort_by_key(|part| Reverse((expected(part.job.end(), now), part.job.sluid)));
        let mut counted = BitSet::default();
        for part in &mut self.parts {
            let before = counted.len();
            counted.add(&BitSet::from_bytes(&part.allocation.cores));
            part.taken = part.taken.with_cores(counted.len() - before);
        }
    }

    fn cores_in(&self, reservation: u32) -> u32 {
        self.parts.iter().filter(|part| part.job.reservation == reservation).map(|part| part.taken.cores()).sum()
    }

    fn devices_in(&self, reservation: u32, kind: &GresKind) -> u32 {
        let own = self.parts.iter().filter(|part| part.job.reservation == reservation);
        own.map(|part| devices_in(&part.allocation, kind)).sum()
    }

    fn is_open(&self) -> bool {
        self.usable && !self.free.cores.is_empty()
    }

    pub(super) fn is_blocked(&self) -> bool {
        !self.blockers.is_empty()
    }

    pub(super) fn occupants(&self) -> Occupants {
        self.occupants
    }

    /// CPUs that jobs of a partition have there.
    pub(super) fn cpus_of(&self, partition: &str) -> u32 {
        self.jobs_of(partition).map(|(_, cpus)| cpus).sum()
    }

    /// Cores that jobs of a partition have there.
    pub(super) fn cores_of(&self, partition: &str) -> BitSet {
        let mut all = BitSet::default();
        self.held_cores().filter(|(job, _)| job.partition == partition).for_each(|(_, cores)| all.add(&cores));
        all
    }

    /// When each job there should end.
    pub(super) fn ends(&self) -> impl Iterator<Item = Time> {
        self.parts.iter().map(|part| part.job.end())
    }

    /// Each job there with its cores.
    pub(super) fn held_cores(&self) -> impl Iterator<Item = (&Running, BitSet)> {
        self.parts.iter().map(|part| (&*part.job, BitSet::from_bytes(&part.allocation.cores)))
    }

    /// The end and the CPUs of each job of a partition there.
    pub(super) fn jobs_of(&self, partition: &str) -> impl Iterator<Item = (Time, u32)> {
        let own = self.parts.iter().filter(move |part| part.job.partition == partition);
        own.map(|part| (part.job.end(), part.allocation.cpus))
    }
}

/// See the module.
#[derive(Clone, Debug, Default)]
pub(super) struct Pool {
    pub(super) inventory: Arc<Inventory>,
    pub(super) counted: Counted,
    /// By node type.
    pub(super) totals: Vec<Amounts>,
    /// By position.
    pub(super) nodes: Vec<PoolNode>,
    pub(super) licenses: LicensePool,
    pub(super) watts: WattPool,
    pub(super) heat: Heat,
    /// With `max_powered_nodes`: positions of the nodes that count for it.
    pub(super) powered: BTreeSet<u32>,
    /// Positions of the nodes that jobs get last.
    pub(super) avoided: BitSet,
    pub(super) paused: PausedNodes,
    pub(super) now: Time,
    pub(super) due: BTreeSet<(Time, u32)>,
    /// Positions with planned starts.
    pub(super) planned: BitSet,
    pub(super) reservations: Arc<Reservations>,
    /// Positions of nodes that are reserved, now or later.
    reserved: BitSet,
    /// Positions of blocked nodes, by the sluid of the job.
    blocked: BTreeMap<u64, Vec<u32>>,
    /// Positions of nodes that changed, in order. The first ones may be missing.
    changed: Vec<u32>,
    /// The number of those that are missing.
    forgotten: u64,
}

impl Pool {
    /// All nodes are unknown, and so not usable.
    pub(super) fn new(inventory: Arc<Inventory>, now: Time) -> Self {
        let (counted, nodes) = (Counted::of(&inventory), vec![PoolNode::default(); inventory.nodes.len()]);
        let mut pool = Self { counted, nodes, now, ..Self::default() };
        pool.put_inventory(inventory);
        pool
    }

    /// Takes an inventory with the same nodes and resources. It may number their types otherwise.
    pub(super) fn put_inventory(&mut self, inventory: Arc<Inventory>) {
        self.totals = inventory.node_types.iter().map(|it| self.counted.free(&it.total.free())).collect();
        self.inventory = inventory;
    }

    /// Total amounts of the node at `position`.
    pub(super) fn total(&self, position: u32) -> Amounts {
        self.totals[self.inventory.node(position).node_type as usize]
    }

    /// Whether any usable node has a free core.
    pub(super) fn has_free_cores(&self) -> bool {
        self.nodes.iter().any(PoolNode::is_open)
    }

    /// The same in one partition.
    pub(super) fn has_open_node(&self, partition: &InventoryPartition) -> bool {
        partition.positions.iter().any(|position| self.nodes[*position as usize].is_open())
    }

    /// The usable nodes of the partition that have something free, in order of preference.
    pub(super) fn open_nodes(&self, partition: &InventoryPartition) -> Vec<u32> {
        let mut open: Vec<u32> =
            partition.positions.iter().copied().filter(|position| self.nodes[*position as usize].is_open()).collect();
        let sleep_rank = |position: &u32| self.nodes[*position as usize].sleep_rank;
        if open.iter().any(|position| sleep_rank(position) != 0) {
            let weight = |position: &u32| self.inventory.node(*position).weight;
            open.chunk_by_mut(|a, b| weight(a) == weight(b)).for_each(|equal| equal.sort_by_key(sleep_rank));
        }
        if !self.avoided.is_empty() {
            open.sort_by_key(|position| self.rank(*position));
        }
        self.sort_coolest_first(&mut open);
        open
    }

    /// Replaces what is known about a node. `allocations` are those of the jobs that have resources there.
    pub(super) fn put_node<'a>(
        &mut self,
        position: u32,
        usable: bool,
        free: NodeFree,
        allocations: impl Iterator<Item = (Arc<Running>, &'a NodeAllocation)>,
    ) {
        let parts = allocations.map(|(job, it)| Part::new(job, it.clone(), &self.counted)).collect();
        let node = &mut self.nodes[position as usize];
        (node.usable, node.free, node.parts) = (usable, free, parts);
        self.update(position);
    }

    /// The job changed, but not its resources.
    pub(super) fn put_running(&mut self, position: u32, job: &Arc<Running>) {
        for part in self.nodes[position as usize].parts.iter_mut().filter(|part| part.job.sluid == job.sluid) {
            part.job = job.clone();
        }
        self.update(position);
    }

    /// Computes everything that follows from the parts of a node. Returns when that has to be done again.
    fn derive(&self, position: u32, node: &mut PoolNode) -> Option<Time> {
        let (now, total) = (self.now, self.total(position));
        node.count_cores_once(total, now);
        node.occupants = Occupants::default();
        for Part { job, extent, .. } in &node.parts {
            node.occupants.add(job.user, job.user_exclusive, *extent);
        }
        let mut returns: Vec<_> = node.parts.iter().map(|part| (expected(part.job.end(), now), part.taken)).collect();
        let mut due = returns.iter().map(|(at, _)| *at).min();
        if self.inventory.node_type(position).total.shares_gpus() {
            // A GPU blocks its parts, and a part its GPU. All are free again after the last job with devices.
            let last = returns.iter().filter(|(_, back)| back.devices() != Amounts::default()).map(|(at, _)| *at).max();
            returns.extend(last.map(|at| (at, total.devices())));
        }
        let mut line = match node.usable {
            true => Timeline::new(self.counted.free(&node.free), total, returns),
            false => Timeline::default(),
        };
        if let Some(until) = node.blockers.iter().map(|job| expected(job.end(), now)).max() {
            line.take(0, until, total);
            due = Some(due.map_or(until, |due| due.min(until)));
        }
        if self.reserved.contains(position) {
            let next = self.divide(position, node, &line);
            due = due.into_iter().chain(next).min();
        } else {
            node.reserved.clear();
            node.common.set(line, false);
        }
        due
    }

    /// The parts of a node have changed.
    fn update(&mut self, position: u32) {
        let mut node = std::mem::take(&mut self.nodes[position as usize]);
        let due = self.derive(position, &mut node);
        let before = std::mem::replace(&mut node.due, due);
        self.nodes[position as usize] = node;
        self.due.extend(due.map(|at| (at, position)));
        if let Some(at) = before.filter(|_| before != due) {
            self.due.remove(&(at, position));
        }
        self.note_change(position);
    }

    fn note_change(&mut self, position: u32) {
        if self.changed.len() > 4 * self.nodes.len() {
            self.forgotten += self.changed.len() as u64;
            self.changed.clear();
        }
        self.changed.push(position);
    }

    /// How often a node changed.
    pub(super) fn change_count(&self) -> u64 {
        self.forgotten + self.changed.len() as u64
    }

    /// Positions of the nodes that changed after the first `known` changes. `None`: they are forgotten.
    pub(super) fn changed_since(&self, known: u64) -> Option<&[u32]> {
        self.changed.get(usize::try_from(known.checked_sub(self.forgotten)?).ok()?..)
    }

    /// Time passes.
    pub(super) fn pass_until(&mut self, now: Time) {
        self.now = now.max(self.now);
        while let Some((_, position)) = self.due.first().filter(|(at, _)| *at <= self.now).copied() {
            self.update(position);
        }
        self.licenses.now = self.now;
    }

    pub(super) fn forget_plans(&mut self) {
        for position in std::mem::take(&mut self.planned).iter() {
            self.nodes[position as usize].forget_plans(None);
        }
        self.licenses.planned.clear();
        self.watts.forget_plans();
    }

    /// A job starts now.
    pub(super) fn start<'a>(&mut self, job: &Arc<Running>, allocations: impl Iterator<Item = &'a NodeAllocation>) {
        let until = job.end();
        for allocation in allocations {
            let Some(position) = self.inventory.position_of(allocation.node) else { continue };
            if self.inventory.select.powered_nodes_max.is_some() {
                self.powered.insert(position);
            }
            let part = Part::new(job.clone(), allocation.clone(), &self.counted);
            let node = &mut self.nodes[position as usize];
            let (taken, idle) = (part.taken, node.free.cores.len());
            node.free.take(allocation);
            node.occupants.add(job.user, job.user_exclusive, part.extent);
            node.parts.push(part);
            let meets_others = idle - node.free.cores.len() < taken.cores();
            let blocks_more = !allocation.gres.is_empty() && self.inventory.node_type(position).total.shares_gpus();
            if meets_others || blocks_more || self.reserved.contains(position) {
                self.update(position);
            } else {
                node.common.take(until, taken);
                self.note_change(position);
            }
        }
        self.block(job);
        self.licenses.start(job);
        self.watts.start(job);
    }

    /// Plans that a job will use part of a node.
    pub(super) fn plan(&mut self, position: u32, reservation: u32, plan: Planned) {
        self.nodes[position as usize].for_jobs_of_mut(reservation).plan(plan);
        self.planned.insert(position);
    }

    /// Undoes [`Pool::plan`].
    pub(super) fn withdraw(&mut self, position: u32, reservation: u32, plan: Planned) {
        self.nodes[position as usize].for_jobs_of_mut(reservation).withdraw(plan);
    }

    /// Whether this job has resources on the node.
    pub(super) fn has_part_of(&self, position: u32, sluid: u64) -> bool {
        self.nodes[position as usize].parts.iter().any(|part| part.job.sluid == sluid)
    }

    /// Whether reservations have a part of the node, now or later.
    pub(super) fn is_reserved(&self, position: u32) -> bool {
        self.reserved.contains(position)
    }

    /// See [`crate::policy::reservation::Reservation::has_time_for`].
    pub(super) fn has_time_in(&self, scope: &Scope, class: &JobClass, start_ms: u64) -> bool {
        if scope.reservation == 0 {
            return true;
        }
        let found = self.reservations.by_id(scope.reservation).zip(self.inventory.partitions.get(&scope.partition));
        found.is_none_or(|(reservation, partition)| reservation.has_time_for(class, &partition.rules, start_ms))
    }

    /// The free cores and devices of a node that reservations leave to a job, as in [`NodeNow`].
    pub(super) fn open_part(&self, position: u32, stay: &Stay) -> (Option<u32>, Vec<(GresKind, u32)>) {
        let (all, node) = (&*self.reservations, &self.nodes[position as usize]);
        let index = self.inventory.node(position).index;
        let cores = || open_cores(all, index, node.free.cores.len(), stay, |it| node.cores_in(it.row.id));
        let devices = open_devices(all, index, &node.free, stay, |it, kind| node.devices_in(it.row.id, kind));
        ((!all.0.is_empty()).then(cores), devices)
    }

    /// Whether less may be free on a node later than now.
    pub(super) fn may_fall(&self, position: u32) -> bool {
        self.planned.contains(position) || self.reserved.contains(position)
    }
}

impl Nodes for Pool {
    fn has_jobs(&self, position: u32) -> bool {
        !self.nodes[position as usize].parts.is_empty()
    }

    fn first_blocked(&self, positions: &[u32]) -> Option<u32> {
        positions.iter().copied().find(|position| self.nodes[*position as usize].is_blocked())
    }

    fn now(&self, index: u32, partition: &Partition, stay: &Stay) -> Option<NodeNow<'_>> {
        let position = self.inventory.position_of(index)?;
        let node = &self.nodes[position as usize];
        let (open_cores, open_devices) = self.open_part(position, stay);
        node.usable.then(|| NodeNow {
            free: Cow::Borrowed(&node.free),
            occupants: node.occupants,
            partition_cpus: partition.max_cpus_per_node.map_or(0, |_| node.cpus_of(&partition.name)),
            partition_cores: partition.max_cpus_per_socket.map(|_| node.cores_of(&partition.name)).unwrap_or_default(),
            open_cores,
            open_devices,
        })
    }
}
