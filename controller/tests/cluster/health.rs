//! Controllers that lack munge, memory or their name service, or that are dead themselves.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};
use std::time::Duration;

use bytes::Bytes;
use futures::future::{self, BoxFuture};
use muster_channel::{CredentialError, Credentials, NoAuth, Platform};
use muster_controller::{User, UserTable, Users, UsersError};
use muster_proto::wire::{ListReplicas, ReplicaList, TransferLeader, reply, request};
use muster_raft_store::Timers;

use crate::http::get;
use crate::replicas::Three;
use crate::stage::{ALICE, Host, SLURM, call, client, client_of, raft_timers, refused, soon, submit, users};

/// Credentials that fail while munged is dead.
#[derive(Clone)]
struct Munged {
    works: NoAuth,
    dead: Arc<AtomicBool>,
    /// Number of failed calls.
    failures: Arc<AtomicUsize>,
}

impl Munged {
    fn new() -> Self {
        Self { works: NoAuth::new(SLURM, SLURM), dead: Arc::default(), failures: Arc::default() }
    }

    fn set_dead(&self, dead: bool) {
        self.dead.store(dead, Ordering::SeqCst);
    }

    fn ask<T>(&self, work: impl FnOnce(&NoAuth) -> Result<T, CredentialError>) -> Result<T, CredentialError> {
        if !self.dead.load(Ordering::SeqCst) {
            return work(&self.works);
        }
        self.failures.fetch_add(1, Ordering::SeqCst);
        Err(CredentialError::Unavailable("munged is dead".to_owned()))
    }
}

impl Credentials for Munged {
    fn wrap(&self, payload: &[u8]) -> Result<Bytes, CredentialError> {
        self.ask(|works| works.wrap(payload))
    }
    fn unwrap(&self, credential: &[u8]) -> Result<(Vec<u8>, u32, u32), CredentialError> {
        self.ask(|works| works.unwrap(credential))
    }
    fn blocks(&self) -> bool {
        false
    }
    fn name(&self) -> &'static str {
        "auth/none"
    }
}

async fn with_munge(raft: Timers) -> (Three, [Munged; 3]) {
    let munged = [Munged::new(), Munged::new(), Munged::new()];
    let hosts = munged.clone().map(|one| Host { credentials: Arc::new(one), ..Host::default() });
    let three = Three::start_on(hosts, raft).await;
    // Two followers connect only when they first ask for each other's health, and need munge for that.
    soon(async {
        while three.controllers.iter().any(|controller| controller.connected_peers() < 2) {
            tokio::time::sleep(Duration::from_millis(10)).await;
        }
    })
    .await;
    (three, munged)
}

/// A name service whose check hangs while the flag is set.
struct Ldap(UserTable, Arc<AtomicBool>);

impl Users for Ldap {
    fn by_uid(&self, uid: u32) -> BoxFuture<'_, Result<Option<User>, UsersError>> {
        self.0.by_uid(uid)
    }
    fn by_name(&self, name: &str) -> BoxFuture<'_, Result<Option<User>, UsersError>> {
        self.0.by_name(name)
    }
    fn has_group(&self, name: &str) -> BoxFuture<'_, Result<bool, UsersError>> {
        self.0.has_group(name)
    }
    fn check(&self) -> BoxFuture<'_, Result<(), UsersError>> {
        if self.1.load(Ordering::SeqCst) { Box::pin(future::pending()) } else { self.0.check() }
    }
}

/// Sets the flag of the leader's host. The leader has to hand over and to say `why`, until the flag is cleared.
async fn gives_way(host: impl Fn(Arc<AtomicBool>) -> Host, why: &str) {
    let faults: [Arc<AtomicBool>; 3] = Default::default();
    let three = Three::start_on(faults.clone().map(host), raft_timers()).await;
    let old = three.leader().await;
    faults[old].store(true, Ordering::SeqCst);
    until_ready_says(&three, old, 503).await;
    soon(async {
        while three.leader().await == old {
            tokio::time::sleep(Duration::from_millis(10)).await;
        }
    })
    .await;
    submit(&client_of(ALICE, three.addresses()), "job").await;
    let problems = replicas(&three).await.replicas.into_iter().flat_map(|replica| replica.problems);
    assert_eq!(problems.map(|problem| problem.why).collect::<Vec<_>>(), [why]);
    faults[old].store(false, Ordering::SeqCst);
    until_ready_says(&three, old, 200).await;
    three.stop().await;
}

async fn replicas(three: &Three) -> ReplicaList {
    match call(&client_of(0, three.addresses()), request::Body::ListReplicas(ListReplicas {})).await {
        reply::Body::Replicas(list) => list,
        other => panic!("no list of replicas: {other:?}"),
    }
}

/// Waits until `/readyz` of this controller answers with `status`.
async fn until_ready_says(three: &Three, at: usize, status: u16) -> String {
    soon(async {
        loop {
            match get(&three.controllers[at], "/readyz").await {
                (found, text) if found == status => return text,
                _ => tokio::time::sleep(Duration::from_millis(10)).await,
            }
        }
    })
    .await
}

#[tokio::test]
async fn a_leader_without_munge_gives_way_and_its_clients_are_sent_on() {
    let (three, munged) = with_munge(raft_timers()).await;
    let old = three.leader().await;
    munged[old].set_dead(true);
    submit(&client_of(ALICE, three.addresses()), "first").await;
    let new = three.leader().await;
    assert_ne!(new, old);
    // This client knows only the old leader.
    submit(&client(ALICE, &three.controllers[old]), "second").await;
    let text = until_ready_says(&three, old, 503).await;
    assert_eq!(text, "cannot serve: credentials cannot be checked (is munged running?)\n");
    assert_eq!(get(&three.controllers[new], "/readyz").await.0, 200);
    let name = ["a", "b", "c"][old];
    let list = replicas(&three).await;
    let found = list.replicas.iter().find(|replica| replica.name == name).expect("it is still a replica");
    assert_eq!((found.role.as_str(), found.problems[0].why.as_str()), ("follower", "munged is dead"));
    let back = request::Body::TransferLeader(TransferLeader { to: name.to_owned() });
    let (_, why) = refused(&client_of(0, three.addresses()), back).await;
    assert!(why.starts_with(&format!("{name} cannot serve: munged is dead")), "{why}");
    three.stop().await;
}

#[tokio::test]
async fn a_leader_without_memory_gives_way() {
    let host = |is_short: Arc<AtomicBool>| {
        let free_memory_mib = Arc::new(move || is_short.load(Ordering::SeqCst).then_some(3));
        Host { platform: Platform { free_memory_mib, ..Platform::real() }, ..Host::default() }
    };
    gives_way(host, "the host has 3 MiB of free memory").await;
}

#[tokio::test]
async fn a_leader_whose_name_service_hangs_gives_way() {
    let host = |hangs| Host { users: Arc::new(Ldap(users(), hangs)), ..Host::default() };
    gives_way(host, "the name service does not answer").await;
}

#[tokio::test]
async fn a_vote_without_munge_still_counts_when_the_leader_dies() {
    let (mut three, munged) = with_munge(raft_timers()).await;
    let leader = three.leader().await;
    let (sick, well) = ((leader + 1) % 3, (leader + 2) % 3);
    munged[sick].set_dead(true);
    // The leader must know of the problem, or it may choose that controller as its successor.
    soon(async {
        while replicas(&three).await.replicas.iter().all(|replica| replica.problems.is_empty()) {
            tokio::time::sleep(Duration::from_millis(10)).await;
        }
    })
    .await;
    let addresses = three.addresses();
    let well = addresses[well].clone();
    three.controllers.remove(leader).stop().await;
    submit(&client_of(ALICE, addresses), "job").await;
    assert_eq!(three.controllers[three.leader().await].client_address(), well);
    three.stop().await;
}

#[tokio::test]
async fn where_no_controller_has_munge_the_leader_stays() {
    // The election timeout is longer than the test, so a slow machine causes no election: the term changes
    // only if the leader hands over.
    let raft = Timers { election_ms: 60_000, ..Timers::default() };
    let (three, munged) = with_munge(raft).await;
    let leader = three.leader().await;
    let standing = || (three.controllers[leader].leads(), three.controllers[leader].replica().unwrap().metrics().term);
    let before = standing();
    // The other two first: the leader hands over to a replica whose last health report was good.
    for at in [(leader + 1) % 3, (leader + 2) % 3] {
        munged[at].set_dead(true);
    }
    soon(async {
        while replicas(&three).await.replicas.iter().filter(|replica| !replica.problems.is_empty()).count() < 2 {
            tokio::time::sleep(Duration::from_millis(10)).await;
        }
    })
    .await;
    munged[leader].set_dead(true);
    until_ready_says(&three, leader, 503).await;
    // The leader considers a handover each time it checks its health.
    let checked = munged[leader].failures.load(Ordering::SeqCst) + 20;
    soon(async {
        while munged[leader].failures.load(Ordering::SeqCst) < checked {
            tokio::time::sleep(Duration::from_millis(10)).await;
        }
    })
    .await;
    assert_eq!(standing(), before);
    three.stop().await;
}

#[tokio::test]
async fn leadership_is_not_handed_to_a_controller_that_is_dead() {
    let mut three = Three::start().await;
    let (leader, term) = (three.leader().await, replicas(&three).await.term);
    let dead = (leader + 1) % 3;
    let name = ["a", "b", "c"][dead];
    three.controllers.remove(dead).stop().await;
    let root = client_of(0, three.addresses());
    let (_, why) = refused(&root, request::Body::TransferLeader(TransferLeader { to: name.to_owned() })).await;
    assert_eq!(why, format!("{name} does not answer; {} goes on leading", ["a", "b", "c"][leader]));
    assert_eq!(replicas(&three).await.term, term, "no election");
    three.stop().await;
}
