//! Random events on a cluster: actions of users, administrators and nodes.

use muster_model::cluster::Outcome;
use muster_model::sched::{Standing, Update, will_run};
use muster_proto::durable::{
    AssociationFilter, AssociationSettings, CancelJobs, JobTarget, Limit, LimitKind, ModifyAccounts, NameListChange,
    PutReservation, RecordPrepared, RecordReleased, SubmitJob, UpdateNode, UpdatePartition, accounting_change::Change,
    command::Body,
};

use crate::choices::Choices;
use crate::requests::{PARTITION_KEYS, RESERVATIONS, job, partition, update};
use crate::world::{ACCOUNT, USERS, World};

/// Limits of an account, each with the resource that it counts.
const LIMITS: [(LimitKind, &str); 8] = [
    (LimitKind::GrpJobs, ""),
    (LimitKind::MaxJobs, ""),
    (LimitKind::MaxWallPerJob, ""),
    (LimitKind::GrpTres, "cpu"),
    (LimitKind::GrpTres, "node"),
    (LimitKind::GrpTresRunMins, "cpu"),
    (LimitKind::MaxTresPerJob, "mem"),
    (LimitKind::MaxTresPerNode, "cpu"),
];

/// Carries out one event.
pub(crate) fn play(world: &mut World, choices: &mut Choices) -> Outcome {
    match choices.below(14) {
        0..5 => submit(world, choices),
        5 | 6 => change_job(world, choices),
        7 => change_partition(world, choices),
        8 => change_node(world, choices),
        9 => cancel(world, choices),
        10 => held(world, choices),
        11 => released(world, choices),
        12 => limit_account(world, choices),
        _ => reserve(world, choices),
    }
}

fn submit(world: &mut World, choices: &mut Choices) -> Outcome {
    let spec = job(choices);
    // --test-only
    let mut standing = Standing::default();
    standing.follow(Update::of_running(&world.cluster, 0));
    let _ = will_run(&mut standing, &spec);
    world.client(spec.identity.uid, Body::SubmitJob(SubmitJob { spec: Some(spec), ..SubmitJob::default() }))
}

/// Uids of jobs are assigned in order.
fn some_job(world: &World, choices: &mut Choices) -> u64 {
    let jobs = world.cluster.jobs.after(0).count().max(1);
    world.cluster.jobs.after(0).nth(usize::from(choices.byte()) % jobs).map_or(0, |job| job.sluid())
}

fn change_job(world: &mut World, choices: &mut Choices) -> Outcome {
    let sluid = some_job(world, choices);
    let by = world.cluster.jobs.get(sluid).map_or(0, |job| job.spec().identity.uid);
    let by = if choices.rarely(4) { 0 } else { by };
    let update = update(choices, sluid);
    world.client(by, Body::UpdateJob(update))
}

fn change_partition(world: &mut World, choices: &mut Choices) -> Outcome {
    let (key, value) = choices.one_of(&PARTITION_KEYS);
    let keys = [(key.to_owned(), value.to_owned())].into();
    world.client(0, Body::UpdatePartition(UpdatePartition { name: partition(choices), keys, ..Default::default() }))
}

fn change_node(world: &mut World, choices: &mut Choices) -> Outcome {
    let mut update = UpdateNode { names: choices.text(&["n1", "n2", "n3", "n[1-4]"]), ..UpdateNode::default() };
    match choices.below(6) {
        0 => update.features = Some("slow,fast".to_owned()),
        1 => update.weight = Some(choices.count()),
        2 => update.active_features = Some(choices.text(&["slow", "", "none"])),
        _ => {
            (update.state, update.reason) =
                (choices.text(&["RESUME", "DRAIN", "DOWN", "UNDRAIN"]), Some("fuzz".to_owned()))
        }
    }
    world.client(0, Body::UpdateNode(update))
}

fn limit_account(world: &mut World, choices: &mut Choices) -> Outcome {
    let (kind, tres) = choices.one_of(&LIMITS);
    let limits = vec![Limit { kind: kind.into(), tres: tres.to_owned(), value: choices.number() }];
    world.change_accounting(Change::ModifyAccounts(ModifyAccounts {
        filter: Some(AssociationFilter { accounts: vec![ACCOUNT.to_owned()], ..AssociationFilter::default() }),
        settings: Some(AssociationSettings { limits, ..AssociationSettings::default() }),
        ..ModifyAccounts::default()
    }))
}

/// Creates or changes a reservation of one user.
fn reserve(world: &mut World, choices: &mut Choices) -> Outcome {
    let (user, uid) = choices.one_of(&USERS);
    let reservation = PutReservation {
        name: choices.text(&RESERVATIONS),
        create: !choices.rarely(4),
        start_ms: Some(world.now_ms + choices.one_of(&[0, 600_000])),
        duration_s: Some(choices.one_of(&[3_600, 60])),
        nodes: Some(choices.text(&["n1", "n[2-3]", "n[1-4]"])),
        users: Some(NameListChange { names: vec![user.to_owned()], uids: vec![uid], ..NameListChange::default() }),
        add_flags: (0..choices.below(3)).map(|_| choices.below(22).into()).collect(),
        ..PutReservation::default()
    };
    world.client(0, Body::PutReservation(reservation))
}

fn cancel(world: &mut World, choices: &mut Choices) -> Outcome {
    let targets = vec![JobTarget { sluid: some_job(world, choices), ..JobTarget::default() }];
    world.client(0, Body::CancelJobs(CancelJobs { targets, ..CancelJobs::default() }))
}

/// A node reports that it is prepared for a job.
fn held(world: &mut World, choices: &mut Choices) -> Outcome {
    let (sluid, attempt, node, epoch) = some_share(world, choices);
    world.node(Body::RecordPrepared(RecordPrepared { sluid, attempt, node, epoch, ..RecordPrepared::default() }))
}

/// A node reports that it has released a job.
fn released(world: &mut World, choices: &mut Choices) -> Outcome {
    let (sluid, attempt, node, epoch) = some_share(world, choices);
    world.node(Body::RecordReleased(RecordReleased { sluid, attempt, node, epoch, ..RecordReleased::default() }))
}

fn some_share(world: &World, choices: &mut Choices) -> (u64, u32, u32, u64) {
    let sluid = some_job(world, choices);
    let attempt = world.cluster.jobs.get(sluid).and_then(|job| job.live_attempt());
    let nodes = attempt.map(|attempt| attempt.nodes.as_slice()).unwrap_or_default();
    let node = nodes.get(usize::from(choices.byte()) % nodes.len().max(1)).map_or(0, |node| node.node);
    (
        sluid,
        attempt.map_or(0, |attempt| attempt.number),
        node,
        world.cluster.nodes.get(node).map_or(0, |node| node.row.epoch),
    )
}
