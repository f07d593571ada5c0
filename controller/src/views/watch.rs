//! The records that a watch sends for a change, if the client asked for them and may see them.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use muster_model::cluster::{Job, step_id_of};
use muster_proto::durable::JobTarget;
use muster_proto::wire::{ListNodes, Watch, Watched};

use super::context::DisplayContext;
use super::job::info;
use super::node::nodes;
use super::step;
use super::target::means;
use crate::context::{ControllerContext, ReplicaContext};
use crate::request::{Caller, Visibility};
use crate::state::Change;

/// The caller and the filter of one watch.
pub(crate) struct WatchView {
    pub(crate) caller: Caller,
    /// Whether the full state has its records.
    pub(crate) sends_state: bool,
    /// Whether the end of a record is reported although the record was not sent.
    pub(crate) reports_all_gone: bool,
    after_index: u64,
    jobs: bool,
    steps: bool,
    nodes: bool,
    filter: Filter,
    /// SLUIDs that were sent, if the watch does not show all records. Only their end is reported.
    sent: BTreeSet<u64>,
}

/// SLUIDs in [`WatchView::sent`]: some 100 KB. If there are more, the end of the oldest is not reported.
const SENT_MAX: usize = 10_000;

/// Which jobs are watched. It is evaluated for each change of each job, so it looks up ids instead of searching.
struct Filter {
    uids: BTreeSet<u64>,
    /// By Slurm's job id.
    jobs: BTreeMap<u32, JobTarget>,
    users: BTreeSet<u32>,
}

impl WatchView {
    /// `request` is normalized ([`crate::request::normalize`]).
    pub(crate) fn new(caller: Caller, request: Watch) -> Self {
        Self {
            caller,
            sends_state: true,
            reports_all_gone: false,
            after_index: request.after_index,
            jobs: request.jobs || !(request.steps || request.nodes),
            steps: request.steps,
            nodes: request.nodes,
            filter: Filter::new(request.targets, request.users),
            sent: BTreeSet::new(),
        }
    }

    /// The index after which the watch resumes. 0: it starts with the full state.
    pub(crate) fn after_index(&self) -> u64 {
        self.after_index
    }

    /// The current records of what changed.
    pub(crate) async fn changed(
        &mut self,
        controller: &ControllerContext,
        member: &ReplicaContext,
        changes: &[Change],
    ) -> Watched {
        let now_ms = member.now_ms();
        let (mut uids, mut steps, mut node_indices) = (BTreeSet::new(), BTreeSet::new(), BTreeSet::new());
        for change in changes {
            match *change {
                Change::Job(sluid) if self.jobs => drop(uids.insert(sluid)),
                Change::Step(sluid, number) if self.steps => drop(steps.insert((sluid, number))),
                Change::Node(node) if self.nodes => drop(node_indices.insert(node)),
                Change::Job(_) | Change::Step(..) | Change::Node(_) => {}
            }
        }
        let mut watched = Watched { now_ms, ..Watched::default() };
        if !uids.is_empty() || !steps.is_empty() {
            let (jobs, step_jobs) = member.local.read(|cluster| {
                let find = |sluid: u64| (sluid, cluster.jobs.get(sluid).cloned().map(Job::into_listed));
                let jobs: Vec<_> = uids.iter().map(|sluid| find(*sluid)).collect();
                let step_jobs: Vec<_> = steps.iter().filter_map(|(sluid, it)| Some((find(*sluid).1?, *it))).collect();
                (jobs, step_jobs)
            });
            let context = DisplayContext::of(member);
            self.add_jobs(member, &mut watched, &context, &jobs);
            self.add_steps(member, &mut watched, &context, &step_jobs);
        }
        if !node_indices.is_empty() {
            let names = member.local.read(|cluster| {
                let names = node_indices.iter().filter_map(|index| cluster.nodes.get(*index)).map(|node| node.name());
                names.collect::<Vec<_>>().join(",")
            });
            self.add_nodes(controller, member, &mut watched, names).await;
        }
        watched
    }

    /// At most `max` records after `sluid`, and the last sluid. `None` at the end.
    pub(crate) fn records_after(&mut self, member: &ReplicaContext, sluid: u64, max: usize) -> Option<(Watched, u64)> {
        if !self.sends_state {
            return None;
        }
        let jobs: Vec<_> = member.local.take(|cluster| {
            let jobs = cluster.jobs.after(sluid).take(max);
            jobs.map(|job| (job.sluid(), Some(job.clone().into_listed()))).collect()
        });
        let last = jobs.last()?.0;
        let context = DisplayContext::of(member);
        let mut watched = Watched { now_ms: context.now_ms, ..Watched::default() };
        if self.jobs {
            self.add_jobs(member, &mut watched, &context, &jobs);
        }
        if self.steps {
            let steps = jobs
                .iter()
                .filter_map(|(_, job)| job.as_ref())
                .flat_map(|job| job.step_records().into_iter().map(|record| (job.clone(), step_id_of(&record))));
            let steps: Vec<_> = steps.collect();
            self.add_steps(member, &mut watched, &context, &steps);
        }
        Some((watched, last))
    }

    /// No message says that a node is gone, so its watchers need the whole state again.
    pub(crate) fn loses_node(&self, member: &ReplicaContext, changes: &[Change]) -> bool {
        let is_deleted = |index| member.local.read(|cluster| cluster.nodes.get(index).is_none_or(|it| it.is_deleted()));
        self.nodes && changes.iter().any(|change| matches!(*change, Change::Node(index) if is_deleted(index)))
    }

    /// All nodes, if the watch shows nodes.
    pub(crate) async fn all_nodes(&self, controller: &ControllerContext, member: &ReplicaContext) -> Option<Watched> {
        if !self.nodes || !self.sends_state {
            return None;
        }
        let mut watched = Watched { now_ms: member.now_ms(), ..Watched::default() };
        self.add_nodes(controller, member, &mut watched, String::new()).await;
        Some(watched)
    }

    fn add_jobs(
        &mut self,
        member: &ReplicaContext,
        watched: &mut Watched,
        context: &DisplayContext,
        jobs: &[(u64, Option<Arc<Job>>)],
    ) {
        let visibility = member.visibility(&self.caller, "jobs");
        let all = visibility == Visibility::All && self.filter.is_empty();
        for (sluid, job) in jobs {
            match job {
                Some(job) if all || (self.filter.wants(job) && visibility.shows(job)) => {
                    watched.jobs.push(info(context, job));
                    if !all && !self.reports_all_gone {
                        self.add_sent(*sluid);
                    }
                }
                Some(_) => {}
                None if all || self.reports_all_gone || self.sent.remove(sluid) => watched.gone.push(*sluid),
                None => {}
            }
        }
    }

    fn add_sent(&mut self, sluid: u64) {
        self.sent.insert(sluid);
        if self.sent.len() > SENT_MAX {
            self.sent.pop_first();
        }
    }

    fn add_steps(
        &self,
        member: &ReplicaContext,
        watched: &mut Watched,
        context: &DisplayContext,
        steps: &[(Arc<Job>, u32)],
    ) {
        let visibility = member.visibility(&self.caller, "jobs");
        let wanted = |job: &Job| self.filter.wants(job) && visibility.shows(job);
        for (job, number) in steps.iter().filter(|(job, _)| wanted(job)) {
            let record = job.step(*number).map(|step| job.step_record(step));
            watched.steps.extend(record.map(|record| step::info(context, job, record)));
        }
    }

    async fn add_nodes(
        &self,
        controller: &ControllerContext,
        member: &ReplicaContext,
        watched: &mut Watched,
        names: String,
    ) {
        let visibility = member.visibility(&self.caller, "nodes");
        let request = ListNodes { names, ..ListNodes::default() };
        let found = nodes(controller, member, &visibility, &request).await;
        // The node may have been removed since.
        watched.nodes = found.map(|(rows, _)| rows.collect()).unwrap_or_default();
    }
}

impl Filter {
    fn new(targets: Vec<JobTarget>, users: Vec<u32>) -> Self {
        let uids = targets.iter().map(|target| target.sluid).filter(|sluid| *sluid != 0).collect();
        let jobs = targets.into_iter().filter(|target| target.sluid == 0).map(|target| (target.job_id, target));
        Self { uids, jobs: jobs.collect(), users: users.into_iter().collect() }
    }

    fn is_empty(&self) -> bool {
        self.uids.is_empty() && self.jobs.is_empty() && self.users.is_empty()
    }

    fn wants(&self, job: &Job) -> bool {
        let is_named = (self.uids.is_empty() && self.jobs.is_empty()) || self.names(job);
        is_named && (self.users.is_empty() || self.users.contains(&job.spec().identity.uid))
    }

    /// A target may name the job's own id, or that of its array.
    fn names(&self, job: &Job) -> bool {
        let row = &job.row;
        let ids = [row.job_id, row.array_job_id].into_iter().filter(|id| *id != 0);
        self.uids.contains(&job.sluid()) || ids.filter_map(|id| self.jobs.get(&id)).any(|target| means(target, row))
    }
}
