//! A leader is elected with disks and networks of any speed, and then stays.

use std::time::Duration;

use tokio::time::{Instant, sleep, timeout};

use crate::cluster::*;

/// Kills replica 1. Returns the time until the next write, and the terms that it took.
async fn failover(three: &mut Three, is_closed: bool) -> (Duration, u64) {
    let (term, died) = (three.replicas[&1].metrics().term, Instant::now());
    three.kill(1);
    three.replicas.values().filter(|_| is_closed).for_each(|replica| replica.on_connection_closed(1));
    let written = async { while write(three.leader().await, 1).await.is_err() {} };
    timeout(Duration::from_secs(120), written).await.expect("a leader is elected");
    (died.elapsed(), three.leader().await.metrics().term - term)
}

#[tokio::test(start_paused = true)]
async fn one_election_is_enough_however_slow_the_disks_have_become() {
    for sync_ms in [0, 50, 75, 100, 200, 400, 1_000, 4_000] {
        let mut three = Three::found().await;
        three.agree().await;
        three.disks.values().for_each(|disk| disk.set_sync_ms(sync_ms));
        let (took, terms) = failover(&mut three, false).await;
        assert!(took < Duration::from_millis(600 + 5 * sync_ms), "syncs of {sync_ms} ms: {took:?}");
        assert_eq!(terms, 1, "syncs of {sync_ms} ms");
    }
}

#[tokio::test(start_paused = true)]
async fn a_leader_is_elected_and_stays_however_long_a_round_trip_takes() {
    for ms in [10, 100, 300, 900] {
        let mut three = Three::found().await;
        three.agree().await;
        three.network.set_round_trip(Duration::from_millis(ms));
        let (took, _) = failover(&mut three, false).await;
        assert!(took < Duration::from_millis(600 + 10 * ms), "round trips of {ms} ms: {took:?}");
        let term = three.leader().await.metrics().term;
        sleep(Duration::from_secs(60)).await;
        assert_eq!(three.leader().await.metrics().term, term, "round trips of {ms} ms");
    }
}

#[tokio::test(start_paused = true)]
async fn a_closed_connection_starts_the_election_at_once() {
    let mut three = Three::found().await;
    three.agree().await;
    let (took, terms) = failover(&mut three, true).await;
    assert!(took < Duration::from_millis(50) && terms == 1, "{took:?}, {terms} terms");
}

#[tokio::test(start_paused = true)]
async fn a_leader_that_only_replaces_its_connections_stays() {
    let three = Three::found().await;
    three.agree().await;
    let term = three.replicas[&1].metrics().term;
    three.replicas.values().for_each(|replica| replica.on_connection_closed(1));
    sleep(Duration::from_secs(2)).await;
    assert_eq!(three.leader().await.metrics().term, term);
}

#[tokio::test(start_paused = true)]
async fn a_replica_that_is_cut_off_for_longer_than_openrafts_time_outs_starts_no_election() {
    let three = Three::found().await;
    three.agree().await;
    let term = three.replicas[&3].metrics().term;
    three.network.cut_off(3);
    sleep(Duration::from_secs(300)).await;
    assert_eq!(three.replicas[&3].metrics().term, term);
}

#[tokio::test(start_paused = true)]
async fn a_follower_that_truncates_its_log_on_a_slow_disk_keeps_the_quorum() {
    let mut three = Three::found().await;
    three.agree().await;
    let follower = three.replicas.remove(&1).unwrap();
    three.network.cut_off(1);
    assert!(timeout(Duration::from_millis(10), write(&follower, 1)).await.is_err());
    let leader = three.leader().await.clone();
    write(&leader, 2).await.unwrap();
    three.kill(if leader.identity().replica == 2 { 3 } else { 2 });
    three.disks[&1].set_sync_ms(3_000);
    three.network.heal();
    // The first sync stores the new leader's vote, and the second one removes the entry that was never committed.
    sleep(Duration::from_millis(5_000)).await;
    assert!(leader.leadership().borrow().leads());
}

#[tokio::test(start_paused = true)]
async fn a_handover_on_slow_disks_takes_one_election() {
    let three = Three::found().await;
    three.disks.values().for_each(|disk| disk.set_sync_ms(1_000));
    write(&three.replicas[&1], 0).await.unwrap();
    let term = three.replicas[&1].metrics().term;
    three.replicas[&1].transfer_leader(3).await.unwrap();
    write(three.leader().await, 1).await.unwrap();
    assert_eq!(three.replicas[&3].metrics().term, term + 1);
    assert!(three.replicas[&3].leadership().borrow().leads());
}

#[tokio::test(start_paused = true)]
async fn a_handover_to_a_dead_replica_costs_one_time_out() {
    let mut three = Three::found().await;
    three.agree().await;
    three.kill(3);
    let asked = Instant::now();
    let _elected = three.replicas[&1].transfer_leader(3).await;
    write(three.leader().await, 1).await.unwrap();
    assert!(asked.elapsed() < Duration::from_millis(700), "{:?}", asked.elapsed());
}
