//! The orders that a node has not confirmed yet.
//!
//! This is a pure function of the state, so a new leader continues where the old one stopped. Orders are idempotent: a
//! repeated one starts nothing. A report of the node, such as `RecordPrepared`, removes the order from the list.

use muster_dialect::step::StepId;
use muster_proto::durable::{
    Attempt, AttemptNode, ControllerProlog, EndCause, JobKind, NodePhase, StepNode, StepSpec, feature_state::Stage,
};

use crate::cluster::lifecycle::feature_change::awaits_features;
use crate::cluster::lifecycle::reboot::{awaits_reboot, reboot_features};
use crate::cluster::tables::cluster::Cluster;
use crate::cluster::tables::job::{Job, allocations, is_ending, is_suspended};
use crate::cluster::tables::step::{Step, batch_step, has};
use crate::resources::UNLIMITED;

/// One order to be sent.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum NodeOrder {
    /// Run `RebootProgram`.
    Reboot {
        /// Identifies the reboot.
        issued_ms: u64,
        /// The program's argument.
        features: Option<String>,
    },
    /// Run the programs of helpers.conf.
    RunHelpers {
        /// Identifies the call.
        call: u64,
        /// Empty: they only report.
        activate: Vec<String>,
    },
    /// Prepare the node for an attempt.
    PrepareAttempt {
        /// Job.
        sluid: u64,
        /// Its attempt.
        attempt: u32,
    },
    /// Start this node's tasks of a step.
    LaunchStep {
        /// Job.
        sluid: u64,
        /// Its attempt.
        attempt: u32,
        /// Slurm's number of the step.
        step: u32,
    },
    /// Deliver a signal once.
    Signal {
        /// Job.
        sluid: u64,
        /// Its attempt.
        attempt: u32,
        /// Slurm's number of the step.
        step: u32,
        /// Id of this delivery, so that the node does not repeat it.
        signal_id: u64,
        /// Its number.
        signal: u32,
        /// Only to the batch script's own process.
        batch_only: bool,
    },
    /// End a step: TERM, KillWait, KILL, or only KILL.
    EndStep {
        /// Job.
        sluid: u64,
        /// Its attempt.
        attempt: u32,
        /// Slurm's number of the step.
        step: u32,
        /// The cause.
        cause: EndCause,
        /// Send KILL without TERM.
        at_once: bool,
    },
    /// The time limit of a step was changed. Never confirmed, like [`NodeOrder::UpdateAttempt`].
    LimitStep {
        /// Job.
        sluid: u64,
        /// Its attempt.
        attempt: u32,
        /// Slurm's number of the step.
        step: u32,
        /// Seconds; `u32::MAX`: unlimited.
        time_limit_s: u32,
    },
    /// End the attempt on this node. If the node never had it, it records that it will never run it.
    EndAttempt {
        /// Job.
        sluid: u64,
        /// Its attempt.
        attempt: u32,
        /// The cause.
        cause: EndCause,
    },
    /// The time limit of the running attempt, which the node enforces by itself, and whether it is suspended. Never
    /// confirmed: the leader sends it again only if it differs from the value that it last sent in this session.
    UpdateAttempt {
        /// Job.
        sluid: u64,
        /// Its attempt.
        attempt: u32,
        /// Seconds; `u32::MAX`: unlimited.
        time_limit_s: u32,
        /// How long the job may run over the limit, seconds; `u32::MAX`: unlimited.
        grace_s: u32,
        /// Whether its processes are stopped.
        suspended: bool,
        /// `--hang-timeout`, seconds; 0: none.
        hang_timeout_s: u32,
        /// Memory of the job on this node; 0: not counted.
        mem_mib: u64,
    },
}

/// All orders for a node: suspensions first, then in order of sluid. Empty if the node is not reachable, or has not
/// told what it runs since a restore.
pub fn wanted(cluster: &Cluster, node: u32) -> Vec<NodeOrder> {
    let Some(found) = cluster.nodes.get(node).filter(|found| found.is_reachable() && !found.row.unreported) else {
        return Vec::new();
    };
    let mut list = Vec::new();
    for sluid in found.allocations.keys() {
        let Some(job) = cluster.jobs.get(*sluid).filter(|job| !job.is_external()) else { continue };
        let Some(attempt) = job.newest_attempt() else { continue };
        let Some(part) = attempt.part_on(node) else { continue };
        // The node would refuse an order for another epoch. That part waits for proof.
        if part.epoch == found.row.epoch {
            orders_of(cluster, job, attempt, part, &mut list);
        }
    }
    list.extend(
        cluster
            .ordered_reboot(found)
            .map(|issued_ms| NodeOrder::Reboot { issued_ms, features: reboot_features(found) }),
    );
    list.extend(found.helper_call().map(|state| {
        let activate = if state.stage() == Stage::Activate { state.wanted.clone() } else { Vec::new() };
        NodeOrder::RunHelpers { call: state.call, activate }
    }));
    // Jobs stop before others start or resume on their cores.
    list.sort_by_key(|order| !matches!(order, NodeOrder::UpdateAttempt { suspended: true, .. }));
    list
}

/// The batch step of an attempt on a single node, with its place there. It may start as soon as the node is prepared,
/// because no other node has to be.
pub fn launched_when_prepared(job: &Job) -> Option<(StepSpec, StepNode)> {
    let attempt = job.live_attempt().filter(|attempt| attempt.nodes.len() == 1 && !job.is_het())?;
    let (_, allocation) = allocations(attempt).next().filter(|_| job.kind() == JobKind::Batch)?;
    Some(batch_step(allocation))
}

fn orders_of(cluster: &Cluster, job: &Job, attempt: &Attempt, part: &AttemptNode, list: &mut Vec<NodeOrder>) {
    let (sluid, number) = (job.sluid(), attempt.number);
    if is_ending(attempt) || part.phase() == NodePhase::Lost {
        let cause = if is_ending(attempt) { attempt.cause() } else { EndCause::NodeFail };
        return list.push(NodeOrder::EndAttempt { sluid, attempt: number, cause });
    }
    match part.phase() {
        NodePhase::Placed if attempt.prolog() != ControllerProlog::Passed => {}
        NodePhase::Placed if job.row.buffer_phase().is_pre_run() => {}
        NodePhase::Placed if awaits_reboot(job, attempt, part) => {}
        NodePhase::Placed if cluster.nodes.get(part.node).is_some_and(|node| awaits_features(node, attempt)) => {}
        // It waits for its first turn.
        NodePhase::Placed if is_suspended(attempt) => {}
        NodePhase::Placed => list.push(NodeOrder::PrepareAttempt { sluid, attempt: number }),
        NodePhase::Running => {
            for (position, step) in job.steps().on_node(part.node) {
                orders_of_step(sluid, number, position, step, list);
            }
            let share = cluster.nodes.get(part.node).and_then(|node| node.allocations.get(&sluid));
            list.push(NodeOrder::UpdateAttempt {
                sluid,
                attempt: number,
                time_limit_s: job.time_limit_s().unwrap_or(UNLIMITED),
                grace_s: cluster.grace_s(job),
                suspended: is_suspended(attempt),
                hang_timeout_s: job.spec().hang_timeout_s,
                mem_mib: share.map_or(0, |share| share.mem_mib),
            });
        }
        // The job has given the node back.
        NodePhase::Completing => {
            list.push(NodeOrder::EndAttempt { sluid, attempt: number, cause: EndCause::Cancelled })
        }
        // PREPARED waits for the other nodes. The others are over, or handled above.
        NodePhase::Prepared | NodePhase::Released | NodePhase::Lost | NodePhase::ProvenDead => {}
    }
}

/// `position`: that of the node in the step.
fn orders_of_step(sluid: u64, attempt: u32, position: u32, step: &Step, list: &mut Vec<NodeOrder>) {
    let (step_id, progress) = (step.id(), &step.progress);
    let started = has(&progress.started, position);
    // A step counts as sent as soon as it exists. If it is ended before the node confirms it, the node still launches
    // it and then ends it, so that the exit status comes from the node. The extern step starts with the attempt.
    if !started && step_id != StepId::EXTERN.0 {
        list.push(NodeOrder::LaunchStep { sluid, attempt, step: step_id });
    }
    if progress.cause() != EndCause::None && step_id != StepId::EXTERN.0 {
        let (cause, at_once) = (progress.cause(), progress.kill_at_once);
        return list.push(NodeOrder::EndStep { sluid, attempt, step: step_id, cause, at_once });
    }
    if let Some(time_limit_s) = progress.time_limit_s.filter(|_| started) {
        list.push(NodeOrder::LimitStep { sluid, attempt, step: step_id, time_limit_s });
    }
    for signal in progress.signals.iter().filter(|signal| started && has(&signal.nodes_left, position)) {
        list.push(NodeOrder::Signal {
            sluid,
            attempt,
            step: step_id,
            signal_id: signal.id,
            signal: signal.signal,
            batch_only: signal.batch_only,
        });
    }
}
