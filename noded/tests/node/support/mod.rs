//! A leader that the test controls, and a node daemon with real processes.
#![allow(dead_code, unreachable_pub)]

pub mod srun;

use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use muster_channel::{Credentials, Names, NoAuth, Platform, seal, serve};
use muster_model::agent::AgentOptions;
use muster_noded::journal::FileJournal;
use muster_noded::spool::Spool;
use muster_noded::supervisors::{StepSettings, Supervisors};
use muster_noded::{Hooks, Noded, Settings, Steps, host};
use muster_proto::durable::{
    ConfigFile, ConfigFiles, Exec, Identity, JobSpec, RecordPrepared, RecordReleased, RecordStepExit,
    RecordStepStarted, StepNode, StepSpec,
};
use muster_proto::wire::node_sessions_server::{NodeSessions, NodeSessionsServer};
use muster_proto::wire::*;
use prost::Message;
use tokio::sync::{mpsc, watch};
use tokio_stream::StreamExt;
use tokio_stream::wrappers::ReceiverStream;
use tonic::service::Routes;
use tonic::{Request as Rq, Response as Rs, Status, Streaming};

pub const BATCH: u32 = 0xffff_fffb;
pub const EPOCH: u64 = 7;
pub const NODE: u32 = 3;
/// A test that waits longer is broken.
pub const PATIENCE: Duration = Duration::from_secs(60);
/// An order without an answer is repeated after this.
const ORDER_AGAIN: Duration = Duration::from_secs(1);

pub const CONFIG_VERSION: u64 = 4;

pub fn config() -> ConfigFiles {
    ConfigFiles { files: vec![ConfigFile { path: "slurm.conf".into(), text: "ClusterName=test\n".into() }] }
}

pub fn fencing_token(term: u64) -> FencingToken {
    FencingToken { cluster_id: vec![9; 16].into(), generation: 1, term, log_index: 0 }
}

/// A leader on port 0.
pub struct Leader {
    pub address: String,
    pub reports: mpsc::UnboundedReceiver<Report>,
    pub inventories: mpsc::UnboundedReceiver<Inventory>,
    pub hellos: mpsc::UnboundedReceiver<Hello>,
    pub lease: Arc<Lease>,
    released: Option<RecordReleased>,
    session: watch::Receiver<Option<mpsc::Sender<Result<ToNode, Status>>>>,
}

/// The leases that this fake leader sends to nodes.
#[derive(Default)]
pub struct Lease {
    pub wanted_ms: AtomicU64,
    pub renews: AtomicBool,
    /// The lease that the node reported at its last registration, ms.
    pub recorded_ms: AtomicU64,
}

#[derive(Clone)]
struct Door {
    lease: Arc<Lease>,
    reports: mpsc::UnboundedSender<Report>,
    inventories: mpsc::UnboundedSender<Inventory>,
    hellos: mpsc::UnboundedSender<Hello>,
    session: Arc<watch::Sender<Option<mpsc::Sender<Result<ToNode, Status>>>>>,
}

fn down(body: to_node::Body) -> Result<ToNode, Status> {
    Ok(ToNode { body: Some(body) })
}

#[tonic::async_trait]
impl NodeSessions for Door {
    type OpenStream = ReceiverStream<Result<ToNode, Status>>;

    async fn open(&self, request: Rq<Streaming<FromNode>>) -> Result<Rs<Self::OpenStream>, Status> {
        let mut up = request.into_inner();
        let (sender, receiver) = mpsc::channel(64);
        let door = self.clone();
        tokio::spawn(async move {
            while let Some(Ok(frame)) = up.next().await {
                match frame.body.unwrap() {
                    from_node::Body::Knocked(_) => unreachable!("this leader does not ask"),
                    from_node::Body::Hello(signed) => {
                        let hello = Hello::decode(&signed.request[..]).unwrap();
                        let registration = hello.registration.clone().unwrap();
                        assert_eq!(registration.name, "n1");
                        let registered = Registered {
                            fencing_token: Some(fencing_token(1)),
                            node: NODE,
                            epoch: EPOCH,
                            heartbeat_ms: if door.lease.wanted_ms() == 0 { 1_000 } else { 100 },
                            cluster: "test".into(),
                            config_version: CONFIG_VERSION,
                            config: hello.stored_config.is_none().then(config),
                            lease_ms: registration.lease_ms,
                            lease_wanted_ms: door.lease.wanted_ms(),
                            ..Registered::default()
                        };
                        let _ = door.hellos.send(hello);
                        sender.send(down(to_node::Body::Registered(registered))).await.unwrap();
                        door.session.send_replace(Some(sender.clone()));
                        door.lease.recorded_ms.store(registration.lease_ms, Ordering::SeqCst);
                    }
                    from_node::Body::Report(report) => {
                        let ack = ReportAck { seq: report.seq, stale: String::new() };
                        let _ = door.reports.send(report);
                        let _ = sender.send(down(to_node::Body::Ack(ack))).await;
                    }
                    from_node::Body::Heartbeat(beat) => {
                        let ack = HeartbeatAck {
                            logging: None,
                            confirmed: Vec::new(),
                            partly_silent: Vec::new(),
                            is_failing: false,
                            key_sample: None,
                            seq: beat.seq,
                            fencing_token: Some(fencing_token(1)),
                            renews: door.lease.renews.load(Ordering::SeqCst),
                            witnesses_outdated: false,
                            trust_version: 0,
                            lease_wanted_ms: door.lease.wanted_ms(),
                        };
                        let _ = sender.send(down(to_node::Body::HeartbeatAck(ack.into()))).await;
                    }
                    from_node::Body::Adopt(_) => panic!("this leader did not ask for attempts"),
                    from_node::Body::Inventory(inventory) => drop(door.inventories.send(inventory)),
                    from_node::Body::Resume(_) | from_node::Body::ResumeProof(_) => panic!("it may not resume"),
                    from_node::Body::HostConfig(_) | from_node::Body::Features(_) => {}
                }
            }
        });
        Ok(Rs::new(ReceiverStream::new(receiver)))
    }
}

impl Lease {
    fn wanted_ms(&self) -> u64 {
        self.wanted_ms.load(Ordering::SeqCst)
    }
}

impl Leader {
    pub async fn start() -> Self {
        let (reports_tx, reports) = mpsc::unbounded_channel();
        let (inventories_tx, inventories) = mpsc::unbounded_channel();
        let (hellos_tx, hellos) = mpsc::unbounded_channel();
        let (session_tx, session) = watch::channel(None);
        let (session_tx, lease) = (Arc::new(session_tx), Arc::<Lease>::default());
        let door = Door {
            reports: reports_tx,
            inventories: inventories_tx,
            hellos: hellos_tx,
            session: session_tx,
            lease: lease.clone(),
        };
        let listener = Platform::real().net.listen("127.0.0.1:0").await.unwrap();
        let address = listener.address().unwrap();
        tokio::spawn(serve(listener, Routes::new(NodeSessionsServer::new(door)), std::future::pending()));
        Self { address, reports, inventories, hellos, lease, released: None, session }
    }

    /// The next report after an order. The order is repeated, as every leader does, because the node may be changing its session.
    pub async fn answer_to(&mut self, sluid: u64, attempt: u32, body: order::Body) -> report::Body {
        loop {
            self.order(sluid, attempt, body.clone()).await;
            if let Ok(report) = tokio::time::timeout(ORDER_AGAIN, self.reports.recv()).await {
                return report.unwrap().body.unwrap();
            }
        }
    }

    pub async fn order(&mut self, sluid: u64, attempt: u32, body: order::Body) {
        let session = self.session.wait_for(Option::is_some).await.unwrap().clone().unwrap();
        let (fencing_token, body) = (Some(fencing_token(1)), Some(body));
        let order = Order { fencing_token, epoch: EPOCH, node: NODE, sluid, attempt, body };
        // The order is lost if the node has left this session.
        let _ = session.send(down(to_node::Body::Order(Box::new(order)))).await;
    }

    /// Hands over a version of the cluster's configuration.
    pub async fn reconfigure(&mut self, version: u64, text: String) {
        let session = self.session.wait_for(Option::is_some).await.unwrap().clone().unwrap();
        let files = Some([("slurm.conf".to_owned(), text)].into_iter().collect());
        session.send(down(to_node::Body::NewConfig(muster_proto::wire::NewConfig { version, files }))).await.unwrap();
    }

    pub async fn report(&mut self) -> report::Body {
        let report = tokio::time::timeout(PATIENCE, self.reports.recv()).await.expect("a report in time");
        report.unwrap().body.unwrap()
    }

    pub async fn prepared(&mut self) -> RecordPrepared {
        match self.report().await {
            report::Body::Prepared(prepared) => prepared,
            other => panic!("not held: {other:?}"),
        }
    }

    pub async fn started(&mut self) -> RecordStepStarted {
        match self.report().await {
            report::Body::StepStarted(started) => started,
            other => panic!("not started: {other:?}"),
        }
    }

    pub async fn exit(&mut self) -> RecordStepExit {
        loop {
            match self.report().await {
                report::Body::StepExit(exit) => return exit,
                // Without an epilog the last exit comes with the release.
                report::Body::Released(RecordReleased { exit: Some(exit), .. }) => {
                    let released =
                        RecordReleased { sluid: exit.sluid, attempt: exit.attempt, ..RecordReleased::default() };
                    self.released = Some(released);
                    return exit;
                }
                report::Body::StepStarted(_) | report::Body::Signalled(_) => {}
                other => panic!("not an exit: {other:?}"),
            }
        }
    }

    pub async fn released(&mut self) -> RecordReleased {
        if let Some(released) = self.released.take() {
            return released;
        }
        loop {
            match self.report().await {
                report::Body::Released(released) => return released,
                report::Body::StepExit(_) => {}
                other => panic!("not released: {other:?}"),
            }
        }
    }
}

/// A node's spool and work directory.
pub struct Place {
    pub dir: tempfile::TempDir,
    pub hooks: Hooks,
    pub resume_wait_ms: u64,
    pub attach_wait_ms: u64,
    /// Whether the site has set `ProofOfDeath`. The node has no freezer.
    pub names_proof: bool,
}

impl Place {
    pub fn new() -> Self {
        let dir = tempfile::tempdir().unwrap();
        std::fs::create_dir(dir.path().join("work")).unwrap();
        Self { dir, hooks: Hooks::default(), resume_wait_ms: 30_000, attach_wait_ms: 60_000, names_proof: true }
    }

    pub fn spool(&self) -> PathBuf {
        self.dir.path().join("spool")
    }

    pub fn work(&self) -> PathBuf {
        self.dir.path().join("work")
    }

    pub async fn start(&self, leader: &Leader) -> Node {
        let platform = Platform::real();
        let spool = Spool::open(&self.spool(), &platform.random).unwrap();
        let settings = Settings {
            cluster: "test".into(),
            node_name: "n1".into(),
            controllers: vec![leader.address.clone()],
            names: Names::default(),
            listen: "127.0.0.1:0".into(),
            advertise: None,
            machine: host::machine_hash(&spool.key, "n1"),
            boot_id: host::boot_id(),
            spool_id: spool.id.clone(),
            journal_complete: true,
            config_follower: None,
            hardware: host::discover("/tmp"),
            boot_ms: 1,
            version: "test".into(),
            agent: AgentOptions {
                kill_wait_s: 30,
                prolog: true,
                epilog: !self.hooks.epilog.is_empty(),
                has_freezer: false,
                names_proof: self.names_proof,
            },
            config_store: Arc::new(FileJournal::open(&spool.config()).unwrap()),
            admins: vec![0],
            dynamic_keys: Default::default(),
            labels: Default::default(),
            meters: None,
            checks_health: true,
            boot_clock_ms: host::boot_clock(),
        };
        let steps = StepSettings {
            fatal_xids: None,
            measures_gpus: false,
            enables_nss: false,
            devices: Default::default(),
            node_name: "n1".into(),
            slurm_conf: "/etc/slurm/slurm.conf".into(),
            program: env!("CARGO_BIN_EXE_muster-noded").into(),
            hooks: self.hooks.clone(),
            attach_wait_ms: self.attach_wait_ms,
            resume_wait_ms: self.resume_wait_ms,
            unkillable_s: 60,
            sample_s: 1,
            confinement: Default::default(),
            watchdog: None,
        };
        let journal = Arc::new(FileJournal::open(&spool.journal()).unwrap().with_room());
        let steps: Arc<dyn Steps> = Arc::new(Supervisors::new(&spool, steps).unwrap());
        let noded = Noded::start(settings, platform, credentials(), steps, journal).await.unwrap();
        Node { noded, _spool: spool }
    }
}

pub struct Node {
    pub noded: Noded,
    _spool: Spool,
}

impl Node {
    pub async fn stop(self) {
        self.noded.stop().await.unwrap();
    }
}

pub fn credentials() -> Arc<dyn Credentials> {
    credentials_of(rustix::process::getuid().as_raw())
}

pub fn credentials_of(uid: u32) -> Arc<dyn Credentials> {
    Arc::new(NoAuth::new(uid, uid))
}

pub fn job(work: &Path) -> JobSpec {
    JobSpec {
        name: "job".into(),
        identity: Identity {
            uid: rustix::process::getuid().as_raw(),
            gid: rustix::process::getgid().as_raw(),
            user_name: "me".into(),
            home: "/".into(),
            ..Identity::default()
        },
        exec: Exec { work_dir: work.to_str().unwrap().into(), umask: 0o022, ..Exec::default() },
        ..JobSpec::default()
    }
}

pub fn facts() -> AttemptFacts {
    AttemptFacts {
        job_id: 12,
        cluster: "test".into(),
        partition: "debug".into(),
        nodes: "n1".into(),
        cpus: "2".into(),
        tasks: "1".into(),
        node_count: 1,
        node_cpus: 2,
        ..AttemptFacts::default()
    }
}

pub fn prepare(work: &Path) -> order::Body {
    order::Body::PrepareAttempt(PrepareAttempt {
        spec: Some(job(work)),
        facts: Some(facts()),
        time_limit_s: u32::MAX,
        ..PrepareAttempt::default()
    })
}

pub fn batch(work: &Path, script: &str) -> LaunchStep {
    LaunchStep {
        spec: Some(StepSpec { step_id: BATCH, ntasks: 1, ..StepSpec::default() }),
        place: Some(StepNode { node: NODE, tasks: 1, ..StepNode::default() }),
        job: Some(job(work)),
        facts: Some(facts()),
        script: script.as_bytes().to_vec().into(),
        environment: b"PATH=/usr/bin:/bin\0HOME=/\0"[..].into(),
        step_nodes: "n1".into(),
        step_tasks: "1".into(),
        ..LaunchStep::default()
    }
}

pub fn step(work: &Path, step_id: u32, tasks: u32, args: &[&str]) -> LaunchStep {
    let args = args.iter().map(ToString::to_string).collect();
    let umask = 0o022;
    let spec = StepSpec {
        step_id,
        ntasks: tasks,
        attached: true,
        exec: Exec { args, umask, ..Exec::default() },
        ..StepSpec::default()
    };
    let place = StepNode { node: NODE, tasks, ..StepNode::default() };
    LaunchStep { spec: Some(spec), place: Some(place), step_tasks: tasks.to_string(), ..batch(work, "") }
}

pub async fn sealed(node: &Node, uid: u32, request: Vec<u8>) -> Signed {
    let _ = node;
    let claim = Claim { cluster: "test".into(), audience: "node:n1".into(), ..Claim::default() };
    seal(&credentials_of(uid), request, claim).await.unwrap()
}

/// Waits for a fact that no message reports.
pub async fn until(what: &str, mut fact: impl FnMut() -> bool) {
    let begun = std::time::Instant::now();
    while !fact() {
        assert!(begun.elapsed() < PATIENCE, "never came true: {what}");
        tokio::time::sleep(Duration::from_millis(5)).await;
    }
}

pub fn shared<T>(value: T) -> Arc<Mutex<T>> {
    Arc::new(Mutex::new(value))
}

/// A leader, and a node that is prepared for an attempt.
pub async fn prepared(place: &Place) -> (Leader, Node) {
    let mut leader = Leader::start().await;
    let node = place.start(&leader).await;
    leader.order(100, 1, prepare(&place.work())).await;
    leader.prepared().await;
    (leader, node)
}
