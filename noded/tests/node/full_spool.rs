//! One user cannot fill the node's spool, and a spool that is full in spite of that stops neither the end of a job nor
//! the daemon.

// A panic anywhere in this file fails the test, as it should.

use std::fs::File;
use std::io::Write;
use std::path::PathBuf;
use std::process::Command;

use crate::support::*;
use muster_proto::durable::EndCause;
use muster_proto::wire::{EndAttempt, LaunchStep, order, report};

const NOBODY: u32 = 65_534;
const STEPS: u32 = 70;
/// A quarter of 80 MiB has room for ten of them.
const REFUSED: u32 = 60;
const ENVIRONMENT_BYTES: usize = 1_900_000;

/// A small disk at the path of the spool.
struct SmallDisk(PathBuf);

impl SmallDisk {
    fn mount(place: &Place) -> Self {
        let spool = place.spool();
        std::fs::create_dir(&spool).unwrap();
        let mounted =
            Command::new("mount").args(["-t", "tmpfs", "-o", "size=80m,mode=755", "spool"]).arg(&spool).status();
        assert!(mounted.unwrap().success());
        Self(spool)
    }

    fn fill(&self) {
        let mut file = File::create(self.0.join("filler")).unwrap();
        while file.write_all(&[1; 4096]).is_ok() {}
    }
}

impl Drop for SmallDisk {
    fn drop(&mut self) {
        let _ = Command::new("umount").arg("-l").arg(&self.0).status();
    }
}

fn large_step(place: &Place, step_id: u32) -> LaunchStep {
    let environment = format!("A={}\0", "x".repeat(ENVIRONMENT_BYTES)).into_bytes().into();
    LaunchStep { environment, ..step(&place.work(), step_id, 1, &["true"]) }
}

fn end(cause: EndCause) -> order::Body {
    order::Body::EndAttempt(EndAttempt { cause: cause as i32, ..EndAttempt::default() })
}

#[tokio::test]
async fn a_user_fills_only_a_share_of_the_spool_and_jobs_end_on_a_full_one() {
    if !rustix::process::geteuid().is_root() {
        // Written past the test harness, so that deploy/test can count it as skipped.
        let name = "a_user_fills_only_a_share_of_the_spool_and_jobs_end_on_a_full_one";
        let _ = writeln!(std::io::stderr(), "\nnot tried: {name}: only root may mount a small disk");
        return;
    }
    let place = Place::new();
    let disk = SmallDisk::mount(&place);
    let (mut leader, node) = prepared(&place).await;

    // They wait for an srun that never comes, and keep their files for so long.
    for step_id in 0..STEPS {
        leader.order(100, 1, order::Body::LaunchStep(large_step(&place, step_id))).await;
    }
    for _ in 0..REFUSED {
        let exit = leader.exit().await;
        assert!(exit.exit.error.contains("of its spool, and may take 20 MiB"), "{}", exit.exit.error);
        assert_eq!(exit.exit.drain_reason, "");
    }

    // A job of another user runs.
    leader.order(200, 1, prepare(&place.work())).await;
    leader.prepared().await;
    let mut launch = batch(std::path::Path::new("/"), "#!/bin/sh\nexit 3\n");
    let job = launch.job.as_mut().unwrap();
    (job.identity.uid, job.identity.gid, job.exec.std_out) = (NOBODY, NOBODY, "/dev/null".into());
    leader.order(200, 1, order::Body::LaunchStep(launch)).await;
    let status = loop {
        match leader.report().await {
            report::Body::StepExit(exit) if exit.sluid == 200 => break exit.exit.wait_status,
            report::Body::Released(released) if released.sluid == 200 => break released.exit.unwrap().exit.wait_status,
            _ => {}
        }
    };
    assert_eq!(status, 0x300);

    disk.fill();
    leader.order(100, 1, end(EndCause::Cancelled)).await;
    let released = loop {
        match leader.report().await {
            report::Body::Released(released) if released.sluid == 100 => break released,
            report::Body::StepExit(exit) => assert_eq!(exit.exit.drain_reason, ""),
            _ => {}
        }
    };
    assert_eq!(released.drain_reason, "");

    node.stop().await;
    disk.fill();
    let node = place.start(&leader).await;
    // The journal still has room.
    let order = prepare(&place.work());
    while !matches!(leader.answer_to(300, 1, order.clone()).await, report::Body::Prepared(prepared) if prepared.sluid == 300)
    {
    }
    node.stop().await;
}
