//! The planner and apply must agree: apply accepts every plan for the same state, whatever
//! was requested and changed before.

use muster_model::cluster::Outcome;
use muster_model::sched::{Limits, Standing};
use muster_proto::durable::{CommitPlan, command::Body};

use crate::choices::Choices;
use crate::commands::play;
use crate::world::World;

/// Commands of one run. More find nothing new, and take time.
const COMMANDS_MAX: usize = 40;

pub(crate) fn agrees_with_apply(data: &[u8]) {
    let mut choices = Choices(data);
    let mut world = World::new(choices.byte());
    for _ in 0..COMMANDS_MAX {
        if choices.are_over() {
            break;
        }
        play(&mut world, &mut choices);
        schedule(&mut world);
    }
    world.check_reload();
}

pub(crate) fn schedule(world: &mut World) {
    let mut standing = std::mem::take(&mut world.standing);
    standing.follow(standing.look(&world.cluster, 0));
    while !standing.is_complete() {
        standing.follow(standing.look(&world.cluster, 0));
    }
    let anew = Standing::of(&world.cluster).plan(&Limits::default());
    let wanted = standing.plan(&Limits::default());
    // A standing that follows looks at fewer jobs.
    let anew = CommitPlan { considered: wanted.considered, ..anew };
    assert_eq!(wanted, anew, "a standing that followed each change plans otherwise than a new one");
    world.standing = standing;
    if wanted.placements.is_empty() && wanted.waiting_jobs.is_empty() {
        return;
    }
    let told = format!("{wanted:?}");
    match world.lead(Body::CommitPlan(wanted)) {
        Outcome::Planned { refused, .. } => {
            let asked = |sluid| world.cluster.jobs.get(sluid).map(|job| job.spec().clone());
            let refused: Vec<_> = refused.into_iter().map(|(sluid, why)| (why, asked(sluid))).collect();
            assert!(refused.is_empty(), "planned, and refused by apply: {refused:?}\n{told}");
        }
        other => panic!("{other:?}"),
    }
}
