//! The node's lease with real supervisors, with and without a living daemon.

// A panic anywhere in this file fails the test, as it should.

use std::path::Path;
use std::sync::atomic::Ordering;
use std::time::Duration;

use crate::support::*;
use muster_proto::wire::{EndAttempt, order, report};
use nix::sys::signal::{Signal, kill};
use nix::unistd::Pid;
use prost::Message;

const LEASE_MS: u64 = 2_000;
const STEP_DIR: &str = "steps/100.1.4294967291";
/// Ignores TERM, like its child. Writes both pids after that.
const DEAF: &str = "#!/bin/sh
trap '' TERM HUP
( setsid /bin/sh -c 'trap \"\" TERM HUP; while :; do /bin/sleep 1; done' & echo $! >child )
echo $$ >pid.new; mv pid.new pid
while :; do /bin/sleep 1; done
";

async fn until(what: &str, mut is_so: impl FnMut() -> bool) {
    let waiting = async {
        while !is_so() {
            tokio::time::sleep(Duration::from_millis(10)).await;
        }
    };
    tokio::time::timeout(PATIENCE, waiting).await.unwrap_or_else(|_| panic!("not in time: {what}"));
}

/// A node with a lease that is renewed continually, and a script on it that never ends.
async fn leased(place: &Place) -> (Leader, Node) {
    let mut leader = Leader::start().await;
    leader.lease.wanted_ms.store(LEASE_MS, Ordering::SeqCst);
    leader.lease.renews.store(true, Ordering::SeqCst);
    let node = place.start(&leader).await;
    let lease = leader.lease.clone();
    until("the lease is on record", || lease.recorded_ms.load(Ordering::SeqCst) == LEASE_MS).await;
    let file = place.spool().join("lease");
    until("the lease was renewed", || file.exists()).await;
    leader.order(100, 1, prepare(&place.work())).await;
    leader.prepared().await;
    leader.order(100, 1, order::Body::LaunchStep(batch(&place.work(), DEAF))).await;
    leader.started().await;
    let pid = place.work().join("pid");
    until("the script runs", || pid.exists()).await;
    (leader, node)
}

fn renewed_until(place: &Place) -> u64 {
    let text = std::fs::read_to_string(place.spool().join("lease")).unwrap();
    text.split_whitespace().nth(1).unwrap().parse().unwrap()
}

fn lives(place: &Place, file: &str) -> bool {
    let pid = std::fs::read_to_string(place.work().join(file)).unwrap();
    // A zombie is dead.
    let stat = std::fs::read_to_string(Path::new("/proc").join(pid.trim()).join("stat"));
    stat.is_ok_and(|stat| !stat.contains(") Z "))
}

fn exit_record(place: &Place) -> Option<muster_proto::durable::StepExit> {
    let bytes = std::fs::read(place.spool().join(STEP_DIR).join("exit")).ok()?;
    Message::decode(&bytes[..]).ok()
}

#[tokio::test]
async fn jobs_run_while_the_lease_is_renewed_and_end_with_it() {
    let place = Place::new();
    let (mut leader, node) = leased(&place).await;
    let first = renewed_until(&place);
    until("a lease that would be over by now", || renewed_until(&place) > first + LEASE_MS).await;
    assert!(lives(&place, "pid") && exit_record(&place).is_none(), "it was renewed");
    // The leader still answers the node, but has lost its quorum.
    leader.lease.renews.store(false, Ordering::SeqCst);
    let released = loop {
        match leader.report().await {
            report::Body::Released(released) => break released,
            report::Body::StepExit(exit) => panic!("an exit that says nothing of the job: {exit:?}"),
            _ => {}
        }
    };
    assert!(released.exit.is_none());
    assert!(!lives(&place, "pid") && !lives(&place, "child"));
    leader.order(200, 1, prepare(&place.work())).await;
    // Orders are carried out in order.
    let next = leader.answer_to(300, 1, order::Body::EndAttempt(EndAttempt::default())).await;
    assert!(matches!(&next, report::Body::Refused(refused) if refused.sluid == 300), "nothing is begun: {next:?}");
    let ended = renewed_until(&place);
    leader.lease.renews.store(true, Ordering::SeqCst);
    until("a new lease", || renewed_until(&place) > ended).await;
    leader.order(200, 1, prepare(&place.work())).await;
    // The refusal may be repeated before.
    while !matches!(leader.report().await, report::Body::Prepared(_)) {}
    node.stop().await;
}

#[tokio::test]
async fn without_a_freezer_a_node_gives_up_a_lease_that_the_site_has_not_set_and_keeps_its_job() {
    let mut place = Place::new();
    let (leader, node) = leased(&place).await;
    node.stop().await;
    place.names_proof = false;
    let node = place.start(&leader).await;
    until("no lease is on record", || leader.lease.recorded_ms.load(Ordering::SeqCst) == 0).await;
    until("the lease has no end", || renewed_until(&place) == u64::MAX).await;
    node.stop().await;
    tokio::time::sleep(Duration::from_millis(LEASE_MS + 500)).await;
    assert!(lives(&place, "pid") && exit_record(&place).is_none());

    let node = place.start(&leader).await;
    send(Signal::SIGKILL, &supervisor(&place));
    until("the script has ended", || !lives(&place, "pid") && !lives(&place, "child")).await;
    assert_eq!(leader.lease.recorded_ms.load(Ordering::SeqCst), 0);
    node.stop().await;
}

fn parent(pid: &str) -> String {
    let stat = std::fs::read_to_string(format!("/proc/{pid}/stat")).unwrap();
    stat.rsplit_once(") ").unwrap().1.split(' ').nth(1).unwrap().to_owned()
}

fn supervisor(place: &Place) -> String {
    parent(std::fs::read_to_string(place.work().join("pid")).unwrap().trim())
}

fn send(signal: Signal, pid: &str) {
    kill(Pid::from_raw(pid.parse().unwrap()), signal).unwrap();
}

fn now_ms() -> u64 {
    muster_noded::host::boot_clock()()
}

async fn until_exit(place: &Place) -> (u32, bool, String) {
    until("the exit record", || exit_record(place).is_some()).await;
    let record = exit_record(place).unwrap();
    (record.wait_status, record.void, record.error)
}

#[tokio::test]
async fn renewals_need_no_file_also_after_a_restart() {
    let place = Place::new();
    let (leader, node) = leased(&place).await;
    node.stop().await;
    let node = place.start(&leader).await;
    // Every write of the file fails from now on.
    let next = place.spool().join("lease.new");
    until("a directory in the way", || {
        std::fs::create_dir(&next).inspect_err(|_| _ = std::fs::remove_file(&next)).is_ok()
    })
    .await;
    until("the end that the file has", || now_ms() > renewed_until(&place) + LEASE_MS / 2).await;
    assert!(lives(&place, "pid") && exit_record(&place).is_none());
    node.stop().await;
    assert_eq!(until_exit(&place).await, (9, true, String::new()));
}

/// As a daemon renews it that cannot reach the shared page.
#[tokio::test]
async fn a_renewal_in_the_file_alone_counts() {
    let place = Place::new();
    let (_leader, node) = leased(&place).await;
    node.stop().await;
    let later = renewed_until(&place) + LEASE_MS;
    std::fs::write(place.spool().join("lease"), format!("{} {later}\n", muster_noded::host::boot_id())).unwrap();
    assert_eq!(until_exit(&place).await, (9, true, String::new()));
    assert!(now_ms() >= later);
}

#[tokio::test]
async fn a_step_ends_with_the_lease_while_its_supervisor_and_the_file_hang() {
    let place = Place::new();
    let (_leader, node) = leased(&place).await;
    node.stop().await;
    let (file, supervisor) = (place.spool().join("lease"), supervisor(&place));
    std::fs::remove_file(&file).unwrap();
    // A FIFO without a writer: open(2) blocks for ever.
    nix::unistd::mkfifo(&file, nix::sys::stat::Mode::S_IRWXU).unwrap();
    send(Signal::SIGSTOP, &supervisor);
    until("the end of the tasks", || !lives(&place, "pid") && !lives(&place, "child")).await;
    send(Signal::SIGCONT, &supervisor);
    assert_eq!(until_exit(&place).await, (9, true, String::new()));
}

#[tokio::test]
async fn supervisors_end_their_steps_without_the_daemon() {
    let place = Place::new();
    let (mut leader, node) = leased(&place).await;
    node.stop().await;
    assert!(lives(&place, "pid"), "they outlive the daemon, for as long as the lease");
    until("the exit record", || exit_record(&place).is_some()).await;
    let record = exit_record(&place).unwrap();
    assert_eq!((record.wait_status, record.void), (9, true));
    assert!(!lives(&place, "pid") && !lives(&place, "child"));
    let node = place.start(&leader).await;
    let released = loop {
        match leader.report().await {
            report::Body::Released(released) => break released,
            report::Body::StepExit(exit) => panic!("an exit that says nothing of the job: {exit:?}"),
            _ => {}
        }
    };
    assert!(released.exit.is_none());
    node.stop().await;
}
