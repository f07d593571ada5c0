//! One request that changes many jobs.

use muster_controller::Controller;
use muster_dialect::errno;
use muster_proto::durable::{JobField, JobTarget, UpdateJob};
use muster_proto::wire::for_each_job::Change;
use muster_proto::wire::{ForEachJob, Reply, job_result, reply, request};

use crate::doors::{failure, send, signed};
use crate::stage::{ALICE, BOB, call, client, jobs, one, submit};

fn comment(ids: &[u32], text: &str) -> request::Body {
    let mut update = UpdateJob::of(JobTarget::default());
    update.set(JobField::Comment, |spec| text.clone_into(&mut spec.comment));
    let targets = ids.iter().map(|id| JobTarget { job_id: *id, ..JobTarget::default() }).collect();
    request::Body::ForEachJob(ForEachJob { targets, change: Some(Change::Update(update)) })
}

/// The error of each job; 0: none.
fn errors(answer: reply::Body) -> Vec<u32> {
    let reply::Body::JobResults(all) = answer else { panic!("no results: {answer:?}") };
    let error = |result| match result {
        job_result::Result::Done(_) => 0,
        job_result::Result::Failure(failure) => failure.error,
    };
    all.results.into_iter().map(|it| error(it.result.unwrap())).collect()
}

async fn comments(controller: &Controller) -> Vec<String> {
    let all = jobs(&client(ALICE, controller)).await;
    all.into_iter().map(|job| job.row.unwrap().spec.unwrap().comment.clone()).collect()
}

#[tokio::test]
async fn each_job_gets_its_own_answer() {
    let controller = one().await;
    let alice = client(ALICE, &controller);
    let (first, of_bob) = (submit(&alice, "a").await, submit(&client(BOB, &controller), "b").await);
    let last = submit(&alice, "c").await;
    let answer = call(&alice, comment(&[first, 999, of_bob, last], "new")).await;
    assert_eq!(errors(answer), [0, errno::ESLURM_INVALID_JOB_ID.code, errno::ESLURM_USER_ID_MISSING.code, 0]);
    assert_eq!(comments(&controller).await, ["new", "", "new"]);
    controller.stop().await;
}

#[tokio::test]
async fn a_repeated_request_changes_no_job_again() {
    let controller = one().await;
    let (at, alice) = (controller.client_address(), client(ALICE, &controller));
    let ids = [submit(&alice, "a").await, submit(&alice, "b").await];
    let sent = signed(ALICE, [1; 16], comment(&ids, "first"), |_| {}).await;
    let first: Reply = send(at, sent.clone()).await;
    call(&alice, comment(&ids[1..], "second")).await;
    assert_eq!(send(at, sent).await.body, first.body);
    assert_eq!(comments(&controller).await, ["first", "second"]);
    controller.stop().await;
}

#[tokio::test]
async fn too_many_targets_are_refused() {
    let controller = one().await;
    let id = submit(&client(ALICE, &controller), "a").await;
    let sent = signed(ALICE, [1; 16], comment(&[id; ForEachJob::TARGETS_MAX + 1], "new"), |_| {}).await;
    assert_eq!(failure(send(controller.client_address(), sent).await).0, errno::SLURM_UNEXPECTED_MSG_ERROR.code);
    assert_eq!(comments(&controller).await, [""]);
    controller.stop().await;
}
