//! `Request.stale`: reads from the state of one controller, when no quorum answers.

use std::sync::Arc;
use std::time::Duration;

use muster_channel::{Client, ClientOptions, NoAuth, Platform};
use muster_controller::Controller;
use muster_proto::wire::{Age, ListJobs, ListNodes, ListPartitions, reply, request};
use muster_raft_store::Timers;

use crate::replicas::Three;
use crate::stage::{ALICE, SLURM, batch, client, credentials, jobs, raft_timers, settings, soon, submit, users};

async fn stale(client: &Client, body: request::Body) -> (reply::Body, Age) {
    soon(client.call_stale(body)).await.unwrap_or_else(|why| panic!("refused: {why:?}"))
}

async fn stale_jobs(client: &Client) -> (usize, Age) {
    match stale(client, request::Body::ListJobs(ListJobs::default())).await {
        (reply::Body::Jobs(list), age) => (list.jobs.len(), age),
        other => panic!("no list of jobs: {other:?}"),
    }
}

/// A client that knows one controller, and gives up soon.
fn impatient(controller: &Controller, one_try: Duration) -> Client {
    let options = ClientOptions {
        cluster: "test".into(),
        controllers: vec![controller.client_address().to_owned()],
        host: "login".into(),
        program: "test".into(),
        one_try,
        give_up: Duration::from_millis(300),
    };
    Client::new(Platform::real(), credentials(ALICE), options)
}

#[tokio::test]
async fn one_survivor_of_three_shows_what_it_has_and_how_old_that_may_be() {
    let mut three = Three::start().await;
    let leader = three.leader().await;
    let survivor = three.controllers.remove((leader + 1) % 3);
    let alice = client(ALICE, &survivor);
    // By another client: one that was sent to the leader stays there.
    submit(&client(ALICE, &survivor), "kept").await;
    // The controller has applied the submit now.
    assert_eq!(jobs(&alice).await.len(), 1);
    three.stop().await;
    let (listed, first) = stale_jobs(&alice).await;
    assert_eq!((listed, first.by_clock), (1, false));
    assert!(["a", "b", "c"].contains(&first.controller.as_str()));
    let (_, later) = stale_jobs(&alice).await;
    assert!(later.as_of_ms <= first.as_of_ms + 1_000, "nobody told it more: {first:?} {later:?}");
    let nodes = stale(&alice, request::Body::ListNodes(ListNodes::default())).await;
    assert!(matches!(nodes.0, reply::Body::Nodes(list) if list.nodes.len() == 2));
    let partitions = stale(&alice, request::Body::ListPartitions(ListPartitions::default())).await;
    assert!(matches!(partitions.0, reply::Body::Partitions(list) if list.partitions.len() == 1));
    assert!(
        impatient(&survivor, Duration::from_secs(2)).call(request::Body::ListJobs(ListJobs::default())).await.is_err()
    );
    survivor.stop().await;
}

#[tokio::test]
async fn a_controller_without_a_quorum_lets_its_clients_go() {
    let never_ms = 3_600_000;
    let timers = Timers { propose_ms_max: never_ms, read_index_ms_max: never_ms, ..raft_timers() };
    let mut three = Three::start_on(Default::default(), timers).await;
    let leader = three.leader().await;
    let survivor = three.controllers.remove(leader);
    three.stop().await;
    let alice = impatient(&survivor, Duration::from_millis(never_ms));
    let listing = request::Body::ListJobs(ListJobs::default());
    let (changed, read) = soon(async { tokio::join!(alice.call(batch("lost")), alice.call(listing)) }).await;
    assert!(changed.is_err() && read.is_err());
    survivor.stop().await;
}

#[tokio::test]
async fn after_a_restart_without_a_quorum_the_age_is_told_by_clocks_and_a_day_is_too_old() {
    let mut three = Three::start().await;
    let leader = three.leader().await;
    let at = (leader + 1) % 3;
    let disk = three.disk(at);
    let survivor = three.controllers.remove(at);
    let name = ["a", "b", "c"][at];
    let alice = client(ALICE, &survivor);
    // By another client: one that was sent to the leader stays there.
    submit(&client(ALICE, &survivor), "kept").await;
    assert_eq!(jobs(&alice).await.len(), 1);
    three.stop().await;
    survivor.stop().await;
    for ahead_h in [0, 23, 48] {
        let clock = Platform::real().wall_ms;
        let wall_ms = Arc::new(move || clock() + ahead_h * 3_600_000);
        let platform = Platform { wall_ms, ..Platform::real() };
        let credentials = Arc::new(NoAuth::new(SLURM, SLURM));
        let started = Controller::start(settings(name, &disk, Vec::new()), platform, credentials, Arc::new(users()));
        let alone = started.await.expect("a controller starts");
        let told = soon(client(ALICE, &alone).call_stale(request::Body::ListJobs(ListJobs::default()))).await;
        match told {
            Ok((reply::Body::Jobs(list), age)) => {
                assert!(ahead_h < 24 && age.by_clock && age.old_ms_max >= ahead_h * 3_600_000, "{age:?}");
                assert_eq!(list.jobs.len(), 1);
            }
            other => {
                assert!(format!("{other:?}").contains("may be more than a day old"), "{other:?}");
                assert_eq!(ahead_h, 48);
            }
        }
        alone.stop().await;
    }
}
