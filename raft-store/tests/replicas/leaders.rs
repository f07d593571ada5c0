//! Leaders die, lose their network, or hand over. Acknowledged changes are never lost.

use std::time::Duration;

use futures::FutureExt;
use muster_raft_store::{ProposeError, ReadIndexError};
use tokio::time::Instant;

use crate::cluster::*;

#[tokio::test(start_paused = true)]
async fn a_dead_leader_is_replaced_and_nothing_acknowledged_is_lost() {
    let mut three = Three::found().await;
    for number in 0..50 {
        write(&three.replicas[&1], number).await.unwrap();
    }
    three.kill(1);
    let died = Instant::now();
    let leader = three.leader().await;
    write(leader, 50).await.unwrap();
    assert!(died.elapsed() < Duration::from_secs(2), "{:?}", died.elapsed());
    assert_eq!(missing(leader, 0..=50), []);
    three.restart(1).await;
    three.agree().await;
    assert_eq!(missing(&three.replicas[&1], 0..=50), []);
}

#[tokio::test(start_paused = true)]
async fn a_power_failure_of_all_replicas_loses_nothing_acknowledged() {
    let mut three = Three::found().await;
    for disk in three.disks.values() {
        disk.set_sync_ms(3);
    }
    let leader = three.replicas[&1].clone();
    let writes = (0..200).map(|number| {
        let leader = leader.clone();
        tokio::spawn(async move { write(&leader, number).await.is_ok().then_some(number) })
    });
    let writes: Vec<_> = writes.collect();
    let half = leader.metrics().last_index + 20;
    leader.applied().wait_for(|applied| applied.index >= half).await.unwrap();
    for replica in 1..=3 {
        three.kill(replica);
    }
    drop(leader);
    let mut acked = Vec::new();
    for write in writes {
        acked.extend(write.await.unwrap());
    }
    assert!(acked.len() >= 20, "{}", acked.len());
    for replica in 1..=3 {
        three.restart(replica).await;
    }
    three.agree().await;
    assert_eq!(missing(three.leader().await, acked), []);
}

#[tokio::test(start_paused = true)]
async fn a_leader_that_is_cut_off_is_replaced() {
    let three = Three::found().await;
    let old = &three.replicas[&1];
    three.network.cut_off(1);
    let mut lost = old.leadership();
    lost.wait_for(|now| !now.leads()).await.unwrap();
    assert!(matches!(old.read_index().await, Err(ReadIndexError::Unavailable(_))));
    assert_eq!(write(old, 1).await, Err(ProposeError::NotLeader { leader: None }), "it has no quorum");
    write(three.leader().await, 2).await.unwrap();
    three.network.heal();
    three.agree().await;
    assert_eq!(missing(old, [2]), []);
    assert_eq!(missing(old, [1]), [1], "never committed");
}

#[tokio::test(start_paused = true)]
async fn only_the_replica_without_links_counts_as_cut_off() {
    for alone in [1, 3] {
        let three = Three::found().await;
        let is_cut_off = async |replica: u64| {
            tokio::time::timeout(Duration::from_secs(2), three.replicas[&replica].until_cut_off()).await.is_ok()
        };
        assert!(!is_cut_off(alone).await);
        three.network.cut_off(alone);
        assert_eq!(tokio::join!(is_cut_off(alone), is_cut_off(2)), (true, false), "replica {alone}");
        three.network.heal();
        three.agree().await;
        assert!(!is_cut_off(alone).await);
    }
}

#[tokio::test(start_paused = true)]
async fn a_minority_does_not_raise_the_term() {
    let three = Three::found().await;
    let term = three.replicas[&1].metrics().term;
    three.network.cut_off(3);
    tokio::time::sleep(Duration::from_secs(30)).await;
    three.network.heal();
    three.agree().await;
    assert_eq!(three.leader().await.identity().replica, 1);
    assert_eq!(three.replicas[&3].metrics().term, term, "pre-vote");
}

#[tokio::test(start_paused = true)]
async fn a_planned_handover_is_quick() {
    let three = Three::found().await;
    let asked = Instant::now();
    three.replicas[&1].transfer_leader(3).await.unwrap();
    write(&three.replicas[&3], 1).await.unwrap();
    assert!(asked.elapsed() < Duration::from_millis(200), "{:?}", asked.elapsed());
    assert_eq!(three.leader().await.identity().replica, 3);
}

#[tokio::test(start_paused = true)]
async fn a_leader_whose_disk_hangs_hands_over() {
    let three = Three::found().await;
    three.disks[&1].set_sync_ms(3_600_000);
    let stuck = three.replicas[&1].clone();
    let began = Instant::now();
    let waiting = tokio::spawn(async move { write(&stuck, 1).await });
    let mut second = three.replicas[&2].leadership();
    let elected = second.wait_for(|now| now.leader.as_ref().is_some_and(|leader| leader.replica != 1));
    let leader = elected.await.unwrap().leader.clone().unwrap();
    write(&three.replicas[&leader.replica], 2).await.unwrap();
    assert!(began.elapsed() < Duration::from_millis(800), "two election time-outs: {:?}", began.elapsed());
    waiting.abort();
}

#[tokio::test(start_paused = true)]
async fn a_leader_whose_disk_hangs_for_ever_ends() {
    let three = Three::found().await;
    three.disks[&1].set_sync_ms(3_600_000);
    let stuck = three.replicas[&1].clone();
    let waiting = tokio::spawn(async move { write(&stuck, 1).await });
    let why = three.replicas[&1].failed().await.why;
    assert!(why.starts_with("the disk has been writing one entry for "), "{why}");
    write(&three.replicas[&three.leader().await.identity().replica], 2).await.unwrap();
    waiting.abort();
}

#[tokio::test(start_paused = true)]
async fn writes_that_are_slow_on_every_disk_change_no_leader() {
    let mut three = Three::found().await;
    write(&three.replicas[&1], 0).await.unwrap();
    // This must hold just after a start too.
    for replica in 1..=3 {
        three.kill(replica);
        three.restart(replica).await;
    }
    let leader = three.leader().await.clone();
    write(&leader, 1).await.unwrap();
    let term = leader.metrics().term;
    // Each write takes several election time-outs, and a different time on each disk.
    for (replica, disk) in &three.disks {
        disk.set_sync_ms(if *replica == leader.identity().replica { 1_500 } else { 1_000 + replica * 100 });
    }
    for number in 2..6 {
        write(&leader, number).await.unwrap();
    }
    assert_eq!(leader.metrics().term, term, "the same leader all the time");
    let ends = futures::future::select_all(three.replicas.values().map(|replica| replica.failed().boxed()));
    let ended = tokio::time::timeout(Duration::from_secs(2), ends.map(|(why, ..)| why)).await;
    assert!(ended.is_err(), "{ended:?}");
}

#[tokio::test(start_paused = true)]
async fn a_follower_reads_what_was_acknowledged() {
    let three = Three::found().await;
    for number in 0..20 {
        let written = write(&three.replicas[&1], number).await.unwrap();
        let read = three.replicas[&2].read_index().await.unwrap();
        assert!(read >= written.index);
        assert_eq!(missing(&three.replicas[&2], [number]), []);
        let blob = three.replicas[&2].blob(&note_key(number)).unwrap().unwrap();
        assert_eq!(blob, format!("note {number}"));
    }
}

#[tokio::test(start_paused = true)]
async fn an_idle_leader_confirms_a_read_in_one_round_trip() {
    let three = Three::found().await;
    let leader = &three.replicas[&1];
    let round_trip = Duration::from_millis(1);
    for idle_ms in [10, 60, 200, 5_000] {
        write(leader, idle_ms).await.unwrap();
        tokio::time::sleep(Duration::from_millis(idle_ms)).await;
        for _ in 0..3 {
            let asked = Instant::now();
            leader.read_index().await.unwrap();
            // A regular heartbeat may be on its way, and the next one waits for it.
            assert!(asked.elapsed() <= round_trip * 2, "after {idle_ms} ms: {:?}", asked.elapsed());
        }
    }
}

#[tokio::test(start_paused = true)]
async fn late_answers_to_a_replaced_leader_confirm_no_read() {
    let mut three = Three::found().await;
    three.agree().await;
    let (old, network) = (three.replicas.remove(&1).unwrap(), &three.network);
    let moment = || tokio::time::sleep(Duration::from_millis(10));
    moment().await;
    network.hold_answers(1, 2);
    network.hold_answers(1, 3);
    assert!(tokio::time::timeout(Duration::from_millis(10), write(&old, 1)).await.is_err());
    network.cut_off(1);
    let written = write(three.leader().await, 2).await.unwrap();
    let (read, ()) = tokio::join!(old.read_index(), async {
        for follower in [2, 3] {
            moment().await;
            network.release_answers(1, follower);
        }
    });
    assert_eq!(missing(&old, [1, 2]), [2], "the late answers have arrived");
    assert!(read.is_err(), "a replaced leader read at {read:?}, after {} was acknowledged", written.index);
}

#[tokio::test(start_paused = true)]
async fn after_a_leader_removed_itself_another_leads() {
    let three = Three::found().await;
    three.replicas[&1].remove(1).await.unwrap();
    let mut second = three.replicas[&2].leadership();
    let elected = second.wait_for(|now| now.leader.as_ref().is_some_and(|leader| leader.replica != 1));
    let leader = elected.await.unwrap().leader.clone().unwrap();
    write(&three.replicas[&leader.replica], 1).await.unwrap();
}

#[tokio::test(start_paused = true)]
async fn one_seed_gives_one_history() {
    async fn history() -> Vec<(u64, u64)> {
        let mut three = Three::found().await;
        let mut seen = Vec::new();
        for round in 0..3 {
            let leader = three.leader().await.identity().replica;
            let written = write(&three.replicas[&leader], round).await.unwrap();
            seen.push((leader, written.index));
            three.kill(leader);
            three.restart(leader).await;
            three.agree().await;
        }
        seen
    }
    assert_eq!(history().await, history().await);
}
