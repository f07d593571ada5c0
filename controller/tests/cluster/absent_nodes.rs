//! Jobs and nodes that have no session with the leader.

use std::time::Duration;

use muster_controller::{Settings, Timers};
use muster_dialect::state::JobState;
use muster_proto::durable::{ConfigFile, ConfigFiles, JobRow, RecordPrepared, RegisterNode};
use muster_proto::wire::{order, report, request, to_node};
use muster_raft_store::MemoryDisk;

use crate::stage::{
    ALICE, FakeNode, SLURM, batch, call, client, conf, found, registration, settings, start_with, submit, until_job,
};

#[tokio::test]
async fn a_job_waits_for_a_node_that_boots_after_the_controller_and_then_runs_for_the_first_time() {
    let disk = MemoryDisk::new(1);
    let file = ConfigFile { path: "/e/slurm.conf".into(), text: conf() + "ReturnToService=2\n" };
    let files = ConfigFiles { files: vec![file] };
    let start = || start_with(Settings { files: files.clone(), ..settings("a", &disk, Vec::new()) });
    let controller = start().await;
    found(&controller).await;
    FakeNode::open(&controller, "n1").await.unwrap();
    controller.stop().await;

    let controller = start().await;
    let alice = client(ALICE, &controller);
    submit(&alice, "job").await;
    let is_decided = |row: &JobRow| !row.attempts.is_empty() || !row.reason_detail.is_empty();
    let row = until_job(&controller, |job| job.row.as_ref().is_some_and(is_decided)).await.row.unwrap();
    assert_eq!((row.attempts.len(), row.reason_detail.as_str()), (0, "ReqNodeNotAvail, UnavailableNodes:n1"));

    let booted = RegisterNode { boot_id: "second".into(), ..registration("n1") };
    let mut node = FakeNode::open_as(controller.client_address(), SLURM, "node:n1", booted).await.unwrap();
    node.obey(0, |order| matches!(order.body, Some(order::Body::EndAttempt(_)))).await;
    let has_completed = |row: &JobRow| row.state == JobState::Completed.code();
    let row = until_job(&controller, |job| job.row.as_ref().is_some_and(has_completed)).await.row.unwrap();
    assert_eq!(row.restarts, 0);
    controller.stop().await;
}

#[tokio::test]
async fn a_job_does_not_reach_its_limit_while_its_node_has_had_no_time_to_repeat_its_reports() {
    let base = settings("a", &MemoryDisk::new(1), Vec::new());
    let timers = Timers { look_again: Duration::from_millis(50), ..base.timers.clone() };
    let controller = start_with(Settings { timers, ..base }).await;
    found(&controller).await;
    let mut node = FakeNode::open(&controller, "n1").await.unwrap();
    let request::Body::Submit(mut job) = batch("short") else { unreachable!() };
    job.spec.as_mut().unwrap().timing.time_limit_s = Some(1);
    call(&client(ALICE, &controller), request::Body::Submit(job)).await;
    let order = loop {
        if let to_node::Body::Order(order) = node.next().await.unwrap() {
            break order;
        }
    };
    let (sluid, attempt, epoch) = (order.sluid, order.attempt, order.epoch);
    let prepared = RecordPrepared { sluid, attempt, node: order.node, epoch, ..RecordPrepared::default() };
    node.report(report::Body::Prepared(prepared)).await;
    let has_started = |row: &JobRow| row.attempts.iter().any(|attempt| attempt.start_ms != 0);
    until_job(&controller, |job| job.row.as_ref().is_some_and(has_started)).await;

    // The limit passes. The node is heard all the time, but always in a new session.
    for seq in 1..=10 {
        node = FakeNode::open(&controller, "n1").await.unwrap();
        node.beat(seq).await;
        tokio::time::sleep(Duration::from_millis(200)).await;
    }
    node.obey(0, |order| matches!(order.body, Some(order::Body::EndAttempt(_)))).await;
    let has_ended = |row: &JobRow| row.end_ms != 0;
    let row = until_job(&controller, |job| job.row.as_ref().is_some_and(has_ended)).await.row.unwrap();
    assert_eq!(row.state, JobState::Completed.code());
    controller.stop().await;
}
