//! Requests to a new leader that has not applied the last entries of the old one.

use std::time::Duration;

use muster_controller::Controller;
use muster_dialect::errno;
use muster_proto::blob;
use muster_proto::durable::StepSpec;
use muster_proto::wire::{MakeStep, PutBlob, Reconfigure, request};
use muster_raft_store::{Metrics, Role};

use crate::replicas::Three;
use crate::stage::{ALICE, batch, client, files, jobs, refused, soon, submit};

#[tokio::test]
async fn a_new_leader_runs_a_filter_that_it_has_not_applied_yet() {
    let three = Three::start().await;
    let new = leader_after(&three, configure("JobSubmitPlugins=require_timelimit\n")).await;
    let answer = soon(client(ALICE, new).call(batch("without a time limit"))).await;
    assert_eq!(answer.is_err(), new.config().unwrap().version == 2, "{answer:?}");
    stop(three).await;
}

#[tokio::test]
async fn a_new_leader_knows_the_job_of_a_step() {
    let three = Three::start().await;
    let root = client(0, leader_after(&three, batch("second")).await);
    let step = MakeStep { job_id: 2, spec: Some(StepSpec::default()), ..MakeStep::default() };
    let (error, _) = refused(&root, request::Body::MakeStep(step)).await;
    assert_eq!(error == errno::ESLURM_INVALID_JOB_ID.code, jobs(&root).await.len() == 1, "{error}");
    stop(three).await;
}

#[tokio::test]
async fn a_new_leader_knows_the_newest_limit_of_scripts() {
    let three = Three::start().await;
    let new = leader_after(&three, configure("SchedulerParameters=max_script_size=3\n")).await;
    let part =
        PutBlob { hash: blob::name(b"four").to_vec().into(), size: 4, data: "four".into(), ..PutBlob::default() };
    let answer = soon(client(ALICE, new).call(request::Body::PutBlob(part))).await;
    assert_eq!(answer.is_err(), new.config().unwrap().version == 2, "{answer:?}");
    stop(three).await;
}

fn configure(line: &str) -> request::Body {
    let mut files = files();
    files.files[0].text += line;
    request::Body::Reconfigure(Reconfigure { files: Some(files), ..Reconfigure::default() })
}

/// Slow disks keep `change` uncommitted: first until its leader fails, then while the next one begins. On a busy
/// machine, it may be lost with its leader.
async fn leader_after(three: &Three, change: request::Body) -> &Controller {
    let (leader, mut followers) = (three.leader().await, Vec::from_iter(&three.controllers));
    let old = followers.remove(leader);
    let root = client(0, old);
    submit(&root, "first").await;
    (0..3).for_each(|at| three.disk(at).set_sync_ms(300));
    let known = metrics(old).last_index;
    tokio::select! {
        _ = root.call(change) => {}
        _ = first_with(&followers, |it| it.last_index > known) => {}
    }
    three.disk(leader).crash();
    first_with(&followers, |it| it.role == Role::Leader).await
}

async fn stop(three: Three) {
    (0..3).for_each(|at| three.disk(at).set_sync_ms(0));
    three.stop().await;
}

async fn first_with<'a>(controllers: &[&'a Controller], is_so: impl Fn(Metrics) -> bool) -> &'a Controller {
    soon(async {
        loop {
            if let Some(found) = controllers.iter().find(|it| is_so(metrics(it))) {
                return *found;
            }
            tokio::time::sleep(Duration::from_millis(5)).await;
        }
    })
    .await
}

fn metrics(controller: &Controller) -> Metrics {
    controller.replica().unwrap().metrics()
}
