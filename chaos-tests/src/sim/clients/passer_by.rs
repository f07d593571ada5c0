//! Submits small jobs while links are cut, each as a new command that does not know the leader.

use std::time::Duration;

use muster_proto::wire::Submit as Asked;
use tokio::task::JoinSet;
use tokio::time::sleep;

use super::submitter::submit;
use super::{client, wishes};
use crate::oracle::Told;
use crate::oracle::links::Command;
use crate::sim::clock::now_ms;
use crate::sim::machine::Work;
use crate::sim::script;
use crate::sim::site::FIRST_UID;
use crate::sim::world::World;

/// Several submits begin during each cut, ms.
const PAUSE_MS: u64 = 700;
/// As of a login shell, so that a submit needs full-sized packets.
const ENVIRONMENT_BYTES: usize = 3_000;

pub(super) async fn run(world: World) {
    let mut commands = JoinSet::new();
    for number in 0..world.shape.safety_ms / PAUSE_MS {
        commands.spawn(submit_once(world.clone(), format!("passer-by-{number}")));
        sleep(Duration::from_millis(PAUSE_MS)).await;
    }
    commands.join_all().await;
}

async fn submit_once(world: World, name: String) {
    let command = client(&world, FIRST_UID, &name, world.shape.client_doors());
    let asked = Asked {
        spec: Some(wishes::waiting(name.clone(), FIRST_UID, 0)),
        script: script::text(Work { run_ms: 2_500, status: 0, stubborn: false }).into(),
        environment: format!("A={}\0", "b".repeat(ENVIRONMENT_BYTES)).into(),
        ..Asked::default()
    };
    let asked_ms = now_ms();
    let accepted_ms = match submit(&world, &command, &name, asked).await {
        Told::Accepted { .. } => Some(now_ms()),
        Told::Refused | Told::Unknown => None,
    };
    world.oracle.seen().links.commands.push(Command { asked_ms, accepted_ms });
}
