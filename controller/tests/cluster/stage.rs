//! Test fixtures: controllers, clients, and fake nodes.

use std::sync::Arc;
use std::time::Duration;

use muster_channel::{Client, ClientOptions, Credentials, NODE_MESSAGE_BYTES_MAX, Names, NoAuth, Platform, dial, seal};
use muster_controller::{Controller, Group, NoAgents, NoMail, Settings, Timers, User, UserTable, Users};
use muster_proto::durable::{
    ConfigFile, ConfigFiles, Exec, Hardware, JobKind, JobSpec, NodePhase, RecordPrepared, RecordReleased,
    RecordStepExit, RecordStepStarted, RegisterNode, Request as Ask, StepExit,
};
use muster_proto::wire::node_sessions_client::NodeSessionsClient;
use muster_proto::wire::{
    Claim, FromNode, Heartbeat, Hello, InitCluster, JobInfo, Joined, ListJobs, Order, Registered, Report, Submit,
    ToNode, from_node, order, reply, report, request, to_node,
};
use muster_raft_store::{MemoryDisk, StoreKind};
use prost::Message;
use tokio::sync::mpsc;
use tokio_stream::wrappers::ReceiverStream;
use tonic::Streaming;

pub(crate) const ALICE: u32 = 1001;
pub(crate) const BOB: u32 = 1002;
pub(crate) const SLURM: u32 = 64030;
/// Longer than any step of a test, so that a hanging test fails.
const PATIENCE: Duration = Duration::from_secs(30);

pub(crate) fn conf() -> String {
    "ClusterName=test\nSlurmctldHost=a(127.0.0.1)\nSlurmctldHost=b(127.0.0.1)\nSlurmctldHost=c(127.0.0.1)\n\
     AuthType=auth/none\nSlurmUser=slurm\nStateSaveLocation=/nowhere\n\
     SelectType=select/cons_tres\nSelectTypeParameters=CR_Core\n\
     NodeName=n[1-2] NodeAddr=127.0.0.1 CPUs=4 RealMemory=4000\n\
     PartitionName=debug Nodes=ALL Default=YES State=UP\n"
        .to_owned()
}

pub(crate) fn files() -> ConfigFiles {
    ConfigFiles { files: vec![ConfigFile { path: "/etc/slurm/slurm.conf".into(), text: conf() }] }
}

pub(crate) fn users() -> UserTable {
    let user = |name: &str, uid| User {
        uid,
        name: name.into(),
        gid: uid,
        groups: vec![Group { gid: uid, name: name.into() }],
        home: format!("/home/{name}"),
        shell: "/bin/sh".into(),
    };
    UserTable(vec![user("root", 0), user("alice", ALICE), user("bob", BOB), user("slurm", SLURM)])
}

/// All controllers of a test share one thread. With the usual time-outs, a busy machine would cause elections.
pub(crate) fn raft_timers() -> muster_raft_store::Timers {
    muster_raft_store::Timers { election_ms: 2_000, ..Default::default() }
}

/// The settings of a test controller.
pub(crate) fn settings(name: &str, disk: &MemoryDisk, controllers: Vec<String>) -> Settings {
    Settings {
        name: name.into(),
        client_listen: "127.0.0.1:0".into(),
        replica_listen: "127.0.0.1:0".into(),
        advertise: None,
        store: StoreKind::Memory(disk.clone()),
        files: files(),
        read_files: Arc::new(|| Ok(files())),
        controllers,
        replica_addresses: Default::default(),
        mailer: Arc::new(NoMail),
        programs: Arc::new(muster_controller::Processes),
        fence_agents: Arc::new(NoAgents),
        home: None,
        own_uid: SLURM,
        timers: Timers {
            ask_to_join: Duration::from_millis(20),
            // A leader whose thread waits for five of these rounds hands over. A busy machine must not cause that.
            health_check: Duration::from_millis(500),
            raft: raft_timers(),
            ..Timers::default()
        },
        raft_runtime: None,
        listing_runtime: None,
        history_runtime: None,
        scheduler_runtime: None,
        random_seed: None,
        snapshot_every: None,
        feature_level_max: None,
        try_start: None,
        is_inside: false,
        had_store: false,
        fallback: None,
    }
}

pub(crate) async fn start(name: &str, disk: &MemoryDisk, controllers: Vec<String>) -> Controller {
    start_with(settings(name, disk, controllers)).await
}

pub(crate) async fn start_with(settings: Settings) -> Controller {
    start_on(settings, Host::default()).await
}

/// What a controller needs of its host.
pub(crate) struct Host {
    pub(crate) platform: Platform,
    pub(crate) credentials: Arc<dyn Credentials>,
    pub(crate) users: Arc<dyn Users>,
}

impl Default for Host {
    fn default() -> Self {
        Self { platform: Platform::real(), credentials: credentials(SLURM), users: Arc::new(users()) }
    }
}

pub(crate) async fn start_on(settings: Settings, host: Host) -> Controller {
    Controller::start(settings, host.platform, host.credentials, host.users).await.expect("a controller starts")
}

/// A new cluster with one controller.
pub(crate) async fn one() -> Controller {
    let controller = start("a", &MemoryDisk::new(1), Vec::new()).await;
    found(&controller).await;
    controller
}

pub(crate) async fn found(controller: &Controller) -> Joined {
    match call(&client(0, controller), request::Body::InitCluster(InitCluster::default())).await {
        reply::Body::Joined(joined) => joined,
        other => panic!("not founded: {other:?}"),
    }
}

pub(crate) fn credentials(uid: u32) -> Arc<dyn Credentials> {
    Arc::new(NoAuth::new(uid, uid))
}

/// A client of `uid` that knows one controller.
pub(crate) fn client(uid: u32, controller: &Controller) -> Client {
    client_of(uid, vec![controller.client_address().to_owned()])
}

pub(crate) fn client_of(uid: u32, controllers: Vec<String>) -> Client {
    let options = ClientOptions {
        cluster: "test".into(),
        controllers,
        host: "login".into(),
        program: "test".into(),
        one_try: Duration::from_secs(10),
        give_up: Duration::from_secs(25),
    };
    Client::new(Platform::real(), credentials(uid), options)
}

/// The call is boxed, because a debug build keeps each future of a test on the stack.
pub(crate) async fn call(client: &Client, body: request::Body) -> reply::Body {
    soon(Box::pin(client.call(body))).await.unwrap_or_else(|why| panic!("refused: {why:?}"))
}

/// Error number and text of a refusal.
pub(crate) async fn refused(client: &Client, body: request::Body) -> (u32, String) {
    match soon(Box::pin(client.call(body))).await {
        Err(muster_channel::CallError::Refused(failure)) => (failure.error, failure.message),
        other => panic!("not refused: {other:?}"),
    }
}

pub(crate) async fn soon<T>(work: impl Future<Output = T>) -> T {
    tokio::time::timeout(PATIENCE, work).await.expect("it takes no longer than this")
}

/// `sbatch` with one task.
pub(crate) fn batch(name: &str) -> request::Body {
    let spec = JobSpec {
        kind: JobKind::Batch.into(),
        name: name.into(),
        request: Ask { min_nodes: 1, ntasks: 1, cpus_per_task: 1, ..Ask::default() },
        exec: Exec { work_dir: "/tmp".into(), ..Exec::default() },
        ..JobSpec::default()
    };
    let (script, environment) = ("#!/bin/sh\ntrue\n".into(), "A=1\0".into());
    request::Body::Submit(Submit { spec: Some(spec), script, environment, ..Submit::default() })
}

pub(crate) async fn submit(client: &Client, name: &str) -> u32 {
    match call(client, batch(name)).await {
        reply::Body::Submitted(submitted) => submitted.job_id,
        other => panic!("not submitted: {other:?}"),
    }
}

pub(crate) async fn jobs(client: &Client) -> Vec<JobInfo> {
    match call(client, request::Body::ListJobs(ListJobs::default())).await {
        reply::Body::Jobs(list) => list.jobs,
        other => panic!("no list of jobs: {other:?}"),
    }
}

/// Waits until `is_so` is true for the first job in the listing.
pub(crate) async fn until_job(controller: &Controller, is_so: impl Fn(&JobInfo) -> bool) -> JobInfo {
    let alice = client(ALICE, controller);
    soon(async {
        loop {
            let job = jobs(&alice).await.remove(0);
            if is_so(&job) {
                return job;
            }
            tokio::time::sleep(Duration::from_millis(20)).await;
        }
    })
    .await
}

/// A node of the job is lost, and its resources wait for proof of death.
pub(crate) fn is_lost(job: &JobInfo) -> bool {
    let attempt = job.row.as_ref().and_then(|row| row.attempts.last());
    attempt.is_some_and(|attempt| attempt.nodes.iter().any(|part| part.phase() == NodePhase::Lost))
}

/// One attempt is over, and the next one has not started.
pub(crate) fn restarted(job: &JobInfo) -> bool {
    job.row.as_ref().is_some_and(|row| row.restarts == 1)
}

/// The first message of a node of this release.
pub(crate) fn hello(node: RegisterNode) -> Hello {
    let feature_level = muster_model::cluster::FEATURE_LEVEL_MAX;
    Hello { registration: Some(node), cluster: "test".into(), feature_level, ..Hello::default() }
}

pub(crate) fn registration(name: &str) -> RegisterNode {
    RegisterNode {
        name: name.into(),
        machine: vec![name.len() as u8; 32].into(),
        boot_id: format!("boot-of-{name}"),
        spool_id: vec![7; 16].into(),
        hardware: Some(Hardware {
            cpus: 4,
            sockets: 4,
            cores_per_socket: 1,
            threads_per_core: 1,
            real_memory_mib: 4000,
            ..Hardware::default()
        }),
        address: "127.0.0.1:1".into(),
        journal_complete: true,
        ..RegisterNode::default()
    }
}

/// The node's side of a session.
pub(crate) struct FakeNode {
    up: mpsc::Sender<FromNode>,
    down: Streaming<ToNode>,
    pub(crate) registered: Option<Registered>,
    seq: u64,
    /// All orders, as they arrived.
    pub(crate) orders: Vec<Order>,
    pub(crate) acks: Vec<(u64, String)>,
}

impl FakeNode {
    /// Opens the session of `name`, or returns the answer that refused it.
    pub(crate) async fn open(controller: &Controller, name: &str) -> Result<Self, to_node::Body> {
        Self::open_as(controller.client_address(), SLURM, &format!("node:{name}"), registration(name)).await
    }

    pub(crate) async fn open_as(
        address: &str,
        uid: u32,
        sender: &str,
        node: RegisterNode,
    ) -> Result<Self, to_node::Body> {
        Self::open_with(address, uid, sender, hello(node)).await
    }

    pub(crate) async fn open_with(address: &str, uid: u32, sender: &str, hello: Hello) -> Result<Self, to_node::Body> {
        let names = Names::default();
        match Self::open_once(address, uid, sender, &hello, &names).await {
            // The controller sends its name, which the credential must contain.
            Err(to_node::Body::Redirect(to)) if to.leader_address.is_empty() && !to.leader_name.is_empty() => {
                names.learn(address, &to.leader_name);
                Self::open_once(address, uid, sender, &hello, &names).await
            }
            opened => opened,
        }
    }

    async fn open_once(
        address: &str,
        uid: u32,
        sender: &str,
        hello: &Hello,
        names: &Names,
    ) -> Result<Self, to_node::Body> {
        let platform = Platform::real();
        let claim = Claim {
            cluster: "test".into(),
            audience: names.audience(address),
            sender: sender.into(),
            request_id: platform.random.id().to_vec().into(),
            ..Claim::default()
        };
        let signed = seal(&credentials(uid), hello.encode_to_vec(), claim).await.expect("auth/none always works");
        let mut node = Self::begin(address, from_node::Body::Hello(signed)).await;
        match node.next().await {
            Some(to_node::Body::Registered(registered)) => {
                node.registered = Some(registered);
                Ok(node)
            }
            Some(other) => Err(other),
            None => panic!("the session ended without a word"),
        }
    }

    /// Connects, and sends the first message.
    pub(crate) async fn begin(address: &str, first: from_node::Body) -> Self {
        let (up, frames) = mpsc::channel(64);
        let channel = dial(&Platform::real(), address, Duration::from_secs(5));
        let mut client = NodeSessionsClient::new(channel).max_decoding_message_size(NODE_MESSAGE_BYTES_MAX);
        up.send(message(first)).await.expect("the receiver is here");
        let down = soon(client.open(ReceiverStream::new(frames))).await.expect("a session opens").into_inner();
        Self { up, down, registered: None, seq: 0, orders: Vec::new(), acks: Vec::new() }
    }

    /// The next message; `None`: the session has ended.
    pub(crate) async fn next(&mut self) -> Option<to_node::Body> {
        soon(self.down.message()).await.ok()??.body
    }

    pub(crate) async fn say(&self, body: from_node::Body) {
        // If the session has ended, the reader notices it.
        let _ = self.up.send(message(body)).await;
    }

    pub(crate) async fn beat(&self, seq: u64) {
        self.say(from_node::Body::Heartbeat(Heartbeat { seq, ..Heartbeat::default() })).await;
    }

    pub(crate) async fn report(&mut self, body: report::Body) {
        self.seq += 1;
        self.say(from_node::Body::Report(Report { seq: self.seq, body: Some(body) })).await;
    }

    /// Obeys orders, as if every step exited at once with `wait_status`, until `until` returns true.
    pub(crate) async fn obey(&mut self, wait_status: u32, mut until: impl FnMut(&Order) -> bool) {
        loop {
            match self.next().await.expect("the session lives") {
                to_node::Body::Order(order) => {
                    self.orders.push((*order).clone());
                    self.carry_out(&order, wait_status).await;
                    if until(&order) {
                        return;
                    }
                }
                to_node::Body::Ack(ack) => self.acks.push((ack.seq, ack.stale)),
                _ => {}
            }
        }
    }

    async fn carry_out(&mut self, order: &Order, wait_status: u32) {
        let Order { sluid: uid, attempt, node, epoch, .. } = *order;
        match &order.body {
            Some(order::Body::PrepareAttempt(_)) => {
                self.report(report::Body::Prepared(RecordPrepared {
                    sluid: uid,
                    attempt,
                    node,
                    epoch,
                    launched: false,
                    age_ms: 0,
                }))
                .await;
            }
            Some(order::Body::LaunchStep(launch)) => {
                let step_id = launch.spec.as_ref().expect("a step has a spec").step_id;
                let started = RecordStepStarted { sluid: uid, attempt, node, epoch, step_id };
                self.report(report::Body::StepStarted(started)).await;
                let exit = RecordStepExit {
                    sluid: uid,
                    attempt,
                    node,
                    epoch,
                    step_id,
                    exit: StepExit { wait_status, ..StepExit::default() },
                };
                self.report(report::Body::StepExit(exit)).await;
            }
            Some(order::Body::EndAttempt(_)) => {
                let released = RecordReleased { sluid: uid, attempt, node, epoch, ..RecordReleased::default() };
                self.report(report::Body::Released(released)).await;
            }
            _ => {}
        }
    }
}

fn message(body: from_node::Body) -> FromNode {
    FromNode { body: Some(body) }
}
