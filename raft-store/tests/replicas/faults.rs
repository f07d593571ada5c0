//! Disks that fail, interrupt writes, or lose synced data.

use std::time::Duration;

use muster_model::cluster::{FEATURE_LEVEL_MAX, FEATURE_LEVEL_MIN};
use muster_raft_store::{MemoryDisk, OpenError, Options, ProposeError, Replica, StoreKind};

use crate::cluster::*;

async fn reopen(disk: &MemoryDisk) -> Result<Replica, OpenError> {
    let store = StoreKind::Memory(disk.clone());
    let identity = identity(1, &store);
    Replica::open(options(store, 1), identity, Network::default().transport(1)).await
}

/// A cluster of one replica with ten notes.
async fn one() -> (MemoryDisk, Replica) {
    let disk = MemoryDisk::new(1);
    let replica = open(&Network::default(), &disk, 1).await;
    replica.found(founding(), address(1)).await.unwrap();
    for number in 0..10 {
        write(&replica, number).await.unwrap();
    }
    (disk, replica)
}

#[tokio::test(start_paused = true)]
async fn the_only_voter_keeps_its_quorum_while_nothing_happens() {
    let (_disk, replica) = one().await;
    let leadership = replica.leadership();
    // Many leases of virtual time.
    tokio::time::sleep(std::time::Duration::from_secs(10)).await;
    assert!(leadership.borrow().leads(), "{:?}", *leadership.borrow());
}

#[tokio::test(start_paused = true)]
async fn a_failing_write_ends_the_replica() {
    let (disk, replica) = one().await;
    disk.fail("No space left on device");
    let refused = write(&replica, 10).await;
    assert!(matches!(refused, Err(ProposeError::Unknown(_))), "{refused:?}");
    assert_eq!(replica.failed().await.why, "log: No space left on device");
    let refused = write(&replica, 11).await;
    assert!(matches!(refused, Err(ProposeError::Unavailable(_))), "{refused:?}");
    assert!(replica.read_index().await.is_err());
}

#[tokio::test(start_paused = true)]
async fn an_interrupted_write_is_not_damage() {
    let (disk, replica) = one().await;
    disk.set_sync_ms(50);
    let late = tokio::spawn(async move { write(&replica, 10).await });
    tokio::time::sleep(std::time::Duration::from_millis(10)).await;
    disk.crash_keeping(1);
    late.abort();
    let again = reopen(&disk).await.unwrap();
    again.leadership().wait_for(|now| now.leads()).await.unwrap();
    again.read_index().await.unwrap();
    assert_eq!(missing(&again, 0..10), []);
}

#[tokio::test(start_paused = true)]
async fn a_log_that_ends_before_what_was_acknowledged_is_damaged() {
    let (disk, replica) = one().await;
    let mark_lag = std::time::Duration::from_millis(100);
    tokio::time::sleep(mark_lag + mark_lag).await;
    drop(replica);
    disk.crash();
    assert!(disk.lose_synced_entries(1));
    let Err(error @ OpenError::Damaged { .. }) = reopen(&disk).await else { panic!("opened") };
    assert_eq!(
        error.to_string(),
        "memory: damaged: the log ends at entry 11, although entry 12 was acknowledged. This store must never be used \
         again. If the other controllers are a majority, move the directory aside: the controller then joins as a new \
         one"
    );
}

/// The documentation of the appender allows this.
#[tokio::test(start_paused = true)]
async fn a_loss_after_the_watermark_is_not_noticed() {
    let (disk, replica) = one().await;
    drop(replica);
    disk.crash();
    assert!(!disk.lose_synced_entries(1));
    assert!(reopen(&disk).await.is_ok());
}

/// The follower had acknowledged the lost entry, so the leader notices the loss.
#[tokio::test(start_paused = true)]
async fn a_follower_that_lost_acknowledged_entries_does_not_count() {
    let mut three = Three::found().await;
    for number in 0..10 {
        write(&three.replicas[&1], number).await.unwrap();
    }
    three.agree().await;
    three.kill(3);
    assert!(three.disks[&3].lose_synced_entries_unnoticed(1));
    three.restart(3).await;
    let leader = three.replicas[&1].clone();
    until(|| leader.distrusted() == [3]).await;
    // The others continue, and the follower receives no new entries.
    write(&leader, 10).await.unwrap();
    tokio::time::sleep(Duration::from_secs(2)).await;
    assert!(leader.leadership().borrow().leads());
    assert_eq!(missing(&three.replicas[&3], [10]), [10]);
    // The leader and this follower are not a majority.
    three.kill(2);
    until(|| !leader.leadership().borrow().leads()).await;
    let alone = tokio::time::timeout(Duration::from_secs(5), write(&leader, 11)).await;
    assert!(!matches!(alone, Ok(Ok(_))), "{alone:?}");
    three.restart(2).await;
    three.leader().await;
    assert_eq!(missing(&leader, 0..11), []);
}

#[tokio::test(start_paused = true)]
async fn a_follower_counts_after_a_power_failure_without_loss() {
    let mut three = Three::found().await;
    for number in 0..10 {
        write(&three.replicas[&1], number).await.unwrap();
    }
    three.kill(3);
    three.restart(3).await;
    three.agree().await;
    assert_eq!(three.leader().await.distrusted(), []);
}

async fn until(is_so: impl Fn() -> bool) {
    while !is_so() {
        tokio::time::sleep(Duration::from_millis(10)).await;
    }
}

#[tokio::test(start_paused = true)]
async fn after_a_clean_stop_the_watermark_is_exact() {
    let (disk, replica) = one().await;
    replica.stop().await;
    assert!(disk.lose_synced_entries(1));
    assert!(matches!(reopen(&disk).await, Err(OpenError::Damaged { .. })));
}

#[tokio::test(start_paused = true)]
async fn a_lost_vote_is_damage() {
    let (disk, _replica) = one().await;
    disk.crash();
    disk.lose_vote();
    assert!(matches!(reopen(&disk).await, Err(OpenError::Damaged { .. })));
}

#[tokio::test(start_paused = true)]
async fn a_store_is_opened_under_its_own_identity_only() {
    let (disk, replica) = one().await;
    replica.stop().await;
    let store = StoreKind::Memory(disk.clone());
    let mut other = identity(2, &store);
    let transport = || Network::default().transport(1);
    let refused = Replica::open(options(store.clone(), 1), other.clone(), transport()).await;
    assert!(matches!(refused, Err(OpenError::AnotherIdentity { .. })));
    other.replica = 1;
    other.store_id = [1; 16];
    let refused = Replica::open(options(store.clone(), 1), other, transport()).await;
    assert!(matches!(refused, Err(OpenError::AnotherIdentity { .. })));
    reopen(&disk).await.unwrap();
}

async fn open_with_an_old_program(disk: &MemoryDisk) -> Result<Replica, OpenError> {
    let store = StoreKind::Memory(disk.clone());
    let old = Options { feature_level_max: FEATURE_LEVEL_MAX - 1, ..options(store.clone(), 1) };
    Replica::open(old, identity(1, &store), Network::default().transport(1)).await
}

#[tokio::test(start_paused = true)]
async fn an_old_program_does_not_open_rows_of_a_newer_level() {
    let (disk, replica) = one().await;
    // This flushes the rows.
    replica.stop().await;
    let refused = open_with_an_old_program(&disk).await;
    let Err(OpenError::TooNew { level, understands, .. }) = refused else { panic!("opened: {:?}", refused.err()) };
    assert_eq!((level, understands), (FEATURE_LEVEL_MAX, FEATURE_LEVEL_MAX - 1));
    reopen(&disk).await.unwrap();
}

#[tokio::test(start_paused = true)]
async fn the_rows_are_flushed_when_the_feature_level_rises() {
    let disk = MemoryDisk::new(1);
    let replica = open(&Network::default(), &disk, 1).await;
    replica.found(founding_at(FEATURE_LEVEL_MAX - 1), address(1)).await.unwrap();
    replica.propose(raise_level()).await.unwrap();
    disk.crash();
    let refused = open_with_an_old_program(&disk).await;
    assert!(matches!(refused, Err(OpenError::TooNew { .. })), "the rows lack the level: {:?}", refused.err());
}

#[tokio::test(start_paused = true)]
async fn an_entry_below_the_oldest_level_ends_the_replica_and_names_the_next_step() {
    let (_disk, replica) = one().await;
    let old = muster_proto::durable::Batch { feature_level: FEATURE_LEVEL_MIN - 1, ..note(77) };
    assert!(replica.propose(old).await.is_err());
    let why = replica.failed().await.why;
    assert!(why.contains(&format!("has feature level {},", FEATURE_LEVEL_MIN - 1)), "{why}");
    assert!(why.contains("muster upgrade finish"), "{why}");
    assert_eq!(missing(&replica, [77]), [77]);
}

#[tokio::test(start_paused = true)]
async fn a_log_with_entries_of_a_newer_program_is_not_damaged() {
    let disk = MemoryDisk::new(1);
    let replica = open(&Network::default(), &disk, 1).await;
    replica.found(founding(), address(1)).await.unwrap();
    for number in 0..12 {
        write(&replica, number).await.unwrap();
    }
    // The rows were not flushed, so only the log has the new level.
    disk.crash();
    let refused = open_with_an_old_program(&disk).await;
    let Err(error @ OpenError::Beyond { .. }) = refused else { panic!("not beyond: {:?}", refused.err()) };
    let why = format!("feature level {FEATURE_LEVEL_MAX} is newer than this version");
    assert_eq!(error.to_string(), format!("memory: {why}: start the newer version again"));
    let newer = reopen(&disk).await.unwrap();
    newer.leadership().wait_for(|now| now.leads()).await.unwrap();
    newer.read_index().await.unwrap();
    assert_eq!(missing(&newer, 0..12), []);
}

#[tokio::test(start_paused = true)]
async fn a_stopped_replica_continues_where_it_stopped() {
    let (disk, replica) = one().await;
    let digest = replica.digest();
    replica.stop().await;
    let again = reopen(&disk).await.unwrap();
    assert_eq!(again.digest(), digest, "loaded from the rows, without the log");
}

#[tokio::test(start_paused = true)]
async fn timers_that_contradict_each_other_are_refused() {
    let store = StoreKind::Memory(MemoryDisk::new(1));
    let identity = identity(1, &store);
    let mut options = Options::new(store);
    options.timers.heartbeat_ms = 500;
    let refused = Replica::open(options, identity, Network::default().transport(1)).await;
    assert!(matches!(refused, Err(OpenError::Options(_))));
}
