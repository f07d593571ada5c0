//! Jobs that recover from faults by themselves. Six nodes of one core each are enough for every case.

mod automation;
mod bad_nodes;
mod kept_nodes;
mod launch_pauses;
mod node_reasons;
mod patience;
mod restarts;
mod shortened;
mod verdict;

use muster_proto::durable::{
    ConfirmNodeDead, CreateStep, FaultKind, GpuHealth, Interruption, JobSpec, NameListChange, PutReservation,
    RecordGpuHealth, RecordReleased, ReservationFlag, StepSpec, UpdateNode, command::Body,
};

use crate::cluster::dispatch::{NodeOrder, wanted};
use crate::cluster::testing::*;
use crate::cluster::*;
use crate::sched::{Limits, Standing};

const NODES: u32 = 6;
const FAILED: u32 = 1 << 8;

/// A cluster with a scheduler that follows it as that of a leader does.
struct Site {
    scene: Scene,
    standing: Standing,
}

impl Site {
    fn new(lines: &str) -> Self {
        let words =
            if lines.contains("SlurmctldParameters") { "" } else { "SlurmctldParameters=enable_expedited_requeue\n" };
        let mut scene = Scene::with(&format!(
            "ClusterName=base\nSlurmctldHost=vm\nSelectType=select/cons_tres\nNodeName=n[1-{NODES}] CPUs=1\n\
             PartitionName=train Nodes=ALL Default=YES PriorityTier=2\nPartitionName=low Nodes=ALL\n{words}{lines}\n"
        ));
        for node in 0..NODES {
            scene.register(node, "boot-1", 1);
        }
        Self { scene, standing: Standing::default() }
    }

    /// One cycle. Its plan must be that of a new leader, and must be accepted. The nodes prepare what has started.
    fn schedule(&mut self) {
        self.scene.lead(Body::PurgeRequests(Default::default()));
        self.standing.catch_up(&self.scene.cluster, self.scene.now_ms);
        let plan = self.standing.plan(&Limits::default());
        assert_eq!(plan, Standing::of(&self.scene.cluster).plan(&Limits::default()));
        let outcome = self.scene.lead(Body::CommitPlan(plan));
        assert!(matches!(&outcome, Outcome::Planned { refused, .. } if refused.is_empty()), "{outcome:?}");
        for node in 0..NODES {
            for order in wanted(&self.scene.cluster, node) {
                if let NodeOrder::PrepareAttempt { sluid, .. } = order {
                    self.scene.held(sluid, node);
                }
            }
        }
    }

    fn start(&mut self, spec: JobSpec) -> u64 {
        let sluid = self.scene.submit(spec);
        self.schedule();
        sluid
    }

    /// The indexes of the nodes on which the job runs.
    fn nodes_of(&self, sluid: u64) -> Vec<u32> {
        let attempt = self.scene.job(sluid).running_attempt();
        attempt.into_iter().flat_map(|attempt| &attempt.nodes).map(|part| part.node).collect()
    }

    /// Starts a step of srun on all nodes of the job, and returns its number.
    fn srun(&mut self, sluid: u64) -> u32 {
        let nodes = self.nodes_of(sluid);
        let count = nodes.len() as u32;
        let spec =
            StepSpec { step_id: u32::MAX, ntasks: count, min_nodes: count, cpus_per_task: 1, ..StepSpec::default() };
        let outcome =
            self.scene.client(ALICE, Body::CreateStep(CreateStep { sluid, spec: Some(spec), ..CreateStep::default() }));
        let Outcome::Done(answer) = outcome else { panic!("{outcome:?}") };
        for node in nodes {
            self.scene.started(sluid, node, answer.step_id);
        }
        answer.step_id
    }

    /// The script exits with this status, and all nodes release the job.
    fn finish(&mut self, sluid: u64, wait_status: u32) {
        let nodes = self.nodes_of(sluid);
        self.scene.exit(sluid, nodes[0], BATCH, wait_status);
        self.release(sluid, &nodes);
    }

    /// Waits for the end of the job's pause, and returns its length in seconds.
    fn sit_out_pause(&mut self, sluid: u64) -> u64 {
        let pause_ms = self.scene.job(sluid).begin_ms().saturating_sub(self.scene.now_ms);
        self.scene.later(pause_ms);
        self.schedule();
        pause_ms.div_ceil(1_000)
    }

    fn drained(&self) -> Vec<u32> {
        self.scene.cluster.nodes.iter().filter(|node| node.row.drain).map(|node| node.index()).collect()
    }

    /// Each release is followed by a cycle.
    fn release(&mut self, sluid: u64, nodes: &[u32]) {
        for node in nodes {
            self.scene.released(sluid, *node);
            self.schedule();
        }
    }

    fn fail_epilog(&mut self, sluid: u64, node: u32) {
        let attempt = self.scene.job(sluid).newest_attempt().unwrap().number;
        let epoch = self.scene.cluster.nodes.get(node).unwrap().row.epoch;
        let drain_reason = "Epilog error".to_owned();
        self.scene.node(Body::RecordReleased(RecordReleased {
            sluid,
            attempt,
            node,
            epoch,
            drain_reason,
            ..Default::default()
        }));
    }

    fn fail_gpu(&mut self, node: u32) {
        let epoch = self.scene.cluster.nodes.get(node).unwrap().row.epoch;
        let health = Some(GpuHealth { error: "Xid 79".to_owned(), error_ms: 1, ..GpuHealth::default() });
        self.scene.lead(Body::RecordGpuHealth(RecordGpuHealth { node, epoch, health }));
    }

    fn confirm_dead(&mut self, node: u32) {
        let confirm = ConfirmNodeDead { name: format!("n{}", node + 1), why: "seen".to_owned() };
        assert!(matches!(self.scene.client(0, Body::ConfirmNodeDead(confirm)), Outcome::Done(_)));
    }

    fn set_state(&mut self, node: u32, state: &str) -> Outcome {
        let update = UpdateNode {
            names: format!("n{}", node + 1),
            state: state.to_owned(),
            reason: (state != "RESUME").then(|| "fan".to_owned()),
            ..UpdateNode::default()
        };
        self.scene.client(0, Body::UpdateNode(update))
    }

    /// A maintenance of an hour that begins in so many minutes and half a minute.
    fn reserve(&mut self, nodes: &str, minutes: u64) {
        self.reserve_with(minutes, PutReservation { nodes: Some(nodes.to_owned()), ..maintenance() });
    }

    fn reserve_with(&mut self, minutes: u64, put: PutReservation) {
        let start_ms = Some(self.scene.now_ms + minutes * 60_000 + 30_000);
        let put = PutReservation { name: format!("in{minutes}"), create: true, start_ms, ..put };
        let outcome = self.scene.client(0, Body::PutReservation(put));
        assert!(matches!(outcome, Outcome::Done(_)), "{outcome:?}");
    }

    /// The job's last node is set DOWN, and all its nodes release it.
    fn strike(&mut self, sluid: u64) {
        let nodes = self.nodes_of(sluid);
        self.set_state(*nodes.last().unwrap(), "DOWN");
        self.schedule();
        self.release(sluid, &nodes);
    }

    /// The time limit with which the job runs, in minutes. `None`: it does not run.
    fn runs_for(&self, sluid: u64) -> Option<u32> {
        let job = self.scene.job(sluid);
        job.running_attempt().and(job.time_limit_s()).map(|limit_s| limit_s / 60)
    }

    fn interruption(&self, sluid: u64) -> Option<&Interruption> {
        self.scene.job(sluid).newest_attempt()?.interruption.as_deref()
    }

    fn faults_of(&self, node: u32) -> Vec<FaultKind> {
        self.scene.cluster.nodes.get(node).unwrap().faults().iter().map(|fault| fault.kind()).collect()
    }
}

fn maintenance() -> PutReservation {
    PutReservation {
        duration_s: Some(3_600),
        users: Some(NameListChange { names: vec!["root".to_owned()], uids: vec![0], ..NameListChange::default() }),
        add_flags: vec![ReservationFlag::Maint.into(), ReservationFlag::IgnoreJobs.into()],
        ..PutReservation::default()
    }
}

fn plain(nodes: u32) -> JobSpec {
    changed(on_nodes(nodes), |spec| spec.timing.time_limit_s = Some(86_400))
}

fn expedited(nodes: u32) -> JobSpec {
    JobSpec { expedite: true, ..plain(nodes) }
}

fn resuming(nodes: u32) -> JobSpec {
    JobSpec { auto_resume: true, ..plain(nodes) }
}

/// A short job of the queue.
fn small() -> JobSpec {
    changed(batch(), |spec| spec.timing.time_limit_s = Some(180))
}
