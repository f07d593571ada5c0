//! With `--site`: heterogeneous jobs with triggers, burst buffers, reservations, a crontab, and an import.

use std::time::Duration;

use muster_dialect::state::JobState;
use muster_proto::durable::{
    CancelJobs, CronEntry, CronJob, DeleteReservation, Import, ImportedRun, JobRow, JobSpec, JobTarget, NameListChange,
    PutCrontab, PutReservation, RequeueJob, ReservationFlag, SetTrigger, SubmitJob, Trigger, TriggerEvent,
};
use muster_proto::wire::{ImportPart, ListHistory, ListJobs, Submit, reply, request::Body};
use tokio::time::sleep;

use super::submitter::submit;
use super::{patient, until_told, wishes};
use crate::oracle::Told;
use crate::oracle::site::{BUFFERED, Reserved, SECOND, TRIGGER};
use crate::sim::chance::Dice;
use crate::sim::clock::{EPOCH_MS, now_ms};
use crate::sim::machine::Work;
use crate::sim::script;
use crate::sim::site::{FIRST_UID, SLURM_UID};
use crate::sim::world::World;

const HET_JOBS: usize = 3;
const BUFFERED_JOBS: usize = 6;
const RESERVATIONS: usize = 2;
/// Far above the ids of this cluster.
const IMPORTED_ID: u32 = 900_000;

pub(super) async fn run(world: World) {
    tokio::join!(het_jobs(&world), buffered_jobs(&world), reservations(&world), crontab(&world), import(&world));
}

pub(super) fn count(world: &World, what: &'static str) {
    *world.oracle.seen().repeats.entry(what).or_default() += 1;
}

pub(super) fn wrong(world: &World, what: String) {
    world.oracle.seen().site.wrong.push(what);
}

pub(super) async fn pause(dice: &mut Dice, world: &World, times: usize) {
    sleep(Duration::from_millis(dice.between(1, world.shape.safety_ms / times as u64))).await;
}

fn job(name: &str) -> JobSpec {
    wishes::waiting(name.to_owned(), FIRST_UID, 0)
}

fn script_of(run_ms: u64) -> bytes::Bytes {
    script::text(Work { run_ms, status: 0, stubborn: false }).into()
}

async fn het_jobs(world: &World) {
    let mut dice = Dice::new(world.seed, "het");
    let (user, admin) = (patient(world, FIRST_UID, "het"), patient(world, SLURM_UID, "triggers"));
    for name in (0..HET_JOBS).map(|number| format!("het-{number}")) {
        pause(&mut dice, world, HET_JOBS).await;
        let (script, components) = (script_of(dice.between(100, 4_000)), vec![job(&format!("{name}{SECOND}"))]);
        let asked = Submit { spec: Some(job(&name)), script, components, ..Submit::default() };
        let Told::Accepted { job_id, sluid } = submit(world, &user, &name, asked).await else { continue };
        // The loss of the other component's node ends its script too.
        world.oracle.seen().endable.insert(sluid);
        count(world, "heterogeneous jobs");
        let events = vec![TriggerEvent::Fini.into()];
        let trigger = Some(Trigger { events, job_id, program: TRIGGER.to_owned(), ..Trigger::default() });
        if admin.call(Body::SetTrigger(SetTrigger { trigger, controllers: None })).await.is_ok() {
            world.oracle.seen().site.triggers.push(job_id);
            count(world, "triggers set");
        }
    }
}

/// More than the pool takes. Some are cancelled or requeued, in any phase.
async fn buffered_jobs(world: &World) {
    let (mut dice, user) = (Dice::new(world.seed, "buffers"), patient(world, FIRST_UID, "buffers"));
    for number in 0..BUFFERED_JOBS {
        let (name, work) = (format!("{BUFFERED}{number}"), script_of(dice.between(100, 1_500)));
        let script = [b"#!/bin/sh\n#BB_LUA pool=fast capacity=1\n", &work[..]].concat().into();
        let asked = Submit { spec: Some(job(&name)), script, ..Submit::default() };
        let Told::Accepted { job_id, sluid } = submit(world, &user, &name, asked).await else { continue };
        count(world, "jobs with burst buffers");
        let target = JobTarget { sluid, job_id, ..JobTarget::default() };
        let change = match dice.index(4) {
            0 => Body::CancelJobs(CancelJobs { targets: vec![target], ..CancelJobs::default() }),
            1 => Body::RequeueJob(RequeueJob { target: Some(target), incomplete: true, ..RequeueJob::default() }),
            _ => continue,
        };
        world.oracle.seen().endable.insert(sluid);
        pause(&mut dice, world, BUFFERED_JOBS / 2).await;
        // Refused if the job has ended.
        let _ = user.call(change).await;
    }
}

async fn reservations(world: &World) {
    let (mut dice, admin) = (Dice::new(world.seed, "reservations"), patient(world, SLURM_UID, "reservations"));
    for name in (0..RESERVATIONS).map(|number| format!("r{number}")) {
        pause(&mut dice, world, 2 * RESERVATIONS).await;
        let node = world.shape.node_names().swap_remove(dice.index(world.shape.nodes));
        let create = PutReservation {
            name: name.clone(),
            create: true,
            // Before now on every controller's clock.
            start_ms: Some(EPOCH_MS + now_ms()),
            duration_s: Some(3_600),
            nodes: Some(node.clone()),
            users: Some(NameListChange { names: vec!["slurm".to_owned()], ..NameListChange::default() }),
            add_flags: vec![ReservationFlag::IgnoreJobs.into()],
            ..PutReservation::default()
        };
        match admin.call(Body::PutReservation(create)).await {
            Ok(_) => {
                let from_ms = now_ms();
                pause(&mut dice, world, RESERVATIONS).await;
                world.oracle.seen().site.reserved.push(Reserved { node, from_ms, until_ms: now_ms() });
                count(world, "reservations");
            }
            Err(why) => world.trace.event(&format!("{name} was not created: {why}")),
        }
        // Refused if it does not exist.
        let _ = until_told(&admin, Body::DeleteReservation(DeleteReservation { name, groups: Vec::new() })).await;
    }
}

/// The first minute of the controllers' clocks ends during the faults. The job must run then, and wait again.
async fn crontab(world: &World) {
    let user = patient(world, FIRST_UID, "crontab");
    let entry = Some(CronEntry { schedule: "* * * * *".to_owned(), ..CronEntry::default() });
    let job = Some(SubmitJob {
        spec: Some(JobSpec { cron: true, ..job("cron") }),
        script: script_of(500),
        ..SubmitJob::default()
    });
    let put = PutCrontab { user: FIRST_UID, text: "* * * * * true\n".to_owned(), jobs: vec![CronJob { entry, job }] };
    if let Err(why) = until_told(&user, Body::PutCrontab(put)).await {
        return wrong(world, format!("the crontab was refused: {why}"));
    }
    while let Ok(reply::Body::Jobs(list)) = until_told(&user, Body::ListJobs(ListJobs::default())).await {
        let is_entry = |row: &&JobRow| row.spec.as_ref().is_some_and(|spec| spec.cron);
        let Some(row) = list.jobs.iter().filter_map(|job| job.row.as_ref()).rfind(is_entry) else { break };
        if row.state == JobState::Pending.code() && row.eligible_ms > EPOCH_MS + 60_000 {
            (0..row.restarts).for_each(|_| count(world, "runs of crontabs"));
            break;
        }
        sleep(Duration::from_millis(500)).await;
    }
    if let Err(why) = until_told(&user, Body::PutCrontab(PutCrontab { user: FIRST_UID, ..PutCrontab::default() })).await
    {
        wrong(world, format!("the crontab was not removed: {why}"));
    }
}

/// The same run is imported again and again, and is in the history once.
async fn import(world: &World) {
    let (mut dice, admin) = (Dice::new(world.seed, "import"), patient(world, SLURM_UID, "import"));
    let (state, end_s) = (JobState::Completed.code(), EPOCH_MS / 1_000 - 3_600);
    let (spec, submit_s, start_s) = (Some(job("imported")), end_s - 60, end_s - 60);
    let run = ImportedRun { job_id: IMPORTED_ID, spec, state, submit_s, start_s, end_s, ..ImportedRun::default() };
    let part = ImportPart { import: Some(Import { runs: vec![run], ..Import::default() }), dry_run: false };
    let mut is_imported = false;
    for _ in 0..3 {
        pause(&mut dice, world, 3).await;
        is_imported |= until_told(&admin, Body::Import(part.clone())).await.is_ok();
    }
    let targets = vec![JobTarget { job_id: IMPORTED_ID, ..JobTarget::default() }];
    match until_told(&admin, Body::ListHistory(ListHistory { targets, duplicates: true, ..ListHistory::default() }))
        .await
    {
        Ok(reply::Body::Jobs(list)) if list.jobs.len() == 1 && is_imported => count(world, "imports"),
        other => wrong(world, format!("an import was accepted: {is_imported}; the history has {other:?}")),
    }
}
