//! Replays the faults under one large job and a queue of small ones that never runs empty.

use std::collections::{BTreeMap, BTreeSet};

use muster_model::cluster::{Job, Outcome, is_ending};
use muster_model::resources::UNLIMITED;
use muster_model::sched::{Limits, Standing};
use muster_proto::durable::{
    ConfigFile, ConfigFiles, ConfirmNodeDead, Identity, JobField, JobSpec, JobTarget, LoseNode, Request, Timing,
    UpdateJob, UpdateNode, command::Body,
};

use super::file::FaultTrace;
use super::report::{FaultReport, Loss};
use crate::cluster::{VirtualCluster, registration};
use crate::run::Progress;

/// Seconds until a silent node is lost: `SlurmdTimeout`, and three heartbeats.
pub(super) const LOST_AFTER_S: u64 = 300;
pub(super) const LOST_EARLY_AFTER_S: u64 = 15;
/// Seconds that a fence takes.
pub(super) const FENCE_S: u64 = 2;
/// Seconds until a person releases the large job, if it is held.
pub(super) const RELEASE_S: u64 = 3_600;
/// The longest time limit of a small job, hours.
pub(super) const SMALL_HOURS_MAX: u64 = 4;
/// Small jobs that wait at any time.
const QUEUED: usize = 20;
/// The most restarts that a job can ask for.
const RESTARTS: u32 = 10_000;
const FAILED: u32 = 1 << 8;

/// The cluster and its large job.
#[derive(Clone, Copy, Debug)]
pub struct Workload {
    /// Nodes of the cluster. It is at least the number of nodes in the trace.
    pub nodes: u32,
    /// Nodes of the large job.
    pub job_nodes: u32,
}

/// Replays the trace twice: without and with the settings for recovery.
///
/// # Errors
/// The cluster refuses the workload.
pub fn replay_faults(trace: &FaultTrace, workload: Workload, progress: &Progress) -> Result<FaultReport, String> {
    let replay = |resumes| Replay::new(trace, workload, resumes).map(|replay| replay.run(progress));
    let (without, with) = std::thread::scope(|scope| {
        let without = scope.spawn(|| replay(false));
        let with = replay(true);
        (without.join().unwrap_or_else(|panic| std::panic::resume_unwind(panic)), with)
    });
    Ok(FaultReport::new(trace, workload, [without?, with?]))
}

/// What happens at a time. The number is the index of a node, or the sluid of a small job.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Happening {
    FallsSilent(u32),
    FallsSick(u32),
    IsLost(u32),
    IsFenced(u32),
    IsRepaired(u32),
    JobEnds(u64),
    Release,
}

struct Replay {
    cluster: VirtualCluster,
    standing: Standing,
    /// The large job has `--auto-resume`, and the health check sets a sick node to FAIL.
    resumes: bool,
    large: u64,
    begin_ms: u64,
    now_s: u64,
    last_s: u64,
    /// The second number keeps equal happenings apart.
    agenda: BTreeSet<(u64, Happening, usize)>,
    /// The open faults of each node.
    faulty: BTreeMap<u32, u32>,
    /// The time of submission and the run time of each small job that waits, by sluid.
    waiting: BTreeMap<u64, (u64, u64)>,
    submitted: u64,
    awaits_release: bool,
    loss: Loss,
}

impl Replay {
    fn new(trace: &FaultTrace, workload: Workload, resumes: bool) -> Result<Self, String> {
        let text = format!(
            "ClusterName=faults\nSlurmctldHost=c\nSelectType=select/cons_tres\nPriorityType=priority/basic\nMinJobAge=2\nRequeueExit=1\n\
             SlurmctldParameters=enable_expedited_requeue\nNodeName=n[0-{}] CPUs=1\nPartitionName=all Nodes=ALL Default=YES\n",
            workload.nodes - 1
        );
        let mut cluster =
            VirtualCluster::new(&ConfigFiles { files: vec![ConfigFile { path: "slurm.conf".to_owned(), text }] })?;
        let large = JobSpec {
            auto_resume: resumes,
            max_restarts: resumes.then_some(RESTARTS),
            ..job(workload.job_nodes, UNLIMITED)
        };
        let mut agenda = BTreeSet::new();
        for (at, fault) in trace.faults.iter().enumerate() {
            // The nodes of the trace are spread evenly over the cluster.
            let node = (u64::from(fault.node) * u64::from(workload.nodes) / u64::from(trace.nodes)) as u32;
            let begins = if fault.is_silent { Happening::FallsSilent(node) } else { Happening::FallsSick(node) };
            // Both replays see the same repairs, so none is earlier than the later fence.
            let repaired_s =
                if fault.is_silent { fault.end_s.max(fault.start_s + LOST_AFTER_S + FENCE_S) } else { fault.end_s };
            agenda.insert((fault.start_s, begins, at));
            agenda.insert((repaired_s, Happening::IsRepaired(node), at));
        }
        Ok(Self {
            large: cluster.submit(large)?,
            begin_ms: cluster.now_ms,
            cluster,
            standing: Standing::default(),
            resumes,
            now_s: 0,
            last_s: agenda.last().map_or(0, |(at_s, ..)| *at_s),
            agenda,
            faulty: BTreeMap::new(),
            waiting: BTreeMap::new(),
            submitted: 0,
            awaits_release: false,
            loss: Loss::default(),
        })
    }

    fn run(mut self, progress: &Progress) -> Loss {
        loop {
            while let Some((_, happening, _)) = self.agenda.first().copied().filter(|(at_s, ..)| *at_s <= self.now_s) {
                self.agenda.pop_first();
                self.carry_out(happening, progress);
            }
            self.cluster.run_timers();
            while self.schedule() {}
            if self.now_s >= self.last_s {
                break;
            }
            self.pass_time();
        }
        self.loss.length_s = self.now_s;
        self.loss.restarts = self.large().row.restarts;
        self.loss
    }

    fn large(&self) -> &Job {
        self.cluster.state().jobs.get(self.large).expect("the large job never ends")
    }

    /// While the large job stands still, its begin time or the end of its claim may come at any second.
    fn pass_time(&mut self) {
        let attempt = self.large().running_attempt();
        let computes =
            attempt.is_some_and(|attempt| attempt.nodes.iter().all(|part| !self.faulty.contains_key(&part.node)));
        let mut next_s = self.agenda.first().map_or(self.last_s, |(at_s, ..)| *at_s).min(self.last_s);
        if !computes {
            let mut seconds = self.now_s + 1..next_s;
            next_s = seconds.find(|at_s| self.standing.is_due(self.begin_ms + at_s * 1_000)).unwrap_or(next_s);
            self.loss.lost_s += next_s - self.now_s;
        }
        self.now_s = next_s;
        self.cluster.now_ms = self.begin_ms + next_s * 1_000;
    }

    fn plan_in(&mut self, seconds: u64, happening: Happening) {
        self.agenda.insert((self.now_s + seconds, happening, 0));
    }

    fn carry_out(&mut self, happening: Happening, progress: &Progress) {
        match happening {
            Happening::FallsSilent(node) => {
                progress.add_one();
                *self.faulty.entry(node).or_default() += 1;
                self.cluster.silent.insert(node);
                let is_watched = self.resumes && self.jobs_on(node) == [self.large];
                self.plan_in(if is_watched { LOST_EARLY_AFTER_S } else { LOST_AFTER_S }, Happening::IsLost(node));
            }
            Happening::FallsSick(node) => {
                progress.add_one();
                *self.faulty.entry(node).or_default() += 1;
                self.set_state(node, if self.resumes { "FAIL" } else { "DRAIN" });
                for sluid in self.jobs_on(node) {
                    self.cluster.end(sluid, FAILED);
                }
            }
            Happening::IsLost(node) => {
                let epoch = self.cluster.state().nodes.get(node).map_or(0, |node| node.row.epoch);
                self.cluster.apply(vec![Body::LoseNode(LoseNode { node, epoch, ..LoseNode::default() })]);
                self.plan_in(FENCE_S, Happening::IsFenced(node));
            }
            Happening::IsFenced(node) => {
                self.cluster.apply(vec![Body::ConfirmNodeDead(ConfirmNodeDead {
                    name: format!("n{node}"),
                    why: "fenced".to_owned(),
                })]);
            }
            Happening::IsRepaired(node) => self.repair(node),
            Happening::JobEnds(sluid) => self.cluster.end(sluid, 0),
            Happening::Release => {
                let update = UpdateJob::of(JobTarget { sluid: self.large, ..JobTarget::default() });
                self.cluster.apply(vec![Body::UpdateJob(UpdateJob { fields: vec![JobField::Hold.into()], ..update })]);
                self.awaits_release = false;
            }
        }
    }

    fn repair(&mut self, node: u32) {
        let open = self.faulty.entry(node).or_default();
        *open = open.saturating_sub(1);
        if *open != 0 {
            return;
        }
        self.faulty.remove(&node);
        if self.cluster.silent.remove(&node) {
            self.cluster.apply(vec![registration(&format!("n{node}"), &format!("boot at {}", self.now_s))]);
        }
        self.set_state(node, "RESUME");
    }

    fn jobs_on(&self, node: u32) -> Vec<u64> {
        self.cluster.state().nodes.get(node).map(|node| node.allocations.keys().copied().collect()).unwrap_or_default()
    }

    fn set_state(&mut self, node: u32, state: &str) {
        let reason = Some("fault".to_owned());
        let update = UpdateNode { names: format!("n{node}"), state: state.to_owned(), reason, ..UpdateNode::default() };
        self.cluster.apply(vec![Body::UpdateNode(update)]);
    }

    /// One cycle. Returns whether a job has started or ended, so that another cycle may do more.
    fn schedule(&mut self) -> bool {
        let has_changed = !self.cluster.run_nodes().is_empty();
        self.fill_queue();
        if self.large().is_held() && !std::mem::replace(&mut self.awaits_release, true) {
            self.loss.holds += 1;
            self.plan_in(RELEASE_S, Happening::Release);
        }
        self.standing.catch_up(self.cluster.state(), self.cluster.now_ms);
        let plan = self.standing.plan(&Limits { estimates: false, max_waiting_jobs: 0, ..Limits::default() });
        let started: Vec<u64> = plan.placements.iter().map(|placement| placement.sluid).collect();
        let has_moves = !plan.moves.is_empty();
        let Some(Outcome::Planned { accepted, .. }) = self.cluster.apply(vec![Body::CommitPlan(plan)]).pop() else {
            return false;
        };
        for sluid in started {
            let runs = self
                .cluster
                .state()
                .jobs
                .get(sluid)
                .and_then(|job| job.live_attempt())
                .is_some_and(|it| !is_ending(it));
            if runs && let Some((submit_s, run_s)) = self.waiting.remove(&sluid) {
                self.loss.small_jobs += 1;
                self.loss.small_wait_s += self.now_s - submit_s;
                self.plan_in(run_s, Happening::JobEnds(sluid));
            }
        }
        has_changed || has_moves || accepted != 0
    }

    /// The time limits are whole hours in turn, and each job uses half to all of its limit.
    fn fill_queue(&mut self) {
        while self.waiting.len() < QUEUED {
            self.submitted += 1;
            let limit_s = (self.submitted % SMALL_HOURS_MAX + 1) * 3_600;
            let run_s = limit_s / 2 + self.submitted * 7_919 % (limit_s / 2);
            let Ok(sluid) = self.cluster.submit(JobSpec { requeue: Some(false), ..job(1, limit_s as u32) }) else {
                return;
            };
            self.waiting.insert(sluid, (self.now_s, run_s));
        }
    }
}

fn job(nodes: u32, limit_s: u32) -> JobSpec {
    JobSpec {
        identity: Identity { uid: 1_000, user_name: "user".to_owned(), ..Identity::default() },
        request: Request { min_nodes: nodes, max_nodes: nodes, ntasks: nodes, cpus_per_task: 1, ..Request::default() },
        timing: Timing { time_limit_s: Some(limit_s), ..Timing::default() },
        ..JobSpec::default()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn losses(trace: &str, nodes: u32) -> [u64; 2] {
        let trace = FaultTrace::read(&format!("start_s,end_s,node,class\n{trace}")).unwrap();
        let report = replay_faults(&trace, Workload { nodes, job_nodes: 8 }, &Progress::default()).unwrap();
        report.settings.map(|setting| setting.lost_s)
    }

    #[test]
    fn a_job_that_keeps_its_nodes_waits_only_for_one_small_job() {
        let [without, with] = losses("100000,200000,a,GPU", 10);
        assert!((1..SMALL_HOURS_MAX * 3_600).contains(&with) && with < without, "{with} and {without}");
    }

    #[test]
    fn without_a_spare_node_both_wait_for_the_repair() {
        // The nodes are kept for only ten minutes, so small jobs have them at the time of the repair.
        for lost_s in losses("1000,90000,a,silent\n200000,200001,a,GPU", 8) {
            assert!((89_001..89_001 + 2 * SMALL_HOURS_MAX * 3_600).contains(&lost_s), "{lost_s}");
        }
    }
}
