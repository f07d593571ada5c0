//! Takes commands, and proposes them in batches.

use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use futures::StreamExt;
use futures::stream::FuturesUnordered;
use muster_channel::Holder;
use muster_model::cluster::{Cluster, Outcome, VALIDITY_MS_MAX};
use muster_proto::durable::{Batch, Channel, Command, Origin, command};
use muster_raft_store::ProposeError;
use prost::Message;
use tokio::sync::{mpsc, oneshot};
use tokio::time::Instant;

use super::clocks::Clocks;
use super::inbox::Inbox;
use super::queue::{Answer, COMMAND_BYTES_MAX, WaitingCommand};
use super::room::{ORDINARY_WAITING_MAX, Place, Room};
use super::stamp::{STEP_RETRY, Stamp, Stamper, TOLERANCE_MS, confirmed_ms};
use crate::state::LocalReplica;

/// Reports that may wait. Senders of further ones wait themselves.
const RESERVED_WAITING_MAX: usize = 1024;
/// Batches in flight: one that the disk writes, and the next. With more, batches would only get smaller.
const BATCHES_IN_FLIGHT_MAX: usize = 2;

/// Hands commands to the proposer. Cheap to clone.
#[derive(Clone)]
pub(crate) struct Proposer {
    ordinary: mpsc::Sender<WaitingCommand>,
    reserved: mpsc::Sender<WaitingCommand>,
    room: Room,
    waiting: Arc<AtomicUsize>,
    stamper: Arc<Mutex<Stamper>>,
    clocks: Clocks,
}

/// The outcome of a command that was accepted.
#[derive(Debug)]
pub(crate) struct PendingOutcome(oneshot::Receiver<Answer>);

impl PendingOutcome {
    pub(crate) async fn outcome(self) -> Answer {
        self.0.await.unwrap_or_else(|_| Err(ProposeError::Unknown("this controller is stopping".into())))
    }
}

impl Proposer {
    /// Starts the proposer of `local`. It asks `clocks` before cluster time makes a large step, and follows a jump
    /// of the own clock only after `hold`.
    pub(crate) fn start(
        local: Arc<LocalReplica>,
        clocks: Clocks,
        hold: Duration,
    ) -> (Self, tokio::task::JoinHandle<()>) {
        let (ordinary, ordinary_out) = mpsc::channel(ORDINARY_WAITING_MAX);
        let (reserved, reserved_out) = mpsc::channel(RESERVED_WAITING_MAX);
        let waiting = Arc::new(AtomicUsize::new(0));
        let stamper = Stamper::new(local.read(|cluster| cluster.now_ms()), clocks.wall_ms(), Instant::now(), hold);
        let stamper = Arc::new(Mutex::new(stamper));
        let proposer = Self {
            ordinary,
            reserved,
            room: Room::default(),
            waiting: waiting.clone(),
            stamper: stamper.clone(),
            clocks: clocks.clone(),
        };
        let work = Work {
            stamper,
            no_step_before: Instant::now(),
            inbox: Inbox::new(reserved_out, ordinary_out),
            local,
            clocks,
            waiting,
        };
        (proposer, muster_channel::spawn(work.run()))
    }

    /// Proposes a client's command, or refuses it if too many wait already. It has its place in the queue before the future
    /// for its outcome is polled.
    pub(crate) fn propose(
        &self,
        command: Command,
        valid_until: Option<Instant>,
    ) -> impl Future<Output = Answer> + use<> {
        let pending = self.offer(command, valid_until);
        async { pending?.outcome().await }
    }

    fn offer(&self, command: Command, valid_until: Option<Instant>) -> Result<PendingOutcome, ProposeError> {
        let bytes = check_size(&command)?;
        let too_many = || ProposeError::Unavailable("too many changes wait already, of yours or of all users".into());
        let place = self.room.ordinary(bytes, holder(&command)).ok_or_else(too_many)?;
        let (answer, pending) = oneshot::channel();
        let permit = self.ordinary.try_reserve().map_err(|_| too_many())?;
        self.waiting.fetch_add(1, Ordering::Relaxed);
        permit.send(WaitingCommand { command, answer, place, valid_until });
        Ok(PendingOutcome(pending))
    }

    /// Adds a command to the reserved queue, and waits until there is room. The caller may wait for the outcome later. Commands keep
    /// their order.
    pub(crate) async fn enqueue(&self, command: Command) -> Result<PendingOutcome, ProposeError> {
        let place = self.room.reserved(check_size(&command)?).await;
        let (answer, pending) = oneshot::channel();
        let permit = self.reserved.reserve().await;
        let permit = permit.map_err(|_| ProposeError::Unavailable("this controller is stopping".into()))?;
        self.waiting.fetch_add(1, Ordering::Relaxed);
        permit.send(WaitingCommand { command, answer, place, valid_until: None });
        Ok(PendingOutcome(pending))
    }

    /// Proposes a command of the leader itself.
    pub(crate) async fn propose_as_leader(&self, body: command::Body) -> Answer {
        self.enqueue(leader_command(body)).await?.outcome().await
    }

    /// Follows the cluster time in the state.
    pub(crate) fn observe(&self, local: &LocalReplica) {
        let applied = local.read(applied_time);
        self.stamper.lock().expect("no holder of this lock panics").observe(applied, Instant::now());
    }

    /// How far cluster time is ahead of this host's clock, seconds. 0 within the tolerance.
    pub(crate) fn time_ahead_s(&self) -> u64 {
        let ahead_ms = self.now_ms().saturating_sub(self.clocks.wall_ms());
        if ahead_ms > TOLERANCE_MS { (ahead_ms + 500) / 1_000 } else { 0 }
    }

    /// The latest time that the clocks of a majority have reached. `None`: no majority answers.
    pub(crate) async fn time_of_majority_ms(&self, local: &LocalReplica) -> Option<u64> {
        let (clocks, voters) = self.clocks.ask(local).await;
        confirmed_ms(clocks, voters)
    }

    /// Cluster time as it would be stamped now, without a large step.
    pub(crate) fn now_ms(&self) -> u64 {
        match self.next_stamp() {
            Stamp::Now(stamp) => stamp,
            Stamp::Step { otherwise, .. } => otherwise,
        }
    }

    /// This host's clock, as far as another controller may rely on it: a recent jump ahead does not count.
    pub(crate) fn vouched_ms(&self) -> u64 {
        match self.next_stamp() {
            Stamp::Now(stamp) => stamp.min(self.clocks.wall_ms()),
            Stamp::Step { wall, .. } => wall,
        }
    }

    /// Whether cluster time is so far behind this host's clock that a command should be proposed to move it.
    pub(crate) fn time_lags(&self) -> bool {
        matches!(self.next_stamp(), Stamp::Step { .. })
    }

    /// Whether cluster time has kept pace with the monotonic clock for as long as a request is remembered. After a step,
    /// requests look older than they are, and their clients may still repeat them.
    pub(crate) fn may_forget_requests(&self, local: &LocalReplica) -> bool {
        self.observe(local);
        let now = Instant::now();
        let steady = self.stamper.lock().expect("no holder of this lock panics").steady_for(now);
        steady >= Duration::from_millis(VALIDITY_MS_MAX) && !self.time_lags()
    }

    fn next_stamp(&self) -> Stamp {
        let mut stamper = self.stamper.lock().expect("no holder of this lock panics");
        stamper.next(self.clocks.wall_ms(), Instant::now())
    }

    /// Commands that wait or are being committed.
    pub(crate) fn waiting(&self) -> usize {
        self.waiting.load(Ordering::Relaxed)
    }
}

/// Cluster time, and how often it was set back.
fn applied_time(cluster: &Cluster) -> (u64, u64) {
    (cluster.now_ms(), cluster.time_corrections())
}

/// The holder of the room that the command uses.
fn holder(command: &Command) -> Holder {
    match &command.origin {
        Some(origin) if !origin.admin => Holder::User(origin.uid),
        _ => Holder::Trusted,
    }
}

/// A command of the leader itself.
pub(crate) fn leader_command(body: command::Body) -> Command {
    let origin = Origin { channel: Channel::Leader.into(), admin: true, ..Origin::default() };
    Command { origin: Some(origin), request: None, body: Some(body) }
}

fn check_size(command: &Command) -> Result<usize, ProposeError> {
    match command.encoded_len() {
        bytes if bytes > COMMAND_BYTES_MAX => {
            Err(ProposeError::Refused(format!("a request of {bytes} bytes is too large: {COMMAND_BYTES_MAX} at most")))
        }
        bytes => Ok(bytes),
    }
}

struct Work {
    local: Arc<LocalReplica>,
    clocks: Clocks,
    inbox: Inbox,
    stamper: Arc<Mutex<Stamper>>,
    /// A step in time was refused. It is not tried again before this.
    no_step_before: Instant,
    waiting: Arc<AtomicUsize>,
}

/// A batch whose commands were answered.
struct AnsweredBatch {
    commands: usize,
    /// How long applying it took. `None`: it was refused, or its outcome is unknown.
    took: Option<Duration>,
}

impl Work {
    async fn run(mut self) {
        let mut in_flight = FuturesUnordered::new();
        loop {
            tokio::select! {
                biased;
                Some(AnsweredBatch { commands, took }) = in_flight.next() => {
                    self.waiting.fetch_sub(commands, Ordering::Relaxed);
                    if let Some(took) = took {
                        self.inbox.on_applied(commands, took);
                    }
                }
                batch = self.inbox.next_batch(), if in_flight.len() < BATCHES_IN_FLIGHT_MAX => {
                    let Some(batch) = batch else { break };
                    // They are first polled in this order, and so keep it in the log.
                    let proposal = self.prepare(batch).await;
                    in_flight.push(proposal);
                }
            }
        }
        in_flight.for_each(|_| std::future::ready(())).await;
    }

    /// Stamps a batch. The returned future proposes it, and answers its commands.
    async fn prepare(&mut self, mut waiting: Vec<WaitingCommand>) -> impl Future<Output = AnsweredBatch> + use<> {
        let (stamp_ms, time_corrections) = self.stamp().await;
        let now = Instant::now();
        waiting.iter_mut().for_each(|waiting| waiting.date(stamp_ms, now));
        let local = self.local.clone();
        let count = waiting.len();
        let (feature_level, waiting) = local.read(|cluster| (cluster.meta().feature_level, of_level(cluster, waiting)));
        async move {
            if waiting.is_empty() {
                return AnsweredBatch { commands: count, took: None };
            }
            let (commands, answers): (Vec<_>, Vec<_>) =
                waiting.into_iter().map(|waiting| (waiting.command, (waiting.answer, waiting.place))).unzip();
            let generation = local.identity.generation;
            let batch = Batch { stamp_ms, time_corrections, feature_level, generation, commands };
            let took = match local.replica.propose(batch).await {
                Ok(proposed) => {
                    answer_each(answers, proposed.outcomes);
                    Some(proposed.took)
                }
                Err(why) => {
                    for (answer, _) in answers {
                        // The caller may have given up.
                        let _ = answer.send(Err(why.clone()));
                    }
                    None
                }
            };
            AnsweredBatch { commands: count, took }
        }
    }

    /// The stamp, and the number of corrections that it knows of.
    async fn stamp(&mut self) -> (u64, u64) {
        let now = Instant::now();
        let applied = self.local.read(applied_time);
        let (next, corrections) = {
            let mut stamper = self.stamper.lock().expect("no holder of this lock panics");
            stamper.observe(applied, now);
            (stamper.next(self.clocks.wall_ms(), now), stamper.corrections())
        };
        (self.confirm(next, now).await, corrections)
    }

    async fn confirm(&mut self, next: Stamp, now: Instant) -> u64 {
        match next {
            Stamp::Now(stamp) => stamp,
            Stamp::Step { otherwise, .. } if now < self.no_step_before => otherwise,
            Stamp::Step { wall, otherwise } => {
                let (clocks, voters) = self.clocks.ask(&self.local).await;
                if let Some(confirmed) = confirmed_ms(clocks, voters).filter(|ms| *ms > otherwise + TOLERANCE_MS) {
                    return confirmed.min(wall);
                }
                tracing::warn!(
                    wall,
                    cluster = otherwise,
                    "this host's clock is far ahead and no majority agrees with it"
                );
                self.no_step_before = now + STEP_RETRY;
                otherwise
            }
        }
    }
}

/// Refuses the commands that need a newer feature level than the one in force, and returns the others.
fn of_level(cluster: &Cluster, waiting: Vec<WaitingCommand>) -> Vec<WaitingCommand> {
    let keep_or_refuse = |waiting: WaitingCommand| {
        let Some(refusal) = cluster.refuse_newer(&waiting.command) else { return Some(waiting) };
        // The caller may have given up.
        let _ = waiting.answer.send(Ok(refusal));
        None
    };
    waiting.into_iter().filter_map(keep_or_refuse).collect()
}

fn answer_each(answers: Vec<(oneshot::Sender<Answer>, Place)>, outcomes: Vec<Outcome>) {
    let mut outcomes = outcomes.into_iter();
    for (answer, _) in answers {
        let outcome = outcomes.next().ok_or_else(|| ProposeError::Unknown("fewer outcomes than commands".into()));
        let _ = answer.send(outcome);
    }
}
