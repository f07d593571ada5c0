//! Replaces the parts that a simulated node does not need: processes, and a port for connections.

use std::io;
use std::sync::{Arc, OnceLock};

use muster_channel::tls::Peer;
use muster_channel::{BoxFuture, BoxStream, Listener, Net, Platform};
use muster_model::agent::{AttemptKey, FoundStep, Input, StepKey};
use muster_noded::{Ending, JobUser, Load, News, Steps};
use muster_proto::durable::StepExit;
use muster_proto::wire::{self, BroadcastDone, BroadcastStart, PidInfo};
use tokio::sync::{mpsc, watch};

use super::wide_step::Supervisor;

/// Connects over TCP, but does not listen: ten thousand listening sockets are not part of the measurement.
pub(super) struct Unreachable(Arc<dyn Net>);

impl Default for Unreachable {
    fn default() -> Self {
        Self(Platform::real().net)
    }
}

struct Nobody;

impl Net for Unreachable {
    fn connect(&self, address: &str) -> BoxFuture<'static, io::Result<BoxStream>> {
        self.0.connect(address)
    }

    fn listen(&self, _: &str) -> BoxFuture<'static, io::Result<Box<dyn Listener>>> {
        Box::pin(async { Ok(Box::new(Nobody) as Box<dyn Listener>) })
    }
}

impl Listener for Nobody {
    fn accept(&mut self) -> BoxFuture<'_, io::Result<(BoxStream, Peer)>> {
        Box::pin(std::future::pending())
    }

    fn address(&self) -> io::Result<String> {
        Ok("127.0.0.1:9".into())
    }
}

/// Steps that end as soon as they have started, without a process. A step of srun ends when srun has its output.
#[derive(Clone, Default)]
pub(super) struct QuickSteps(Arc<OnceLock<News>>, watch::Sender<Option<(StepKey, Arc<Supervisor>)>>);

impl QuickSteps {
    fn tell(&self, inputs: Vec<Input>) {
        let Some(news) = self.0.get().cloned() else { return };
        tokio::spawn(async move {
            for input in inputs {
                // Fails only if the node daemon has ended.
                let _ = news.send(input).await;
            }
        });
    }
}

impl Steps for QuickSteps {
    fn open(&self, news: News) -> BoxFuture<'_, Vec<FoundStep>> {
        let _ = self.0.set(news);
        Box::pin(async { Vec::new() })
    }
    fn lease_until_ms(&self) -> u64 {
        0
    }
    fn keep_lease(&self, _: u64) {}
    fn start(&self, step: StepKey, launch: wire::LaunchStep) {
        let exit = StepExit { empty: true, ..StepExit::default() };
        if !launch.spec.as_ref().is_some_and(|spec| spec.attached) {
            return self.tell(vec![Input::StepStarted { step }, Input::StepExited { step, exit }]);
        }
        let (steps, supervisor) = (self.clone(), Arc::new(Supervisor::of(&launch)));
        self.1.send_replace(Some((step, supervisor.clone())));
        self.tell(vec![Input::StepStarted { step }]);
        tokio::spawn(async move {
            supervisor.ended.notified().await;
            steps.tell(vec![Input::StepExited { step, exit }]);
        });
    }
    fn start_extern(&self, _: StepKey, _: wire::PrepareAttempt) {}
    fn signal(&self, _: StepKey, _: u32, _: bool) {}

    fn suspend(&self, _: StepKey, _: bool) {}
    fn end(&self, _: StepKey, _: Ending) {}
    fn kill(&self, _: StepKey) {}
    fn prolog(&self, attempt: AttemptKey, _: wire::PrepareAttempt) {
        self.tell(vec![Input::PrologEnded { attempt, failure: None, epilog_failure: None }]);
    }
    fn epilog(&self, attempt: AttemptKey, _: wire::PrepareAttempt) {
        self.tell(vec![Input::EpilogEnded { attempt, failure: None }]);
    }
    fn verify_empty(&self, attempt: AttemptKey) {
        self.tell(vec![Input::ContainmentEmpty { attempt }]);
    }
    fn clean(&self, _: AttemptKey) {}
    fn attach(&self, step: StepKey) -> BoxFuture<'_, io::Result<BoxStream>> {
        let mut newest = self.1.subscribe();
        Box::pin(async move {
            let found = newest.wait_for(|newest| newest.as_ref().is_some_and(|(key, _)| *key == step)).await;
            let (_, supervisor) = found.ok().and_then(|found| found.clone()).ok_or(io::ErrorKind::NotFound)?;
            Ok(supervisor.connect())
        })
    }
    fn pids(&self, _: StepKey, _: u32) -> BoxFuture<'_, Vec<PidInfo>> {
        Box::pin(async { Vec::new() })
    }
    fn broadcast(
        &self,
        _: JobUser,
        _: BroadcastStart,
        _: mpsc::Receiver<bytes::Bytes>,
    ) -> BoxFuture<'_, BroadcastDone> {
        Box::pin(async { BroadcastDone::default() })
    }
    fn load(&self) -> Load {
        Load::default()
    }
}
