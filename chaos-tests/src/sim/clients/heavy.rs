//! A user who sends the most expensive valid requests while others work: arrays, long texts, jobs that depend on each
//! array task, and cancels of every other task. `model/src/cluster/tests/cost.rs` limits the cost of each.

use std::time::Duration;

use muster_channel::Client;
use muster_proto::durable::{
    ArraySpec, CancelJobs, Dependency, DependencyTerm, JobField, JobSpec, JobTarget, Policy, TaskRange, UpdateJob,
    dependency_term::Kind,
};
use muster_proto::wire::{Submit, reply, request};
use tokio::time::sleep;

use super::{patient, wishes};
use crate::sim::clock::now_ms;
use crate::sim::site::FIRST_UID;
use crate::sim::world::World;

/// Tasks of one array. Each replica checks its whole state repeatedly here, so more would take minutes.
const TASKS: u32 = 100;
/// Jobs that depend on all of them.
const DEPENDENTS: usize = 3;
const COMMENT_BYTES: usize = 8_000;
const PAUSE: Duration = Duration::from_millis(500);

/// Runs until the end of a story that requests it, and leaves nothing that could run.
pub(super) async fn run(world: World) {
    if !world.shape.story.is_some_and(|story| story.heavy) {
        return;
    }
    let client = patient(&world, FIRST_UID + 1, "heavy");
    let until_ms = now_ms() + world.shape.safety_ms;
    while now_ms() < until_ms {
        let mut accepted = 0;
        let Some(array) = submit(&client, array(TASKS)).await else { continue };
        let mut jobs = vec![array];
        for _ in 0..DEPENDENTS {
            jobs.extend(submit(&client, dependent(array)).await);
        }
        let some = |step| JobTarget {
            job_id: array,
            tasks: vec![TaskRange { first: 0, last: TASKS - 1, step }],
            ..JobTarget::default()
        };
        let update = UpdateJob::of(some(7)).with(JobField::Comment, |spec| spec.comment = "y".repeat(COMMENT_BYTES));
        let all = jobs.iter().map(|job_id| JobTarget { job_id: *job_id, ..JobTarget::default() }).collect();
        let cancel = |targets| request::Body::CancelJobs(CancelJobs { targets, ..CancelJobs::default() });
        for body in [request::Body::UpdateJob(update), cancel(vec![some(2)]), cancel(all)] {
            accepted += u64::from(client.call(body).await.is_ok());
        }
        *world.oracle.seen().repeats.entry("expensive requests accepted").or_default() += accepted + jobs.len() as u64;
        sleep(PAUSE).await;
    }
}

async fn submit(client: &Client, spec: JobSpec) -> Option<u32> {
    let (script, environment) = ("#!/bin/sh\n".into(), "A=b\0".into());
    let asked = request::Body::Submit(Submit { spec: Some(spec), script, environment, ..Submit::default() });
    match client.call(asked).await {
        Ok(reply::Body::Submitted(submitted)) => Some(submitted.job_id),
        _ => None,
    }
}

fn held() -> JobSpec {
    JobSpec {
        comment: "x".repeat(COMMENT_BYTES),
        policy: Policy { hold: true, ..wishes::waiting("heavy".to_owned(), FIRST_UID + 1, 0).policy },
        ..wishes::waiting("heavy".to_owned(), FIRST_UID + 1, 0)
    }
}

fn array(tasks: u32) -> JobSpec {
    let ranges = vec![TaskRange { first: 0, last: tasks - 1, step: 1 }];
    JobSpec { array: Some(ArraySpec { ranges, ..ArraySpec::default() }), ..held() }
}

fn dependent(array: u32) -> JobSpec {
    let term = |task| DependencyTerm {
        kind: Kind::AfterAny.into(),
        job_id: array,
        array_task: Some(task),
        ..DependencyTerm::default()
    };
    JobSpec { dependency: Some(Dependency { terms: (0..TASKS).map(term).collect(), any: false }), ..held() }
}
