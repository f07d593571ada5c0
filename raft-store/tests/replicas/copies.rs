//! Copies of the state that are slow, stall, or find no room, and the log that the leader keeps for them.

use std::ops::Range;
use std::time::Duration;

use muster_raft_store::{MemoryDisk, Options, Replica, StoreKind, Timers};
use tokio::time::sleep;

use crate::cluster::*;

const SECOND: Duration = Duration::from_secs(1);
const MINUTE: Duration = Duration::from_secs(60);
const DAY: Duration = Duration::from_secs(86_400);
const LOG_KEEP: u64 = 10;
const SNAPSHOT_EVERY: u64 = 20;

/// A leader whose log is purged, and an empty replica.
struct Pair {
    network: Network,
    disks: [MemoryDisk; 2],
    leader: Replica,
    learner: Replica,
}

impl Pair {
    async fn new() -> Pair {
        let (network, disks) = (Network::default(), [1, 2].map(MemoryDisk::new));
        let forgetful = |replica: u64| {
            let store = StoreKind::Memory(disks[replica as usize - 1].clone());
            // With few heartbeats, the minutes of these tests pass quickly.
            let timers = Timers { heartbeat_ms: 900, election_ms: 3_000, ..Timers::default() };
            Options { snapshot_every: SNAPSHOT_EVERY, log_keep: LOG_KEEP, timers, ..options(store, replica) }
        };
        let leader = open_with(&network, forgetful(1), 1).await;
        let learner = open_with(&network, forgetful(2), 2).await;
        leader.found(founding(), address(1)).await.unwrap();
        let pair = Pair { network, disks, leader, learner };
        pair.write(0..100).await;
        assert!(pair.has_short_log());
        pair
    }

    async fn begin_copy(&self, chunk_time: Duration) {
        self.network.set_chunk_time(chunk_time);
        self.leader.add_learner(peer(2)).await.unwrap();
        sleep(SECOND).await;
    }

    /// Also leaves the leader time to purge its log.
    async fn write(&self, numbers: Range<u64>) {
        for number in numbers {
            write(&self.leader, number).await.unwrap();
        }
        sleep(SECOND).await;
    }

    async fn is_copied_within(&self, limit: Duration) -> bool {
        let (index, mut applied) = (self.leader.digest().0, self.learner.applied());
        let has_arrived = tokio::time::timeout(limit, applied.wait_for(|applied| applied.index >= index)).await.is_ok();
        has_arrived && self.learner.digest() == self.leader.digest()
    }

    fn has_short_log(&self) -> bool {
        let metrics = self.leader.metrics();
        (LOG_KEEP..=LOG_KEEP + SNAPSHOT_EVERY).contains(&(metrics.last_index - metrics.purged_index))
    }

    /// The learner is up to date at first. Then it answers each append, but stays about 150 entries behind.
    async fn write_with_slow_learner(&self, free_bytes: u64) {
        self.begin_copy(Duration::ZERO).await;
        assert!(self.is_copied_within(SECOND).await);
        self.write(100..101).await;
        self.disks[0].set_free_bytes(free_bytes);
        self.network.set_round_trip(SECOND * 3 / 2);
        for number in 101..1_000 {
            write(&self.leader, number).await.unwrap();
            sleep(SECOND / 100).await;
        }
    }

    /// Leaves the learner with a complete copy, and with 100 further entries that it cannot acknowledge.
    async fn begin_catch_up(&self) {
        self.begin_copy(SECOND).await;
        self.write(100..200).await;
        self.network.hold_answers(1, 2);
        sleep(SECOND * 15).await;
        assert_eq!(missing(&self.learner, 0..100), []);
    }
}

#[tokio::test(start_paused = true)]
async fn a_copy_that_makes_progress_arrives_however_long_it_takes() {
    let pair = Pair::new().await;
    pair.begin_copy(MINUTE * 2).await;
    assert!(!pair.is_copied_within(MINUTE * 11).await);
    let progress = pair.leader.copy_progress(2).unwrap();
    assert!(progress.sent_bytes > 0 && (1..100).contains(&progress.percent), "{progress:?}");
    assert!(pair.is_copied_within(MINUTE * 60).await);
    sleep(SECOND).await;
    assert_eq!(pair.leader.copy_progress(2), None);
    assert_eq!(pair.network.copies(), 1);
}

#[tokio::test(start_paused = true)]
async fn a_copy_without_progress_begins_again() {
    let pair = Pair::new().await;
    pair.begin_copy(DAY).await;
    pair.network.set_chunk_time(Duration::ZERO);
    assert!(pair.is_copied_within(MINUTE * 6).await);
    assert_eq!(pair.network.copies(), 2);
}

#[tokio::test(start_paused = true)]
async fn a_copy_that_its_receiver_no_longer_knows_begins_again_soon() {
    let pair = Pair::new().await;
    pair.begin_copy(DAY).await;
    pair.network.set_chunk_time(Duration::ZERO);
    let learner = open(&pair.network, &MemoryDisk::new(3), 2).await;
    assert!(Pair { learner, ..pair }.is_copied_within(SECOND * 20).await);
}

#[tokio::test(start_paused = true)]
async fn a_busy_leader_keeps_the_log_for_a_copy_and_purges_it_afterwards() {
    let pair = Pair::new().await;
    pair.begin_copy(SECOND * 10).await;
    pair.write(100..300).await;
    assert!(!pair.has_short_log());
    assert!(pair.is_copied_within(MINUTE * 5).await);
    assert_eq!(pair.network.copies(), 1);
    sleep(SECOND).await;
    assert!(pair.has_short_log());
}

#[tokio::test(start_paused = true)]
async fn a_copy_is_given_up_when_its_log_takes_more_than_a_quarter_of_the_free_space() {
    let pair = Pair::new().await;
    pair.begin_copy(MINUTE).await;
    // These entries have about 17,000 bytes.
    pair.write(100..300).await;
    pair.disks[0].set_free_bytes(100_000);
    sleep(MINUTE).await;
    assert_eq!((pair.has_short_log(), pair.network.copies()), (false, 1), "a full disk alone changes nothing");

    pair.network.set_chunk_time(Duration::ZERO);
    pair.disks[0].set_free_bytes(50_000);
    assert!(pair.is_copied_within(SECOND * 5).await);
    assert!(pair.leader.metrics().purged_index > 250);
    assert_eq!(pair.network.copies(), 2);
}

#[tokio::test(start_paused = true)]
async fn a_catch_up_survives_a_broken_connection() {
    let pair = Pair::new().await;
    pair.begin_catch_up().await;
    pair.network.cut_off(2);
    pair.network.release_answers(1, 2);
    pair.write(200..300).await;
    pair.network.heal();
    assert!(pair.is_copied_within(MINUTE).await);
    assert_eq!(pair.network.copies(), 1);
}

#[tokio::test(start_paused = true)]
async fn a_catch_up_without_progress_does_not_keep_the_log() {
    let pair = Pair::new().await;
    pair.begin_catch_up().await;
    pair.network.cut_off(2);
    pair.network.release_answers(1, 2);
    pair.write(200..300).await;
    sleep(MINUTE * 2).await;
    assert!(pair.has_short_log());
}

#[tokio::test(start_paused = true)]
async fn a_catch_up_is_given_up_when_its_log_takes_more_than_a_quarter_of_the_free_space() {
    let pair = Pair::new().await;
    pair.begin_catch_up().await;
    pair.disks[0].set_free_bytes(10_000);
    pair.write(200..300).await;
    sleep(SECOND * 3).await;
    pair.network.release_answers(1, 2);
    sleep(SECOND * 15).await;
    assert_eq!(pair.network.copies(), 2);
    assert!(pair.is_copied_within(MINUTE).await);
}

#[tokio::test(start_paused = true)]
async fn a_slow_follower_needs_no_copy_while_the_leader_has_room_for_its_entries() {
    let pair = Pair::new().await;
    pair.write_with_slow_learner(1 << 40).await;
    assert!(pair.is_copied_within(MINUTE).await);
    sleep(SECOND * 3).await;
    assert_eq!((pair.has_short_log(), pair.network.copies()), (true, 1));
}

#[tokio::test(start_paused = true)]
async fn a_slow_follower_delays_the_purge_only_within_a_quarter_of_the_free_space() {
    let pair = Pair::new().await;
    // A quarter of this is about 120 entries.
    pair.write_with_slow_learner(40_000).await;
    assert!(pair.leader.metrics().purged_index > 200, "{:?}", pair.leader.metrics().purged_index);
    pair.network.set_round_trip(Duration::ZERO);
    assert!(pair.is_copied_within(MINUTE).await);
}

#[tokio::test(start_paused = true)]
async fn a_replica_that_is_away_keeps_no_log_and_gets_its_copy_as_soon_as_it_returns() {
    let pair = Pair::new().await;
    pair.begin_copy(SECOND).await;
    pair.disks[1].fail("the disk is gone");
    pair.network.disconnect(2);
    sleep(MINUTE * 3).await;
    pair.write(100..200).await;
    assert!(pair.has_short_log());

    pair.network.set_chunk_time(Duration::ZERO);
    let learner = open(&pair.network, &MemoryDisk::new(3), 2).await;
    assert!(Pair { learner, ..pair }.is_copied_within(SECOND).await);
}

#[tokio::test(start_paused = true)]
async fn a_receiver_without_room_refuses_and_the_tries_become_rare() {
    let pair = Pair::new().await;
    // Half of the space below which its disk counts as full. So only the state itself does not fit.
    pair.disks[1].set_free_bytes(512 << 20);
    pair.begin_copy(Duration::ZERO).await;
    assert!(!pair.is_copied_within(MINUTE * 5).await);
    assert!((10..20).contains(&pair.network.copies()), "{}", pair.network.copies());
    let why = "the receiver's disk has no room for the state: 512 MiB are free, and it needs at least 513 MiB";
    assert_eq!(pair.leader.copy_progress(2).unwrap().failure.unwrap(), why);
    pair.write(100..200).await;
    assert!(pair.has_short_log());

    pair.disks[1].set_free_bytes(513 << 20);
    assert!(pair.is_copied_within(MINUTE).await);
}

#[tokio::test(start_paused = true)]
async fn a_receiver_whose_disk_fills_up_during_the_copy_refuses_the_rest() {
    let pair = Pair::new().await;
    pair.begin_copy(SECOND).await;
    sleep(SECOND * 2).await;
    pair.disks[1].set_free_bytes(1 << 20);
    assert!(!pair.is_copied_within(MINUTE).await);
}
