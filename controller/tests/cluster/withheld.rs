//! No answer names stored scripts or environments, and none names other active users where `PrivateData` hides them.

use muster_proto::durable::{JobTarget, RecordPrepared, RecordStepStarted, StepSpec};
use muster_proto::wire::controller_client::ControllerClient;
use muster_proto::wire::{
    ConfigVersions, JobNodes, ListFences, ListHistory, ListJobs, ListNodes, ListPartitions, ListReplicas, ListSteps,
    MakeStep, Order, Ping, ShowConfig, Stats, StatsText, Submit, WaitJob, WaitStep, Watch, order, reply, report,
    request, to_node,
};
use muster_raft_store::MemoryDisk;
use prost::Message;
use sha2::{Digest, Sha256};

use crate::doors::{channel, send, signed};
use crate::stage::{ALICE, BOB, FakeNode, batch, call, client, found, one, settings, soon, start_with};

const SCRIPT: &[u8] = b"#!/bin/sh\n# of alice\n";
const ENVIRONMENT: &[u8] = b"TOKEN=of alice\0";
const OF_STEP: &[u8] = b"STEP_TOKEN=of alice\0";
const MULTI_PROG: &[u8] = b"0 program --password of-alice\n";

/// All requests whose answer is about jobs or steps, and some others.
fn questions(uid: u64, job_id: u32) -> Vec<request::Body> {
    use request::Body;
    let targets = vec![JobTarget { job_id, ..JobTarget::default() }];
    vec![
        Body::Ping(Ping {}),
        Body::ListJobs(ListJobs::default()),
        Body::ListJobs(ListJobs { one_row_a_task: true, targets: targets.clone(), ..ListJobs::default() }),
        Body::ListJobs(ListJobs { brief: true, ..ListJobs::default() }),
        Body::ListHistory(ListHistory { max_rows: u32::MAX, ..ListHistory::default() }),
        Body::ListHistory(ListHistory { duplicates: true, targets, ..ListHistory::default() }),
        Body::ListSteps(ListSteps::default()),
        Body::WaitJob(WaitJob { sluid: uid, ..WaitJob::default() }),
        Body::WaitJob(WaitJob { job_id, ..WaitJob::default() }),
        Body::WaitStep(WaitStep { sluid: uid, ..WaitStep::default() }),
        Body::JobNodes(JobNodes { sluid: uid, ..JobNodes::default() }),
        Body::ListNodes(ListNodes::default()),
        Body::ListPartitions(ListPartitions::default()),
        Body::ShowConfig(ShowConfig {}),
        Body::Stats(Stats::default()),
        Body::ListReplicas(ListReplicas {}),
        Body::ConfigVersions(ConfigVersions::default()),
        Body::ListFences(ListFences::default()),
    ]
}

/// Fails if `answer` contains the name of a blob, as bytes or digits, or text that the step's user wrote into a file.
fn check(answer: &[u8], about: &str) {
    let has = |what: &[u8]| answer.windows(what.len()).any(|part| part == what);
    for bytes in [SCRIPT, ENVIRONMENT, OF_STEP] {
        let name = Sha256::digest(bytes);
        let digits = hex::encode(&name[..8]);
        assert!(!has(&name[..8]) && !has(digits.as_bytes()) && !has(bytes), "{about}");
    }
    assert!(!has(MULTI_PROG), "{about}");
}

/// Prepares the job and starts its script, which keeps running.
async fn until_started(node: &mut FakeNode) {
    loop {
        let Some(to_node::Body::Order(order)) = node.next().await else { continue };
        let Order { sluid: uid, attempt, node: index, epoch, .. } = *order;
        match order.body {
            Some(order::Body::PrepareAttempt(_)) => {
                let held = RecordPrepared { sluid: uid, attempt, node: index, epoch, launched: false, age_ms: 0 };
                node.report(report::Body::Prepared(held)).await;
            }
            Some(order::Body::LaunchStep(launch)) => {
                let step_id = launch.spec.expect("a step has a spec").step_id;
                let started = RecordStepStarted { sluid: uid, attempt, node: index, epoch, step_id };
                return node.report(report::Body::StepStarted(started)).await;
            }
            _ => {}
        }
    }
}

#[tokio::test]
async fn no_answer_says_which_scripts_and_environments_are_stored() {
    let controller = one().await;
    let alice = client(ALICE, &controller);
    let mut node = FakeNode::open(&controller, "n1").await.unwrap();
    let request::Body::Submit(submit) = batch("secret") else { unreachable!() };
    let submit = Submit { script: SCRIPT.into(), environment: ENVIRONMENT.into(), ..submit };
    let reply::Body::Submitted(job) = call(&alice, request::Body::Submit(submit)).await else { panic!("refused") };
    until_started(&mut node).await;
    let spec = StepSpec {
        step_id: u32::MAX,
        ntasks: 1,
        overlap: true,
        multi_prog_text: MULTI_PROG.into(),
        ..StepSpec::default()
    };
    let step = MakeStep { sluid: job.sluid, spec: Some(spec), environment: OF_STEP.into(), ..MakeStep::default() };
    call(&alice, request::Body::MakeStep(step)).await;
    let at = controller.client_address();
    for user in [ALICE, BOB] {
        for (number, question) in (1..).zip(questions(job.sluid, job.job_id)) {
            let about = format!("{question:?} of {user}");
            let answer = send(at, signed(user, [number; 16], question, |_| {}).await).await;
            assert!(!matches!(answer.body, None | Some(reply::Body::NotLeader(_))), "{about}: {answer:?}");
            check(&answer.encode_to_vec(), &about);
        }
        let watch = request::Body::Watch(Watch { jobs: true, steps: true, nodes: true, ..Watch::default() });
        let watch = signed(user, [99; 16], watch, |_| {}).await;
        let mut stream = soon(ControllerClient::new(channel(at)).watch(watch)).await.unwrap().into_inner();
        let (mut jobs, mut steps) = (0, 0);
        while jobs == 0 || steps == 0 {
            let watched = soon(stream.message()).await.unwrap().expect("it goes on");
            (jobs, steps) = (jobs + watched.jobs.len(), steps + watched.steps.len());
            check(&watched.encode_to_vec(), "a watch");
        }
    }
    controller.stop().await;
}

#[tokio::test]
async fn statistics_name_nobody_else_where_data_are_private() {
    let stats = async |more: &str, user: u32| -> Vec<u32> {
        let mut files = crate::stage::files();
        files.files[0].text.push_str(more);
        let disk = MemoryDisk::new(1);
        let controller = start_with(muster_controller::Settings { files, ..settings("a", &disk, Vec::new()) }).await;
        found(&controller).await;
        call(&client(ALICE, &controller), request::Body::ListJobs(ListJobs::default())).await;
        call(&client(BOB, &controller), request::Body::ListJobs(ListJobs::default())).await;
        let answer = call(&client(user, &controller), request::Body::Stats(Stats::default())).await;
        let reply::Body::Stats(StatsText { users, .. }) = answer else { panic!("no statistics") };
        controller.stop().await;
        users.iter().map(|user| user.number).filter(|uid| [ALICE, BOB].contains(uid)).collect()
    };
    assert_eq!(stats("", BOB).await.len(), 2);
    assert_eq!(stats("PrivateData=jobs\n", BOB).await, [BOB]);
    assert_eq!(stats("PrivateData=users\n", 0).await.len(), 2);
}
