//! With `--dynamic`: deletes a node as early as the cluster allows, also while it is lost, and lets its name return.
//!
//! The machine keeps its processes. So a deletion that counted as proof of death would break P3 or P4.

use std::time::Duration;

use muster_proto::durable::{DeleteNodes, UpdateNode};
use muster_proto::wire::request::Body;
use tokio::time::sleep;

use super::{patient, until_told};
use crate::sim::chance::Dice;
use crate::sim::clock::now_ms;
use crate::sim::site::SLURM_UID;
use crate::sim::world::World;

pub(super) async fn run(world: World, node: String) {
    let name = format!("scaler-{node}");
    let (mut dice, admin) = (Dice::new(world.seed, &name), patient(&world, SLURM_UID, &name));
    let mut pause = |most_ms| sleep(Duration::from_millis(dice.between(50, most_ms)));
    let set_state = |state: &str| {
        let update = UpdateNode {
            names: node.clone(),
            state: state.into(),
            reason: Some("idle".into()),
            ..UpdateNode::default()
        };
        until_told(&admin, Body::UpdateNode(update))
    };
    let count = |what| *world.oracle.seen().repeats.entry(what).or_default() += 1;
    let until_ms = now_ms() + world.shape.safety_ms;
    while now_ms() < until_ms {
        pause(3_000).await;
        let mut exists = set_state("DRAIN").await.is_ok();
        while exists && now_ms() < until_ms {
            exists = until_told(&admin, Body::DeleteNodes(DeleteNodes { names: node.clone() })).await.is_err();
            count(if exists { "deletions refused" } else { "nodes deleted" });
            pause(800).await;
        }
        if set_state("UNDRAIN").await.is_err() {
            world.restarts.lock().expect("no holder of this lock panics").push(node.clone());
        }
    }
}
