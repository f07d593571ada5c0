//! A controller in the process of a benchmark, with its store on disk.

use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use anyhow::Result;
use lexopt::prelude::*;
use muster_channel::{Client, ClientOptions, NoAuth, Platform};
use muster_controller::{Controller, Group, NoAgents, NoMail, Settings, Timers, User, UserTable};
use muster_proto::durable::{ConfigFile, ConfigFiles};
use muster_raft_store::StoreKind;

pub(crate) const ROOT: u32 = 0;
pub(crate) const ALICE: u32 = 1001;
pub(crate) const BOB: u32 = 1002;
const CONF: &str = "ClusterName=bench\nSlurmctldHost=a(127.0.0.1)\nAuthType=auth/none\nSlurmUser=root\n\
    StateSaveLocation=/nowhere\nMinJobAge=2\nMaxJobCount=3000000\nNodeName=n1 CPUs=4\n\
    PartitionName=all Nodes=ALL Default=YES\n";

/// `lines`: more of slurm.conf.
pub(crate) async fn start(directory: &Path, lines: &str) -> Result<Controller> {
    let files = ConfigFiles {
        files: vec![ConfigFile { path: "/etc/slurm/slurm.conf".into(), text: format!("{CONF}{lines}") }],
    };
    let settings = Settings {
        name: "a".into(),
        client_listen: "127.0.0.1:0".into(),
        replica_listen: "127.0.0.1:0".into(),
        advertise: None,
        store: StoreKind::Disk(directory.into()),
        files: files.clone(),
        read_files: Arc::new(move || Ok(files.clone())),
        controllers: Vec::new(),
        replica_addresses: Default::default(),
        mailer: Arc::new(NoMail),
        programs: Arc::new(muster_controller::Processes),
        fence_agents: Arc::new(NoAgents),
        home: None,
        own_uid: ROOT,
        timers: Timers::default(),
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
    };
    let user = |name: &str, uid| User {
        uid,
        name: name.into(),
        gid: uid,
        groups: vec![Group { gid: uid, name: name.into() }],
        home: "/".into(),
        shell: "/bin/sh".into(),
    };
    let users = UserTable(vec![user("root", ROOT), user("alice", ALICE), user("bob", BOB)]);
    Ok(Controller::start(settings, Platform::real(), Arc::new(NoAuth::new(ROOT, ROOT)), Arc::new(users)).await?)
}

pub(crate) fn client(uid: u32, controller: &Controller) -> Client {
    let options = ClientOptions {
        cluster: "bench".into(),
        controllers: vec![controller.client_address().to_owned()],
        host: "bench".into(),
        program: "bench".into(),
        one_try: Duration::from_secs(30),
        give_up: Duration::from_secs(60),
    };
    Client::new(Platform::real(), Arc::new(NoAuth::new(uid, uid)), options)
}

/// `--jobs` of the command line.
pub(crate) fn read_jobs(default: u32) -> Result<u32> {
    let (mut parser, mut jobs) = (lexopt::Parser::from_env(), default);
    while let Some(argument) = parser.next()? {
        match argument {
            Long("jobs") => jobs = parser.value()?.parse()?,
            // Cargo adds this flag.
            Long("bench") => {}
            argument => return Err(argument.unexpected().into()),
        }
    }
    Ok(jobs)
}
