//! The supervisor's socket: the node daemon watches the step through it, and carries the streams of srun and sattach.

use std::rc::Rc;
use std::time::Duration;

use muster_proto::wire::{AttachStep, Input, to_tasks};
use rustix::event::{PollFd, PollFlags, Timespec, poll};
use tokio::net::unix::{OwnedReadHalf as Reader, OwnedWriteHalf as Writer};
use tokio::net::{UnixListener, UnixStream};
use tokio::task::yield_now;
use tokio::time::{Instant, sleep, timeout};

use super::state::{Stage, StepState};
use super::stdio::frames::{attached, read_tasks, write_tasks};
use super::{observer, x11};
use crate::step_protocol::messages::{FromStep, Pids, ToStep, from_step, to_step};
use crate::step_protocol::{read_frame, write_frame};

/// Connections at a time: those of the node daemon, srun and observers. The number of observers is limited separately.
const CONNECTIONS_MAX: usize = 64;
/// If a task leaves its input unread for longer, output no longer waits for srun's acknowledgements.
const INPUT_BLOCKED_AFTER: Duration = Duration::from_millis(100);
/// How often a connection is checked for a hang-up while its input is not read, which would show it otherwise.
const HANG_UP_CHECK: Duration = Duration::from_millis(250);
/// A connection that sends nothing for so long is closed.
const FIRST_FRAME_WAIT: Duration = Duration::from_secs(10);

/// Accepts connections until the supervisor ends. `first` is the one that the node daemon made before it started this process.
pub(crate) async fn accept_loop(state: Rc<StepState>, listener: UnixListener, first: UnixStream) {
    tokio::task::spawn_local(serve(state.clone(), first, 0));
    let open = Rc::new(());
    let mut number = 0;
    loop {
        let Ok((stream, _)) = listener.accept().await else {
            sleep(Duration::from_millis(20)).await;
            continue;
        };
        if Rc::strong_count(&open) > CONNECTIONS_MAX {
            continue;
        }
        number += 1;
        let (state, open) = (state.clone(), open.clone());
        tokio::task::spawn_local(async move {
            let _open = open;
            serve(state, stream, number).await;
        });
    }
}

async fn serve(state: Rc<StepState>, stream: UnixStream, number: u64) {
    let (mut reader, mut writer) = stream.into_split();
    let first = timeout(FIRST_FRAME_WAIT, read_frame::<ToStep>(&mut reader)).await;
    let Ok(Ok(Some(first))) = first else { return };
    match first.body {
        Some(to_step::Body::Watch(_)) => watch(&state, reader, writer).await,
        // These have their own limit, and must leave room for the node daemon.
        Some(to_step::Body::Attach(attach)) if attach.x11 => {
            tokio::task::spawn_local(x11::serve(state, reader, writer, attach.x11_cookie));
        }
        Some(to_step::Body::Attach(attach)) if attach.observe => observer::serve(&state, reader, writer).await,
        Some(to_step::Body::Attach(attach)) if attach.mpi => {
            if let Some(exchange) = &state.exchange {
                exchange.serve(reader, writer, attach.resume_after).await;
            }
        }
        Some(to_step::Body::Attach(attach)) => own(&state, reader, writer, attach, number).await,
        Some(to_step::Body::ListPids(_)) => answer(writer, Pids { pids: state.pids(), ..Pids::default() }).await,
        Some(to_step::Body::Adopt(pid)) => {
            let body = Some(from_step::Body::Adopted(state.adopt(pid).err().unwrap_or_default()));
            let _ = write_frame(&mut writer, &FromStep { body }).await;
        }
        Some(to_step::Body::AskQuiet(_)) => {
            let body = Some(from_step::Body::Quiet(state.progress.quiet_time(&state)));
            let _ = write_frame(&mut writer, &FromStep { body }).await;
        }
        Some(to_step::Body::AwaitSrun(_)) => state.await_srun(),
        Some(to_step::Body::Measure(_)) => {
            answer(writer, super::usage::measured_now(&state)).await;
        }
        _ => {}
    }
}

async fn answer(mut writer: Writer, pids: Pids) {
    let _ = write_frame(&mut writer, &FromStep { body: Some(from_step::Body::Pids(pids)) }).await;
}

/// The node daemon's own connection: stages out, orders in.
async fn watch(state: &Rc<StepState>, mut reader: Reader, writer: Writer) {
    let sending = tokio::task::spawn_local(send_stages(state.clone(), writer));
    state.watchers.update(|count| count + 1);
    state.was_terminated.send_replace(false);
    state.restart_wait_for_owner();
    state.owner_changed.notify_waiters();
    while let Ok(Some(frame)) = read_frame::<ToStep>(&mut reader).await {
        match frame.body {
            Some(to_step::Body::Signal(signal)) => state.signal(signal.signal as i32, signal.batch_only),
            Some(to_step::Body::Suspend(suspended)) => state.suspend(suspended),
            Some(to_step::Body::LowerMemory(limits)) => state.lower_memory(limits),
            Some(to_step::Body::Notify(text)) => state.pass_on_notice(&text),
            Some(to_step::Body::EndReason(reason)) => state.end_reason.set(Some(reason)),
            Some(to_step::Body::End(end)) => state.end(end),
            Some(to_step::Body::Kill(_)) => state.kill(),
            Some(to_step::Body::AwaitSrun(_)) => state.await_srun(),
            _ => {}
        }
    }
    state.watchers.update(|count| count - 1);
    state.owner_changed.notify_waiters();
    sending.abort();
}

async fn send_stages(state: Rc<StepState>, mut writer: Writer) {
    let mut stages = state.stage.subscribe();
    stages.mark_changed();
    while stages.changed().await.is_ok() {
        let body = match stages.borrow_and_update().clone() {
            Stage::Waiting => continue,
            Stage::Started => from_step::Body::Started(true),
            Stage::Exited(record) => from_step::Body::Exited(record),
        };
        if write_frame(&mut writer, &FromStep { body: Some(body) }).await.is_err() {
            return;
        }
    }
}

/// srun's connection. A newer one replaces it.
async fn own(state: &Rc<StepState>, reader: Reader, writer: Writer, attach: AttachStep, number: u64) {
    state.plugins.late_variables.replace(attach.variables);
    state.debugger.stops_tasks.set(attach.stops_tasks);
    state.owner.set(number);
    state.owner_lost.set(None);
    state.outbox.acknowledge(attach.resume_after);
    state.owner_changed.notify_waiters();
    tokio::select! {
        () = receive(state, reader, number) => {}
        () = send_frames(state, writer, attach.resume_after, number) => {}
        () = replaced(state, number) => {}
    }
    if state.owner.get() == number {
        state.owner.set(0);
        state.owner_lost.set(Some(Instant::now()));
        state.owner_changed.notify_waiters();
    }
}

async fn replaced(state: &StepState, number: u64) {
    loop {
        let changed = state.owner_changed.notified();
        if state.owner.get() != number {
            return;
        }
        changed.await;
    }
}

async fn send_frames(state: &StepState, mut writer: Writer, resume_after: u64, number: u64) {
    // srun learns first which input was accepted, and sends the rest again.
    let mut announced = None;
    let mut sent = resume_after;
    loop {
        let (added, changed) = (state.outbox.added.notified(), state.owner_changed.notified());
        // srun's acknowledgements wait behind input that a task does not read. Without this, `srun cat` with much input would hang.
        if state.input_paused.get() == number {
            state.outbox.acknowledge(sent);
        }
        let accepted = state.inputs.accepted();
        if announced != Some(accepted) {
            if write_tasks(&mut writer, attached(accepted)).await.is_err() {
                return;
            }
            announced = Some(accepted);
            continue;
        }
        let Some(frame) = state.outbox.after(sent) else {
            tokio::select! {
                () = added => {}
                () = changed => {}
            }
            continue;
        };
        let seq = frame.seq;
        if write_tasks(&mut writer, frame).await.is_err() {
            return;
        }
        sent = seq;
    }
}

async fn receive(state: &StepState, mut reader: Reader, number: u64) {
    while let Some(body) = read_tasks(&mut reader).await {
        match body {
            to_tasks::Body::Input(input) => {
                tokio::select! {
                    () = feed(state, input, number) => {}
                    () = hung_up(&reader) => return,
                }
            }
            to_tasks::Body::Resize(resize) => state.inputs.resize(resize.rows, resize.columns),
            to_tasks::Body::Received(seq) => state.outbox.acknowledge(seq),
            to_tasks::Body::Signal(signal) => state.signal(signal as i32, false),
            to_tasks::Body::Attach(_) => {}
        }
        // Lets orders of the node daemon through, even if srun sends many signals.
        yield_now().await;
    }
}

/// Hands input on. While that is blocked, output does not wait for acknowledgements.
async fn feed(state: &StepState, input: Input, number: u64) {
    let mut feeding = std::pin::pin!(state.feed(input));
    if timeout(INPUT_BLOCKED_AFTER, &mut feeding).await.is_ok() {
        return;
    }
    state.input_paused.set(number);
    state.owner_changed.notify_waiters();
    feeding.await;
    state.input_paused.set(0);
}

/// Returns when the other side has closed, although there is more to read.
async fn hung_up(reader: &Reader) {
    let stream: &UnixStream = reader.as_ref();
    loop {
        sleep(HANG_UP_CHECK).await;
        let mut polled = [PollFd::new(stream, PollFlags::RDHUP)];
        let found = poll(&mut polled, Some(&Timespec { tv_sec: 0, tv_nsec: 0 }));
        if found.is_ok_and(|found| found > 0) {
            return;
        }
    }
}
