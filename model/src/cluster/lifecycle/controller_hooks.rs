//! `PrologSlurmctld` and `EpilogSlurmctld`, by Slurm's "Prolog and Epilog Guide".

use muster_dialect::variables::{self, ArrayTask, Variable};
use muster_dialect::{cpus_per_node, hook_variables, hostlist};
use muster_proto::durable::{CallRow, ControllerProlog, EndCause, FinishCall, Sharing, call_row::Kind};

use crate::cluster::command_result::{ReportResult, done, stale};
use crate::cluster::lifecycle::ending::Ending;
use crate::cluster::tables::changes::Event;
use crate::cluster::tables::cluster::Cluster;
use crate::cluster::tables::job::{Job, allocations, began_ms, is_ending};
use crate::policy::has_user_nodes;
use crate::resources::array;

/// How long a job stays COMPLETING for `EpilogSlurmctld`, unless its timeout is longer. The program may hang.
const EPILOG_WAIT_S_MAX: u64 = 600;

impl Cluster {
    /// The variables about a job for programs on the controller.
    pub fn hook_variables(&self, job: &Job) -> Vec<Variable> {
        let (row, spec) = (&job.row, job.spec());
        let shares = || job.newest_attempt().into_iter().flat_map(allocations).map(|(_, share)| share);
        let names: Vec<&str> =
            shares().filter_map(|share| self.nodes.name_in(job.newest_attempt()?, share.node)).collect();
        let cpus: Vec<u32> = shares().map(|share| share.cpus).collect();
        let attempt = job.newest_attempt();
        let allocation = attempt.and_then(|attempt| attempt.allocation.as_ref());
        let facts = variables::Job {
            cluster: &self.meta.cluster_name,
            id: row.job_id,
            name: &spec.name,
            uid: spec.identity.uid,
            gid: spec.identity.gid,
            user: &spec.identity.user_name,
            group: &spec.identity.group_name,
            account: &spec.policy.account,
            qos: &spec.policy.qos,
            partition: if row.last_partition.is_empty() { &spec.policy.partitions } else { &row.last_partition },
            reservation: &spec.policy.reservation,
            comment: &spec.comment,
            work_dir: &spec.exec.work_dir,
            nodes: &hostlist::fold(&names),
            node_count: names.len() as u32,
            cpus_per_node: &cpus_per_node::print(&cpus),
            restarts: row.restarts,
            array: array_task(job),
            sluid: row.sluid,
            start_s: attempt.map_or(0, began_ms) / 1_000,
            time_limit_s: job.time_limit_s(),
            licenses: &spec.request.licenses,
            extra: &spec.extra,
            exclusive: variables::exclusive(
                allocation.is_some_and(|it| it.exclusive_topology.is_some()),
                allocation.is_some_and(|it| it.whole_nodes),
                allocation.is_some_and(|it| has_user_nodes(&spec.request, it)),
            ),
            oversubscribes: spec.request.sharing() == Sharing::Shared,
            ..variables::Job::default()
        };
        let mut all = facts.for_hooks();
        all.extend([facts.run(), facts.terms()].concat());
        let exec = &spec.exec;
        all.extend(hook_variables::request([&exec.std_in, &exec.std_out, &exec.std_err], &spec.request.features));
        all
    }

    /// An attempt was placed. Its nodes wait for the controller's prolog, if the site has one.
    pub(crate) fn call_prolog(&mut self, sluid: u64) {
        if self.config().is_some_and(|config| !config.conf.scripts.prolog_slurmctld.is_empty()) {
            self.set_prolog(sluid, ControllerProlog::Runs);
            self.call_hook(sluid, Kind::Prolog, "prolog_slurmctld");
        }
    }

    /// An attempt is over on all nodes.
    pub(super) fn call_epilog(&mut self, sluid: u64) {
        let Some(config) = self.config().filter(|config| !config.conf.scripts.epilog_slurmctld.is_empty()) else {
            return;
        };
        let wait_s = config.conf.scripts.epilog_timeout_s.map_or(0, u64::from).max(EPILOG_WAIT_S_MAX);
        self.call_hook(sluid, Kind::Epilog, "epilog_slurmctld");
        let until_ms = self.now_ms().saturating_add(wait_s * 1_000);
        self.edit_attempt(sluid, |attempt| attempt.epilog_until_ms = until_ms);
    }

    /// `EpilogSlurmctld` has ended, or has taken too long.
    pub(crate) fn end_epilog_wait(&mut self, sluid: u64) {
        self.edit_attempt(sluid, |attempt| attempt.epilog_until_ms = 0);
        if let Some(job) = self.jobs.get(sluid).cloned() {
            self.send_array_summary(&job);
        }
        self.events.push(Event::ScheduleAgain);
    }

    /// After a failed prolog, a batch job is requeued and any other job is cancelled.
    pub(crate) fn finish_call(&mut self, command: &FinishCall) -> ReportResult {
        let call = self.calls.remove(command.id, &mut self.changed).ok_or_else(|| stale("no such call"))?;
        let newest = self.jobs.get(call.sluid).and_then(|job| job.newest_attempt());
        if call.kind() == Kind::Epilog && newest.is_some_and(|it| it.number == call.attempt && it.epilog_until_ms != 0)
        {
            self.end_epilog_wait(call.sluid);
        }
        let job = self.job_awaiting(&call);
        let Some(requeue) = job.map(|job| job.may_requeue()) else { return Ok(done()) };
        self.set_prolog(call.sluid, if command.failed { ControllerProlog::Failed } else { ControllerProlog::Passed });
        if command.failed {
            let cause = if requeue { EndCause::Requeued } else { EndCause::Cancelled };
            self.end_work(call.sluid, Ending { requeue, ..Ending::of(cause) });
        }
        Ok(done())
    }

    /// The job that waits for this call of `PrologSlurmctld`. There is none if its attempt is ending or over.
    pub fn job_awaiting(&self, call: &CallRow) -> Option<&Job> {
        let job = self.jobs.get(call.sluid).filter(|_| call.kind() == Kind::Prolog)?;
        let attempt = job.live_attempt()?;
        (attempt.number == call.attempt && !is_ending(attempt)).then_some(&**job)
    }

    fn set_prolog(&mut self, sluid: u64, prolog: ControllerProlog) {
        self.edit_job(sluid, |row| row.attempts.iter_mut().for_each(|attempt| attempt.set_prolog(prolog)));
    }

    fn call_hook(&mut self, sluid: u64, kind: Kind, context: &str) {
        let Some(job) = self.jobs.get(sluid) else { return };
        let mut variables = self.hook_variables(job);
        variables.push(("SLURM_SCRIPT_CONTEXT", context.to_owned()));
        if kind == Kind::Epilog {
            variables.extend(hook_variables::exit(job.row.exit_status, job.row.derived_exit));
        }
        let variables = variables.into_iter().map(|(name, value)| (name.to_owned(), value)).collect();
        let attempt = job.newest_attempt().map_or(0, |attempt| attempt.number);
        self.add_call(CallRow { kind: kind.into(), sluid, attempt, variables, ..CallRow::default() });
    }
}

fn array_task(job: &Job) -> Option<ArrayTask> {
    let tasks = &job.spec().array.as_ref()?.ranges;
    Some(ArrayTask {
        job_id: job.row.array_job_id,
        task: job.row.array_task?,
        count: u32::try_from(array::count(tasks)).unwrap_or(u32::MAX),
        min: array::lowest(tasks)?,
        max: array::highest(tasks)?,
        step: tasks.first()?.step,
    })
}
