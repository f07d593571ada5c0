//! What a [`Standing`] reads of the cluster: the records that changed since the last time.
//!
//! The state is locked meanwhile, and no command is applied. So [`Standing::look`] only shares records, and
//! [`Standing::follow`] then takes what it needs from them.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use crate::accounting::{JobLoad, Owner};
use crate::cluster::{Changed, Cluster, Job as Record, Node, RecentMark};
use crate::config::InForce;
use crate::policy::Readiness;
use crate::policy::priority::Priorities;
use crate::policy::reservation::Reservations;
use crate::resources::licenses::FreeLicenses;
use crate::sched::account_limits::AccountRules;
use crate::sched::difference::Difference;
use crate::sched::paused_nodes::PausedNodes;
use crate::sched::queue::ClassQueue;
use crate::sched::standing::Standing;

/// Records that are read at a time when the state is read for the first time. This takes a few milliseconds.
const READ_AT_ONCE: usize = 10_000;
/// Jobs that wait for what changes without an event. So many are looked at each time, in turn.
const POLLED_AT_ONCE: usize = 1_000;

/// How far the cluster was read.
#[derive(Clone, Debug, Default)]
pub(super) struct ReadMark {
    /// The changes that are known; `None`: nothing was read.
    changes: Option<RecentMark>,
    config: Option<Arc<InForce>>,
    /// As in `MetaRow`.
    pub(super) site_changes: u64,
    /// The first reading has come to this sluid; `None`: it is complete.
    first: Option<u64>,
    /// Since the configuration or a share of `INCR_ONLY` has changed, jobs were read again up to this sluid; `None`: all.
    pub(super) again: Option<u64>,
    /// The last job that was polled.
    polled: u64,
}

/// Records that changed.
pub struct Update {
    pub(super) now_ms: u64,
    pub(super) mark: ReadMark,
    /// Everything is read again.
    pub(super) is_anew: bool,
    pub(super) difference: Difference,
    /// By sluid; `None`: there is no record any more.
    pub(super) jobs: BTreeMap<u64, Option<JobRecord>>,
    /// By index.
    pub(super) nodes: BTreeMap<u32, Arc<Node>>,
    pub(super) paused: PausedNodes,
    pub(super) licenses: FreeLicenses,
    pub(super) accounts: AccountRules,
    pub(super) priorities: Priorities,
    pub(super) reservations: Arc<Reservations>,
    /// Counted when the first job needs it.
    failing_nodes: Option<usize>,
}

pub(super) struct JobRecord {
    pub(super) job: Arc<Record>,
    /// Of the first component of a heterogeneous job: the others.
    pub(super) further: Vec<Arc<Record>>,
    pub(super) readiness: Readiness,
    /// Its readiness may change without an event.
    pub(super) is_polled: bool,
    /// See [`Cluster::may_seek_restart`].
    pub(super) may_seek_restart: bool,
    /// See [`Cluster::least_shortened_s`].
    pub(super) least_shortened_s: Option<u32>,
    /// What it counts for, while it runs.
    pub(super) counted: Option<(Owner, JobLoad)>,
}

impl Update {
    fn new(cluster: &Cluster, now_ms: u64, mark: ReadMark) -> Self {
        let (licenses, reservations) = (cluster.licenses_free(), cluster.reservations.in_force().clone());
        let accounts = AccountRules::of(cluster);
        let (jobs, nodes, priorities) = (BTreeMap::new(), BTreeMap::new(), cluster.priorities());
        Self {
            now_ms,
            mark,
            is_anew: false,
            difference: Difference::default(),
            jobs,
            nodes,
            paused: PausedNodes::default(),
            licenses,
            accounts,
            priorities,
            reservations,
            failing_nodes: None,
        }
    }

    /// Only what runs, to estimate the start of a job without the queue.
    pub fn of_running(cluster: &Cluster, now_ms: u64) -> Self {
        let mut update = Self::new(cluster, now_ms.max(cluster.now_ms()), ReadMark::default());
        update.is_anew = true;
        update.add_running(cluster);
        update.paused = update.paused.followed(&update.nodes, update.now_ms);
        update
    }

    #[cfg(test)]
    pub(crate) fn jobs_read(&self) -> usize {
        self.jobs.len()
    }

    fn add(&mut self, cluster: &Cluster, job: &Arc<Record>) {
        let is_first = job.is_het() && job.row.het_offset == 0;
        let further: Vec<_> =
            if is_first { cluster.jobs.components(job).skip(1).cloned().collect() } else { Vec::new() };
        let readiness = if is_first { cluster.readiness_of_all(job) } else { cluster.readiness(job) };
        // The record of an array is read with each of its tasks.
        let is_polled = job.is_startable()
            && ((readiness.array_room != u32::MAX && job.row.array_sluid != job.sluid())
                || (job.spec().dependency.is_some() && cluster.jobs.waits_without_events(job.sluid())));
        let counted = self.accounts.counted(cluster, job);
        let failing = || *self.failing_nodes.get_or_insert_with(|| cluster.count_failing_nodes(self.now_ms));
        let may_seek_restart = cluster.may_seek_restart(job, self.now_ms, failing);
        // Limits and pauses change without an event for this job.
        let is_polled = is_polled || job.awaits_move();
        let least_shortened_s = if job.state().is_finished() { None } else { cluster.least_shortened_s(job) };
        let record =
            JobRecord { job: job.clone(), further, readiness, is_polled, may_seek_restart, least_shortened_s, counted };
        self.jobs.insert(job.sluid(), Some(record));
    }

    fn add_sluid(&mut self, cluster: &Cluster, sluid: u64) {
        let Some(job) = cluster.jobs.get(sluid) else { return drop(self.jobs.insert(sluid, None)) };
        self.add(cluster, job);
        if job.row.het_offset != 0 && !self.jobs.contains_key(&job.components().start) {
            self.add_sluid(cluster, job.components().start);
        }
        // When a task of an array ends, another one may start.
        if let Some(array) = cluster.jobs.get(job.row.array_sluid).filter(|_| job.row.array_sluid != sluid) {
            self.add(cluster, array);
        }
    }

    /// All that the pool is made of.
    fn add_running(&mut self, cluster: &Cluster) {
        cluster.jobs.active().for_each(|job| self.add(cluster, job));
        self.add_all_nodes(cluster);
    }

    fn add_all_nodes(&mut self, cluster: &Cluster) {
        self.nodes = cluster.nodes.iter().map(|node| (node.index(), node.clone())).collect();
    }

    /// Reads some jobs again. Plans are made meanwhile.
    fn read_again(&mut self, cluster: &Cluster) {
        let Some(after) = self.mark.again.take() else { return };
        for job in cluster.jobs.after(after).take(READ_AT_ONCE) {
            self.add(cluster, job);
            self.mark.again = Some(job.sluid());
        }
    }

    /// Continues the first reading.
    fn read_on(&mut self, cluster: &Cluster) {
        let Some(after) = self.mark.first else { return };
        let mut last = None;
        for job in cluster.jobs.after(after).take(READ_AT_ONCE) {
            self.add(cluster, job);
            last = Some(job.sluid());
        }
        self.mark.first = last;
        // The resources on a node can be read when all jobs are known.
        if last.is_none() {
            self.add_all_nodes(cluster);
        }
    }
}

impl Standing {
    /// Whether [`Standing::follow`] has seen all records, so that a plan can be made.
    pub fn is_complete(&self) -> bool {
        self.read.changes.is_some() && self.read.first.is_none()
    }

    /// Reads what changed, at `now_ms`. Cluster time stands still while nothing is proposed, but begin times must still
    /// pass.
    pub fn look(&self, cluster: &Cluster, now_ms: u64) -> Update {
        let now_ms = now_ms.max(cluster.now_ms());
        let (changes, config) = (Some(cluster.recent.mark()), cluster.config().cloned());
        let site_changes = cluster.meta().site_changes;
        let mut update = Update::new(cluster, now_ms, ReadMark { changes, config, site_changes, ..self.read });
        let known = self.read.changes.as_ref().filter(|_| update.priorities.orders_jobs_as(&self.priorities));
        match known.and_then(|known| cluster.recent.since(known)) {
            Some(changed) => {
                self.look_at(&mut update, cluster, changed);
                self.look_at_rules(&mut update, cluster);
            }
            None => (update.is_anew, update.mark.first) = (true, Some(0)),
        }
        update.read_on(cluster);
        update.read_again(cluster);
        update.paused = self.pool.paused.followed(&update.nodes, now_ms);
        if !update.is_anew {
            for sluid in self.jobs_of(&self.pool.paused.changed_users(&update.paused)) {
                update.add_sluid(cluster, sluid);
            }
        }
        update
    }

    /// The jobs of these users that are in the queue, or restart.
    pub(super) fn jobs_of(&self, users: &BTreeSet<u32>) -> Vec<u64> {
        if users.is_empty() {
            return Vec::new();
        }
        let classes = self.queue.classes.values().filter(|queue| users.contains(&queue.class.user));
        let restarting = self.restarts.iter().filter(|(_, restart)| users.contains(&restart.class.user));
        classes.flat_map(ClassQueue::sluids).chain(restarting.map(|(sluid, _)| *sluid)).collect()
    }

    fn look_at(&self, update: &mut Update, cluster: &Cluster, changed: impl Iterator<Item = Changed>) {
        let (mut jobs, mut nodes) = (BTreeSet::new(), self.planned_nodes.clone());
        for changed in changed {
            match changed {
                Changed::Job(sluid) => drop(jobs.insert(sluid)),
                Changed::Node(index) => drop(nodes.insert(index)),
            }
        }
        jobs.extend(self.refusals.planned.keys());
        jobs.extend(self.begins.iter().take_while(|(at, _)| *at <= update.now_ms).map(|(_, sluid)| sluid));
        let polled: Vec<u64> = self.polled.range(self.read.polled + 1..).take(POLLED_AT_ONCE).copied().collect();
        update.mark.polled = polled.get(POLLED_AT_ONCE - 1).copied().unwrap_or(0);
        jobs.extend(polled);
        jobs.into_iter().for_each(|sluid| update.add_sluid(cluster, sluid));
        update.nodes = nodes.into_iter().filter_map(|index| Some((index, cluster.nodes.get(index)?.clone()))).collect();
    }

    /// Finds out what administrators have changed, and reads the records that depend on it.
    fn look_at_rules(&self, update: &mut Update, cluster: &Cluster) {
        update.difference = self.difference(update);
        if !update.difference.is_empty() {
            self.own_rules.iter().for_each(|sluid| update.add_sluid(cluster, *sluid));
        }
        if update.difference.inventory.nodes {
            update.add_running(cluster);
        }
        let (new, old) = (&update.priorities.accounts, &self.priorities.accounts);
        let version = |mark: &ReadMark| mark.config.as_ref().map(|config| config.version);
        if (!Arc::ptr_eq(new, old) && new.peaks != old.peaks) || version(&update.mark) != version(&self.read) {
            update.mark.again = Some(0);
        }
    }

    fn difference(&self, update: &Update) -> Difference {
        let (mut difference, inventory) = (Difference::default(), &update.priorities.inventory);
        if update.mark.config.as_ref().map(Arc::as_ptr) != self.read.config.as_ref().map(Arc::as_ptr) {
            difference.inventory.nodes = true;
        } else if !Arc::ptr_eq(inventory, &self.pool.inventory) {
            difference.inventory = inventory.difference(&self.pool.inventory);
        }
        difference.is_general = !self.accounts.has_same_preemptors(&update.accounts);
        difference.add_reservations(&update.reservations, &self.pool.reservations);
        difference.add_accounts(&update.priorities.accounts, &self.priorities.accounts);
        difference
    }
}
