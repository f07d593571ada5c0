//! srun's side of a step: output, input, acknowledgements, reconnecting, terminals.

// A panic anywhere in this file fails the test, as it should.

use crate::support::srun::*;
use crate::support::*;
use muster_proto::durable::EndCause;
use muster_proto::wire::*;
use tokio_stream::StreamExt;

#[tokio::test]
async fn tasks_start_when_srun_is_attached_and_it_gets_all_output() {
    let place = Place::new();
    let (mut leader, node) = prepared(&place).await;
    let script = "echo task $SLURM_PROCID of $SLURM_NTASKS; echo e$SLURM_LOCALID >&2; exit $SLURM_PROCID";
    leader.order(100, 1, order::Body::LaunchStep(step(&place.work(), 0, 2, &["sh", "-c", script]))).await;
    let mut srun = attach(&node, me(), 0, 0, false).await;
    let received = srun.receive().await;
    assert_eq!((received.of(0), received.of(1)), ("task 0 of 2\n".into(), "task 1 of 2\n".into()));
    assert_eq!((received.exits, received.over), (vec![(0, 0), (1, 0x100)], Some(0x100)));
    assert!(received.err.contains("e0\n") && received.err.contains("e1\n"), "{}", received.err);
    assert_eq!(leader.exit().await.exit.wait_status, 0x100);
    node.stop().await;
}

#[tokio::test]
async fn input_goes_to_all_tasks_or_to_one() {
    let place = Place::new();
    let (mut leader, node) = prepared(&place).await;
    leader.order(100, 1, order::Body::LaunchStep(step(&place.work(), 0, 2, &["cat"]))).await;
    let mut srun = attach(&node, me(), 0, 0, false).await;
    until_started(&mut srun, 2).await;
    srun.input(None, "both\n", false).await;
    srun.input(Some(1), "one\n", false).await;
    srun.input(None, "", true).await;
    let received = srun.receive().await;
    assert_eq!((received.of(0), received.of(1)), ("both\n".into(), "both\none\n".into()));
    node.stop().await;
}

#[tokio::test]
async fn a_reconnected_srun_continues_where_it_was() {
    let place = Place::new();
    let (mut leader, node) = prepared(&place).await;
    let script = "for i in 1 2 3 4 5; do echo line $i; read x; done";
    leader.order(100, 1, order::Body::LaunchStep(step(&place.work(), 0, 1, &["sh", "-c", script]))).await;
    let mut srun = attach(&node, me(), 0, 0, false).await;
    until_started(&mut srun, 1).await;
    assert!(matches!(srun.next().await, Some(from_tasks::Body::Output(_))));
    let last = srun.last;
    drop(srun);
    let mut srun = attach(&node, me(), 0, last, false).await;
    srun.input(None, "\n\n\n\n\n", true).await;
    let received = srun.receive().await;
    assert_eq!(received.of(0), "line 2\nline 3\nline 4\nline 5\n");
    assert_eq!(received.over, Some(0));
    node.stop().await;
}

#[tokio::test]
async fn a_step_whose_srun_does_not_come_back_is_ended() {
    let place = Place { resume_wait_ms: 50, ..Place::new() };
    let (mut leader, node) = prepared(&place).await;
    leader.order(100, 1, order::Body::LaunchStep(step(&place.work(), 0, 1, &["sleep", "1000"]))).await;
    let mut srun = attach(&node, me(), 0, 0, false).await;
    until_started(&mut srun, 1).await;
    drop(srun);
    assert_eq!(leader.exit().await.exit.wait_status, 15);
    node.stop().await;
}

#[tokio::test]
async fn a_step_without_srun_ends_with_an_error() {
    let place = Place { attach_wait_ms: 50, ..Place::new() };
    let (mut leader, node) = prepared(&place).await;
    leader.order(100, 1, order::Body::LaunchStep(step(&place.work(), 0, 1, &["touch", "ran"]))).await;
    let exit = leader.exit().await;
    assert_eq!((exit.exit.wait_status, &exit.exit.error[..]), (0x100, "srun did not attach to the step"));
    assert!(!place.work().join("ran").exists());
    node.stop().await;
}

#[tokio::test]
async fn much_output_waits_for_srun_and_is_complete() {
    let place = Place::new();
    let (mut leader, node) = prepared(&place).await;
    let script = "seq 1 1000000; echo end >&2";
    leader.order(100, 1, order::Body::LaunchStep(step(&place.work(), 0, 1, &["sh", "-c", script]))).await;
    let received = attach(&node, me(), 0, 0, false).await.receive().await;
    let text = received.of(0);
    assert_eq!((text.lines().count(), text.lines().last(), &received.err[..]), (1_000_000, Some("1000000"), "end\n"));
    node.stop().await;
}

#[tokio::test]
async fn the_exit_of_a_task_follows_its_output_while_another_task_fills_the_buffer() {
    let place = Place::new();
    let (mut leader, node) = prepared(&place).await;
    let script = "if [ $SLURM_PROCID = 0 ]; then head -c 2000000 /dev/zero; else read x; printf last; fi";
    leader.order(100, 1, order::Body::LaunchStep(step(&place.work(), 0, 2, &["sh", "-c", script]))).await;
    let mut srun = attach(&node, me(), 0, 0, false).await;
    let mut unacknowledged = 0;
    while unacknowledged < 900_000 {
        if let from_tasks::Body::Output(output) = srun.next().await.unwrap() {
            unacknowledged += output.data.len();
        }
    }
    srun.input(Some(1), "\n", false).await;
    let mut before_exit = Vec::new();
    loop {
        match srun.next().await.unwrap() {
            from_tasks::Body::Output(output) if output.task == 1 => before_exit.extend(output.data),
            from_tasks::Body::TaskExited(_) => break,
            _ => {}
        }
    }
    assert_eq!(before_exit, b"last");
    srun.say(to_tasks::Body::Received(srun.last)).await;
    assert_eq!(srun.receive().await.over, Some(0));
    node.stop().await;
}

#[tokio::test]
async fn the_exit_of_a_task_does_not_wait_for_a_child_that_keeps_its_pipes() {
    let place = Place::new();
    let (mut leader, node) = prepared(&place).await;
    let script = "if [ $SLURM_PROCID = 0 ]; then cat; else yes & fi";
    leader.order(100, 1, order::Body::LaunchStep(step(&place.work(), 0, 2, &["sh", "-c", script]))).await;
    let mut srun = attach(&node, me(), 0, 0, false).await;
    while !matches!(srun.next().await.unwrap(), from_tasks::Body::TaskExited(_)) {
        srun.say(to_tasks::Body::Received(srun.last)).await;
    }
    srun.input(None, "", true).await;
    assert_eq!(srun.receive().await.exits, [(0, 0)]);
    node.stop().await;
}

#[tokio::test]
async fn much_input_through_cat_does_not_hang() {
    let place = Place::new();
    let (mut leader, node) = prepared(&place).await;
    leader.order(100, 1, order::Body::LaunchStep(step(&place.work(), 0, 1, &["cat"]))).await;
    let mut srun = attach(&node, me(), 0, 0, false).await;
    until_started(&mut srun, 1).await;
    let up = srun.up.clone();
    let piece = "x".repeat(64 * 1024);
    // The worst order: all input is sent before the first acknowledgement.
    let feeding = tokio::spawn(async move {
        for round in 0..=128 {
            let data = if round < 128 { piece.as_bytes().to_vec() } else { Vec::new() };
            let input = Input { task: None, data: data.into(), eof: round == 128, seq: 0 };
            up.send(ToTasks { body: Some(to_tasks::Body::Input(input)) }).await.unwrap();
        }
    });
    let received = srun.receive().await;
    feeding.await.unwrap();
    assert_eq!(received.of(0).len(), 128 * 64 * 1024);
    node.stop().await;
}

#[tokio::test]
async fn another_user_may_not_attach() {
    let place = Place::new();
    let (mut leader, node) = prepared(&place).await;
    leader.order(100, 1, order::Body::LaunchStep(step(&place.work(), 0, 1, &["true"]))).await;
    let received = attach(&node, 54_321, 0, 0, false).await.receive().await;
    assert_eq!(received, StepOutput { error: "Access/permission denied".into(), ..StepOutput::default() });
    node.stop().await;
}

#[tokio::test]
async fn a_terminal_has_the_size_of_sruns() {
    let place = Place::new();
    let (mut leader, node) = prepared(&place).await;
    let mut launch = step(&place.work(), 0, 1, &["sh", "-c", "test -t 0 && test -t 1 && stty size"]);
    let spec = launch.spec.as_mut().unwrap();
    (spec.pty, spec.pty_rows, spec.pty_columns) = (true, 33, 77);
    leader.order(100, 1, order::Body::LaunchStep(launch)).await;
    let received = attach(&node, me(), 0, 0, false).await.receive().await;
    assert_eq!((received.of(0), received.over), ("33 77\r\n".into(), Some(0)));
    node.stop().await;
}

#[tokio::test]
async fn a_cancelled_step_sends_slurms_message_to_srun() {
    for (at_once, signal) in [(false, 15), (true, 9)] {
        cancelled_step(at_once, signal).await;
    }
}

async fn cancelled_step(at_once: bool, signal: u32) {
    let place = Place::new();
    let (mut leader, node) = prepared(&place).await;
    leader.order(100, 1, order::Body::LaunchStep(step(&place.work(), 4, 1, &["sleep", "1000"]))).await;
    let mut srun = attach(&node, me(), 4, 0, false).await;
    until_started(&mut srun, 1).await;
    let end = EndStep { step_id: 4, cause: EndCause::Cancelled as i32, kill_wait_s: 30, at_once };
    leader.order(100, 1, order::Body::EndStep(end)).await;
    let received = srun.receive().await;
    assert!(received.notices[0].contains("] error: *** STEP 12.4 ON n1 CANCELLED AT "), "{received:?}");
    assert_eq!(received.exits, [(0, signal)]);
    node.stop().await;
}

#[tokio::test]
async fn a_missing_program_gives_slurms_message() {
    let place = Place::new();
    let (mut leader, node) = prepared(&place).await;
    leader.order(100, 1, order::Body::LaunchStep(step(&place.work(), 0, 1, &["/no/such/program"]))).await;
    let received = attach(&node, me(), 0, 0, false).await.receive().await;
    assert!(received.err.ends_with("] error: execve(): /no/such/program: No such file or directory\n"), "{received:?}");
    assert_eq!(received.over, Some(0x200));
    node.stop().await;
}

#[tokio::test]
async fn a_missing_directory_is_replaced_by_tmp() {
    let place = Place::new();
    let (mut leader, node) = prepared(&place).await;
    let mut launch = step(&place.work(), 0, 1, &["pwd"]);
    launch.spec.as_mut().unwrap().exec.work_dir = "/nosuch".into();
    leader.order(100, 1, order::Body::LaunchStep(launch)).await;
    let received = attach(&node, me(), 0, 0, false).await.receive().await;
    let line = "] error: couldn't chdir to `/nosuch': No such file or directory: going to /tmp instead\n";
    assert_eq!((received.of(0), received.err.matches(line).count()), ("/tmp\n".into(), 2));
    node.stop().await;
}

#[tokio::test]
async fn files_by_pattern_are_written_on_the_node() {
    let place = Place::new();
    let (mut leader, node) = prepared(&place).await;
    let mut launch = step(&place.work(), 2, 2, &["sh", "-c", "echo $SLURM_PROCID; echo e >&2"]);
    launch.spec.as_mut().unwrap().exec.std_out = "out.%t.%j.%s".into();
    leader.order(100, 1, order::Body::LaunchStep(launch)).await;
    let received = attach(&node, me(), 2, 0, false).await.receive().await;
    assert_eq!((received.out, received.over), (vec![], Some(0)));
    for task in 0..2 {
        let text = std::fs::read_to_string(place.work().join(format!("out.{task}.12.2"))).unwrap();
        assert_eq!(text, format!("{task}\ne\n"));
    }
    node.stop().await;
}

#[tokio::test]
async fn sattach_gets_the_same_output_and_does_not_own_the_step() {
    let place = Place::new();
    let (mut leader, node) = prepared(&place).await;
    leader.order(100, 1, order::Body::LaunchStep(step(&place.work(), 0, 1, &["cat"]))).await;
    let mut srun = attach(&node, me(), 0, 0, false).await;
    until_started(&mut srun, 1).await;
    let mut observer = attach(&node, me(), 0, 0, true).await;
    assert_eq!(observer.next().await, Some(from_tasks::Body::Attached(true)));
    srun.input(None, "seen\n", true).await;
    let first = tokio::time::timeout(PATIENCE, observer.down.next()).await.unwrap().unwrap().unwrap();
    assert!(matches!(first.body, Some(from_tasks::Body::Output(output)) if &output.data[..] == b"seen\n"));
    drop(observer);
    assert_eq!(srun.receive().await.over, Some(0));
    node.stop().await;
}

#[tokio::test]
async fn input_before_the_start_of_the_tasks_is_not_lost() {
    let place = Place::new();
    let (mut leader, node) = prepared(&place).await;
    leader.order(100, 1, order::Body::LaunchStep(step(&place.work(), 0, 1, &["cat"]))).await;
    let mut srun = attach(&node, me(), 0, 0, false).await;
    srun.input(None, "early\n", true).await;
    assert_eq!(srun.receive().await.of(0), "early\n");
    node.stop().await;
}

#[tokio::test]
async fn input_that_is_repeated_after_a_reconnect_is_used_once() {
    let place = Place::new();
    let (mut leader, node) = prepared(&place).await;
    leader.order(100, 1, order::Body::LaunchStep(step(&place.work(), 0, 1, &["cat"]))).await;
    let mut srun = attach(&node, me(), 0, 0, false).await;
    until_started(&mut srun, 1).await;
    srun.numbered(1, "one\n", false).await;
    srun.numbered(2, "two\n", false).await;
    // The step acknowledges its input, then the connection breaks.
    while tokio::time::timeout(PATIENCE, srun.down.next()).await.unwrap().unwrap().unwrap().input_taken < 2 {}
    drop(srun);
    let mut again = attach(&node, me(), 0, 0, false).await;
    let hello = tokio::time::timeout(PATIENCE, again.down.next()).await.unwrap().unwrap().unwrap();
    assert_eq!((hello.body, hello.input_taken), (Some(from_tasks::Body::Attached(true)), 2));
    // srun did not receive the acknowledgement.
    again.numbered(1, "one\n", false).await;
    again.numbered(2, "two\n", false).await;
    again.numbered(3, "three\n", true).await;
    assert_eq!(again.receive().await.of(0), "one\ntwo\nthree\n");
    node.stop().await;
}
