//! Duties of the leader that meet a row which cannot be decoded.

use std::time::Duration;

use muster_controller::{Controller, Settings};
use muster_model::cluster::{Row, Table};
use muster_proto::durable::{CancelJobs, ConfigFiles, StepProgress, StepRecord};
use muster_proto::wire::{Ping, Reconfigure, reply, request};
use muster_raft_store::MemoryDisk;
use prost::Message;

use crate::http::get;
use crate::stage::{ALICE, call, client, files, found, settings, soon, start_with, submit};

const DAMAGED: [u8; 3] = [0xff; 3];

fn files_with(lines: &str) -> ConfigFiles {
    let mut files = files();
    files.files[0].text.push_str(lines);
    files
}

async fn cluster_with(lines: &str) -> Controller {
    let files = files_with(lines);
    let controller = start_with(Settings { files, ..settings("a", &MemoryDisk::new(1), Vec::new()) }).await;
    found(&controller).await;
    controller
}

fn write(controller: &Controller, table: Table, key: &[u8], value: &[u8]) {
    let row = Row { table, key: key.to_vec(), value: Some(value.to_vec()) };
    controller.replica().unwrap().fill_for_benchmark(&[row]).unwrap();
}

fn has_row(controller: &Controller, table: Table, key: &[u8]) -> bool {
    controller.replica().unwrap().row(table, key).unwrap().is_some()
}

async fn until(is_so: impl AsyncFn() -> bool) {
    soon(async {
        while !is_so().await {
            tokio::time::sleep(Duration::from_millis(20)).await;
        }
    })
    .await;
}

/// Whether `muster doctor` would name the duty, with a damaged row as the cause.
async fn names_damage(controller: &Controller, subject: &str) -> bool {
    let reply::Body::Pong(pong) = call(&client(0, controller), request::Body::Ping(Ping {})).await else {
        panic!("no answer to a ping")
    };
    pong.troubles.iter().any(|it| it.subject == subject && it.why.contains("is damaged on this controller"))
}

#[tokio::test]
async fn the_purge_names_a_damaged_row_leaves_it_and_takes_the_others() {
    let controller = cluster_with("").await;
    let progress = Some(StepProgress { start_ms: 1, end_ms: 2, ..StepProgress::default() });
    let old_step = StepRecord { progress, ..StepRecord::default() }.encode_to_vec();
    let (damaged_key, old_key) = ([1; 16], [2; 16]);
    write(&controller, Table::StepHistory, &damaged_key, &DAMAGED);
    write(&controller, Table::StepHistory, &old_key, &old_step);
    let request = Reconfigure { files: Some(files_with("PurgeStepAfter=1hours\n")), ..Reconfigure::default() };
    call(&client(0, &controller), request::Body::Reconfigure(request)).await;
    until(async || !has_row(&controller, Table::StepHistory, &old_key)).await;
    until(async || names_damage(&controller, "the purge of the history").await).await;
    assert!(has_row(&controller, Table::StepHistory, &damaged_key));
    controller.stop().await;
}

#[tokio::test]
async fn the_feed_names_a_damaged_record_and_keeps_it() {
    let dir = tempfile::tempdir().unwrap();
    // The record stays in the table for as long as this folder is missing.
    let folder = dir.path().join("records");
    let lines = format!("JobCompType=jobcomp/filetxt\nJobCompLoc={}/jobs\n", folder.display());
    let controller = cluster_with(&lines).await;
    let alice = client(ALICE, &controller);
    submit(&alice, "ends").await;
    call(&alice, request::Body::CancelJobs(CancelJobs { user: Some(ALICE), ..CancelJobs::default() })).await;
    let key = 0u64.to_be_bytes();
    until(async || has_row(&controller, Table::Feed, &key)).await;
    write(&controller, Table::Feed, &key, &DAMAGED);
    std::fs::create_dir(&folder).unwrap();
    until(async || names_damage(&controller, "JobCompLoc").await).await;
    let (_, page) = get(&controller, "/metrics").await;
    assert!(page.contains("\nmuster_feed_backlog 1.0\n") && page.contains("\nmuster_feed_dropped_total 0\n"), "{page}");
    controller.stop().await;
}
