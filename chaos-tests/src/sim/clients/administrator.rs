//! The administrator edits slurm.conf, adds and removes controllers, and finishes upgrades, all during faults.

use std::time::Duration;

use muster_channel::Client;
use muster_proto::wire::change_replica::Change;
use muster_proto::wire::{ChangeReplica, FinishUpgrade, Reconfigure, reply, request};
use tokio::time::sleep;

use super::{LOOK, client};
use crate::sim::chance::Dice;
use crate::sim::clock::now_ms;
use crate::sim::site::SLURM_UID;
use crate::sim::world::World;

/// Pause between two actions, ms.
const PAUSE_MS: (u64, u64) = (200, 2_500);
/// How often an action that has to wait is repeated.
const TRIES_MAX: usize = 400;

/// Acts during the faults, and then completes what has begun.
pub(super) async fn run(world: World) {
    if !world.shape.changes {
        return raise_when_wanted(world).await;
    }
    let until_ms = now_ms() + world.shape.safety_ms;
    let mut dice = Dice::new(world.seed, "administrator");
    let client = client(&world, SLURM_UID, "administrator", world.shape.client_doors());
    while now_ms() < until_ms {
        sleep(Duration::from_millis(dice.between(PAUSE_MS.0, PAUSE_MS.1))).await;
        act(&world, &client, &mut dice).await;
    }
    finish_upgrade(&world, &client).await;
}

/// In a story: raises the feature level when requested.
async fn raise_when_wanted(world: World) {
    let until_ms = now_ms() + world.shape.safety_ms;
    while world.shape.upgrades() && now_ms() < until_ms {
        sleep(LOOK).await;
        if world.changes.is_level_wanted() {
            let client = client(&world, SLURM_UID, "administrator", world.shape.client_doors());
            return finish_upgrade(&world, &client).await;
        }
    }
}

async fn act(world: &World, client: &Client, dice: &mut Dice) {
    let spares = world.shape.spares();
    let spare = spares[dice.index(spares.len())].clone();
    match dice.between(0, 4) {
        0 => {
            world.changes.edit();
            reconfigure(world, client).await;
        }
        1 if world.changes.wants(&spare) => remove(world, client, &spare).await,
        // The store of a removed controller is never admitted again.
        1 | 2 if !world.changes.wants(&spare) && !world.changes.was_member(&spare) => add(world, client, &spare).await,
        _ => finish_upgrade(world, client).await,
    }
}

async fn add(world: &World, client: &Client, name: &str) {
    world.trace.event(&format!("{name} shall be a replica"));
    world.changes.add(name);
    reconfigure(world, client).await;
    until_done(world, client, change(name, Change::Add), &format!("{name} added")).await;
}

async fn remove(world: &World, client: &Client, name: &str) {
    world.trace.event(&format!("{name} shall be no replica any more"));
    world.changes.remove(name);
    reconfigure(world, client).await;
    until_done(world, client, change(name, Change::Remove), &format!("{name} removed")).await;
}

async fn reconfigure(world: &World, client: &Client) {
    let request = Reconfigure { files: Some(world.shape.files(&world.changes)), ..Reconfigure::default() };
    until_done(world, client, request::Body::Reconfigure(request), "reconfigured").await;
}

async fn finish_upgrade(world: &World, client: &Client) {
    let finish = request::Body::FinishUpgrade(FinishUpgrade {});
    if !world.changes.all_upgraded() {
        // Refused, or nothing to do: no controller with the old program may be left behind.
        let told = client.call(finish).await;
        world.trace.event(&format!("asked too early for the new level: {}", shown(&told)));
        return;
    }
    until_done(world, client, finish, "upgrade finished").await;
}

fn change(name: &str, change: Change) -> request::Body {
    request::Body::ChangeReplica(ChangeReplica { name: name.to_owned(), change: change.into() })
}

/// Repeats the request until it is complete.
async fn until_done(world: &World, client: &Client, body: request::Body, what: &str) {
    for _ in 0..TRIES_MAX {
        let told = client.call(body.clone()).await;
        let done = matches!(&told, Ok(reply::Body::Done(done)) if done.count > 0 || done.version > 0);
        if done {
            world.oracle.seen().deeds.push((what.to_owned(), true));
            world.trace.event(&format!("{what}: {}", shown(&told)));
            return;
        }
        // "nothing to finish" is a success too.
        if matches!(body, request::Body::FinishUpgrade(_)) && told.is_ok() {
            return;
        }
        sleep(LOOK * 5).await;
    }
    world.oracle.seen().deeds.push((what.to_owned(), false));
    world.trace.event(&format!("never {what}"));
}

fn shown(told: &Result<reply::Body, muster_channel::CallError>) -> String {
    match told {
        Ok(reply::Body::Done(done)) => done.message.clone(),
        Ok(_) => "another answer".to_owned(),
        Err(why) => why.to_string(),
    }
}
