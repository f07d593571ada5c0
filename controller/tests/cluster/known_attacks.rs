//! One test for each kind of vulnerability that Slurm has had since 2022, if the controller's checks prevent it. Others
//! are tested elsewhere: credentials in `crates/channel/tests/connections/credentials.rs`, listening commands in
//! `xtask/src/verify/purity.rs`, files in `noded`.

use muster_proto::durable::{JobKind, JobSpec, StepSpec};
use muster_proto::wire::controller_client::ControllerClient;
use muster_proto::wire::{
    JoinCluster, MakeStep, Ping, SaveSnapshot, Signed, SnapshotPiece, Submit, reply, request, to_node,
};

use crate::doors::{channel, failure, send, signed};
use crate::replicas::Three;
use crate::stage::{ALICE, BOB, FakeNode, batch, call, client, jobs, one, refused, registration, soon, submit};

fn job(change: impl FnOnce(&mut JobSpec)) -> request::Body {
    let request::Body::Submit(mut submit) = batch("b") else { unreachable!() };
    change(submit.spec.get_or_insert_default());
    request::Body::Submit(submit)
}

/// CVE-2022-29500, CVE-2022-29501: with a user's credential, a client could act as a daemon or as another user.
#[tokio::test]
async fn a_user_speaks_neither_for_a_node_nor_for_a_replica_nor_for_another_user() {
    let controller = one().await;
    let at = controller.client_address();
    let as_node = FakeNode::open_as(at, ALICE, "node:n1", registration("n1")).await;
    let Err(to_node::Body::Refused(why)) = as_node else { panic!("a session") };
    assert_eq!(why.why, "only root, SlurmUser and SlurmdUser may register a node");
    let join = JoinCluster { name: "b".into(), store_id: vec![1; 16].into(), ..JoinCluster::default() };
    let posing = signed(ALICE, [1; 16], request::Body::JoinCluster(join), |claim| claim.sender = "replica:b".into());
    assert_eq!(failure(send(at, posing.await).await).1, "Access/permission denied");
    assert_eq!(refused(&client(ALICE, &controller), job(|spec| spec.identity.uid = BOB)).await.1, "Invalid user id");
    controller.stop().await;
}

/// CVE-2023-49933, CVE-2023-49935: a captured message could be changed, or used again at another daemon.
#[tokio::test]
async fn a_captured_request_gives_nothing_at_another_controller() {
    let three = Three::start().await;
    let addresses: Vec<String> = three.controllers.iter().map(|it| it.client_address().to_owned()).collect();
    let of_a = async |number: u8, body| signed(0, [number; 16], body, |_| {}).await;
    let list = of_a(1, request::Body::ListJobs(Default::default())).await;
    let save = of_a(2, request::Body::SaveSnapshot(SaveSnapshot {})).await;
    for address in &addresses[1..] {
        let answer = send(address, list.clone()).await.body;
        let Some(reply::Body::NotLeader(hint)) = answer else { panic!("not refused: {answer:?}") };
        assert!(hint.leader_address.is_empty() && !hint.leader_name.is_empty(), "it says its own name alone");
        assert!(snapshot(address, save.clone()).await.is_none());
    }
    let altered = Signed { request: of_a(1, batch("x")).await.request, ..list.clone() };
    assert!(failure(send(&addresses[0], altered).await).1.contains("bound to another request"));
    assert!(matches!(send(&addresses[0], list).await.body, Some(reply::Body::Jobs(_))));
    assert!(snapshot(&addresses[0], save).await.is_some_and(|piece| piece.failure.is_none()));
    three.stop().await;
}

/// The first part of a snapshot.
async fn snapshot(address: &str, signed: Signed) -> Option<SnapshotPiece> {
    let opened = soon(ControllerClient::new(channel(address)).save_snapshot(signed)).await;
    soon(opened.ok()?.into_inner().message()).await.ok().flatten()
}

/// CVE-2023-49934: text from a user was executed, in Slurm as SQL. Here it could only reach the mail program.
#[tokio::test]
async fn a_mail_address_that_is_a_command_gets_no_mail() {
    let controller = one().await;
    let alice = client(ALICE, &controller);
    for address in ["|/tmp/own", "/tmp/file", "-f", "a\nBcc: b", "a,|b", "alice+slurm@example.org"] {
        let notify = (address.into(), muster_dialect::mail::END);
        let answer = call(&alice, job(|spec| (spec.notify.mail_user, spec.notify.mail_types) = notify)).await;
        let muster_proto::wire::reply::Body::Submitted(submitted) = answer else { panic!("{answer:?}") };
        assert_eq!(submitted.message.starts_with("warning: no mail is sent to"), !address.starts_with("alice"));
    }
    controller.stop().await;
}

/// CVE-2023-49936, CVE-2023-49937: a message with missing parts crashed the daemon.
#[tokio::test]
async fn messages_with_parts_missing_are_refused_and_the_controller_serves_on() {
    use request::Body;
    let controller = one().await;
    let at = controller.client_address();
    let empty = [
        Body::Submit(Default::default()),
        Body::Submit(Submit {
            spec: Some(JobSpec { kind: JobKind::Batch.into(), ..JobSpec::default() }),
            ..Submit::default()
        }),
        Body::UpdateJob(Default::default()),
        Body::CancelJobs(Default::default()),
        Body::RequeueJob(Default::default()),
        Body::EndAllocation(Default::default()),
        Body::MakeStep(Default::default()),
        Body::SignalStep(Default::default()),
        Body::PutBlob(Default::default()),
        Body::SuspendJob(Default::default()),
        Body::ForEachJob(Default::default()),
        Body::NotifyJob(Default::default()),
        Body::ReadScript(Default::default()),
        Body::UpdateNode(Default::default()),
        Body::UpdatePartition(Default::default()),
        Body::RequestFence(Default::default()),
        Body::PlanFence(Default::default()),
        Body::ChangeReplica(Default::default()),
        Body::TransferLeader(Default::default()),
    ];
    for (number, body) in (1..).zip(empty) {
        for uid in [0, ALICE] {
            let about = format!("{body:?} of {uid}");
            let answer = send(at, signed(uid, [number; 16], body.clone(), |_| {}).await).await;
            assert!(answer.body.is_some(), "{about}");
        }
    }
    let reply::Body::Pong(pong) = call(&client(ALICE, &controller), request::Body::Ping(Ping {})).await else {
        panic!("no pong")
    };
    assert!(pong.leader);
    controller.stop().await;
}

/// CVE-2023-49938: a user could choose the groups of his job.
#[tokio::test]
async fn groups_and_names_are_those_of_the_name_service_whatever_the_user_says() {
    let controller = one().await;
    let alice = client(ALICE, &controller);
    let said = job(|spec| {
        spec.identity.groups = vec![0, BOB];
        spec.identity.group_names = vec!["root".into()];
        (spec.identity.user_name, spec.identity.home) = ("root".into(), "/root".into());
    });
    call(&alice, said).await;
    let spec = jobs(&alice).await.remove(0).row.unwrap().spec.unwrap();
    assert_eq!(
        (spec.identity.uid, spec.identity.gid, spec.identity.groups, spec.identity.group_names),
        (ALICE, ALICE, vec![ALICE], vec!["alice".to_owned()])
    );
    assert_eq!((spec.identity.user_name.as_str(), spec.identity.home.as_str()), ("alice", "/home/alice"));
    assert_eq!(refused(&alice, job(|spec| spec.identity.gid = BOB)).await.1, "Invalid group id");
    controller.stop().await;
}

/// CVE-2024-48936: a user with a step could run processes in the jobs of others.
#[tokio::test]
async fn nobody_makes_steps_in_jobs_of_others() {
    let controller = one().await;
    let job_id = submit(&client(ALICE, &controller), "mine").await;
    let spec = StepSpec { step_id: u32::MAX, ntasks: 1, ..StepSpec::default() };
    let step = MakeStep { job_id, spec: Some(spec), environment: "A=1\0".into(), ..MakeStep::default() };
    assert_eq!(refused(&client(BOB, &controller), request::Body::MakeStep(step)).await.1, "Access/permission denied");
    controller.stop().await;
}
