//! The node's API for sbcast and listpids; prologs and epilogs.

// A panic anywhere in this file fails the test, as it should.

use std::fs;
use std::os::unix::fs::PermissionsExt;
use std::path::Path;

use crate::support::*;
use muster_channel::{Platform, dial};
use muster_proto::durable::EndCause;
use muster_proto::wire::node_client::NodeClient;
use muster_proto::wire::*;
use prost::Message;
use tokio_stream::iter;

fn me() -> u32 {
    rustix::process::getuid().as_raw()
}

fn client(node: &Node) -> NodeClient<tonic::transport::Channel> {
    NodeClient::new(dial(&Platform::real(), &node.noded.address, PATIENCE))
}

async fn broadcast(node: &Node, uid: u32, path: &Path, force: bool, text: &str) -> BroadcastDone {
    let start = BroadcastStart {
        sluid: 100,
        attempt: 1,
        path: path.to_str().unwrap().into(),
        mode: 0o751,
        size: text.len() as u64,
        force,
        ..BroadcastStart::default()
    };
    let signed = sealed(node, uid, start.encode_to_vec()).await;
    let (first, rest) = text.as_bytes().split_at(text.len() / 2);
    let chunks = vec![
        BroadcastChunk { start: Some(signed), data: first.to_vec().into(), last: false, compressed: false },
        BroadcastChunk { start: None, data: rest.to_vec().into(), last: true, compressed: false },
    ];
    client(node).broadcast(iter(chunks)).await.unwrap().into_inner()
}

#[tokio::test]
async fn a_broadcast_file_is_written_once_unless_forced() {
    let place = Place::new();
    let (_leader, node) = prepared(&place).await;
    let path = place.work().join("program");
    let done = broadcast(&node, me(), &path, false, "first text").await;
    assert_eq!(done, BroadcastDone { error: 0, message: String::new() });
    assert_eq!(fs::metadata(&path).unwrap().permissions().mode() & 0o777, 0o751);
    let done = broadcast(&node, me(), &path, false, "second").await;
    assert_eq!((done.error, &done.message[..]), (17, "File exists"));
    assert_eq!(fs::read_to_string(&path).unwrap(), "first text");
    assert_eq!(broadcast(&node, me(), &path, true, "second").await.error, 0);
    assert_eq!(fs::read_to_string(&path).unwrap(), "second");
    assert_eq!(fs::read_dir(place.work()).unwrap().count(), 1, "nothing is left beside it");
    node.stop().await;
}

#[tokio::test]
async fn a_broadcast_needs_a_job_of_the_user() {
    let place = Place::new();
    let (_leader, node) = prepared(&place).await;
    let done = broadcast(&node, me(), &place.work().join("no/such"), false, "text").await;
    assert_eq!((done.error, &done.message[..]), (2, "No such file or directory"));
    let done = broadcast(&node, 54_321, &place.work().join("other"), false, "text").await;
    assert_eq!(done.message, "Access/permission denied");
    node.stop().await;
}

async fn list_pids(node: &Node, job_id: u32) -> PidList {
    let signed = sealed(node, me(), ListPids { job_id, step_id: None, with_measures: false }.encode_to_vec()).await;
    client(node).list_pids(signed).await.unwrap().into_inner()
}

#[tokio::test]
async fn a_node_lists_the_processes_of_a_job() {
    let place = Place::new();
    let (mut leader, node) = prepared(&place).await;
    let script = "#!/bin/sh\nsleep 1000 & wait\n";
    leader.order(100, 1, order::Body::LaunchStep(batch(&place.work(), script))).await;
    leader.started().await;
    let mut pids = Vec::new();
    while pids.len() < 2 {
        pids = list_pids(&node, 12).await.pids;
    }
    assert_eq!(pids.iter().filter(|pid| pid.task).count(), 1);
    assert!(pids.iter().all(|pid| (pid.job_id, pid.step_id) == (12, BATCH)));
    assert_eq!(list_pids(&node, 99).await.failure.unwrap().error, 2017);
    leader.order(100, 1, order::Body::EndAttempt(EndAttempt::default())).await;
    leader.exit().await;
    node.stop().await;
}

fn program(path: &Path, text: &str) -> String {
    fs::write(path, text).unwrap();
    fs::set_permissions(path, fs::Permissions::from_mode(0o755)).unwrap();
    path.to_str().unwrap().into()
}

#[tokio::test]
async fn prolog_and_epilog_run_with_the_variables_of_the_job() {
    let mut place = Place::new();
    let log = place.work().join("log");
    let line = |what: &str| {
        format!("#!/bin/sh\necho {what} $SLURM_JOB_ID $SLURM_JOB_USER $SLURM_SCRIPT_CONTEXT >>{}\n", log.display())
    };
    place.hooks.prolog.push(program(&place.dir.path().join("prolog"), &line("before")));
    place.hooks.epilog.push(program(&place.dir.path().join("epilog"), &line("after")));
    let (mut leader, node) = prepared(&place).await;
    let end = EndAttempt { cause: EndCause::Exited as i32, ..EndAttempt::default() };
    leader.order(100, 1, order::Body::EndAttempt(end)).await;
    assert_eq!(leader.released().await.drain_reason, "");
    let text = fs::read_to_string(log).unwrap();
    assert_eq!(text, "before 12 me prolog_slurmd\nafter 12 me epilog_slurmd\n");
    node.stop().await;
}

#[tokio::test]
async fn texts_of_a_job_cannot_make_a_prolog_fail() {
    let mut place = Place::new();
    let log = place.work().join("log");
    let text =
        format!("#!/bin/sh -u\necho $SLURM_JOB_ID ${{#SLURM_JOB_COMMENT}} ${{#SLURM_JOB_NAME}} >{}\n", log.display());
    place.hooks.prolog.push(program(&place.dir.path().join("prolog"), &text));
    let mut leader = Leader::start().await;
    let node = place.start(&leader).await;
    let order::Body::PrepareAttempt(mut prepare) = prepare(&place.work()) else { unreachable!() };
    let spec = prepare.spec.as_mut().unwrap();
    (spec.comment, spec.name) = ("a".repeat(200_000), "a\0b".into());
    leader.order(100, 1, order::Body::PrepareAttempt(prepare)).await;
    leader.prepared().await;
    assert_eq!(fs::read_to_string(log).unwrap(), "12 0 0\n");
    node.stop().await;
}

/// Starts to send a file, and sends nothing more.
async fn unfinished(node: &Node, place: &Place, name: &str) -> tokio::task::JoinHandle<BroadcastDone> {
    let path = place.work().join(name).to_str().unwrap().into();
    let start = BroadcastStart { sluid: 100, attempt: 1, path, mode: 0o600, size: 10, ..BroadcastStart::default() };
    let signed = sealed(node, me(), start.encode_to_vec()).await;
    let chunk = BroadcastChunk { start: Some(signed), data: b"12345"[..].into(), last: false, compressed: false };
    let chunks = tokio_stream::StreamExt::chain(iter([chunk]), tokio_stream::pending());
    let mut client = client(node);
    tokio::spawn(async move { client.broadcast(chunks).await.unwrap().into_inner() })
}

#[tokio::test]
async fn incomplete_files_are_limited_and_end_with_their_job() {
    let place = Place::new();
    let (mut leader, node) = prepared(&place).await;
    let mut streams = Vec::new();
    for number in 0..16 {
        streams.push(unfinished(&node, &place, &format!("file{number}")).await);
    }
    until("they are being written", || fs::read_dir(place.work()).unwrap().count() == 16).await;
    let done = broadcast(&node, me(), &place.work().join("one"), false, "text").await;
    assert_eq!((done.error, done.message.contains("too many files")), (11, true));
    leader.order(100, 1, order::Body::EndAttempt(EndAttempt::default())).await;
    leader.released().await;
    for stream in streams {
        assert_ne!(stream.await.unwrap().error, 0);
    }
    let done = broadcast(&node, me(), &place.work().join("late"), false, "text").await;
    assert_eq!(done.message, "Job/step already completing or completed");
    node.stop().await;
}

#[tokio::test]
async fn a_failed_prolog_refuses_the_attempt() {
    let mut place = Place::new();
    place.hooks.prolog.push(program(&place.dir.path().join("prolog"), "#!/bin/sh\nexit 1\n"));
    let mut leader = Leader::start().await;
    let node = place.start(&leader).await;
    leader.order(100, 1, prepare(&place.work())).await;
    let report::Body::Refused(refused) = leader.report().await else { panic!("not refused") };
    assert_eq!((refused.prolog_failed, &refused.why[..]), (true, "Prolog error"));
    node.stop().await;
}

#[tokio::test]
async fn the_refusal_says_that_the_epilog_has_failed_too() {
    let mut place = Place::new();
    place.hooks.prolog.push(program(&place.dir.path().join("prolog"), "#!/bin/sh\nexit 1\n"));
    place.hooks.epilog.push(program(&place.dir.path().join("epilog"), "#!/bin/sh\nexit 1\n"));
    let mut leader = Leader::start().await;
    let node = place.start(&leader).await;
    leader.order(100, 1, prepare(&place.work())).await;
    let report::Body::Refused(refused) = leader.report().await else { panic!("not refused") };
    assert_eq!((&refused.why[..], &refused.epilog_failure[..]), ("Prolog error", "Epilog error"));
    node.stop().await;
}

#[tokio::test]
async fn a_hanging_prolog_is_killed_after_its_timeout() {
    let mut place = Place::new();
    place.hooks.prolog.push(program(&place.dir.path().join("prolog"), "#!/bin/sh\nsleep 1000\n"));
    place.hooks.prolog_timeout_s = Some(0);
    let mut leader = Leader::start().await;
    let node = place.start(&leader).await;
    leader.order(100, 1, prepare(&place.work())).await;
    let report::Body::Refused(refused) = leader.report().await else { panic!("not refused") };
    assert!(refused.prolog_failed);
    node.stop().await;
}

#[tokio::test]
async fn a_failed_epilog_drains_the_node() {
    let mut place = Place::new();
    place.hooks.epilog.push(program(&place.dir.path().join("epilog"), "#!/bin/sh\nexit 1\n"));
    let (mut leader, node) = prepared(&place).await;
    leader.order(100, 1, order::Body::EndAttempt(EndAttempt::default())).await;
    assert_eq!(leader.released().await.drain_reason, "Epilog error");
    node.stop().await;
}

#[tokio::test]
async fn a_task_prolog_exports_and_prints() {
    let mut place = Place::new();
    let text = "#!/bin/sh\necho export FROM_PROLOG=yes\necho print hello\necho unset HOME\n";
    place.hooks.task_prolog = Some(program(&place.dir.path().join("task_prolog"), text));
    let (mut leader, node) = prepared(&place).await;
    let script = "#!/bin/sh\necho $FROM_PROLOG ${HOME-none}\n";
    leader.order(100, 1, order::Body::LaunchStep(batch(&place.work(), script))).await;
    leader.exit().await;
    assert_eq!(fs::read_to_string(place.work().join("slurm-12.out")).unwrap(), "hello\nyes none\n");
    node.stop().await;
}

#[tokio::test]
async fn a_job_has_slurms_environment() {
    let place = Place::new();
    let (mut leader, node) = prepared(&place).await;
    let mut launch =
        batch(&place.work(), "#!/bin/sh\nenv | grep -E '^(SLURM|CUDA|GPU|TMPDIR|HOSTNAME|ENVIR)' | sort\n");
    launch.environment = b"PATH=/usr/bin:/bin\0SLURM_SUBMIT_DIR=/sub\0"[..].into();
    let facts = launch.facts.as_mut().unwrap();
    (facts.nodes, facts.node_count, facts.node_cpus) = ("n[1-2]".into(), 2, 3);
    (facts.cpus, facts.tasks) = ("3,1".into(), "3,1".into());
    let job = launch.job.as_mut().unwrap();
    (job.policy.account, job.policy.qos, job.alloc_host) = ("root".into(), "normal".into(), "vm".into());
    let request = muster_proto::durable::Request {
        ntasks: 4,
        ntasks_set: true,
        mem_per_cpu_mib: Some(100),
        ..Default::default()
    };
    job.request = request;
    let (uid, gid) = (job.identity.uid, job.identity.gid);
    leader.order(100, 1, order::Body::LaunchStep(launch)).await;
    leader.exit().await;
    let text = fs::read_to_string(place.work().join("slurm-12.out")).unwrap();
    let lines: Vec<&str> = text.lines().filter(|line| !line.starts_with("SLURM_TASK_PID=")).collect();
    let expected = format!(
        "ENVIRONMENT=BATCH\nHOSTNAME=n1\nSLURMD_NODENAME=n1\nSLURM_CLUSTER_NAME=test\nSLURM_CONF=/etc/slurm/slurm.conf\n\
         SLURM_CPUS_ON_NODE=3\nSLURM_GTIDS=0\nSLURM_JOBID=12\nSLURM_JOB_ACCOUNT=root\nSLURM_JOB_CPUS_PER_NODE=3,1\n\
         SLURM_JOB_EXCLUSIVE=NO\nSLURM_JOB_GID={gid}\nSLURM_JOB_ID=12\nSLURM_JOB_NAME=job\nSLURM_JOB_NODELIST=n[1-2]\nSLURM_JOB_NUM_NODES=2\n\
         SLURM_JOB_OVERSUBSCRIBE=NO\nSLURM_JOB_PARTITION=debug\nSLURM_JOB_QOS=normal\nSLURM_JOB_UID={uid}\nSLURM_JOB_USER=me\nSLURM_LOCALID=0\n\
         SLURM_MEM_PER_CPU=100\nSLURM_NNODES=2\nSLURM_NODEID=0\nSLURM_NODELIST=n[1-2]\n\
         SLURM_NPROCS=4\nSLURM_NTASKS=4\nSLURM_OOM_KILL_STEP=0\nSLURM_PRIO_PROCESS=0\nSLURM_PROCID=0\n\
         SLURM_STEPID=-5\nSLURM_STEP_ID=-5\nSLURM_SUBMIT_DIR=/sub\n\
         SLURM_SUBMIT_HOST=vm\nSLURM_TASKS_PER_NODE=3,1\nSLURM_TOPOLOGY_ADDR=n1\nSLURM_TOPOLOGY_ADDR_PATTERN=node\n\
         TMPDIR=/tmp"
    );
    assert_eq!(lines.join("\n"), expected);
    node.stop().await;
}
