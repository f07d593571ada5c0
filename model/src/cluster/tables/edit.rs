//! The functions through which commands change rows. They update memory, indexes and the list of changed rows together.

use std::collections::BTreeSet;
use std::sync::Arc;

use muster_dialect::state::JobState;
use muster_proto::durable::{Attempt, AttemptNode, JobRow, JobSpec, NodeRow, Suspension};

use crate::cluster::tables::changes::{Event, Table};
use crate::cluster::tables::cluster::Cluster;
use crate::cluster::tables::dependents::Standing;
use crate::cluster::tables::job::{Job, kept, node_is_over};
use crate::cluster::tables::job_index::IndexKeys;
use crate::cluster::tables::node::Node;
use crate::cluster::tables::recent::Changed;
use crate::cluster::tables::specs::{InternedSpec, SpecTable};
use crate::cluster::tables::triggers;
use crate::config::NodeLine;

impl Cluster {
    /// Changes the newest attempt of a job, if it has one.
    pub(crate) fn edit_attempt(&mut self, sluid: u64, change: impl FnOnce(&mut muster_proto::durable::Attempt)) {
        self.edit_job(sluid, |row| {
            if let Some(attempt) = row.attempts.last_mut() {
                change(attempt);
            }
        });
    }

    /// Adds a record.
    pub(crate) fn insert_job(&mut self, mut job: Job) {
        let sluid = job.sluid();
        job.interned = self.jobs.specs.intern(&job.interned);
        let job = Arc::new(job);
        self.jobs.rows.insert(sluid, job.clone());
        self.index_jobs(std::slice::from_ref(&job));
        self.recount(None, self.counted(&job));
        self.note_job_change(sluid);
    }

    /// Adds records to the indexes. Also used when rows are loaded.
    ///
    /// Dependencies come last, because they look up the tasks of arrays, whose records can be newer than their own.
    pub(crate) fn index_jobs(&mut self, jobs: &[Arc<Job>]) {
        for job in jobs {
            let keys = IndexKeys::of(job);
            self.jobs.index.add(job.sluid(), &keys);
            self.update_allocations(job.sluid(), &[], &keys.taken);
        }
        for job in jobs {
            self.follow_dependencies(job.sluid(), job.row.array_sluid, None, Some(Standing::of(job)));
        }
    }

    /// Changes a record, if it exists.
    pub(crate) fn edit_job(&mut self, sluid: u64, change: impl FnOnce(&mut JobRow)) {
        self.change_job(sluid, |job, _| change(&mut job.row));
    }

    /// Changes the state of the newest attempt on one node. Cheap even if the attempt has thousands of nodes, as long as
    /// it is not over on all others.
    pub(crate) fn edit_attempt_node(&mut self, sluid: u64, index: u32, change: impl Fn(&mut AttemptNode)) {
        let Some(shared) = self.jobs.rows.get_mut(&sluid) else { return };
        let Some(attempt) = shared.newest_attempt() else { return };
        let Some(at) = attempt.position_of(index) else { return };
        if !attempt.nodes.iter().rev().any(|node| node.node != index && !node_is_over(node)) {
            return self.edit_job(sluid, |row| {
                row.attempts.last_mut().and_then(|attempt| attempt.nodes.get_mut(at)).into_iter().for_each(change);
            });
        }
        // The attempt goes on elsewhere, so of all indexes only the node's own resources may change.
        let Some(attempt) = Arc::make_mut(shared).row.attempts.last_mut() else { return };
        let node = &mut attempt.nodes[at];
        let was_over = node_is_over(node);
        change(node);
        let freed = !was_over && node_is_over(node);
        self.note_job_change_on(sluid, Some(index));
        if freed {
            self.update_allocation_on(sluid, index);
            self.events.push(Event::ScheduleAgain);
        }
    }

    /// Suspends or resumes the live attempt. Its nodes follow if it gives up its cores or takes them back.
    pub(crate) fn edit_suspension(&mut self, sluid: u64, suspension: Suspension) {
        let (now, mut nodes) = (self.now_ms(), Vec::new());
        if suspension == Suspension::None {
            self.end_pause(sluid, now);
        }
        self.edit_job(sluid, |row| {
            let Some(attempt) = row.attempts.last_mut() else { return };
            if [attempt.suspension(), suspension].contains(&Suspension::Operator) {
                nodes.extend(attempt.nodes.iter().map(|part| part.node));
            }
            set_suspension(attempt, suspension, now);
            row.state = if suspension == Suspension::None { JobState::Running } else { JobState::Suspended }.code();
        });
        nodes.into_iter().for_each(|index| self.update_allocation_on(sluid, index));
        self.events.push(Event::ScheduleAgain);
    }

    /// Changes a record and its spec, if it exists.
    pub(crate) fn edit_job_and_spec(&mut self, sluid: u64, change: impl FnOnce(&mut JobRow, &mut JobSpec)) {
        self.change_job(sluid, |job, specs| {
            let mut spec = job.spec().clone();
            change(&mut job.row, &mut spec);
            let asked = specs.intern(&InternedSpec::alone(spec));
            let before = std::mem::replace(&mut job.interned, asked);
            specs.drop(&before);
        });
    }

    fn change_job(&mut self, sluid: u64, change: impl FnOnce(&mut Job, &mut SpecTable)) {
        let mut is_external = false;
        let change = |job: &mut Job, specs: &mut SpecTable| {
            change(job, specs);
            is_external = job.is_external();
            if job.spec().burst_buffer.is_some() {
                job.follow_with_buffer();
            }
        };
        if self.reindexed(sluid, change) {
            self.note_job_change(sluid);
        }
        self.changed_external_jobs.extend(is_external.then_some(sluid));
    }

    /// Changes a record in memory, and the indexes with it. Returns whether the record exists.
    pub(crate) fn reindexed(&mut self, sluid: u64, change: impl FnOnce(&mut Job, &mut SpecTable)) -> bool {
        let Some(counted) = self.jobs.rows.get(&sluid).map(|job| self.counted(job)) else { return false };
        let Some(shared) = self.jobs.rows.get_mut(&sluid) else { return false };
        let (before, was) = (IndexKeys::of(shared), Standing::of(shared));
        let job = Arc::make_mut(shared);
        change(job, &mut self.jobs.specs);
        let (after, is, array) = (IndexKeys::of(job), Standing::of(job), job.row.array_sluid);
        let counts = self.jobs.rows.get(&sluid).and_then(|job| self.counted(job));
        self.recount(counted, counts);
        if before != after {
            self.jobs.index.remove(sluid, &before);
            self.jobs.index.add(sluid, &after);
            self.update_allocations(sluid, &before.taken, &after.taken);
        }
        self.follow_dependencies(sluid, array, Some(was), Some(is));
        true
    }

    /// Removes a record.
    pub(crate) fn remove_job(&mut self, sluid: u64) {
        self.set_steps_aside(sluid);
        let Some(job) = self.jobs.rows.remove(&sluid) else { return };
        let keys = IndexKeys::of(&job);
        self.jobs.index.remove(sluid, &keys);
        self.recount(self.counted(&job), None);
        self.jobs.specs.drop(&job.interned);
        self.update_allocations(sluid, &keys.taken, &[]);
        self.follow_dependencies(sluid, job.row.array_sluid, Some(Standing::of(&job)), None);
        self.note_job_change(sluid);
        // A reader cannot tell any more in which array another task may start.
        if job.row.array_sluid != 0 {
            self.recent.push(Changed::Job(job.row.array_sluid));
        }
    }

    fn note_job_change(&mut self, sluid: u64) {
        self.note_job_change_on(sluid, None);
    }

    fn note_job_change_on(&mut self, sluid: u64, only_on: Option<u32>) {
        self.changed.touch(Table::Jobs, sluid.to_be_bytes().to_vec());
        self.events.push(Event::JobChanged { sluid, only_on });
        self.recent.push(Changed::Job(sluid));
    }

    /// Updates the nodes on which job `sluid` has resources.
    fn update_allocations(&mut self, sluid: u64, before: &[(u32, u32)], after: &[(u32, u32)]) {
        if before == after {
            return;
        }
        let was: BTreeSet<_> = before.iter().collect();
        let is: BTreeSet<_> = after.iter().collect();
        let changed: BTreeSet<u32> = was.symmetric_difference(&is).map(|(_, node)| *node).collect();
        let freed = before.len() > after.len();
        for index in changed {
            self.update_allocation_on(sluid, index);
        }
        if freed {
            self.events.push(Event::ScheduleAgain);
        }
    }

    /// Lets a node take over what job `sluid` has there now.
    pub(crate) fn update_allocation_on(&mut self, sluid: u64, index: u32) {
        self.recount_watts(sluid, index);
        let attempt = self.jobs.get(sluid).and_then(|job| job.live_attempt());
        let allocation = attempt.and_then(|attempt| {
            let at = attempt.position_of(index).filter(|at| !node_is_over(&attempt.nodes[*at]))?;
            Some(kept(attempt, attempt.allocation.iter().flat_map(|it| &it.nodes).chain(&attempt.returned).nth(at)?))
        });
        match attempt.filter(|_| allocation.is_some()).and_then(|it| it.allocation.as_ref()?.exclusive_topology.clone())
        {
            Some(topology) => self.nodes.leaf_owners.insert((index, sluid), topology),
            None => self.nodes.leaf_owners.remove(&(index, sluid)),
        };
        let Some(shared) = self.nodes.rows.get_mut(&index) else { return };
        self.recent.push(Changed::Node(index));
        let node = Arc::make_mut(shared);
        match allocation {
            Some(allocation) => {
                node.free.take(&allocation);
                if node.allocations.insert(sluid, allocation).is_some() {
                    node.recount();
                }
            }
            None => {
                node.allocations.remove(&sluid);
                node.recount();
            }
        }
    }

    /// Adds a node. It inherits the key of the transient node that had its name.
    pub(crate) fn insert_node(&mut self, mut node: Node) {
        let index = node.index();
        if let Some(former) = self.nodes.deleted.by_name(node.name()) {
            (node.row.key, node.row.has_revoked_keys) = (former.key.clone(), former.has_revoked_keys);
            self.forget_deleted_node(former.node);
        }
        node.take_devices();
        self.nodes.names.insert(node.row.name.clone(), index);
        self.nodes.rows.insert(index, Arc::new(node));
        self.note_node_change(index);
    }

    /// Frees a node's name. The row keeps what the history and the next node of this name need. No trigger fires.
    pub(crate) fn delete_node(&mut self, index: u32) {
        let deleted_ms = self.now_ms();
        let Some(shared) = self.nodes.rows.get_mut(&index) else { return };
        let deleted = Arc::make_mut(shared);
        let NodeRow { node, name, key, has_revoked_keys, start_ms, event, is_transient, .. } =
            std::mem::take(&mut deleted.row);
        self.nodes.names.remove(&name);
        deleted.line = NodeLine { name: name.clone(), ..NodeLine::default() };
        let kept = NodeRow { node, name, key, has_revoked_keys, start_ms, event, is_transient, ..NodeRow::default() };
        deleted.row = NodeRow { deleted_ms, removed: true, ..kept };
        deleted.take_devices();
        self.note_node_change(index);
        if is_transient && let Some(deleted) = self.nodes.rows.remove(&index) {
            self.nodes.deleted.insert(deleted.row.clone());
            self.nodes.deleted.surplus().into_iter().for_each(|oldest| self.forget_deleted_node(oldest));
        }
    }

    fn forget_deleted_node(&mut self, index: u32) {
        self.nodes.deleted.remove(index);
        self.changed.touch(Table::Nodes, index.to_be_bytes().to_vec());
    }

    /// Changes a node's record, if it exists.
    pub(crate) fn edit_node(&mut self, index: u32, change: impl FnOnce(&mut NodeRow)) {
        let chooses_by_extra = self.has_extra_constraints();
        let Some(shared) = self.nodes.rows.get_mut(&index) else { return };
        let node = Arc::make_mut(shared);
        let of_site = |row: &NodeRow| {
            let lists = row
                .feature_state
                .as_ref()
                .map(|it| [&it.changeable, &it.available, &it.rebootless, &it.active].map(Vec::clone));
            let labels = [&row.features, &row.active_features, &row.topology].map(Option::clone);
            (row.removed, row.weight, labels, lists, chooses_by_extra.then(|| row.extra.clone()))
        };
        let before = of_site(&node.row);
        let was_drained = node.row.drain;
        let conditions = triggers::conditions(node);
        let (devices, counts) = (node.found_gres().to_vec(), node.row.gres_counts.clone());
        change(&mut node.row);
        let mut has_other_devices = false;
        if devices != node.found_gres() || counts != node.row.gres_counts {
            let old = node.line.clone();
            node.take_devices();
            has_other_devices =
                old != node.line || old.uncounted_gres(&devices) != node.line.uncounted_gres(node.found_gres());
        }
        // The inventory has the configured devices of a node while it awaits them.
        let is_new_wait = was_drained != node.row.drain && node.line.missing_devices().is_some();
        if is_new_wait || has_other_devices || before != of_site(&node.row) {
            self.forget_inventory();
        }
        self.note_node_change(index);
        self.trigger_node_changes(index, conditions);
    }

    fn note_node_change(&mut self, index: u32) {
        self.record_node_event(index);
        self.changed.touch(Table::Nodes, index.to_be_bytes().to_vec());
        self.events.push(Event::NodeChanged { node: index });
        self.recent.push(Changed::Node(index));
    }
}

fn set_suspension(attempt: &mut Attempt, suspension: Suspension, now: u64) {
    if attempt.suspension() == Suspension::None {
        attempt.suspended_since_ms = now;
    }
    attempt.set_suspension(suspension);
    if suspension == Suspension::None {
        let since_ms = std::mem::take(&mut attempt.suspended_since_ms);
        attempt.resumed_ms = now;
        match attempt.start_ms {
            // It has waited for its first turn, and begins only now.
            0 => attempt.placed_ms = now,
            _ => attempt.suspended_ms += now.saturating_sub(since_ms),
        }
    }
}
