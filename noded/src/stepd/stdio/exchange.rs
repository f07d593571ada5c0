//! Carries bytes between srun and the step's MPI server, without reading them.
//!
//! They are numbered and resumed like the input and output of a task. But they have a connection of their own, so that
//! a task which does not read its input cannot hold up a collective.

use std::io;
use std::os::fd::OwnedFd;
use std::rc::Rc;

use muster_proto::durable::StepExit;
use muster_proto::wire::{Input, from_tasks, to_tasks};
use tokio::net::unix::{OwnedReadHalf as Reader, OwnedWriteHalf as Writer};
use tokio::sync::{Notify, watch};

use super::frames::{attached, read_tasks, write_tasks};
use super::input::Inputs;
use super::outbox::Outbox;
use super::output;

#[derive(Clone, Copy, Default, PartialEq, Eq)]
enum Server {
    #[default]
    NotStarted,
    Running,
    Ended,
}

#[derive(Default)]
pub(crate) struct Exchange {
    outbox: Rc<Outbox>,
    inputs: Inputs,
    server: watch::Sender<Server>,
    /// A newer connection has come.
    replaced: Notify,
}

impl Exchange {
    /// Begins to carry the standard input and output of the server.
    pub(crate) fn open(self: &Rc<Self>, input: OwnedFd, output: OwnedFd) -> io::Result<()> {
        self.inputs.open(0, input, false)?;
        self.server.send_replace(Server::Running);
        let exchange = self.clone();
        tokio::task::spawn_local(async move {
            output::read_loop(exchange.outbox.clone(), output).await;
            exchange.report_end(String::new());
        });
        Ok(())
    }

    /// Tells srun that this node has no server any more, so that other nodes do not wait for it.
    /// `error` says why the tasks run without a server. It is empty if they had one.
    pub(crate) fn report_end(&self, error: String) {
        if self.server.send_replace(Server::Ended) != Server::Ended {
            self.outbox.push(from_tasks::Body::Over(StepExit { error, ..StepExit::default() }));
        }
    }

    /// Ends the server's input. Returns when the server has ended, and srun has all that it wrote.
    pub(crate) async fn close(&self) {
        self.inputs.feed(Input { eof: true, ..Input::default() }).await;
        let _ = self.server.subscribe().wait_for(|server| *server != Server::Running).await;
        while !self.outbox.is_empty() {
            self.outbox.room.notified().await;
        }
    }

    /// Serves one connection of srun, until a newer one replaces it.
    pub(crate) async fn serve(&self, reader: Reader, writer: Writer, resume_after: u64) {
        self.replaced.notify_waiters();
        tokio::select! {
            () = self.replaced.notified() => {}
            () = self.carry(reader, writer, resume_after) => {}
        }
    }

    async fn carry(&self, reader: Reader, writer: Writer, resume_after: u64) {
        self.outbox.acknowledge(resume_after);
        let _ = self.server.subscribe().wait_for(|server| *server != Server::NotStarted).await;
        tokio::select! {
            () = self.receive(reader) => {}
            _closed = self.send(writer, resume_after) => {}
        }
    }

    async fn receive(&self, mut reader: Reader) {
        while let Some(body) = read_tasks(&mut reader).await {
            match body {
                to_tasks::Body::Input(input) => {
                    self.inputs.feed(input).await;
                    // Wakes the sender, which acknowledges it.
                    self.outbox.added.notify_waiters();
                }
                to_tasks::Body::Received(seq) => self.outbox.acknowledge(seq),
                to_tasks::Body::Attach(_) | to_tasks::Body::Resize(_) | to_tasks::Body::Signal(_) => {}
            }
        }
    }

    async fn send(&self, mut writer: Writer, mut sent: u64) -> io::Result<()> {
        let mut announced = None;
        loop {
            let accepted = self.inputs.accepted();
            if announced.replace(accepted) != Some(accepted) {
                write_tasks(&mut writer, attached(accepted)).await?;
            } else if let Some(frame) = self.outbox.after(sent) {
                sent = frame.seq;
                write_tasks(&mut writer, frame).await?;
            } else {
                self.outbox.added.notified().await;
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use futures::FutureExt;
    use tokio::net::UnixStream;

    use super::*;

    #[tokio::test]
    async fn a_connection_that_waits_for_the_server_is_replaced() {
        let exchange = Exchange::default();
        let (one, other) = UnixStream::pair().unwrap();
        let halves = [one, other].map(UnixStream::into_split);
        let [mut old, mut new] = halves.map(|(reader, writer)| Box::pin(exchange.serve(reader, writer, 0)));
        assert!(old.as_mut().now_or_never().is_none() && new.as_mut().now_or_never().is_none());
        assert!(old.now_or_never().is_some() && new.now_or_never().is_none());
    }
}
