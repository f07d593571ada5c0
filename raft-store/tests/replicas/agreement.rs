//! Replicas with different states, because one of them applied another command.

use std::time::Duration;

use muster_model::cluster::Changes;
use muster_raft_store::{ProposeError, Replica};

use crate::cluster::*;

/// Applies a command that is in no log.
fn corrupt_state(replica: &Replica, number: u64) {
    let state = replica.state();
    state.write().unwrap().apply(1_000_000, &note(number), &mut Changes::default());
}

#[tokio::test(start_paused = true)]
async fn a_follower_with_another_state_ends_and_the_others_continue() {
    let three = Three::found().await;
    corrupt_state(&three.replicas[&3], 1_000);
    write(&three.replicas[&1], 1).await.unwrap();
    let why = three.replicas[&3].failed().await.why;
    assert!(why.starts_with("the replicated state differs at entry "), "{why}");
    assert!(why.contains(", at replicas [1, 2] "), "{why}");
    tokio::time::sleep(Duration::from_secs(20)).await;
    write(&three.replicas[&1], 2).await.unwrap();
}

#[tokio::test(start_paused = true)]
async fn a_leader_with_another_state_ends_and_another_leads() {
    let mut three = Three::found().await;
    corrupt_state(&three.replicas[&1], 1_000);
    write(&three.replicas[&1], 1).await.unwrap();
    three.replicas[&1].failed().await;
    three.kill(1);
    write(three.leader().await, 2).await.unwrap();
}

#[tokio::test(start_paused = true)]
async fn without_a_majority_of_the_same_state_proposals_are_refused() {
    let three = Three::found().await;
    corrupt_state(&three.replicas[&2], 1_000);
    corrupt_state(&three.replicas[&3], 2_000);
    write(&three.replicas[&1], 1).await.unwrap();
    tokio::time::sleep(Duration::from_secs(10)).await;
    let refused = write(&three.replicas[&1], 2).await;
    let Err(ProposeError::Unavailable(why)) = refused else { panic!("{refused:?}") };
    assert!(why.starts_with("the replicated state differs at entry "), "{why}");
}

#[tokio::test(start_paused = true)]
async fn replicas_with_the_same_state_continue() {
    let three = Three::found().await;
    for number in 0..30 {
        write(&three.replicas[&1], number).await.unwrap();
        tokio::time::sleep(Duration::from_secs(1)).await;
    }
    three.agree().await;
}
