//! A small cluster for tests: four nodes with four cores each. Tests send single commands, and
//! invariants are checked after each.

use std::collections::BTreeMap;

use muster_proto::durable::{
    Allocation, ApplyConfig, ArraySpec, Batch, BeginFenceCall, BlobRef, CancelJobs, Channel, CloseFence, Command,
    CommitPlan, ConfigFile, ConfigFiles, EndFenceCall, FoundCluster, GiveTurns, Hardware, Identity, JobKind, JobSpec,
    JobTarget, KnownAttempt, LoseNode, NodeAllocation, Origin, Placement, ProveNodeDead, RaiseFeatureLevel,
    RecordPrepared, RecordRefused, RecordReleased, RecordStepExit, RecordStepStarted, RegisterNode, Request,
    RequestFence, RequestKey, StepExit, SubmitJob, SuspendJob, TaskRange, command::Body,
};
use sha2::{Digest as _, Sha256};

use crate::cluster::*;

pub(crate) const ALICE: u32 = 1001;
pub(crate) const BOB: u32 = 1002;
pub(crate) const BATCH: u32 = 0xffff_fffb;

pub(crate) const CONF: &str = "ClusterName=base
SlurmctldHost=vm
SlurmUser=slurm
StateSaveLocation=/var/spool/muster
SelectType=select/cons_tres
SelectTypeParameters=CR_Core_Memory
GresTypes=gpu
Licenses=matlab:2
PriorityType=priority/basic
MaxArraySize=101
MaxJobCount=5000
ReturnToService=1
NodeName=n[1-2] CPUs=4 Sockets=1 CoresPerSocket=4 ThreadsPerCore=1 RealMemory=4000 Gres=gpu:2 Features=fast State=UNKNOWN
NodeName=n[3-4] CPUs=4 Sockets=1 CoresPerSocket=4 ThreadsPerCore=1 RealMemory=4000 Features=slow State=UNKNOWN
PartitionName=debug Nodes=n[1-4] Default=YES MaxTime=INFINITE State=UP
PartitionName=short Nodes=n[1-2] MaxTime=30 DefaultTime=10 State=UP
PartitionName=root Nodes=n[3-4] MaxTime=60 AllowGroups=root State=UP
PartitionName=down Nodes=n4 MaxTime=60 State=DOWN
";

/// Two levels for n1 to n3, none for n4, with short times.
pub(crate) const FENCE: &str = "MaxFences=2 FenceWindow=600\nFenceDelay=30\nFenceRetry=60\n
NodeName=n[1-3] Agent=fence_bmc Parameters=\"ip=bmc-%n\" Timeout=10\n
NodeName=n[1-2] Level=2 Agent=fence_pdu Timeout=5 Action=reboot\n";

/// Rows, as a store would contain them.
pub(crate) type Disk = BTreeMap<(Table, Vec<u8>), Vec<u8>>;

pub(crate) struct Scene {
    pub(crate) cluster: Cluster,
    pub(crate) log: Vec<Batch>,
    pub(crate) disk: Disk,
    pub(crate) now_ms: u64,
    /// Of the last command.
    pub(crate) events: Vec<Event>,
    requests: u64,
    /// Whether invariants are checked after each command. Switched off for thousands of jobs.
    pub(crate) checks: bool,
}

impl Scene {
    /// A new cluster on which no node has registered.
    pub(crate) fn founded() -> Self {
        Self::with(CONF)
    }

    pub(crate) fn with(conf: &str) -> Self {
        Self::founded_at(FEATURE_LEVEL_MAX, conf)
    }

    /// Only a test whose subject is an older feature level names one. All others run today's rules.
    pub(crate) fn founded_at(feature_level: u32, conf: &str) -> Self {
        let mut scene = Self {
            cluster: Cluster::new(),
            log: Vec::new(),
            disk: Disk::new(),
            now_ms: 1_000_000,
            events: Vec::new(),
            requests: 0,
            checks: true,
        };
        let outcome = scene.lead(Body::FoundCluster(FoundCluster {
            cluster_id: vec![7; 16].into(),
            cluster_name: "base".to_owned(),
            generation: 1,
            config: Some(files(conf)),
            feature_level,
        }));
        assert!(matches!(outcome, Outcome::Done(_)), "{outcome:?}");
        scene
    }

    /// A new cluster on which n1 to n4 have registered.
    pub(crate) fn up() -> Self {
        Self::up_with(CONF)
    }

    pub(crate) fn up_with(conf: &str) -> Self {
        Self::up_at(FEATURE_LEVEL_MAX, conf)
    }

    pub(crate) fn up_at(feature_level: u32, conf: &str) -> Self {
        let mut scene = Self::founded_at(feature_level, conf);
        for index in 0..4 {
            scene.register(index, "boot-1", 1);
        }
        scene
    }

    pub(crate) fn raise_level(&mut self) {
        self.lead(Body::RaiseFeatureLevel(RaiseFeatureLevel { level: FEATURE_LEVEL_MAX }));
    }

    /// Puts a version in force that has this file too.
    pub(crate) fn add_file(&mut self, name: &str, text: &str) {
        let mut files = self.cluster.config().unwrap().files.clone();
        let path = format!("{}{name}", muster_dialect::conf::directory_of(files.root()));
        files.files.retain(|file| file.path != path);
        files.files.push(ConfigFile { path, text: text.to_owned() });
        let outcome = self.client(0, Body::ApplyConfig(ApplyConfig { files: Some(files), ..ApplyConfig::default() }));
        assert!(matches!(outcome, Outcome::Done(_)), "{outcome:?}");
    }

    /// With a fence.conf.
    pub(crate) fn up_fenced(conf: &str, fence: &str) -> Self {
        let mut scene = Self::with(conf);
        let mut files = files(conf);
        files.files.push(ConfigFile { path: "/etc/slurm/fence.conf".to_owned(), text: fence.to_owned() });
        let outcome = scene.client(0, Body::ApplyConfig(ApplyConfig { files: Some(files), ..Default::default() }));
        assert!(matches!(outcome, Outcome::Done(_)), "{outcome:?}");
        (0..4).for_each(|index| drop(scene.register(index, "boot-1", 1)));
        scene
    }

    /// Proposes `ProveNodeDead`, as a leader does after it has waited long enough.
    pub(crate) fn prove_dead(&mut self, node: u32) -> Outcome {
        let epoch = self.cluster.nodes.get(node).map_or(0, |node| node.row.epoch);
        self.lead(Body::ProveNodeDead(ProveNodeDead { node, epoch }))
    }

    /// Carries out a duty, as the leader does. `off`: the agents' answer; `None`: the leader dies before it arrives.
    pub(crate) fn on_fence_duty(&mut self, duty: FenceDuty, off: Option<bool>) -> Outcome {
        match duty {
            FenceDuty::Request { name, epoch } => {
                let why = "Not responding".to_owned();
                self.lead(Body::RequestFence(RequestFence { name, why, epoch, force: false }))
            }
            FenceDuty::Call { fence, call } => {
                let begun = self.begin_call(fence, call);
                let goes = matches!(&begun, Outcome::Done(answer) if answer.count == 1);
                match off.filter(|_| goes) {
                    Some(off) => {
                        let word = if off { "off" } else { "on" }.to_owned();
                        self.lead(Body::EndFenceCall(EndFenceCall { fence, call, off, word }))
                    }
                    None => begun,
                }
            }
            FenceDuty::Close { fence } => self.lead(Body::CloseFence(CloseFence { fence, ..Default::default() })),
            FenceDuty::PowerOn { fence } => {
                self.lead(Body::CloseFence(CloseFence { fence, powered_on: true, word: "on".to_owned() }))
            }
        }
    }

    /// Proposes `BeginFenceCall`, with three working controllers on hosts of their own.
    pub(crate) fn begin_call(&mut self, fence: u64, call: u32) -> Outcome {
        let all = vec![1, 2, 3];
        let begin = BeginFenceCall { fence, call, leader: 1, voters: all.clone(), answering: all, late_nodes: 0 };
        self.lead(Body::BeginFenceCall(begin))
    }

    pub(crate) fn apply(&mut self, command: Command) -> Outcome {
        let batch = Batch {
            stamp_ms: self.now_ms,
            time_corrections: self.cluster.time_corrections(),
            feature_level: self.cluster.meta.feature_level,
            generation: 1,
            commands: vec![command],
        };
        let mut changes = Changes::default();
        let index = self.log.len() as u64 + 1;
        let before = self.checks.then(|| self.cluster.clone());
        let outcome = self.cluster.apply(index, &batch, &mut changes).remove(0);
        self.log.push(batch);
        store(&mut self.disk, &changes);
        self.events = changes.events;
        let Some(before) = before else { return outcome };
        let mut violations = self.cluster.check();
        violations.extend(self.cluster.check_since(&before));
        assert!(violations.is_empty(), "{violations:?} after {:?}", self.log.last());
        self.check_orders_of_unnamed_nodes(&before);
        outcome
    }

    /// If all events name single nodes, the leader looks only at those. So no other node may have a new order.
    fn check_orders_of_unnamed_nodes(&self, before: &Cluster) {
        let named = self.events.iter().filter(|event| **event != Event::ScheduleAgain).map(|event| match event {
            Event::JobChanged { only_on, .. } | Event::StepChanged { only_on, .. } => *only_on,
            Event::NodeChanged { node } => Some(*node),
            _ => None,
        });
        let Some(named) = named.collect::<Option<Vec<u32>>>().filter(|named| !named.is_empty()) else { return };
        for node in self.cluster.nodes.iter().map(|node| node.index()).filter(|node| !named.contains(node)) {
            let (old, new) = (dispatch::wanted(before, node), dispatch::wanted(&self.cluster, node));
            assert!(new.iter().all(|order| old.contains(order)), "node {node}: {new:?} after {:?}", self.log.last());
        }
    }

    /// Proposes a command of the leader itself.
    pub(crate) fn lead(&mut self, body: Body) -> Outcome {
        self.by(origin(0, Channel::Leader), body)
    }

    pub(crate) fn by(&mut self, origin: Origin, body: Body) -> Outcome {
        self.apply(Command { origin: Some(origin), request: None, body: Some(body) })
    }

    pub(crate) fn client(&mut self, user: u32, body: Body) -> Outcome {
        self.by(origin(user, Channel::Client), body)
    }

    pub(crate) fn node(&mut self, body: Body) -> Outcome {
        self.by(origin(0, Channel::Node), body)
    }

    pub(crate) fn later(&mut self, ms: u64) {
        self.now_ms += ms;
    }

    /// A request key, as from a client. `number` stands for its random id.
    pub(crate) fn key(&self, number: u64, content: &str) -> RequestKey {
        let mut id = [0; 16];
        id[..8].copy_from_slice(&number.to_be_bytes());
        RequestKey {
            id: id.to_vec().into(),
            hash: Sha256::digest(content).to_vec().into(),
            valid_until_ms: self.now_ms + 60_000,
        }
    }

    pub(crate) fn submit(&mut self, spec: JobSpec) -> u64 {
        match self.try_submit(spec) {
            Outcome::Done(answer) => answer.sluid,
            other => panic!("{other:?}"),
        }
    }

    pub(crate) fn try_submit(&mut self, spec: JobSpec) -> Outcome {
        let user = spec.identity.uid;
        self.requests += 1;
        let key = self.key(self.requests << 32, "submit");
        let body = Some(Body::SubmitJob(submission(spec)));
        self.apply(Command { origin: Some(origin(user, Channel::Client)), request: Some(key), body })
    }

    /// Registers the machine `index`, with this boot and spool.
    pub(crate) fn register(&mut self, index: u32, boot: &str, spool: u8) -> Outcome {
        self.register_holding(index, boot, spool, Vec::new())
    }

    pub(crate) fn register_holding(&mut self, index: u32, boot: &str, spool: u8, holds: Vec<KnownAttempt>) -> Outcome {
        let lease_ms = self.cluster.lease_wanted_ms();
        self.node(Body::RegisterNode(RegisterNode { lease_ms, ..registration(index, boot, spool, holds) }))
    }

    /// Proposes a placement on (node, bitmap of cores), with 100 MiB of memory each.
    pub(crate) fn place(&mut self, sluid: u64, nodes: &[(u32, u8)]) -> Result<(), String> {
        self.place_task(sluid, None, nodes)
    }

    pub(crate) fn place_task(
        &mut self,
        sluid: u64,
        array_task: Option<u32>,
        nodes: &[(u32, u8)],
    ) -> Result<(), String> {
        let reservation =
            self.cluster.jobs.get(sluid).map(|job| job.spec().policy.reservation.clone()).unwrap_or_default();
        let allocation = Some(Allocation { reservation, ..allocation("debug", nodes) });
        let placement = Placement { sluid, array_task, allocation, ..Placement::default() };
        let plan = CommitPlan { placements: vec![placement], ..CommitPlan::default() };
        match self.lead(Body::CommitPlan(plan)) {
            Outcome::Planned { accepted: 1, .. } => Ok(()),
            Outcome::Planned { refused, .. } => Err(refused[0].1.clone()),
            other => panic!("{other:?}"),
        }
    }

    fn fence(&self, sluid: u64, node: u32) -> (u32, u64) {
        let attempt =
            self.cluster.jobs.get(sluid).and_then(|job| job.newest_attempt()).map_or(0, |attempt| attempt.number);
        (attempt, self.cluster.nodes.get(node).map_or(0, |node| node.row.epoch))
    }

    pub(crate) fn held(&mut self, sluid: u64, node: u32) -> Outcome {
        let (attempt, epoch) = self.fence(sluid, node);
        self.node(Body::RecordPrepared(RecordPrepared { sluid, attempt, node, epoch, launched: false, age_ms: 0 }))
    }

    pub(crate) fn refused(&mut self, sluid: u64, node: u32, prolog_failed: bool) -> Outcome {
        let (attempt, epoch) = self.fence(sluid, node);
        let why = "refused".to_owned();
        self.node(Body::RecordRefused(RecordRefused {
            sluid,
            attempt,
            node,
            epoch,
            why,
            tombstone: true,
            prolog_failed,
            ..RecordRefused::default()
        }))
    }

    pub(crate) fn started(&mut self, sluid: u64, node: u32, step_id: u32) -> Outcome {
        let (attempt, epoch) = self.fence(sluid, node);
        self.node(Body::RecordStepStarted(RecordStepStarted { sluid, attempt, node, epoch, step_id }))
    }

    pub(crate) fn exit(&mut self, sluid: u64, node: u32, step_id: u32, wait_status: u32) -> Outcome {
        self.step_exit(sluid, node, step_id, StepExit { wait_status, ..StepExit::default() })
    }

    pub(crate) fn not_started(&mut self, sluid: u64, node: u32, step_id: u32, drain_reason: &str) -> Outcome {
        let (error, drain_reason) = ("not started".to_owned(), drain_reason.to_owned());
        self.step_exit(
            sluid,
            node,
            step_id,
            StepExit { wait_status: 1 << 8, error, drain_reason, ..StepExit::default() },
        )
    }

    fn step_exit(&mut self, sluid: u64, node: u32, step_id: u32, exit: StepExit) -> Outcome {
        let (attempt, epoch) = self.fence(sluid, node);
        self.node(Body::RecordStepExit(RecordStepExit { sluid, attempt, node, epoch, step_id, exit }))
    }

    pub(crate) fn released(&mut self, sluid: u64, node: u32) -> Outcome {
        let (attempt, epoch) = self.fence(sluid, node);
        self.node(Body::RecordReleased(RecordReleased { sluid, attempt, node, epoch, ..Default::default() }))
    }

    pub(crate) fn lose(&mut self, node: u32) -> Outcome {
        let epoch = self.cluster.nodes.get(node).map_or(0, |node| node.row.epoch);
        self.lead(Body::LoseNode(LoseNode { node, epoch, ..LoseNode::default() }))
    }

    pub(crate) fn cancel(&mut self, user: u32, job_id: u32) -> Outcome {
        let targets = vec![JobTarget { job_id, ..JobTarget::default() }];
        self.client(user, Body::CancelJobs(CancelJobs { targets, ..CancelJobs::default() }))
    }

    /// `scontrol suspend` or `resume`, by root.
    pub(crate) fn suspend(&mut self, sluid: u64, resume: bool) -> Outcome {
        let target = Some(JobTarget { sluid, ..JobTarget::default() });
        self.client(0, Body::SuspendJob(SuspendJob { target, resume }))
    }

    /// The next time slice of 30 s begins, as the leader does it.
    pub(crate) fn next_slice(&mut self) {
        self.later(30_000);
        self.lead(Body::GiveTurns(GiveTurns { sluids: self.cluster.turns_due(self.now_ms) }));
    }

    /// The nodes prepare all attempts that they are ordered to.
    pub(crate) fn prepare_all(&mut self) {
        for node in 0..4 {
            for order in dispatch::wanted(&self.cluster, node) {
                if let dispatch::NodeOrder::PrepareAttempt { sluid, .. } = order {
                    self.held(sluid, node);
                }
            }
        }
    }

    /// Starts a job: placed, all nodes prepared, and its batch step started.
    pub(crate) fn run(&mut self, spec: JobSpec, nodes: &[(u32, u8)]) -> u64 {
        let kind = spec.kind();
        let sluid = self.submit(spec);
        self.place(sluid, nodes).expect("resources are free");
        for (node, _) in nodes {
            self.held(sluid, *node);
        }
        if kind == JobKind::Batch {
            self.started(sluid, nodes[0].0, BATCH);
        }
        sluid
    }

    pub(crate) fn job(&self, sluid: u64) -> &Job {
        self.cluster.jobs.get(sluid).expect("the job is in memory")
    }

    pub(crate) fn long_state(&self, sluid: u64) -> &'static str {
        self.job(sluid).status().long()
    }

    /// The state after a restart: loaded from the rows on disk.
    pub(crate) fn reloaded(&self) -> Cluster {
        let mut cluster = Cluster::new();
        for ((table, key), value) in self.disk.iter().filter(|((table, _), _)| table.in_memory()) {
            let row = Row { table: *table, key: key.clone(), value: Some(value.clone()) };
            cluster.load(row).expect("a stored row loads");
        }
        cluster.loaded().expect("stored rows fit together");
        cluster
    }

    /// The state after replaying the whole log.
    pub(crate) fn replayed(&self) -> Cluster {
        let mut cluster = Cluster::new();
        for (index, batch) in (1..).zip(&self.log) {
            cluster.apply(index, batch, &mut Changes::default());
        }
        cluster
    }
}

/// Apply refuses jobs with this comment, whatever the planner decides, so that tests can make the two disagree.
pub(crate) const REFUSED_BY_APPLY: &str = "refused by apply";

pub(crate) fn check_planted(job: &Job) -> Result<(), String> {
    if job.spec().comment == REFUSED_BY_APPLY { Err("planted".to_owned()) } else { Ok(()) }
}

pub(crate) fn store(disk: &mut Disk, changes: &Changes) {
    for row in &changes.rows {
        let key = (row.table, row.key.clone());
        match &row.value {
            Some(value) => disk.insert(key, value.clone()),
            None => disk.remove(&key),
        };
    }
}

pub(crate) fn files(conf: &str) -> ConfigFiles {
    ConfigFiles { files: vec![ConfigFile { path: "/etc/slurm/slurm.conf".to_owned(), text: conf.to_owned() }] }
}

pub(crate) fn origin(uid: u32, channel: Channel) -> Origin {
    Origin { uid, gid: uid, host: "login".to_owned(), channel: channel.into(), ..Origin::default() }
}

pub(crate) fn submission(mut spec: JobSpec) -> SubmitJob {
    let (mut script, mut environment) = (bytes::Bytes::new(), bytes::Bytes::new());
    if spec.kind() == JobKind::Batch {
        script = "#!/bin/sh\ntrue\n".into();
        environment = "A=1\0".into();
        spec.script = Some(reference(&script));
        spec.exec.environment = Some(reference(&environment));
    }
    SubmitJob { spec: Some(spec), script, environment, ..SubmitJob::default() }
}

pub(crate) fn reference(bytes: &[u8]) -> BlobRef {
    BlobRef { hash: muster_proto::blob::name(bytes).to_vec().into(), size: bytes.len() as u64 }
}

/// A batch job of alice with one task and no time limit.
pub(crate) fn batch() -> JobSpec {
    let request = Request { min_nodes: 1, ntasks: 1, cpus_per_task: 1, ..Request::default() };
    JobSpec {
        kind: JobKind::Batch.into(),
        name: "wrap".to_owned(),
        request,
        identity: Identity {
            uid: ALICE,
            gid: ALICE,
            user_name: "alice".to_owned(),
            group_name: "alice".to_owned(),
            ..Identity::default()
        },
        ..JobSpec::default()
    }
}

/// The same request with a change.
pub(crate) fn changed<T>(mut request: T, change: impl FnOnce(&mut T)) -> T {
    change(&mut request);
    request
}

pub(crate) fn salloc(nodes: u32) -> JobSpec {
    let request = Request { min_nodes: nodes, ntasks: nodes, cpus_per_task: 1, ..Request::default() };
    JobSpec { kind: JobKind::Alloc.into(), request, ..batch() }
}

pub(crate) fn array(first: u32, last: u32, max_running: u32) -> JobSpec {
    let ranges = vec![TaskRange { first, last, step: 1 }];
    JobSpec { array: Some(ArraySpec { ranges, max_running }), ..batch() }
}

pub(crate) fn on_nodes(nodes: u32) -> JobSpec {
    let request = Request { min_nodes: nodes, ntasks: nodes, cpus_per_task: 1, ..Request::default() };
    JobSpec { request, ..batch() }
}

pub(crate) fn allocation(partition: &str, nodes: &[(u32, u8)]) -> Allocation {
    let nodes = nodes.iter().map(|(node, cores)| NodeAllocation {
        node: *node,
        cores: vec![*cores].into(),
        cpus: cores.count_ones(),
        mem_mib: 100,
        tasks: 1,
        ..NodeAllocation::default()
    });
    Allocation { partition: partition.to_owned(), nodes: nodes.collect(), ..Allocation::default() }
}

pub(crate) fn registration(index: u32, boot: &str, spool: u8, holds: Vec<KnownAttempt>) -> RegisterNode {
    let hardware = Hardware {
        cpus: 4,
        sockets: 1,
        cores_per_socket: 4,
        threads_per_core: 1,
        real_memory_mib: 4_000,
        tmp_disk_mib: 1_000,
        ..Hardware::default()
    };
    RegisterNode {
        name: format!("n{}", index + 1),
        machine: vec![index as u8 + 1; 32].into(),
        boot_id: boot.to_owned(),
        spool_id: vec![spool; 16].into(),
        hardware: Some(hardware),
        version: "0.1.0".to_owned(),
        address: format!("n{}:6818", index + 1),
        attempts: holds,
        ..RegisterNode::default()
    }
}
