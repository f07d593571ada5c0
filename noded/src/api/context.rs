//! Checks that all requests need: the caller, whether the credential is for this node, and the owner of the job.

use std::collections::BTreeSet;
use std::sync::{Arc, Mutex, MutexGuard};
use std::time::Duration;

use muster_channel::{Credentials, Expect, Holder, Peer, Platform, Speaker, verify};
use muster_model::agent::{Agent, AttemptKey, Phase, StepKey};
use muster_model::energy::Ledger;
use muster_model::profile::Recorder;
use muster_proto::wire::{Failure, Signed, Summons};
use prost::Message;
use tokio::sync::{Notify, Semaphore, watch};
use tokio::time::Instant;
use tokio_stream::StreamExt;
use tonic::{Status, Streaming};

use super::client_certificate;
use super::request_limit::{OpenRequest, RequestLimit};
use crate::job_user::JobUser;
use crate::settings::Settings;
use crate::supervisors::Steps;

/// Slurm's ESLURM_ACCESS_DENIED.
pub(super) const ACCESS_DENIED: u32 = 2002;
/// Slurm's ESLURM_INVALID_JOB_ID.
pub(super) const INVALID_JOB: u32 = 2017;
/// Slurm's ESLURM_ALREADY_DONE.
pub(super) const ALREADY_DONE: u32 = 2021;

/// A stream without a first message within this time is closed.
const FIRST_MESSAGE: Duration = Duration::from_secs(10);
/// Credentials that wait for munged at a time. It checks some thousand a second, so no request waits longer than a second.
const CHECKS_MAX: usize = 1_024;

/// Cheap to clone.
#[derive(Clone)]
pub(crate) struct NodeApi {
    pub(super) settings: Arc<Settings>,
    pub(super) platform: Platform,
    pub(super) steps: Arc<dyn Steps>,
    /// The steps whose start waits for the journal. It also changes after each turn of the node agent, which may know more then.
    pub(super) waiting_steps: watch::Receiver<BTreeSet<StepKey>>,
    /// When this daemon started, and when a leader last sent it something; by the wall clock.
    pub(super) start_ms: u64,
    pub(super) contact_ms: watch::Receiver<u64>,
    pub(super) credentials: Arc<dyn Credentials>,
    agent: Arc<Mutex<Agent>>,
    pub(super) requests: RequestLimit,
    checks: Arc<Semaphore>,
    /// Notified when an administrator asks for a restart.
    pub(crate) restart: Arc<Notify>,
    /// The last call of a new leader.
    pub(crate) summons: watch::Sender<Summons>,
    /// When a leader last sent something, or else when this daemon started.
    pub(crate) leader_heard: watch::Sender<Instant>,
    /// The energy of steps, which the node agent counts.
    pub(crate) ledger: watch::Sender<Ledger>,
    /// What the jobs use, which the node agent samples.
    pub(crate) recorder: Arc<Mutex<Recorder>>,
}

impl NodeApi {
    pub(crate) fn new(
        settings: Arc<Settings>,
        platform: Platform,
        credentials: Arc<dyn Credentials>,
        agent: Arc<Mutex<Agent>>,
        steps: Arc<dyn Steps>,
        waiting_steps: watch::Receiver<BTreeSet<StepKey>>,
        contact_ms: watch::Receiver<u64>,
    ) -> Self {
        let (requests, checks) = (RequestLimit::of_process(), Arc::new(Semaphore::new(CHECKS_MAX)));
        let start_ms = (platform.wall_ms)();
        let (restart, summons, ledger) = Default::default();
        Self {
            settings,
            platform,
            steps,
            waiting_steps,
            start_ms,
            contact_ms,
            credentials,
            agent,
            requests,
            checks,
            restart,
            summons,
            leader_heard: watch::Sender::new(Instant::now()),
            ledger,
            recorder: Arc::default(),
        }
    }

    /// Checks that the credential is for this very node, and returns who sent the request and its content. The request counts for
    /// its sender until the [`OpenRequest`] is dropped.
    pub(super) async fn open<M: Message + Default>(
        &self,
        peer: &Peer,
        signed: &Signed,
    ) -> Result<(Speaker, OpenRequest, M), Status> {
        let speaker = self.speaker(signed).await?;
        client_certificate::check(peer, &speaker).await?;
        self.admit(peer, speaker, signed)
    }

    /// The sender of a credential for this node.
    pub(super) async fn speaker(&self, signed: &Signed) -> Result<Speaker, Status> {
        let busy = |_| Status::resource_exhausted(format!("{CHECKS_MAX} credentials are being checked: try again"));
        let _check = self.checks.try_acquire().map_err(busy)?;
        let cluster_id = self.agent().newest().cluster_id.clone();
        let audience = format!("node:{}", self.settings.node_name);
        let expect = Expect { cluster: &self.settings.cluster, cluster_id: &cluster_id, audience: &audience };
        verify(&self.credentials, signed, expect).await.map_err(|e| Status::unauthenticated(e.to_string()))
    }

    /// Gives an authenticated request its place, and decodes it.
    pub(super) fn admit<M: Message + Default>(
        &self,
        peer: &Peer,
        speaker: Speaker,
        signed: &Signed,
    ) -> Result<(Speaker, OpenRequest, M), Status> {
        let holder = if self.is_admin(speaker.uid) { Holder::Trusted } else { Holder::User(speaker.uid) };
        if !peer.proved(holder) {
            return Err(Status::unavailable("you have too many connections to this node"));
        }
        let message = M::decode(&signed.request[..]).map_err(|e| Status::invalid_argument(e.to_string()))?;
        let request = self.requests.open(speaker.uid)?;
        Ok((speaker, request, message))
    }

    pub(super) fn agent(&self) -> MutexGuard<'_, Agent> {
        self.agent.lock().expect("no holder of this lock panics")
    }

    pub(super) fn recorder(&self) -> MutexGuard<'_, Recorder> {
        self.recorder.lock().expect("no holder of this lock panics")
    }

    /// Whether the user may use the jobs of others.
    pub(super) fn is_admin(&self, uid: u32) -> bool {
        self.settings.is_admin(uid)
    }

    /// The user whose attempt it is. `None` if this node does not have the attempt.
    pub(super) fn owner(&self, attempt: AttemptKey) -> Option<JobUser> {
        let agent = self.agent();
        let spec = agent.attempt(attempt)?.prepare.as_ref()?.spec.as_ref()?;
        Some(JobUser::of(spec))
    }

    /// Whether the job may still start something here.
    pub(super) fn is_running(&self, attempt: AttemptKey) -> bool {
        self.agent().attempt(attempt).is_some_and(|row| row.phase() == Phase::Prepared)
    }

    /// Steps that have not ended, each with the job id of its attempt.
    pub(super) fn live_steps(&self) -> Vec<(StepKey, u32)> {
        let agent = self.agent();
        let mut live = Vec::new();
        for row in agent.attempts() {
            let facts = row.prepare.as_ref().and_then(|prepare| prepare.facts.as_ref());
            let job_id = facts.map_or(0, |facts| facts.job_id);
            let steps = row.steps.iter().filter(|step| step.exit.is_none());
            live.extend(steps.map(|step| (StepKey { attempt: row.key(), step: step.step }, job_id)));
        }
        live
    }
}

/// The first message of a stream. It has the credential.
pub(super) async fn first_message<M>(up: &mut Streaming<M>) -> Result<M, Status> {
    let first = tokio::time::timeout(FIRST_MESSAGE, up.next()).await;
    let first = first.map_err(|_| Status::deadline_exceeded(format!("no message within {FIRST_MESSAGE:?}")))?;
    first.ok_or_else(|| Status::invalid_argument("the stream has no message"))?
}

pub(super) fn failure(error: u32, message: &str) -> Failure {
    Failure { error, message: message.into(), ..Failure::default() }
}
