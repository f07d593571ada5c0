//! Steps of srun: the orders to the node, and the listings.

use muster_proto::durable::{Exec, JobKind, JobSpec, Request as Ask, StepSpec, StepState};
use muster_proto::wire::{ListHistory, MakeStep, Submit, WaitJob, WaitStep, order, reply, request, wait_job};

use crate::stage::*;

pub(crate) async fn allocation(alice: &muster_channel::Client, node: &mut FakeNode) -> u64 {
    let spec = JobSpec {
        kind: JobKind::Alloc.into(),
        request: Ask { min_nodes: 1, ntasks: 1, cpus_per_task: 1, ..Ask::default() },
        ..JobSpec::default()
    };
    let reply::Body::Submitted(made) =
        call(alice, request::Body::Submit(Submit { spec: Some(spec), ..Submit::default() })).await
    else {
        panic!("no job")
    };
    node.obey(0, |order| matches!(order.body, Some(order::Body::PrepareAttempt(_)))).await;
    let until = wait_job::Until::Started.into();
    let wait = WaitJob { sluid: made.sluid, job_id: made.job_id, until, patience_ms: 20_000, last_notice: None };
    call(alice, request::Body::WaitJob(wait)).await;
    made.sluid
}

#[tokio::test]
async fn long_arguments_reach_the_node_whole_and_stay_out_of_listings() {
    let controller = one().await;
    let alice = client(ALICE, &controller);
    let mut node = FakeNode::open(&controller, "n1").await.unwrap();
    let sluid = allocation(&alice, &mut node).await;
    let args: Vec<String> =
        (0..20_000).map(|number| format!("/scratch/alice/run-{number:05}/{}", "x".repeat(50))).collect();
    let spec = StepSpec {
        step_id: u32::MAX,
        ntasks: 1,
        exec: Exec { args: args.clone(), ..Exec::default() },
        ..StepSpec::default()
    };
    let environment = vec![b'e'; 1_500_000];
    let make = MakeStep { sluid, spec: Some(spec), environment: environment.clone().into(), ..MakeStep::default() };
    let reply::Body::StepMade(made) = call(&alice, request::Body::MakeStep(make)).await else { panic!("no step") };
    assert_eq!((made.step_id, made.places[0].tasks), (0, 1));
    node.obey(3 << 8, |order| matches!(order.body, Some(order::Body::LaunchStep(_)))).await;
    let Some(order::Body::LaunchStep(launch)) = node.orders.pop().and_then(|order| order.body) else {
        panic!("no launch")
    };
    assert!(launch.spec.unwrap().exec.args == args && launch.environment == environment);
    assert_eq!((launch.step_nodes, launch.step_tasks), ("n1".to_owned(), "1".to_owned()));
    soon(async {
        loop {
            let list =
                call(&alice, request::Body::ListHistory(ListHistory { max_rows: u32::MAX, ..ListHistory::default() }))
                    .await;
            let reply::Body::Jobs(list) = list else { panic!("no history") };
            let step = list.jobs[0].steps[0].step.as_ref().unwrap();
            assert!(step.spec.as_ref().unwrap().exec.args.is_empty());
            if step.progress.as_ref().is_some_and(|progress| progress.state() == StepState::Ended) {
                return;
            }
        }
    })
    .await;
    controller.stop().await;
}

#[tokio::test]
async fn a_step_is_unknown_to_a_question_about_another_run() {
    let controller = one().await;
    let alice = client(ALICE, &controller);
    let mut node = FakeNode::open(&controller, "n1").await.unwrap();
    let sluid = allocation(&alice, &mut node).await;
    let spec = StepSpec { step_id: u32::MAX, ntasks: 1, ..StepSpec::default() };
    call(&alice, request::Body::MakeStep(MakeStep { sluid, spec: Some(spec), ..MakeStep::default() })).await;
    for (attempt, is_known) in [(0, true), (1, true), (2, false)] {
        let answer = call(&alice, request::Body::WaitStep(WaitStep { sluid, attempt, ..WaitStep::default() })).await;
        assert!(matches!(answer, reply::Body::StepNow(now) if now.known == is_known), "attempt {attempt}");
    }
    controller.stop().await;
}
