//! One stream of srun or salloc. It waits for the next client, and carries the bytes of that client.

use std::io;
use std::rc::Rc;

use bytes::Bytes;
use muster_channel::x11::X11_PIECE_BYTES_MAX;
use muster_dialect::errno::ESLURM_X11_NOT_AVAIL;
use muster_proto::wire::{Failure, FromTasks, Output, from_tasks, to_tasks};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::tcp::{ReadHalf, WriteHalf};
use tokio::net::unix::{OwnedReadHalf as Reader, OwnedWriteHalf as Writer};

use super::listener::Client;
use crate::stepd::state::StepState;
use crate::stepd::stdio::frames::{read_tasks, write_tasks};

/// A stream with a cookie opens the display first.
pub(crate) async fn serve(state: Rc<StepState>, mut reader: Reader, mut writer: Writer, cookie: Bytes) {
    if let Err(e) = forward(&state, &mut reader, &mut writer, &cookie).await {
        let failure = Failure { error: ESLURM_X11_NOT_AVAIL.code, message: e.to_string(), ..Failure::default() };
        let _gone = send(&mut writer, from_tasks::Body::Failure(failure)).await;
    }
}

async fn forward(state: &StepState, reader: &mut Reader, writer: &mut Writer, cookie: &[u8]) -> io::Result<()> {
    if let Ok(cookie) = cookie.try_into() {
        state.display.open(state, cookie).await?;
    }
    let display = state.display.opened.get().ok_or_else(|| io::Error::other("the job has no display"))?;
    let _stream = display.streams.try_acquire().map_err(|_| io::Error::other("the display has too many clients"))?;
    send(writer, from_tasks::Body::Notice(display.name.clone())).await?;
    let Client { mut socket, setup } = tokio::select! {
        biased;
        _ = read_tasks(reader) => return Ok(()),
        Some(client) = async { display.clients.lock().await.recv().await } => client,
    };
    socket.set_nodelay(true)?;
    let (from_client, to_client) = socket.split();
    tokio::select! {
        _ = carry_requests(setup, from_client, writer) => {}
        () = carry_replies(reader, to_client) => {}
    }
    Ok(())
}

async fn carry_requests(mut piece: Vec<u8>, mut client: ReadHalf<'_>, writer: &mut Writer) -> io::Result<()> {
    while !piece.is_empty() {
        send(writer, from_tasks::Body::Output(Output { data: piece.into(), ..Output::default() })).await?;
        piece = Vec::with_capacity(X11_PIECE_BYTES_MAX);
        client.read_buf(&mut piece).await?;
    }
    Ok(())
}

async fn carry_replies(reader: &mut Reader, mut client: WriteHalf<'_>) {
    while let Some(to_tasks::Body::Input(input)) = read_tasks(reader).await
        && client.write_all(&input.data).await.is_ok()
    {}
}

async fn send(writer: &mut Writer, body: from_tasks::Body) -> io::Result<()> {
    write_tasks(writer, FromTasks { body: Some(body), ..FromTasks::default() }).await
}
