//! No action of a user can block the supervisor of the step, make it grow, or outlive it.

// A panic anywhere in this file fails the test, as it should.

use std::ffi::CString;
use std::fs::{self, OpenOptions};
use std::io::{Read, Write};
use std::os::fd::AsRawFd;
use std::os::unix::fs::{OpenOptionsExt, PermissionsExt};
use std::os::unix::process::CommandExt;
use std::path::{Path, PathBuf};
use std::process::{Child, Command};
use std::sync::Arc;
use std::time::Duration;

use crate::support::srun::*;
use crate::support::*;
use muster_proto::durable::EndCause;
use muster_proto::wire::{EndAttempt, EndStep, Input, LaunchStep, order, to_tasks};
use nix::libc;
use nix::sys::stat::Mode;
use nix::unistd::mkfifo;
use tokio::time::timeout;

const NOBODY: u32 = 65_534;
const BATCH_DIR: &str = "steps/100.1.4294967291";
const STEP_DIR: &str = "steps/100.1.0";

fn end(cause: EndCause) -> order::Body {
    order::Body::EndAttempt(EndAttempt { cause: cause as i32, kill_wait_s: 0, ..Default::default() })
}

fn writing_to(std_out: &str, place: &Place, script: &str) -> LaunchStep {
    let mut launch = batch(&place.work(), script);
    launch.job.as_mut().unwrap().exec.std_out = std_out.into();
    launch
}

/// Returns the path of a script with these commands.
fn task_epilog(place: &Place, commands: &str) -> String {
    let epilog = place.dir.path().join("epilog");
    fs::write(&epilog, format!("#!/bin/sh\n{commands}\n")).unwrap();
    fs::set_permissions(&epilog, fs::Permissions::from_mode(0o755)).unwrap();
    epilog.to_str().unwrap().into()
}

fn fifo(place: &Place, name: &str) -> PathBuf {
    let path = place.work().join(name);
    mkfifo(&path, Mode::from_bits_truncate(0o666)).unwrap();
    path
}

/// The process that works in the directory of the step.
fn supervisor(place: &Place, step: &str) -> i32 {
    let dir = fs::canonicalize(place.spool().join(step)).unwrap();
    let is_it = |pid: &i32| {
        fs::read_link(format!("/proc/{pid}/cwd")).is_ok_and(|cwd| cwd == dir)
            && fs::read(format!("/proc/{pid}/cmdline")).is_ok_and(|line| line.windows(5).any(|word| word == b"stepd"))
    };
    let processes = fs::read_dir("/proc").unwrap();
    let pids = processes.filter_map(|entry| entry.unwrap().file_name().to_str()?.parse().ok());
    pids.filter(is_it).min().expect("a supervisor")
}

/// `VmRSS` of a process, KiB.
fn resident_kib(pid: i32) -> u64 {
    let status = fs::read_to_string(format!("/proc/{pid}/status")).unwrap();
    let line = status.lines().find(|line| line.starts_with("VmRSS:")).unwrap();
    line.split_whitespace().nth(1).unwrap().parse().unwrap()
}

fn lives(pid: i32) -> bool {
    fs::read_to_string(format!("/proc/{pid}/stat")).is_ok_and(|stat| !stat.contains(") Z "))
}

#[tokio::test]
async fn a_job_whose_output_is_a_fifo_without_a_reader_can_be_ended() {
    let place = Place::new();
    let (mut leader, node) = prepared(&place).await;
    fifo(&place, "out");
    leader.order(100, 1, order::Body::LaunchStep(writing_to("out", &place, "#!/bin/sh\ntouch ran\n"))).await;
    let lock = place.spool().join(BATCH_DIR).join("lock");
    until("the supervisor runs", || fs::read_to_string(&lock).is_ok_and(|pid| !pid.trim().is_empty())).await;
    leader.order(100, 1, end(EndCause::Cancelled)).await;
    assert!([9, 15].contains(&leader.exit().await.exit.wait_status));
    leader.released().await;
    assert!(!place.work().join("ran").exists());
    node.stop().await;
}

#[tokio::test]
async fn a_job_that_ignores_term_on_a_full_output_ends_at_its_time_limit() {
    let place = Place::new();
    let (mut leader, node) = prepared(&place).await;
    let path = fifo(&place, "out");
    let _reader = OpenOptions::new().read(true).custom_flags(libc::O_NONBLOCK).open(path).unwrap();
    let script = "#!/bin/bash\ntrap '' TERM\nexec 8<>out\ntimeout 1 head -c 2000000 /dev/zero >&8\ntouch full\n\
                  while :; do sleep 1; done\n";
    leader.order(100, 1, order::Body::LaunchStep(writing_to("out", &place, script))).await;
    until("the FIFO is full", || place.work().join("full").exists()).await;
    leader.order(100, 1, end(EndCause::Timeout)).await;
    assert_eq!(leader.exit().await.exit.wait_status, 9);
    leader.released().await;
    node.stop().await;
}

#[tokio::test]
async fn the_notice_reaches_an_output_file_that_was_renamed() {
    let place = Place::new();
    let (mut leader, node) = prepared(&place).await;
    let script = "#!/bin/sh\nmv slurm-12.out mine\ntouch moved\nsleep 1000 & wait\n";
    leader.order(100, 1, order::Body::LaunchStep(batch(&place.work(), script))).await;
    until("it is renamed", || place.work().join("moved").exists()).await;
    leader.order(100, 1, end(EndCause::Timeout)).await;
    leader.exit().await;
    let output = fs::read_to_string(place.work().join("mine")).unwrap();
    assert!(output.contains(" DUE TO TIME LIMIT ***\n"), "{output}");
    assert!(!place.work().join("slurm-12.out").exists());
    node.stop().await;
}

#[tokio::test]
async fn tasks_that_share_a_file_truncate_it_once_or_not_at_all() {
    let place = Place::new();
    let (mut leader, node) = prepared(&place).await;
    let path = place.work().join("together");
    fs::write(&path, "old\n").unwrap();
    for (step_id, append, lines) in [(0, false, 8), (1, true, 16)] {
        let mut launch = step(&place.work(), step_id, 8, &["sh", "-c", "echo $SLURM_PROCID"]);
        let spec = launch.spec.as_mut().unwrap();
        (spec.exec.std_out, spec.exec.append) = ("together".into(), append);
        leader.order(100, 1, order::Body::LaunchStep(launch)).await;
        assert_eq!(attach(&node, me(), step_id, 0, false).await.receive().await.over, Some(0));
        let text = fs::read_to_string(&path).unwrap();
        assert_eq!((text.lines().count(), text.contains("old")), (lines, false), "{text}");
    }
    node.stop().await;
}

#[tokio::test]
async fn a_task_without_its_file_ends_the_step_as_slurm_does() {
    let place = Place::new();
    let (mut leader, node) = prepared(&place).await;
    fs::create_dir(place.work().join("out.1")).unwrap();
    let mut launch = step(&place.work(), 0, 3, &["sleep", "1000"]);
    launch.spec.as_mut().unwrap().exec.std_out = "out.%t".into();
    leader.order(100, 1, order::Body::LaunchStep(launch)).await;
    let received = attach(&node, me(), 0, 0, false).await.receive().await;
    let path = place.work().join("out.1");
    assert_eq!(received.error, format!("Could not open stdout file {}: Is a directory", path.display()));
    assert_eq!((received.exits, received.over), (vec![(0, 9)], Some(53)), "only started tasks are reported");
    node.stop().await;
}

#[tokio::test]
async fn proc_self_is_not_the_supervisor() {
    let place = Place::new();
    let (mut leader, node) = prepared(&place).await;
    let mut launch = writing_to("out", &place, "#!/bin/sh\ncat; echo end; ls -l /proc/self/fd\n");
    launch.job.as_mut().unwrap().exec.std_in = "/proc/self/maps".into();
    leader.order(100, 1, order::Body::LaunchStep(launch)).await;
    assert_eq!(leader.exit().await.exit.wait_status, 0);
    let output = fs::read_to_string(place.work().join("out")).unwrap();
    assert!(output.contains("end\n") && !output.contains("muster"), "{output}");
    node.stop().await;
}

#[tokio::test]
async fn unread_input_is_bounded_over_all_connections() {
    const PIECE: usize = 2 << 20;
    const CONNECTIONS: usize = 40;
    let place = Place::new();
    let (mut leader, node) = prepared(&place).await;
    leader.order(100, 1, order::Body::LaunchStep(step(&place.work(), 0, 1, &["sleep", "1000"]))).await;
    until_started(&mut attach(&node, me(), 0, 0, false).await, 1).await;
    let supervisor = supervisor(&place, STEP_DIR);
    let before = resident_kib(supervisor);
    let data = bytes::Bytes::from(vec![b'x'; PIECE]);
    for _ in 0..CONNECTIONS {
        let mut srun = attach(&node, me(), 0, 0, false).await;
        for _ in 0..2 {
            srun.say(to_tasks::Body::Input(Input { data: data.clone(), ..Input::default() })).await;
        }
        // It is attached and had time to send.
        srun.next().await;
        timeout(Duration::from_millis(50), srun.up.reserve_many(16)).await.ok();
    }
    let more = resident_kib(supervisor).saturating_sub(before);
    assert!(more < 48 << 10, "{more} KiB for {CONNECTIONS} connections");
    let end = EndStep { step_id: 0, cause: EndCause::Cancelled as i32, ..EndStep::default() };
    leader.order(100, 1, order::Body::EndStep(end)).await;
    leader.exit().await;
    node.stop().await;
}

#[tokio::test]
async fn a_step_with_unread_input_notices_that_srun_is_gone() {
    let place = Place { resume_wait_ms: 50, ..Place::new() };
    let (mut leader, node) = prepared(&place).await;
    leader.order(100, 1, order::Body::LaunchStep(step(&place.work(), 0, 1, &["sleep", "1000"]))).await;
    let node = Arc::new(node);
    let (ended, end) = tokio::sync::oneshot::channel();
    let here = node.clone();
    // The connection ends with the runtime, as with a process.
    std::thread::spawn(move || {
        let process = tokio::runtime::Builder::new_current_thread().enable_all().build().unwrap();
        process.block_on(async {
            let mut srun = attach(&here, me(), 0, 0, false).await;
            until_started(&mut srun, 1).await;
            let piece = "x".repeat(1 << 20);
            while timeout(Duration::from_millis(500), srun.input(None, &piece, false)).await.is_ok() {}
        });
        drop((process, here));
        ended.send(()).unwrap();
    });
    end.await.unwrap();
    assert_eq!(leader.exit().await.exit.wait_status, 15);
    Arc::into_inner(node).expect("srun is gone").stop().await;
}

#[tokio::test]
async fn the_task_epilog_of_a_user_is_killed_if_it_never_ends() {
    let place = Place::new();
    let mut launch = batch(&place.work(), "#!/bin/sh\nexit 3\n");
    launch.spec.as_mut().unwrap().task_epilog = task_epilog(&place, "touch epilog; sleep 1000");
    let (mut leader, node) = prepared(&place).await;
    leader.order(100, 1, order::Body::LaunchStep(launch)).await;
    assert_eq!(leader.exit().await.exit.wait_status, 0x300);
    assert!(place.work().join("epilog").exists(), "it ran in the job's directory");
    node.stop().await;
}

#[tokio::test]
async fn the_task_epilog_of_the_site_runs_until_its_job_is_cancelled() {
    let mut place = Place::new();
    place.hooks.task_epilog = Some(task_epilog(&place, "trap '' TERM; sleep 6; touch copied; sleep 1000"));
    let (mut leader, node) = prepared(&place).await;
    leader.order(100, 1, order::Body::LaunchStep(batch(&place.work(), "#!/bin/sh\nexit 3\n"))).await;
    until("it has had more time than that of a user", || place.work().join("copied").exists()).await;
    leader.order(100, 1, end(EndCause::Cancelled)).await;
    assert_eq!(leader.exit().await.exit.wait_status, 0x300);
    node.stop().await;
}

#[tokio::test]
async fn a_task_epilog_of_the_site_that_begins_after_sigkill_is_killed_too() {
    let mut place = Place::new();
    place.hooks.task_epilog = Some(task_epilog(&place, "sleep 1000"));
    let (mut leader, node) = prepared(&place).await;
    let script = "#!/bin/sh\ntrap '' TERM; touch runs; sleep 1000\n";
    leader.order(100, 1, order::Body::LaunchStep(batch(&place.work(), script))).await;
    until("it runs", || place.work().join("runs").exists()).await;
    leader.order(100, 1, end(EndCause::Cancelled)).await;
    assert_eq!(leader.exit().await.exit.wait_status, 9);
    node.stop().await;
}

#[tokio::test]
async fn the_kernel_would_end_a_task_before_its_supervisor() {
    let place = Place::new();
    let (mut leader, node) = prepared(&place).await;
    let script = "#!/bin/sh\ncat /proc/self/oom_score_adj >own.new; mv own.new own\nsleep 1000 & wait\n";
    leader.order(100, 1, order::Body::LaunchStep(batch(&place.work(), script))).await;
    let own = place.work().join("own");
    until("it has looked", || own.exists()).await;
    let value = |path: &Path| fs::read_to_string(path).unwrap().trim().parse::<i32>().unwrap();
    let supervisor = supervisor(&place, BATCH_DIR);
    assert!(value(&own) > value(Path::new(&format!("/proc/{supervisor}/oom_score_adj"))));
    assert!(value(&own) >= 0);
    leader.order(100, 1, end(EndCause::Cancelled)).await;
    leader.exit().await;
    node.stop().await;
}

#[tokio::test]
async fn a_supervisor_whose_directory_was_removed_ends_with_its_step() {
    let place = Place::new();
    let (mut leader, node) = prepared(&place).await;
    let script = "#!/bin/sh\ntouch runs\nwhile [ ! -e go ]; do sleep 0.01; done\n";
    leader.order(100, 1, order::Body::LaunchStep(batch(&place.work(), script))).await;
    until("it runs", || place.work().join("runs").exists()).await;
    let supervisor = supervisor(&place, BATCH_DIR);
    node.stop().await;
    fs::remove_dir_all(place.spool().join(BATCH_DIR)).unwrap();
    fs::write(place.work().join("go"), "").unwrap();
    until("the supervisor is gone", || !lives(supervisor)).await;
}

/// Without root the terminal belongs to the user anyway.
#[tokio::test]
async fn terminal_and_pipes_can_be_opened_by_name() {
    let uid = if me() == 0 { NOBODY } else { me() };
    let place = Place::new();
    fs::set_permissions(place.dir.path(), fs::Permissions::from_mode(0o755)).unwrap();
    let (mut leader, node) = prepared(&place).await;
    for (step_id, pty, script, out) in [
        (0, true, "echo by name >$(tty); stat -c '%u %a' $(tty)", format!("by name\r\n{uid} 620\r\n")),
        (1, false, "/bin/echo by name >/dev/stdout", "by name\n".to_owned()),
    ] {
        let mut launch = step(&place.work(), step_id, 1, &["sh", "-c", script]);
        launch.spec.as_mut().unwrap().pty = pty;
        let job = launch.job.as_mut().unwrap();
        (job.identity.uid, job.identity.gid) = (uid, uid);
        leader.order(100, 1, order::Body::LaunchStep(launch)).await;
        let received = attach(&node, me(), step_id, 0, false).await.receive().await;
        let is_mode_known = me() == 0 || !pty;
        assert!(received.of(0) == out || !is_mode_known && received.of(0).starts_with("by name"), "{received:?}");
    }
    node.stop().await;
}

/// A place in which the jobs of an ordinary user can work. `None` without root, which alone can start them.
fn place_for_nobody(name: &str) -> Option<Place> {
    if me() != 0 {
        // Written past the test harness, so that deploy/test can count it as skipped.
        let _ = writeln!(std::io::stderr(), "\nnot tried: {name}: only root may become another user");
        return None;
    }
    let place = Place::new();
    fs::set_permissions(place.dir.path(), fs::Permissions::from_mode(0o755)).unwrap();
    fs::set_permissions(place.work(), fs::Permissions::from_mode(0o777)).unwrap();
    Some(place)
}

/// Launches a job of an ordinary user.
async fn launch_for_nobody(leader: &mut Leader, place: &Place, sluid: u64, script: &str) {
    let mut launch = batch(&place.work(), script);
    let (job, facts) = (launch.job.as_mut().unwrap(), launch.facts.as_mut().unwrap());
    (job.identity.uid, job.identity.gid, job.exec.std_out, facts.job_id) =
        (NOBODY, NOBODY, "/dev/null".into(), sluid as u32);
    if sluid != 100 {
        leader.order(sluid, 1, prepare(&place.work())).await;
        leader.prepared().await;
    }
    leader.order(sluid, 1, order::Body::LaunchStep(launch)).await;
}

#[tokio::test]
async fn a_tracer_in_another_job_cannot_keep_a_job_from_ending() {
    // ptrace(PTRACE_SEIZE, pid, 0, PTRACE_O_TRACEEXIT): the traced process stops on its way out.
    const TRACER: &str = "#!/usr/bin/perl\nopen F, 'traced'; $p = <F>;\n\
                          syscall(101, 0x4206, $p + 0, 0, 0x40) == 0 or die;\n\
                          open F, '>tracing'; close F; sleep 1000;\n";
    let name = "a_tracer_in_another_job_cannot_keep_a_job_from_ending";
    let Some(place) = place_for_nobody(name).filter(|_| Path::new("/usr/bin/perl").exists()) else { return };
    let (mut leader, node) = prepared(&place).await;
    let traced = "#!/bin/sh\necho $$ >traced.new; mv traced.new traced\nexec sleep 1000\n";
    launch_for_nobody(&mut leader, &place, 100, traced).await;
    until("it runs", || place.work().join("traced").exists()).await;
    leader.started().await;
    launch_for_nobody(&mut leader, &place, 200, TRACER).await;
    until("it is traced", || place.work().join("tracing").exists()).await;
    leader.order(100, 1, end(EndCause::Cancelled)).await;
    leader.exit().await;
    assert_eq!(leader.released().await.drain_reason, "");
    node.stop().await;
}

/// A file system in user space, whose server belongs to an ordinary user and never answers.
struct Hanging {
    at: PathBuf,
    server: Child,
}

impl Hanging {
    fn mount(at: PathBuf) -> Self {
        const HEADER_BYTES: usize = 16;
        fs::create_dir(&at).unwrap();
        let mut device = OpenOptions::new().read(true).write(true).open("/dev/fuse").unwrap();
        let target = CString::new(at.to_str().unwrap()).unwrap();
        let options = format!("fd={},rootmode=40000,user_id=0,group_id=0,allow_other", device.as_raw_fd());
        let options = CString::new(options).unwrap();
        // SAFETY: all pointers are to strings that live until the call returns.
        let mounted =
            unsafe { libc::mount(c"hang".as_ptr(), target.as_ptr(), c"fuse".as_ptr(), 0, options.as_ptr().cast()) };
        assert_eq!(mounted, 0);
        // FUSE_INIT: the answer repeats the number of the request, and names version 7.31 and a buffer size.
        let mut request = [0; 64 * 1024];
        assert!(device.read(&mut request).unwrap() > HEADER_BYTES);
        let mut answer = [0; HEADER_BYTES + 64];
        answer[0] = answer.len() as u8;
        answer[8..HEADER_BYTES].copy_from_slice(&request[8..HEADER_BYTES]);
        (answer[HEADER_BYTES], answer[HEADER_BYTES + 4], answer[HEADER_BYTES + 22]) = (7, 31, 1);
        device.write_all(&answer).unwrap();
        // Once the server has read a request, no signal ends the process that waits for the answer.
        let server = ["-c", "dd bs=128k count=1 >/dev/null 2>&1; exec sleep 1000"];
        let server = Command::new("sh").args(server).uid(NOBODY).stdin(device).spawn().unwrap();
        Self { at, server }
    }
}

impl Drop for Hanging {
    /// Otherwise the test itself would hang when it removes its directory.
    fn drop(&mut self) {
        let _ = self.server.kill();
        let _ = self.server.wait();
        let _ = Command::new("umount").arg("-l").arg(&self.at).status();
    }
}

fn waits_for_server(pid: i32) -> bool {
    fs::read_to_string(format!("/proc/{pid}/wchan")).is_ok_and(|name| name == "request_wait_answer")
}

#[tokio::test]
async fn a_file_system_that_never_answers_cannot_keep_the_job_of_its_user_from_ending() {
    let name = "a_file_system_that_never_answers_cannot_keep_the_job_of_its_user_from_ending";
    let Some(place) = place_for_nobody(name).filter(|_| Path::new("/dev/fuse").exists()) else { return };
    let _hanging = Hanging::mount(place.work().join("hang"));
    let (mut leader, node) = prepared(&place).await;
    let script = "#!/bin/sh\necho $$ >pid.new; mv pid.new pid\nexec stat hang/file\n";
    launch_for_nobody(&mut leader, &place, 100, script).await;
    let pid = || fs::read_to_string(place.work().join("pid")).ok()?.trim().parse().ok();
    until("it hangs", || pid().is_some_and(waits_for_server)).await;
    leader.order(100, 1, end(EndCause::Cancelled)).await;
    leader.exit().await;
    assert_eq!(leader.released().await.drain_reason, "");
    node.stop().await;
}
