//! An entry that no replica can apply. It stops each new start until an operator skips it on all replicas.

use std::time::Duration;

use muster_proto::durable::{Batch, command::Body};
use muster_raft_store::{
    BackupError, MemoryDisk, OpenError, Options, ProposeError, Replica, StoreKind, skip_entry, skippable,
};

use crate::cluster::*;

/// The note that cannot be applied.
const POISON: u64 = 666;

/// A program with a bug: it panics when it applies this note.
fn panic_at_poison(batch: &Batch) {
    let is_poison =
        |body: &Body| matches!(body, Body::PutBlobChunk(chunk) if chunk.hash[..] == *note_key(POISON).name());
    if batch.commands.iter().filter_map(|command| command.body.as_ref()).any(is_poison) {
        panic!("planted");
    }
}

fn faulty(disk: &MemoryDisk, replica: u64) -> Options {
    Options { before_apply: panic_at_poison, ..options(StoreKind::Memory(disk.clone()), replica) }
}

async fn restart_faulty(three: &mut Three, replica: u64) -> Result<(), OpenError> {
    let options = faulty(&three.disks[&replica], replica);
    let identity = identity(replica, &options.store);
    let opened = Replica::open(options, identity, three.network.transport(replica)).await?;
    three.network.connect(&opened);
    three.replicas.insert(replica, opened);
    Ok(())
}

fn store(three: &Three, replica: u64) -> StoreKind {
    StoreKind::Memory(three.disks[&replica].clone())
}

/// Three replicas of a faulty program with ten notes. The next entry ended the replicas that applied it, and the others
/// have no majority. Returns its index.
async fn poisoned() -> (Three, u64) {
    let mut three = Three::found().await;
    for replica in 1..=3 {
        three.kill(replica);
    }
    for replica in 1..=3 {
        restart_faulty(&mut three, replica).await.unwrap();
    }
    let leader = three.leader().await.clone();
    for number in 0..10 {
        write(&leader, number).await.unwrap();
    }
    let index = leader.metrics().last_index + 1;
    let unknown = write(&leader, POISON).await;
    assert!(matches!(unknown, Err(ProposeError::Unknown(_))), "{unknown:?}");
    let why = leader.failed().await.why;
    let who = format!("entry {index} (PutBlobChunk by the leader) cannot be applied: ");
    assert!(why.contains(&who) && why.ends_with(&format!("muster-controller --skip-entry {index}")), "{why}");
    drop(leader);
    (three, index)
}

fn kill_all(three: &mut Three) {
    for replica in 1..=3 {
        three.kill(replica);
    }
}

#[tokio::test(start_paused = true)]
async fn after_all_replicas_skipped_an_entry_the_cluster_continues() {
    let (mut three, index) = poisoned().await;
    // Restarts do not help: a majority ends each time.
    for _ in 0..3 {
        kill_all(&mut three);
        for replica in 1..=3 {
            if let Err(why) = restart_faulty(&mut three, replica).await {
                assert!(matches!(why, OpenError::Poisoned { .. }), "{why}");
            }
        }
        tokio::time::sleep(Duration::from_secs(5)).await;
        assert!(three.replicas.values().all(|replica| !replica.leadership().borrow().leads()));
    }
    kill_all(&mut three);
    for replica in 1..=3 {
        let would = skippable(&store(&three, replica), index).unwrap();
        assert_eq!(would.what.as_deref(), Some(&*format!("entry {index} (PutBlobChunk by the leader)")));
        assert!(!would.skipped);
        skip_entry(&store(&three, replica), index).unwrap();
        assert!(skip_entry(&store(&three, replica), index).unwrap().skipped, "the second call changes nothing");
    }
    for replica in 1..=3 {
        restart_faulty(&mut three, replica).await.unwrap();
    }
    let leader = three.leader().await.clone();
    write(&leader, 10).await.unwrap();
    three.agree().await;
    for replica in three.replicas.values() {
        assert_eq!(missing(replica, 0..=10), []);
        assert_eq!(missing(replica, [POISON]), [POISON]);
    }
    // A replica that joins later receives the log without the entry.
    let (network, disk) = (three.network.clone(), MemoryDisk::new(4));
    let joined = open_with(&network, faulty(&disk, 4), 4).await;
    leader.add_learner(peer(4)).await.unwrap();
    leader.promote(4).await.unwrap();
    write(&leader, 11).await.unwrap();
    joined.read_index().await.unwrap();
    assert_eq!(missing(&joined, 0..=11), []);
    three.replicas.insert(4, joined);
    three.agree().await;
}

#[tokio::test(start_paused = true)]
async fn replicas_that_skipped_different_entries_form_no_majority() {
    let (mut three, index) = poisoned().await;
    kill_all(&mut three);
    for replica in [1, 2] {
        skip_entry(&store(&three, replica), index).unwrap();
    }
    // All run a program without the bug now, so the third replica applies the entry.
    for replica in 1..=3 {
        three.restart(replica).await;
    }
    let leader = three.leader().await.clone();
    assert_ne!(leader.identity().replica, 3);
    write(&leader, 10).await.unwrap();
    tokio::time::sleep(Duration::from_secs(5)).await;
    assert_eq!(missing(&three.replicas[&3], [10]), [10], "the others refuse it");
    three.kill(if leader.identity().replica == 1 { 2 } else { 1 });
    tokio::time::sleep(Duration::from_secs(20)).await;
    assert!(three.replicas.values().all(|replica| !replica.leadership().borrow().leads()));
    // After it has skipped the entry too, the others accept it.
    three.kill(3);
    skip_entry(&store(&three, 3), index).unwrap();
    three.restart(3).await;
    write(&three.leader().await.clone(), 11).await.unwrap();
    three.agree().await;
}

#[tokio::test(start_paused = true)]
async fn an_applied_entry_cannot_be_skipped() {
    let disk = MemoryDisk::new(1);
    let replica = open(&Network::default(), &disk, 1).await;
    replica.found(founding(), address(1)).await.unwrap();
    let applied = write(&replica, 1).await.unwrap().index;
    let store = StoreKind::Memory(disk.clone());
    assert!(matches!(skippable(&store, applied), Err(BackupError::Store(_))), "the replica runs");
    replica.stop().await;
    let refused = skip_entry(&store, applied);
    assert!(matches!(refused, Err(BackupError::NotSkipped(_))), "{refused:?}");
    assert_eq!(skippable(&store, applied + 5).unwrap().what, None, "the log ends before it");
}
