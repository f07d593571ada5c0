//! A connection of sattach. It gets a copy of the output and may send input, but the step does not wait for it.

use std::io;

use muster_proto::wire::{FromTasks, Input, from_tasks, to_tasks};
use tokio::net::unix::{OwnedReadHalf as Reader, OwnedWriteHalf as Writer};
use tokio::sync::broadcast::error::RecvError;
use tokio::sync::watch;

use super::state::StepState;
use super::stdio::frames::{attached, read_tasks, write_tasks};

pub(super) async fn serve(state: &StepState, reader: Reader, writer: Writer) {
    let (accept, accepted) = watch::channel(0);
    tokio::select! {
        () = receive(state, reader, &accept) => {}
        _closed = send(state, writer, accepted) => {}
    }
}

async fn receive(state: &StepState, mut reader: Reader, accept: &watch::Sender<u64>) {
    while let Some(body) = read_tasks(&mut reader).await {
        if let to_tasks::Body::Input(input) = body {
            let seq = input.seq;
            // The numbers and the end of the tasks' input belong to srun.
            state.feed(Input { seq: 0, eof: false, ..input }).await;
            accept.send_replace(seq);
        }
    }
}

async fn send(state: &StepState, mut writer: Writer, mut accepted: watch::Receiver<u64>) -> io::Result<()> {
    let Some(mut frames) = state.outbox.observe() else { return Ok(()) };
    let mut first = std::iter::once(attached(0)).chain(state.outbox.recent());
    loop {
        let frame: FromTasks = match first.next() {
            Some(frame) => frame,
            None => tokio::select! {
                Ok(()) = accepted.changed() => attached(*accepted.borrow()),
                frame = frames.recv() => match frame {
                    Ok(frame) => frame,
                    Err(RecvError::Lagged(_)) => continue,
                    Err(RecvError::Closed) => return Ok(()),
                },
            },
        };
        let is_last = matches!(frame.body, Some(from_tasks::Body::Over(_)));
        write_tasks(&mut writer, frame).await?;
        if is_last {
            return Ok(());
        }
    }
}
