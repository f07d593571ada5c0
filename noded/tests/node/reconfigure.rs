//! A new configuration on its way to a running daemon, and to the steps that it starts from then on.

// A panic anywhere in this file fails the test, as it should.

use std::process::{Child, Command};

use crate::support::*;
use muster_noded::step_protocol::messages::Launch;
use muster_proto::wire::{LaunchStep, order, report};
use nix::sys::signal::{Signal, kill};
use nix::unistd::Pid;
use prost::Message;

const SCRIPT: &str = "#!/bin/sh\nwhile [ ! -e done ]; do sleep 0.05; done\n";

/// `muster-noded` as an administrator starts it.
struct Daemon {
    process: Child,
}

impl Daemon {
    fn start(place: &Place, leader: &Leader) -> Self {
        let slurm_conf = place.dir.path().join("slurm.conf");
        std::fs::write(&slurm_conf, conf(place, 60)).unwrap();
        let process = Command::new(env!("CARGO_BIN_EXE_muster-noded"))
            .args(["-D", "-N", "n1", "--listen", "127.0.0.1:0", "--controllers", &leader.address, "-f"])
            .arg(&slurm_conf)
            .spawn()
            .unwrap();
        Self { process }
    }

    fn signal(&self, signal: Signal) {
        kill(Pid::from_raw(self.process.id() as i32), signal).unwrap();
    }
}

impl Drop for Daemon {
    fn drop(&mut self) {
        self.signal(Signal::SIGTERM);
        let _ = self.process.wait();
    }
}

fn conf(place: &Place, unkillable_s: u32) -> String {
    let dir = place.dir.path().display();
    format!(
        "ClusterName=test\nSlurmctldHost=localhost\nAuthType=auth/none\nSlurmUser=root\n\
         SlurmdSpoolDir={dir}/spool\nSlurmdPidFile={dir}/pid\nUnkillableStepTimeout={unkillable_s}\n\
         NodeName=n1 NodeAddr=127.0.0.1 CPUs=1\nPartitionName=p Nodes=n1\n"
    )
}

/// Starts a batch job, and returns the `UnkillableStepTimeout` of its supervisor.
async fn timeout_of_next_step(place: &Place, leader: &mut Leader, sluid: u64) -> u32 {
    // An order that was repeated may be answered twice.
    let prepared = loop {
        match leader.answer_to(sluid, 1, prepare(&place.work())).await {
            report::Body::StepStarted(earlier) if earlier.sluid != sluid => {}
            answer => break answer,
        }
    };
    assert!(matches!(prepared, report::Body::Prepared(_)), "{prepared:?}");
    let job_id = 12 + sluid as u32;
    let launch = LaunchStep {
        facts: Some(muster_proto::wire::AttemptFacts { job_id, ..facts() }),
        ..batch(&place.work(), SCRIPT)
    };
    let started = loop {
        match leader.answer_to(sluid, 1, order::Body::LaunchStep(launch.clone())).await {
            report::Body::Prepared(again) if again.sluid == sluid => {}
            answer => break answer,
        }
    };
    assert!(matches!(started, report::Body::StepStarted(_)), "{started:?}");
    let file = place.spool().join(format!("steps/{sluid}.1.{BATCH}/launch"));
    Launch::decode(&std::fs::read(file).unwrap()[..]).unwrap().unkillable_s
}

#[tokio::test]
async fn a_new_version_reaches_the_next_step_and_sighup_does_not_bring_the_own_file_back() {
    let place = Place::new();
    let mut leader = Leader::start().await;
    let daemon = Daemon::start(&place, &leader);
    assert_eq!(timeout_of_next_step(&place, &mut leader, 100).await, 60);

    leader.reconfigure(CONFIG_VERSION + 1, conf(&place, 7)).await;
    assert_eq!(timeout_of_next_step(&place, &mut leader, 200).await, 7);

    daemon.signal(Signal::SIGHUP);
    assert_eq!(timeout_of_next_step(&place, &mut leader, 300).await, 7);

    std::fs::write(place.work().join("done"), "").unwrap();
    for _ in 0..3 {
        assert_eq!(leader.exit().await.exit.wait_status, 0);
    }
}
