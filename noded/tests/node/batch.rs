//! Batch jobs from prolog to epilog, with real processes.

// A panic anywhere in this file fails the test, as it should.

use std::fs;

use crate::support::*;
use muster_proto::durable::{EndCause, measure::Kind};
use muster_proto::wire::{EndAttempt, Forget, SignalTasks, order};

fn end(cause: EndCause, kill_wait_s: u32) -> order::Body {
    order::Body::EndAttempt(EndAttempt { cause: cause as i32, kill_wait_s, ..Default::default() })
}

#[tokio::test]
async fn a_batch_job_is_held_launched_run_and_released() {
    let place = Place::new();
    let mut leader = Leader::start().await;
    let node = place.start(&leader).await;
    leader.order(100, 1, prepare(&place.work())).await;
    assert_eq!(leader.prepared().await.epoch, EPOCH);
    // For a script that ends at once there may be only one report.
    let script = "#!/bin/sh\necho job $SLURM_JOB_ID on $SLURMD_NODENAME in $(pwd)\necho oops >&2\n\
                  while [ ! -e go ]; do sleep 0.01; done\nexit 3\n";
    leader.order(100, 1, order::Body::LaunchStep(batch(&place.work(), script))).await;
    assert_eq!(leader.started().await.step_id, BATCH);
    fs::write(place.work().join("go"), "").unwrap();
    let exit = leader.exit().await;
    assert_eq!((exit.exit.wait_status, &exit.exit.error[..], exit.exit.timed_out), (0x300, "", false));
    let output = fs::read_to_string(place.work().join("slurm-12.out")).unwrap();
    assert_eq!(output, format!("job 12 on n1 in {}\noops\n", place.work().display()));

    leader.order(100, 1, end(EndCause::Exited, 30)).await;
    assert_eq!(leader.released().await.drain_reason, "");
    leader.order(100, 1, order::Body::Forget(Forget {})).await;
    until("the spool is clean", || fs::read_dir(place.spool().join("steps")).unwrap().count() == 0).await;
    assert!(!place.spool().join("job00012").exists());
    node.stop().await;
}

#[tokio::test]
async fn a_login_environment_does_not_replace_variables_of_the_job() {
    let place = Place::new();
    let home = place.dir.path().join("home");
    fs::create_dir(&home).unwrap();
    fs::write(home.join(".profile"), "echo welcome\nexport FROM_LOGIN=yes MINE=login PATH=/bin:/usr/bin:/opt\n")
        .unwrap();
    let mut leader = Leader::start().await;
    let node = place.start(&leader).await;
    leader.order(100, 1, prepare(&place.work())).await;
    leader.prepared().await;
    let mut launch = batch(&place.work(), "#!/bin/sh\necho $FROM_LOGIN $MINE $PATH $SLURM_JOB_ID\n");
    launch.environment = b"MINE=job\0"[..].into();
    let job = launch.job.as_mut().unwrap();
    (job.export_none, job.identity.home, job.identity.shell) = (true, home.to_str().unwrap().into(), "/bin/sh".into());
    leader.order(100, 1, order::Body::LaunchStep(launch)).await;
    assert_eq!(leader.exit().await.exit.wait_status, 0);
    let output = fs::read_to_string(place.work().join("slurm-12.out")).unwrap();
    assert_eq!(output, "yes job /bin:/usr/bin:/opt 12\n");
    node.stop().await;
}

#[tokio::test]
async fn a_repeated_launch_starts_nothing_and_gets_the_same_answer() {
    let place = Place::new();
    let mut leader = Leader::start().await;
    let node = place.start(&leader).await;
    leader.order(100, 1, prepare(&place.work())).await;
    leader.prepared().await;
    let launch = order::Body::LaunchStep(batch(&place.work(), "#!/bin/sh\necho once >>ran\n"));
    leader.order(100, 1, launch.clone()).await;
    let first = leader.exit().await;
    leader.order(100, 1, launch).await;
    assert_eq!(leader.exit().await, first);
    assert_eq!(fs::read_to_string(place.work().join("ran")).unwrap(), "once\n");
    node.stop().await;
}

#[tokio::test]
async fn a_cancelled_job_leaves_no_process_behind() {
    let place = Place::new();
    let mut leader = Leader::start().await;
    let node = place.start(&leader).await;
    leader.order(100, 1, prepare(&place.work())).await;
    leader.prepared().await;
    // An orphan in a session of its own, which ignores TERM and has an empty environment.
    let script = "#!/bin/sh\ntrap '' TERM\n(setsid env -i /bin/sh -c 'trap \"\" TERM; echo $$ >escaped; while :; do /bin/sleep 1; done' &)\n\
                  while :; do sleep 1; done\n";
    leader.order(100, 1, order::Body::LaunchStep(batch(&place.work(), script))).await;
    leader.started().await;
    let escaped = place.work().join("escaped");
    until("it has escaped", || fs::read_to_string(&escaped).is_ok_and(|pid| pid.ends_with('\n'))).await;
    leader.order(100, 1, end(EndCause::Cancelled, 0)).await;
    assert_eq!(leader.exit().await.exit.wait_status, 9);
    leader.released().await;
    let pid = fs::read_to_string(&escaped).unwrap();
    assert!(!std::path::Path::new("/proc").join(pid.trim()).exists());
    let output = fs::read_to_string(place.work().join("slurm-12.out")).unwrap();
    assert!(output.contains("] error: *** JOB 12 ON n1 CANCELLED AT "), "{output}");
    node.stop().await;
}

#[tokio::test]
async fn an_exit_while_the_daemon_is_down_is_reported_after_its_restart() {
    let place = Place::new();
    let mut leader = Leader::start().await;
    let node = place.start(&leader).await;
    leader.order(100, 1, prepare(&place.work())).await;
    leader.prepared().await;
    let script = "#!/bin/sh\nwhile [ ! -e go ]; do sleep 0.01; done\nexit 5\n";
    leader.order(100, 1, order::Body::LaunchStep(batch(&place.work(), script))).await;
    leader.started().await;
    node.stop().await;
    fs::write(place.work().join("go"), "").unwrap();
    let exit = place.spool().join("steps/100.1.4294967291/exit");
    until("the exit record is written", || exit.exists()).await;
    let node = place.start(&leader).await;
    assert_eq!(leader.exit().await.exit.wait_status, 0x500);
    node.stop().await;
}

#[tokio::test]
async fn a_running_job_is_found_again_by_a_new_daemon_and_can_be_ended() {
    let place = Place::new();
    let mut leader = Leader::start().await;
    let node = place.start(&leader).await;
    leader.order(100, 1, prepare(&place.work())).await;
    leader.prepared().await;
    leader.order(100, 1, order::Body::LaunchStep(batch(&place.work(), "#!/bin/sh\nexec sleep 1000\n"))).await;
    leader.started().await;
    node.stop().await;
    let node = place.start(&leader).await;
    leader.inventories.recv().await.unwrap();
    let found = leader.inventories.recv().await.unwrap();
    assert_eq!(found.attempts[0].sluid, 100);
    leader.order(100, 1, end(EndCause::Timeout, 30)).await;
    assert_eq!(leader.exit().await.exit.wait_status, 15);
    leader.released().await;
    let output = fs::read_to_string(place.work().join("slurm-12.out")).unwrap();
    assert!(output.contains(" DUE TO TIME LIMIT ***"), "{output}");
    node.stop().await;
}

#[tokio::test]
async fn output_that_cannot_be_opened_ends_the_job_as_slurm_does() {
    let place = Place::new();
    let mut leader = Leader::start().await;
    let node = place.start(&leader).await;
    leader.order(100, 1, prepare(&place.work())).await;
    leader.prepared().await;
    let mut launch = batch(&place.work(), "#!/bin/sh\ntrue\n");
    launch.job.as_mut().unwrap().exec.std_out = "/dev/null/%x.%j".into();
    leader.order(100, 1, order::Body::LaunchStep(launch)).await;
    let exit = leader.exit().await;
    assert_eq!(exit.exit.wait_status, 53);
    assert_eq!(exit.exit.error, "Could not open stdout file /dev/null/job.12: Not a directory");
    node.stop().await;
}

#[tokio::test]
async fn a_missing_interpreter_gives_slurms_message() {
    let place = Place::new();
    let mut leader = Leader::start().await;
    let node = place.start(&leader).await;
    leader.order(100, 1, prepare(&place.work())).await;
    leader.prepared().await;
    let script = "#!/no/such/shell\n";
    leader.order(100, 1, order::Body::LaunchStep(batch(&place.work(), script))).await;
    assert_eq!(leader.exit().await.exit.wait_status, 0x200);
    let output = fs::read_to_string(place.work().join("slurm-12.out")).unwrap();
    assert!(
        output.ends_with("] error: execve(): bad interpreter(/no/such/shell): No such file or directory\n"),
        "{output}"
    );
    node.stop().await;
}

/// Needs root, which alone can become another user.
#[tokio::test]
async fn a_job_of_another_user_has_only_that_users_rights() {
    use std::os::unix::fs::{MetadataExt, PermissionsExt};
    const NOBODY: u32 = 65_534;
    // Its attempts to write into the spool fail silently.
    const AS_NOBODY: &str = "#!/bin/sh\nid -u; id -g; id -G; umask; stat -c %U:%a $0\n\
        ( mkdir $(dirname $0)/d && echo made; echo >>$0 && echo wrote; mv $0 $0.old && echo moved ) 2>/dev/null\nexit 0\n";
    if !rustix::process::geteuid().is_root() {
        // Written past the test harness, so that deploy/test can count it as skipped.
        let name = "a_job_of_another_user_runs_as_them_with_their_rights_alone";
        let _ = std::io::Write::write_all(
            &mut std::io::stderr(),
            format!("\nnot tried: {name}: only root may become another user\n").as_bytes(),
        );
        return;
    }
    let place = Place::new();
    fs::set_permissions(place.dir.path(), fs::Permissions::from_mode(0o755)).unwrap();
    fs::set_permissions(place.work(), fs::Permissions::from_mode(0o777)).unwrap();
    fs::create_dir(place.work().join("roots")).unwrap();
    let mut leader = Leader::start().await;
    let node = place.start(&leader).await;
    let as_nobody = |std_out: &str| {
        let mut launch = batch(&place.work(), AS_NOBODY);
        let job = launch.job.as_mut().unwrap();
        (job.identity.uid, job.identity.gid, job.identity.groups, job.exec.umask, job.exec.std_out) =
            (NOBODY, NOBODY, vec![7], 0o027, std_out.into());
        order::Body::LaunchStep(launch)
    };
    leader.order(100, 1, prepare(&place.work())).await;
    leader.prepared().await;
    leader.order(100, 1, as_nobody("out")).await;
    assert_eq!(leader.exit().await.exit.wait_status, 0);
    let text = fs::read_to_string(place.work().join("out")).unwrap();
    assert_eq!(text, "65534\n65534\n65534 7\n0027\nroot:750\n");
    let about = fs::metadata(place.work().join("out")).unwrap();
    assert_eq!((about.uid(), about.mode() & 0o777), (NOBODY, 0o640));

    leader.order(200, 1, prepare(&place.work())).await;
    leader.prepared().await;
    leader.order(200, 1, as_nobody("roots/out")).await;
    let exit = leader.exit().await;
    assert_eq!(exit.exit.wait_status, 53);
    assert!(exit.exit.error.ends_with("Permission denied"), "{}", exit.exit.error);
    assert!(!place.work().join("roots/out").exists());
    node.stop().await;
}

#[tokio::test]
async fn a_real_time_signal_reaches_the_script() {
    const SIGRTMIN_AND_ONE: u32 = 35;
    let place = Place::new();
    let mut leader = Leader::start().await;
    let node = place.start(&leader).await;
    leader.order(100, 1, prepare(&place.work())).await;
    leader.prepared().await;
    let script = "#!/bin/bash\ntrap 'exit 7' SIGRTMIN+1\necho >ready\nwhile :; do sleep 0.01; done\n";
    leader.order(100, 1, order::Body::LaunchStep(batch(&place.work(), script))).await;
    until("it listens", || place.work().join("ready").exists()).await;
    let (signal_id, signal, batch_only) = (1, SIGRTMIN_AND_ONE, true);
    let signal = SignalTasks { step_id: BATCH, signal_id, signal, batch_only, ..SignalTasks::default() };
    leader.order(100, 1, order::Body::SignalTasks(signal)).await;
    assert_eq!(leader.exit().await.exit.wait_status, 0x700);
    node.stop().await;
}

#[tokio::test]
async fn a_spool_that_cannot_be_written_drains_the_node() {
    let place = Place::new();
    let mut leader = Leader::start().await;
    let node = place.start(&leader).await;
    let steps = place.spool().join("steps");
    fs::remove_dir(&steps).unwrap();
    fs::write(&steps, "").unwrap();
    leader.order(100, 1, prepare(&place.work())).await;
    leader.prepared().await;
    leader.order(100, 1, order::Body::LaunchStep(batch(&place.work(), "#!/bin/sh\n"))).await;
    let exit = leader.exit().await;
    assert_eq!((exit.exit.wait_status, &exit.exit.drain_reason[..]), (0x100, "Step launch failed: Not a directory"));
    leader.order(100, 1, end(EndCause::LaunchFailed, 30)).await;
    leader.released().await;
    node.stop().await;
}

#[tokio::test]
async fn a_script_that_cannot_be_written_drains_the_node_and_one_that_cannot_be_executed_does_not() {
    let place = Place::new();
    let mut leader = Leader::start().await;
    let node = place.start(&leader).await;
    let in_the_way = place.spool().join("job00012");
    fs::write(&in_the_way, "").unwrap();
    for (sluid, drain_reason) in [(100, "Step launch failed: Not a directory"), (101, "")] {
        leader.order(sluid, 1, prepare(&place.work())).await;
        leader.prepared().await;
        leader.order(sluid, 1, order::Body::LaunchStep(batch(&place.work(), "#!/no/such/shell\n"))).await;
        let exit = leader.exit().await;
        assert_ne!(exit.exit.wait_status, 0);
        assert_eq!(exit.exit.drain_reason, drain_reason);
        leader.released().await;
        let _ = fs::remove_file(&in_the_way);
    }
    node.stop().await;
}

#[tokio::test]
async fn each_attempt_has_its_own_script() {
    let place = Place::new();
    let mut leader = Leader::start().await;
    let node = place.start(&leader).await;
    for (attempt, directory) in [(1, "job00012"), (2, "job00012.2")] {
        leader.order(100, attempt, prepare(&place.work())).await;
        leader.prepared().await;
        leader.order(100, attempt, order::Body::LaunchStep(batch(&place.work(), "#!/bin/sh\necho $0\n"))).await;
        leader.exit().await;
        leader.released().await;
        let text = fs::read_to_string(place.work().join("slurm-12.out")).unwrap();
        assert!(text.ends_with(&format!("/{directory}/slurm_script\n")), "{text}");
        until("the script is gone", || !place.spool().join(directory).exists()).await;
    }
    assert!(!place.spool().join("steps/100.1.4294967291/launch").exists(), "its environment needs no room");
    node.stop().await;
}

#[tokio::test]
async fn the_exit_has_what_the_children_of_the_task_used() {
    let place = Place::new();
    let mut leader = Leader::start().await;
    let _node = place.start(&leader).await;
    leader.order(100, 1, prepare(&place.work())).await;
    leader.prepared().await;
    let script = "#!/bin/sh\ndd if=/dev/zero of=/dev/null bs=64M count=2 status=none\nexit 0\n";
    leader.order(100, 1, order::Body::LaunchStep(batch(&place.work(), script))).await;
    let measures = leader.exit().await.exit.usage.measures;
    let mib = |kind| measures.iter().find(|measure| measure.kind() == kind).unwrap().max >> 20;
    assert_eq!((mib(Kind::ReadBytes), mib(Kind::WrittenBytes)), (128, 128));
    assert!((64..128).contains(&mib(Kind::ResidentBytes)), "{measures:?}");
}
