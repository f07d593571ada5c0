//! Jobs and nodes that have no session with the leader.

use muster_controller::Settings;
use muster_dialect::state::JobState;
use muster_proto::durable::{ConfigFile, ConfigFiles, JobRow, RegisterNode};
use muster_proto::wire::order;
use muster_raft_store::MemoryDisk;

use crate::stage::{
    ALICE, FakeNode, SLURM, client, conf, found, registration, settings, start_with, submit, until_job,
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
