//! Asks for the status again and again, each time as a new command that does not know the leader.

use std::time::Duration;

use muster_proto::wire::{ListReplicas, ReplicaInfo, ReplicaList, reply, request};
use tokio::time::sleep;

use super::{Stage, client};
use crate::oracle::Status;
use crate::sim::clock::now_ms;
use crate::sim::world::World;

const PAUSE: Duration = Duration::from_millis(250);

/// Asks until the end of the run.
pub(super) async fn run(world: World, stage: Stage) {
    for number in (0..).take_while(|_| !stage.is_closed()) {
        let command = client(&world, 0, &format!("status {number}"), world.shape.client_doors());
        let asked_ms = now_ms();
        let answer = command.call(request::Body::ListReplicas(ListReplicas {})).await;
        let is_green = matches!(answer, Ok(reply::Body::Replicas(list)) if is_green(&list));
        world.oracle.seen().statuses.push(Status { asked_ms, told_ms: now_ms(), is_green });
        sleep(PAUSE).await;
    }
}

/// Whether `muster status` would show a leader and a majority that can serve.
fn is_green(list: &ReplicaList) -> bool {
    let serves = |it: &&ReplicaInfo| ["leader", "follower"].contains(&&it.role[..]) && !it.disk_full;
    let voters = || list.replicas.iter().filter(|it| it.voter);
    let has_leader = voters().any(|it| it.role == "leader" && it.problems.is_empty());
    has_leader && voters().filter(serves).count() > voters().count() / 2
}
