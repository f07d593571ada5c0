//! `cargo xtask bench history`: how long `sacct` takes with a long history.
//!
//! Two clusters of one controller each run in this process, with their stores on disk. In both, 100 jobs of a user have
//! ended. In one, a million jobs of another user ended later. The same queries list the first 100 jobs in both.

mod site;

use std::path::Path;
use std::sync::PoisonError;
use std::time::{Duration, Instant};

use anyhow::{Context, Result, bail, ensure};
use muster_channel::Client;
use muster_controller::Controller;
use muster_proto::durable::{ArraySpec, CancelJobs, Exec, JobKind, JobSpec, JobTarget, Policy, Request, TaskRange};
use muster_proto::wire::{InitCluster, ListHistory, Submit, reply, request};
use site::{ALICE, BOB, ROOT, client, read_jobs, start};

/// Number of Alice's jobs.
const LISTED: usize = 100;
/// Tasks of each of Bob's arrays. One command cancels this many.
const TASKS: u32 = 1_000;
/// Queries of each kind.
const QUERIES: u32 = 300;

fn main() -> Result<()> {
    let jobs = read_jobs(1_000_000)?;
    let directory = tempfile::tempdir()?;
    tokio::runtime::Runtime::new()?.block_on(run(directory.path(), jobs))
}

async fn run(directory: &Path, jobs: u32) -> Result<()> {
    let (few, many) =
        (Site::start(&directory.join("few"), 0).await?, Site::start(&directory.join("many"), jobs).await?);
    println!("{:<36}{:>14}{:>14}", "finished jobs", few.finished, many.finished);
    for (name, listed, query) in MEASURES {
        let mut times = [Vec::new(), Vec::new()];
        for number in 0..QUERIES {
            // In turn, because other programs may slow the machine down for a while.
            for (site, times) in [&few, &many].into_iter().zip(&mut times) {
                // Identical queries would share one answer.
                let query = ListHistory { max_rows: 1_000 + number, ..query(site.ended_ms) };
                let begun = Instant::now();
                let found = list(&site.root, query).await?.len();
                times.push(begun.elapsed().as_secs_f64() * 1_000.0);
                ensure!(found == listed, "{name}: {found} jobs were listed");
            }
        }
        let [few, many] = times.map(median);
        println!("{name:<36}{few:>11.2} ms{many:>11.2} ms");
    }
    few.controller.stop().await;
    many.controller.stop().await;
    Ok(())
}

fn median(mut times: Vec<f64>) -> f64 {
    times.sort_by(f64::total_cmp);
    times[times.len() / 2]
}

/// Label, number of listed jobs, and query. The argument is the end of the last of the 100 jobs, ms.
type Measure = (&'static str, usize, fn(u64) -> ListHistory);

const MEASURES: [Measure; 4] = [
    ("one job by its id", 1, |_| {
        let first = JobTarget { job_id: 1, ..JobTarget::default() };
        ListHistory { targets: vec![first], ..ListHistory::default() }
    }),
    ("100 jobs of a user", LISTED, |_| ListHistory { users: vec![ALICE], ..ListHistory::default() }),
    ("100 jobs of an account", LISTED, |_| ListHistory { accounts: vec!["physics".into()], ..ListHistory::default() }),
    ("100 jobs of a period in the past", LISTED, |ended_ms| ListHistory { end_ms: ended_ms, ..ListHistory::default() }),
];

struct Site {
    controller: Controller,
    root: Client,
    /// Jobs in the history.
    finished: u64,
    /// When the last of Alice's jobs ended.
    ended_ms: u64,
}

impl Site {
    /// Runs Alice's jobs, then `jobs` jobs of Bob.
    async fn start(directory: &Path, jobs: u32) -> Result<Self> {
        let controller = start(directory, "").await?;
        let [root, alice, bob] = [ROOT, ALICE, BOB].map(|uid| client(uid, &controller));
        root.call(request::Body::InitCluster(InitCluster::default())).await?;
        for _ in 0..LISTED {
            submit(&alice, "physics", None).await?;
        }
        cancel(&alice, CancelJobs { user: Some(ALICE), ..CancelJobs::default() }).await?;
        let ended = list(&root, ListHistory { users: vec![ALICE], max_rows: 1_000, ..ListHistory::default() }).await?;
        // `sacct` names periods in seconds, so no job of Bob may end in the same second.
        tokio::time::sleep(Duration::from_secs(2)).await;
        for _ in 0..jobs.div_ceil(TASKS) {
            finish_array(&bob).await?;
        }
        let (finished, ended_ms) = (finished(&controller).await, ended.into_iter().max().context("no job has ended")?);
        Ok(Self { controller, root, finished, ended_ms })
    }
}

/// A held job, or a held array. Returns its id.
async fn submit(client: &Client, account: &str, array: Option<ArraySpec>) -> Result<u32> {
    let spec = JobSpec {
        kind: JobKind::Batch.into(),
        name: "bench".into(),
        request: Request { min_nodes: 1, ntasks: 1, cpus_per_task: 1, ..Request::default() },
        array,
        policy: Policy { account: account.into(), hold: true, ..Policy::default() },
        exec: Exec { work_dir: "/".into(), ..Exec::default() },
        ..JobSpec::default()
    };
    let (script, environment) = ("#!/bin/sh\ntrue\n".into(), "A=1\0".into());
    match client
        .call(request::Body::Submit(Submit { spec: Some(spec), script, environment, ..Submit::default() }))
        .await?
    {
        reply::Body::Submitted(submitted) => Ok(submitted.job_id),
        _ => bail!("not submitted"),
    }
}

async fn cancel(client: &Client, cancel: CancelJobs) -> Result<()> {
    client.call(request::Body::CancelJobs(cancel)).await?;
    Ok(())
}

/// Cancels the tasks one by one, so that each gets a record of its own.
async fn finish_array(client: &Client) -> Result<()> {
    let ranges = vec![TaskRange { first: 0, last: TASKS - 1, step: 1 }];
    let job_id = submit(client, "chemistry", Some(ArraySpec { ranges, ..ArraySpec::default() })).await?;
    let most = vec![TaskRange { first: 0, last: TASKS - 2, step: 1 }];
    for tasks in [most, Vec::new()] {
        let targets = vec![JobTarget { job_id, tasks, ..JobTarget::default() }];
        cancel(client, CancelJobs { targets, ..CancelJobs::default() }).await?;
    }
    Ok(())
}

/// Waits until no finished job is left in memory. Returns how many there were.
async fn finished(controller: &Controller) -> u64 {
    let replica = controller.replica().expect("a founded cluster has a replica");
    loop {
        let state = replica.state();
        let (left, cancelled) = {
            let cluster = state.read().unwrap_or_else(PoisonError::into_inner);
            (cluster.jobs.len(), cluster.meta().counters.map_or(0, |counters| counters.cancelled))
        };
        if left == 0 {
            return cancelled;
        }
        tokio::time::sleep(Duration::from_millis(100)).await;
    }
}

/// End time of each listed job, ms.
async fn list(client: &Client, query: ListHistory) -> Result<Vec<u64>> {
    match client.call(request::Body::ListHistory(query)).await? {
        reply::Body::Jobs(list) => {
            Ok(list.jobs.iter().filter_map(|job| job.row.as_ref()).map(|row| row.end_ms).collect())
        }
        _ => bail!("no list of jobs"),
    }
}
