//! Controllers with full disks refuse new jobs, and continue to serve.

use std::time::Duration;

use muster_controller::Controller;
use muster_dialect::errno;
use muster_proto::blob;
use muster_proto::durable::{CancelJobs, JobTarget, StepSpec};
use muster_proto::wire::{MakeStep, PutBlob, reply, request};
use muster_raft_store::MemoryDisk;

use crate::http::get;
use crate::stage::{ALICE, BOB, FakeNode, batch, call, client, found, jobs, refused, soon, start, submit};
use crate::steps::allocation;

const MIB: u64 = 1 << 20;

/// Sets the free disk space, and waits until the controller has noticed.
async fn leave(disk: &MemoryDisk, controller: &Controller, free_bytes: u64) {
    disk.set_free_bytes(free_bytes);
    let line = format!("muster_disk_free_bytes {free_bytes}.0\n");
    soon(async {
        while !get(controller, "/metrics").await.1.contains(&line) {
            tokio::time::sleep(Duration::from_millis(20)).await;
        }
    })
    .await;
}

#[tokio::test]
async fn with_a_full_disk_jobs_are_refused_and_cancelled_and_later_taken_again() {
    let disk = MemoryDisk::new(1);
    let controller = start("a", &disk, Vec::new()).await;
    found(&controller).await;
    let alice = client(ALICE, &controller);
    let job_id = submit(&alice, "before").await;
    leave(&disk, &controller, 5 * MIB).await;
    let (_, why) = refused(&alice, batch("during")).await;
    assert_eq!(
        why,
        "the controllers' disks are full: a has 5 MiB left and needs 1024. Nothing was submitted; jobs can be cancelled"
    );
    let target = JobTarget { job_id, ..JobTarget::default() };
    let cancel = CancelJobs { targets: vec![target], ..CancelJobs::default() };
    assert!(matches!(call(&alice, request::Body::CancelJobs(cancel)).await, reply::Body::Done(_)));
    assert_eq!(jobs(&alice).await.len(), 1);
    leave(&disk, &controller, 5_000 * MIB).await;
    submit(&alice, "after").await;
    controller.stop().await;
}

#[tokio::test]
async fn steps_may_use_half_of_the_space_that_jobs_must_leave_and_then_wait() {
    let disk = MemoryDisk::new(1);
    let controller = start("a", &disk, Vec::new()).await;
    found(&controller).await;
    let alice = client(ALICE, &controller);
    let mut node = FakeNode::open(&controller, "n1").await.unwrap();
    let sluid = allocation(&alice, &mut node).await;
    let step = || {
        let spec = Some(StepSpec { step_id: u32::MAX, ntasks: 1, ..StepSpec::default() });
        request::Body::MakeStep(MakeStep {
            sluid,
            spec,
            environment: vec![b'e'; 300_000].into(),
            ..MakeStep::default()
        })
    };
    let ahead = || {
        let hash = blob::name(b"A=1\0").to_vec().into();
        request::Body::PutBlob(PutBlob { hash, size: 4, data: "A=1\0".into(), ..PutBlob::default() })
    };

    leave(&disk, &controller, 511 * MIB).await;
    let why = "the controllers' disks are full: a has 511 MiB left and needs 512. Steps wait for free space";
    assert_eq!(refused(&alice, step()).await, (errno::ESLURM_DISABLED.code, why.to_owned()));

    leave(&disk, &controller, 512 * MIB).await;
    assert!(matches!(call(&alice, step()).await, reply::Body::StepMade(_)));
    call(&alice, ahead()).await;
    let full = errno::ESLURM_WRITING_TO_FILE.code;
    assert_eq!(refused(&client(BOB, &controller), ahead()).await.0, full, "bob has no running job");
    assert_eq!(refused(&alice, batch("new")).await.0, full);
    controller.stop().await;
}
