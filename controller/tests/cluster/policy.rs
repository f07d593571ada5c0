//! Shares and priorities, and who may see them.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use muster_channel::Platform;
use muster_controller::{Controller, Settings};
use muster_proto::durable::usage_subject::Kind;
use muster_proto::durable::{ConfigFile, ConfigFiles};
use muster_proto::wire::{
    ListPriorities, ListShares, PriorityList, ReportUsage, ShareInfo, UsageReport, reply, request,
};
use muster_raft_store::MemoryDisk;

use crate::stage::{ALICE, BOB, SLURM, call, client, conf, credentials, found, settings, soon, submit, users};

/// A cluster with fair share, in which users see only their own jobs and usage.
async fn site() -> Controller {
    site_on(Platform::real()).await
}

async fn site_on(platform: Platform) -> Controller {
    let text = conf()
        + "AccountingStorageType=accounting_storage/slurmdbd\nPriorityType=priority/multifactor\nPrivateData=jobs,usage\n\
           PriorityWeightJobSize=1000\nPriorityWeightFairshare=1000\n";
    let files = ConfigFiles { files: vec![ConfigFile { path: "/etc/slurm/slurm.conf".into(), text }] };
    let read = files.clone();
    let settings = settings("a", &MemoryDisk::new(1), Vec::new());
    let read_files = Arc::new(move || Ok(read.clone()));
    // A test lets time pass by setting the clock.
    let timers = muster_controller::Timers { clock_jump: Duration::ZERO, ..settings.timers.clone() };
    let settings = Settings { files, read_files, timers, ..settings };
    let controller = Controller::start(settings, platform, credentials(SLURM), Arc::new(users())).await.unwrap();
    found(&controller).await;
    controller
}

async fn priorities(controller: &Controller, uid: u32) -> PriorityList {
    match call(&client(uid, controller), request::Body::ListPriorities(ListPriorities::default())).await {
        reply::Body::Priorities(list) => list,
        other => panic!("no priorities: {other:?}"),
    }
}

async fn shares(controller: &Controller, uid: u32) -> Vec<ShareInfo> {
    match call(&client(uid, controller), request::Body::ListShares(ListShares::default())).await {
        reply::Body::Shares(list) => list.shares,
        other => panic!("no shares: {other:?}"),
    }
}

#[tokio::test]
async fn priorities_have_their_factors_and_are_private() {
    let controller = site().await;
    let job_id = submit(&client(ALICE, &controller), "waits").await;
    let list = priorities(&controller, ALICE).await;
    let [job] = &list.priorities[..] else { panic!("{list:?}") };
    let job_size = job.job_size.as_ref().map_or(0, |factor| factor.weighted);
    assert_eq!((job.job_id, &job.partition[..], &job.user_name[..]), (job_id, "debug", "alice"));
    // One of two nodes, and one of eight CPUs.
    assert_eq!((job_size, job.priority), (312, 312));
    assert_eq!(list.weights.map(|weights| weights.job_size), Some(1_000));
    assert!(priorities(&controller, BOB).await.priorities.is_empty());
    controller.stop().await;
}

#[tokio::test]
async fn shares_are_listed_as_a_tree_and_usage_is_private() {
    let controller = site().await;
    let shown: Vec<_> = shares(&controller, 0).await.into_iter().map(|it| (it.account, it.user, it.depth)).collect();
    let root = || "root".to_owned();
    assert_eq!(shown, [(root(), String::new(), 0), (root(), root(), 1)]);
    assert!(shares(&controller, ALICE).await.is_empty());
    controller.stop().await;
}

async fn reported(controller: &Controller, start_s: u64) -> BTreeMap<Kind, u64> {
    let question = ReportUsage { start_s, end_s: start_s + 3_600, ..ReportUsage::default() };
    let UsageReport { totals, .. } = match call(&client(0, controller), request::Body::ReportUsage(question)).await {
        reply::Body::UsageReport(report) => report,
        other => panic!("no report: {other:?}"),
    };
    totals.into_iter().map(|it| (it.subject.unwrap_or_default().kind(), it.tres_seconds["cpu"])).collect()
}

#[tokio::test]
async fn an_hour_is_reported_when_it_is_over() {
    let passed_ms = Arc::new(AtomicU64::new(0));
    let (real, ahead) = (Platform::real(), passed_ms.clone());
    let wall_ms = real.wall_ms.clone();
    let now_s = wall_ms() / 1_000;
    let platform = Platform { wall_ms: Arc::new(move || wall_ms() + ahead.load(Ordering::Relaxed)), ..real };
    let controller = site_on(platform).await;
    // The first calculation begins to count.
    soon(async { while shares(&controller, 0).await[1].norm_usage.is_none() {} }).await;
    passed_ms.store(2 * 3_600_000, Ordering::Relaxed);
    let next_hour_s = now_s - now_s % 3_600 + 3_600;
    let report = soon(async {
        loop {
            let report = reported(&controller, next_hour_s).await;
            if !report.is_empty() {
                return report;
            }
            tokio::time::sleep(Duration::from_millis(20)).await;
        }
    });
    // Two nodes with 4 CPUs, which have never registered.
    assert_eq!(report.await, [(Kind::Total, 8 * 3_600), (Kind::Down, 8 * 3_600)].into());
    controller.stop().await;
}
