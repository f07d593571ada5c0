//! A cluster that exists only in memory. It has the state and the commands of a real one, so every rule holds as it does
//! there. Its nodes obey at once, unless they are silent.

use std::collections::BTreeSet;

use muster_dialect::conf::ConfiguredState;
use muster_dialect::errno::SlurmError;
use muster_dialect::step::StepId;
use muster_model::cluster::{Changes, Cluster, DUE_MAX, Event, FEATURE_LEVEL_MAX, Outcome, TURNS_MAX};
use muster_model::config::InForce;
use muster_proto::blob;
use muster_proto::durable::{
    AdvanceUsage, Answer, Attempt, AttemptNode, Batch, BlobRef, Channel, Command, ConfigFiles, ExpireJobs,
    FoundCluster, GiveTurns, JobKind, JobSpec, NodePhase, Origin, PurgeJobs, RecordPrepared, RecordReleased,
    RecordStepExit, RegisterNode, StepExit, SubmitJob, command::Body,
};

/// When the cluster is founded, ms since the epoch. Any midnight would do.
const BEGIN_MS: u64 = 1_798_761_600_000;
/// The script of all jobs.
const SCRIPT: &[u8] = b"#!/bin/sh\n";

/// See the module.
#[derive(Clone, Debug)]
pub struct VirtualCluster {
    /// Virtual time, ms since the epoch. The caller moves it forward.
    pub now_ms: u64,
    /// Whether changed rows are encoded and hashed, as a controller does. Only benchmarks want this cost.
    pub encodes_rows: bool,
    /// Indexes of the nodes that report nothing.
    pub(crate) silent: BTreeSet<u32>,
    state: Cluster,
    /// Jobs that changed since the nodes last looked, by sluid.
    changed: BTreeSet<u64>,
}

impl VirtualCluster {
    /// A new cluster whose nodes have registered.
    ///
    /// # Errors
    /// The errors of the configuration, as text.
    pub fn new(files: &ConfigFiles) -> Result<Self, String> {
        let config = InForce::parse(1, files).map_err(|errors| errors.join("; "))?;
        let mut new = Self {
            now_ms: BEGIN_MS,
            encodes_rows: false,
            silent: BTreeSet::new(),
            state: Cluster::new(),
            changed: BTreeSet::new(),
        };
        new.request(Body::FoundCluster(FoundCluster {
            cluster_id: vec![1; 16].into(),
            cluster_name: config.conf.cluster_name.clone(),
            generation: 1,
            config: Some(files.clone()),
            feature_level: FEATURE_LEVEL_MAX,
        }))?;
        let present = config.conf.nodes.iter().filter(|node| node.state != ConfiguredState::Future);
        new.apply(present.map(|node| registration(&node.name, "boot")).collect());
        Ok(new)
    }

    /// The state after all commands so far.
    pub fn state(&self) -> &Cluster {
        &self.state
    }

    /// The sender of all commands: a leader with all rights.
    pub fn origin() -> Origin {
        Origin { channel: Channel::Leader.into(), admin: true, ..Origin::default() }
    }

    /// Applies commands as one entry of the log.
    pub fn apply(&mut self, commands: Vec<Body>) -> Vec<Outcome> {
        let command = |body| Command { origin: Some(Self::origin()), request: None, body: Some(body) };
        let commands = commands.into_iter().map(command).collect();
        let batch = Batch {
            stamp_ms: self.now_ms,
            time_corrections: 0,
            feature_level: FEATURE_LEVEL_MAX,
            generation: 1,
            commands,
        };
        let mut changes = Changes::default();
        let outcomes = match self.encodes_rows {
            true => self.state.apply(0, &batch, &mut changes),
            false => self.state.apply_without_rows(&batch, &mut changes.events),
        };
        for event in changes.events {
            if let Event::JobChanged { sluid, .. } = event {
                self.changed.insert(sluid);
            }
        }
        outcomes
    }

    /// Applies a command of a client.
    ///
    /// # Errors
    /// Why it was refused, as text.
    pub fn request(&mut self, command: Body) -> Result<Answer, String> {
        match self.apply(vec![command]).pop() {
            Some(Outcome::Done(answer)) => Ok(answer),
            Some(Outcome::Rejected(answer)) if answer.sentence().is_empty() => {
                Err(SlurmError::new(answer.error).text().to_string())
            }
            Some(Outcome::Rejected(answer)) => Err(answer.sentence()),
            other => Err(format!("{other:?}")),
        }
    }

    /// Submits a batch job, and returns its sluid.
    ///
    /// # Errors
    /// Why it was refused, as text.
    pub fn submit(&mut self, spec: JobSpec) -> Result<u64, String> {
        let script = BlobRef { hash: blob::name(SCRIPT).to_vec().into(), size: SCRIPT.len() as u64 };
        let spec = Some(JobSpec { kind: JobKind::Batch.into(), script: Some(script), ..spec });
        let answer =
            self.request(Body::SubmitJob(SubmitJob { spec, script: SCRIPT.into(), ..SubmitJob::default() }))?;
        Ok(answer.sluid)
    }

    /// The script of a running job ends.
    pub fn end(&mut self, sluid: u64, wait_status: u32) {
        let Some(attempt) = self.state.jobs.get(sluid).and_then(|job| job.live_attempt()) else { return };
        let Some(&AttemptNode { node, epoch, .. }) = attempt.nodes.first().filter(|it| !self.silent.contains(&it.node))
        else {
            return;
        };
        let (attempt, step_id, exit) =
            (attempt.number, StepId::BATCH.0, StepExit { wait_status, ..StepExit::default() });
        self.apply(vec![Body::RecordStepExit(RecordStepExit { sluid, attempt, node, epoch, step_id, exit })]);
    }

    /// The nodes start and release jobs as the state orders. Returns the jobs that changed since the last call.
    pub fn run_nodes(&mut self) -> BTreeSet<u64> {
        let mut all = BTreeSet::new();
        while let Some(sluid) = self.changed.pop_first() {
            all.insert(sluid);
            let Some(attempt) = self.state.jobs.get(sluid).and_then(|job| job.live_attempt()) else { continue };
            let answering = attempt.nodes.iter().filter(|it| !self.silent.contains(&it.node));
            let reports: Vec<Body> = answering.filter_map(|it| report(sluid, attempt, it)).collect();
            if !reports.is_empty() {
                self.apply(reports);
            }
        }
        all
    }

    /// Does what a leader does because time has passed. Returns whether other jobs may start now.
    pub fn run_timers(&mut self) -> bool {
        let mut due = Vec::new();
        if self.state.is_usage_due(self.now_ms) {
            due.push(Body::AdvanceUsage(AdvanceUsage::default()));
        }
        let sluids = self.state.due(self.now_ms, DUE_MAX);
        if !sluids.is_empty() {
            due.push(Body::ExpireJobs(ExpireJobs { sluids, follows_election: false }));
        }
        let has_effect = !due.is_empty();
        let turns = self.state.turns_due(self.now_ms);
        due.extend(turns.chunks(TURNS_MAX).map(|sluids| Body::GiveTurns(GiveTurns { sluids: sluids.to_vec() })));
        due.push(Body::PurgeJobs(PurgeJobs { sluids: self.state.purgeable(self.now_ms, DUE_MAX) }));
        self.apply(due);
        has_effect
    }
}

/// Without hardware, the node has what is configured.
pub(crate) fn registration(name: &str, boot_id: &str) -> Body {
    Body::RegisterNode(RegisterNode {
        name: name.to_owned(),
        machine: blob::name(name.as_bytes()).to_vec().into(),
        boot_id: boot_id.into(),
        spool_id: vec![1; 16].into(),
        ..RegisterNode::default()
    })
}

/// What a node reports next about an attempt.
fn report(sluid: u64, attempt: &Attempt, part: &AttemptNode) -> Option<Body> {
    let (node, epoch) = (part.node, part.epoch);
    let (attempt, is_suspended) = (attempt.number, attempt.suspended_since_ms != 0);
    match part.phase() {
        NodePhase::Placed if !is_suspended => {
            Some(Body::RecordPrepared(RecordPrepared { sluid, attempt, node, epoch, launched: false, age_ms: 0 }))
        }
        NodePhase::Completing => {
            Some(Body::RecordReleased(RecordReleased { sluid, attempt, node, epoch, ..RecordReleased::default() }))
        }
        _ => None,
    }
}
