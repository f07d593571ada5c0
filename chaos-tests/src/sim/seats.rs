//! The controllers that are running, for checks from outside.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use muster_controller::Controller;
use muster_model::cluster::{Cluster, Job};
use muster_proto::durable::JobKind;
use muster_raft_store::Replica;

use super::registers::{of_job, of_node};
use crate::guarantees::{FinalJob, FinalState};

/// Shared by hosts and the run. Cheap to clone.
#[derive(Clone, Default)]
pub(crate) struct Seats(Arc<Mutex<Inner>>);

#[derive(Default)]
struct Inner {
    running: BTreeMap<String, Arc<Controller>>,
    failures: Vec<String>,
    /// Controllers that ended with permission.
    ended: Vec<(String, String)>,
}

impl Seats {
    /// `name` runs.
    pub(crate) fn enter(&self, name: &str, controller: Arc<Controller>) {
        self.inner().running.insert(name.to_owned(), controller);
    }

    /// `name` is about to crash: drops all references to it.
    pub(crate) fn leave(&self, name: &str) {
        let gone = self.inner().running.remove(name);
        drop(gone);
    }

    /// `name` ended by itself, without permission.
    pub(crate) fn failed(&self, name: &str, why: &str) {
        self.inner().failures.push(format!("{name} ended by itself: {why}"));
    }

    /// `name` ended by itself, with permission. Its host has to be stopped.
    pub(crate) fn end(&self, name: &str, why: &str) {
        self.leave(name);
        self.inner().ended.push((name.to_owned(), why.to_owned()));
    }

    /// Names and errors since the last call.
    pub(crate) fn take_ended(&self) -> Vec<(String, String)> {
        std::mem::take(&mut self.inner().ended)
    }

    /// Controllers that ended without permission, with their errors.
    pub(crate) fn failures(&self) -> Vec<String> {
        self.inner().failures.clone()
    }

    /// The cluster ids of the running controllers.
    pub(crate) fn clusters(&self) -> BTreeSet<[u8; 16]> {
        self.inner().running.values().filter_map(|controller| controller.cluster_id()).collect()
    }

    /// The number of nodes that have a session with the leader.
    pub(crate) fn node_sessions(&self) -> usize {
        self.inner().running.values().filter(|it| it.leads()).map(|it| it.node_sessions()).max().unwrap_or(0)
    }

    /// The controllers whose store has a problem, with its text.
    pub(crate) fn store_problems(&self) -> Vec<(String, String)> {
        self.inner().running.iter().filter_map(|(name, it)| Some((name.clone(), it.store_problem()?))).collect()
    }

    /// All running replicas.
    pub(crate) fn replicas(&self) -> Vec<(String, Replica)> {
        let inner = self.inner();
        let running = inner.running.iter();
        running.filter_map(|(name, controller)| Some((name.clone(), controller.replica()?))).collect()
    }

    fn inner(&self) -> MutexGuard<'_, Inner> {
        self.0.lock().expect("no holder of this lock panics")
    }
}

/// Reads a replica's state.
pub(crate) fn look<T>(replica: &Replica, look: impl FnOnce(&Cluster) -> T) -> T {
    let state = replica.state();
    let cluster = state.read().unwrap_or_else(PoisonError::into_inner);
    look(&cluster)
}

/// The nodes of the newest attempt of a job.
pub(crate) fn attempt(cluster: &Cluster, job: &Job) -> Option<(u32, Vec<String>)> {
    let attempt = job.newest_attempt()?;
    let names = attempt.nodes.iter().filter_map(|part| Some(cluster.nodes.name_in(attempt, part.node)?.to_owned()));
    Some((attempt.number, names.collect()))
}

/// The final state of `name`. `committed`: all attempts that were seen in an applied state, by job.
pub(crate) fn final_state(name: &str, replica: &Replica, committed: &Committed) -> FinalState {
    let (index, digest) = replica.digest();
    let books = super::books::books(replica);
    let history = super::books::history(replica);
    look(replica, |cluster| FinalState {
        history,
        books,
        name: name.to_owned(),
        index,
        digest,
        registers: registers(cluster),
        jobs: cluster.jobs.iter().map(|job| (job.sluid(), final_job(job, committed))).collect(),
        broken: cluster.check().iter().map(ToString::to_string).collect(),
    })
}

fn registers(cluster: &Cluster) -> BTreeMap<String, String> {
    let jobs = cluster.jobs.iter().flat_map(|job| of_job(&job.row, job.spec()));
    jobs.chain(cluster.nodes.iter().flat_map(|node| of_node(&node.row))).collect()
}

/// (attempt, nodes) by sluid.
pub(crate) type Committed = BTreeMap<u64, BTreeSet<(u32, Vec<String>)>>;

fn final_job(job: &Job, committed: &Committed) -> FinalJob {
    let attempts = committed.get(&job.sluid()).into_iter().flatten().cloned().collect();
    let row = &job.row;
    FinalJob {
        sluid: row.sluid,
        job_id: row.job_id,
        name: job.spec().name.clone(),
        array: (row.array_sluid != 0).then_some(row.array_sluid),
        task: row.array_task,
        attempts,
        finished: job.is_over(),
        state: job.state().long().to_owned(),
        batch: job.kind() == JobKind::Batch && row.het_offset == 0,
        held: row.hold != 0,
    }
}

/// The leader, if it has a quorum.
pub(crate) fn look_for_leader(seats: &Seats) -> Option<String> {
    let mut leading = seats.replicas().into_iter().filter(|(_, replica)| replica.leadership().borrow().leads());
    leading.next().map(|(name, _)| name)
}
