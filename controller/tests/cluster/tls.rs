//! Controllers with TLS: required certificates, and their renewal at run time.

#[path = "../../../crates/channel/tests/connections/tls/authority.rs"]
pub(crate) mod authority;

use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use authority::{Authority, load};
use muster_channel::{CallError, Client, ClientOptions, NoAuth, Platform};
use muster_controller::{Controller, Settings};
use muster_proto::wire::{InitCluster, ListJobs, ListReplicas, Ping, reply, request};
use muster_raft_store::MemoryDisk;
use tempfile::TempDir;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpListener;
use tokio::time::Instant;

use crate::stage::{ALICE, SLURM, call, client, credentials, jobs, settings, soon, submit, users};

const NAMES: [&str; 3] = ["a", "b", "c"];
const LONG: i32 = 2049;
/// Another address than in the other tests, so that they cannot take the port of a replica that restarts.
const REPLICA_LISTEN: &str = "127.0.0.2:0";

fn directory(authority: &Authority) -> TempDir {
    let dir = tempfile::tempdir().unwrap();
    authority.publish(dir.path());
    dir
}

fn issue(authority: &Authority, dir: &Path, name: &str) {
    authority.issue(dir, "ctld", &format!("muster://test/replica/{name}"), LONG);
}

/// The network with the certificate files in `dir`.
fn platform(dir: &Path, uri: &str) -> Platform {
    Platform::real().with_tls(Some(&load(dir, uri, "").unwrap()))
}

async fn start(name: &str, dir: &Path, disk: &MemoryDisk, known: Vec<String>) -> Controller {
    start_at(REPLICA_LISTEN, name, dir, disk, known).await
}

/// The same, with its Raft port at `listen`.
async fn start_at(listen: &str, name: &str, dir: &Path, disk: &MemoryDisk, known: Vec<String>) -> Controller {
    let platform = platform(dir, &format!("muster://test/replica/{name}"));
    let credentials = Arc::new(NoAuth::new(SLURM, SLURM));
    let settings = Settings { replica_listen: listen.to_owned(), ..settings(name, disk, known) };
    let started = Controller::start(settings, platform, credentials, Arc::new(users())).await;
    started.expect("a controller starts")
}

/// A client of `uid` that trusts the CAs in `dir`.
fn tls_client(uid: u32, dir: &Path, controllers: Vec<String>) -> Client {
    let options = ClientOptions {
        cluster: "test".into(),
        controllers,
        host: "login".into(),
        program: "test".into(),
        one_try: Duration::from_secs(10),
        give_up: Duration::from_secs(25),
    };
    Client::new(platform(dir, "muster://test/client/ann"), credentials(uid), options)
}

/// `GET path` at `controller`, with the certificate in `dir`.
async fn get(controller: &Controller, dir: &Path, path: &str) -> String {
    let net = platform(dir, "muster://test/client/ann").net;
    let mut stream = soon(net.connect(controller.client_address())).await.expect("the door is open");
    let request = format!("GET {path} HTTP/1.1\r\nHost: test\r\nConnection: close\r\n\r\n");
    stream.write_all(request.as_bytes()).await.expect("the door reads");
    let mut answer = String::new();
    soon(stream.read_to_string(&mut answer)).await.expect("the door answers");
    answer
}

/// How often `controller` and the replica `name` refused each other, according to its metrics.
async fn refusals(controller: &Controller, dir: &Path, name: &str) -> u64 {
    let page = get(controller, dir, "/metrics").await;
    let line = format!("muster_raft_replica_refusals_total{{replica=\"{name}\"}} ");
    let count = page.lines().find_map(|it| it.strip_prefix(&line)).unwrap_or_else(|| panic!("no {line} in {page}"));
    count.parse::<f64>().expect("a number") as u64
}

/// Waits until the controller that listened at `address` has closed its socket.
async fn until_free(address: &str) {
    soon(async {
        while TcpListener::bind(address).await.is_err() {
            tokio::time::sleep(Duration::from_millis(10)).await;
        }
    })
    .await;
}

async fn until_three_vote(client: &Client) {
    soon(async {
        loop {
            let answer = call(client, request::Body::ListReplicas(ListReplicas {})).await;
            let reply::Body::Replicas(list) = answer else { panic!("no list of replicas") };
            if list.replicas.iter().filter(|it| it.role == "leader" || it.role == "follower").count() == 3 {
                return;
            }
            tokio::time::sleep(Duration::from_millis(10)).await;
        }
    })
    .await;
}

/// Three voters with their certificate files and client addresses.
pub(crate) struct Three {
    pub(crate) controllers: Vec<Controller>,
    disks: Vec<MemoryDisk>,
    pub(crate) dirs: Vec<TempDir>,
}

impl Three {
    pub(crate) async fn start(authority: &Authority) -> Self {
        let disks: Vec<MemoryDisk> = (1..=3).map(MemoryDisk::new).collect();
        let dirs: Vec<TempDir> = NAMES.iter().map(|_| directory(authority)).collect();
        for (dir, name) in dirs.iter().zip(NAMES) {
            issue(authority, dir.path(), name);
        }
        let a = start("a", dirs[0].path(), &disks[0], Vec::new()).await;
        let known = vec![a.client_address().to_owned()];
        let root = tls_client(0, dirs[0].path(), known.clone());
        call(&root, request::Body::InitCluster(InitCluster::default())).await;
        let mut controllers = vec![a];
        for at in [1, 2] {
            controllers.push(start(NAMES[at], dirs[at].path(), &disks[at], known.clone()).await);
            soon(controllers[at].until_member()).await;
        }
        until_three_vote(&root).await;
        Self { controllers, disks, dirs }
    }

    pub(crate) fn addresses(&self) -> Vec<String> {
        self.controllers.iter().map(|it| it.client_address().to_owned()).collect()
    }

    async fn stop(self) {
        for controller in self.controllers {
            controller.stop().await;
        }
    }
}

#[tokio::test]
async fn an_authority_and_all_its_certificates_are_replaced_under_a_running_cluster() {
    let (older, newer) = (Authority::new(), Authority::new());
    let (of_older, of_newer) = (directory(&older), directory(&newer));
    let mut three = Three::start(&older).await;
    let before = tls_client(ALICE, of_older.path(), three.addresses());
    submit(&before, "before").await;
    for (dir, name) in three.dirs.iter().zip(NAMES) {
        newer.publish(dir.path());
        issue(&newer, dir.path(), name);
    }
    // New connections get the new certificates.
    let after = tls_client(ALICE, of_newer.path(), three.addresses());
    submit(&after, "after").await;
    let stranger = tls_client(ALICE, of_older.path(), three.addresses());
    let refused = soon(stranger.call_one(&three.addresses()[0], request::Body::Ping(Ping {}))).await;
    assert!(matches!(refused, Err(CallError::Unreachable)), "{refused:?}");
    // A restarted replica has only new connections.
    three.controllers.remove(1).stop().await;
    let known = three.addresses();
    let again = start("b", three.dirs[1].path(), &three.disks[1], known).await;
    three.controllers.insert(1, again);
    until_three_vote(&tls_client(0, of_newer.path(), three.addresses())).await;
    let own = tls_client(ALICE, of_newer.path(), vec![three.controllers[1].client_address().to_owned()]);
    assert_eq!(jobs(&own).await.len(), 2);
    three.stop().await;
}

#[tokio::test]
async fn a_controller_tells_when_its_certificates_end_and_takes_nobody_in_the_clear() {
    let authority = Authority::new();
    let dir = directory(&authority);
    authority.issue(dir.path(), "ctld", "muster://test/replica/a", 2048);
    let controller = start("a", dir.path(), &MemoryDisk::new(1), Vec::new()).await;
    let address = vec![controller.client_address().to_owned()];
    let reply::Body::Pong(pong) = call(&tls_client(ALICE, dir.path(), address), request::Body::Ping(Ping {})).await
    else {
        panic!("no pong")
    };
    // 31 December 2048.
    assert_eq!(pong.certificates_end_s, 2_492_985_600);
    let (plain, list) = (client(ALICE, &controller), request::Body::ListJobs(ListJobs::default()));
    let Err(CallError::Refused(failure)) = soon(plain.call_one(controller.client_address(), list)).await else {
        panic!("taken in the clear")
    };
    assert!(failure.message.contains("TLS is required"), "{}", failure.message);
    controller.stop().await;
}

#[tokio::test]
async fn a_replica_whose_certificate_is_refused_is_dialled_seldom_and_is_back_soon_after_it_is_mended() {
    let (ours, others) = (Authority::new(), Authority::new());
    let mut three = Three::start(&ours).await;
    // b returns at its old address with certificates of another CA. The others refuse it, and it refuses them.
    let b = three.controllers.remove(1);
    let address = b.replica_address().to_owned();
    b.stop().await;
    until_free(&address).await;
    others.publish(three.dirs[1].path());
    issue(&others, three.dirs[1].path(), "b");
    let before = refusals(&three.controllers[0], three.dirs[0].path(), "b").await;
    let begun = Instant::now();
    let stranger = start_at(&address, "b", three.dirs[1].path(), &three.disks[1], three.addresses()).await;
    soon(async {
        while refusals(&three.controllers[0], three.dirs[0].path(), "b").await < before + 4 {
            tokio::time::sleep(Duration::from_millis(20)).await;
        }
    })
    .await;
    let count = refusals(&three.controllers[0], three.dirs[0].path(), "b").await - before;
    let took = begun.elapsed();
    // No earlier than 0, 50, 150, 350, 750, 1250 ms and so on, even if the refusal is only a closed connection.
    let least: u64 = (1..count).map(|nth| (25 << nth.min(5)).min(500)).sum();
    assert!(took >= Duration::from_millis(least), "{count} tries in {took:?}");
    ours.publish(three.dirs[1].path());
    issue(&ours, three.dirs[1].path(), "b");
    three.controllers.insert(1, stranger);
    until_three_vote(&tls_client(0, three.dirs[0].path(), three.addresses())).await;
    three.stop().await;
}
