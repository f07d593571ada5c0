//! Keeps a session with the leader open. It is found through any controller, and opened again after bounded, random pauses.

use std::time::Duration;

use futures::future::OptionFuture;
use muster_channel::Route;
use muster_channel::outside::Lane;
use muster_dialect::timing::{HEARTBEAT_MS_MAX, SILENT_BEATS_MAX};
use muster_proto::durable::Hardware;
use muster_proto::wire::{
    FencingToken, FromNode, Knock, Knocked, NewConfig, Registered, SessionRedirect, Summons, ToNode, from_node, to_node,
};
use tokio::sync::{mpsc, watch};
use tokio::time::{Instant, timeout, timeout_at};
use tonic::Streaming;

use super::hello::Introduction;
use super::opening::{NextSession, SessionEnd, UP_WAITING_MAX};
use super::routing::{Routing, end_for};
use super::search::{Search, Try};

/// How long a description of the host's own files is of use. The leader does not wait longer for it.
const DESCRIBE_MAX: Duration = Duration::from_secs(30);

static OWN_FILES: Lane = Lane::new("configuration", 1);

/// An event of the session, for the node agent.
pub(crate) enum SessionEvent {
    /// A leader registered this node. Messages for the leader go to `leader`.
    Opened {
        registered: Box<Registered>,
        leader: mpsc::Sender<FromNode>,
    },
    Message(Box<ToNode>),
    Closed,
    /// The leader refused this node because its boot counts as ended.
    BootOver,
}

pub(crate) struct LeaderSession {
    pub(crate) introduction: Introduction,
    pub(crate) events: mpsc::Sender<SessionEvent>,
    /// When a leader last sent something, by the wall clock.
    pub(crate) contact_ms: watch::Sender<u64>,
    /// The time of `contact_ms` by the monotonic clock.
    pub(crate) leader_heard: watch::Sender<Instant>,
    /// Calls of new leaders. One ends any wait for another controller.
    pub(crate) summons: watch::Receiver<Summons>,
    /// The newest session, for answers that may outlast the session of their question.
    pub(crate) to_leader: watch::Sender<Option<mpsc::WeakSender<FromNode>>>,
}

impl LeaderSession {
    /// Runs until the node agent ends.
    pub(crate) async fn session_loop(self) {
        let Introduction { settings, platform, .. } = &self.introduction;
        let mut summons = self.summons.clone();
        let mut next_session = NextSession::default();
        let mut search = Search::new(settings.controllers.clone(), platform.random.clone());
        let routing = Routing::new(settings.clone(), platform.clone());
        loop {
            let in_force = settings.controllers_in_force();
            let Try { route, patience, is_named_leader } =
                search.next_try(&in_force, &routing.finder(), routing.current_pace());
            let address = route.address.clone();
            let mut end = self.run(route, &routing, patience, &mut summons, &mut next_session).await;
            if is_named_leader && matches!(end, SessionEnd::Unreachable(_)) {
                end = self.relay_to(&address, &routing, &mut summons).await.unwrap_or(end);
            }
            let spread_ms = match &end {
                SessionEnd::AgentGone => return,
                SessionEnd::Closed if !self.introduction.has_news() => next_session.spread_ms.into(),
                _ => 0,
            };
            let is_boot_over = matches!(&end, SessionEnd::Refused(refused) if refused.boot_over);
            let needs_pause = search.on_end(end, &address, in_force);
            if is_boot_over && self.events.send(SessionEvent::BootOver).await.is_err() {
                return;
            }
            if needs_pause {
                let called = timeout(search.next_pause(spread_ms), self.summoned(&mut summons, |_, _| true)).await;
                if let Ok(leader) = called {
                    search.on_leader_named(leader);
                }
            }
        }
    }

    /// Looks for a relay to a leader whose connection has failed. `None`: there is none.
    async fn relay_to(
        &self,
        leader: &str,
        routing: &Routing,
        summons: &mut watch::Receiver<Summons>,
    ) -> Option<SessionEnd> {
        let finder = routing.finder();
        tokio::select! {
            biased;
            found = finder.relayed(leader) => end_for(found),
            other = self.summoned(summons, |_, it| it.leader_address != leader) => Some(SessionEnd::Summoned(other)),
        }
    }

    /// Waits for a call that `is_news`, and returns the leader's address.
    async fn summoned(
        &self,
        summons: &mut watch::Receiver<Summons>,
        is_news: impl Fn(&FencingToken, &SessionRedirect) -> bool,
    ) -> String {
        while summons.changed().await.is_ok() {
            let Summons { fencing_token, leader } = summons.borrow_and_update().clone();
            if let Some((_, leader)) = fencing_token.zip(leader).filter(|(token, leader)| is_news(token, leader)) {
                self.introduction.settings.names.learn(&leader.leader_address, &leader.leader_name);
                return leader.leader_address;
            }
        }
        std::future::pending().await
    }

    /// One session from Hello to end.
    async fn run(
        &self,
        route: Route,
        routing: &Routing,
        patience: Duration,
        summons: &mut watch::Receiver<Summons>,
        next: &mut NextSession,
    ) -> SessionEnd {
        let mut hardware = self.introduction.settings.config_follower.as_ref().map(|follower| follower.hardware());
        let opened = tokio::select! {
            biased;
            opened = self.introduction.open(&route, routing, patience, next) => opened,
            leader = self.summoned(summons, |_, leader| leader.leader_address != route.address) => {
                return SessionEnd::Summoned(leader);
            }
            end = routing.watch_opening(&route) => return end,
        };
        let mut session = match opened {
            Err(end) => return end,
            Ok(session) => session,
        };
        self.introduction.note_registration(&session.registered);
        self.introduction.take_config(&mut session.registered).await;
        if session.registered.heartbeat_ms == 0 {
            session.registered.heartbeat_ms = HEARTBEAT_MS_MAX;
        }
        let heartbeat = Duration::from_millis(session.registered.heartbeat_ms.into());
        let (leader, outgoing) = mpsc::channel::<FromNode>(UP_WAITING_MAX);
        let opened = SessionEvent::Opened { registered: session.registered.clone(), leader };
        if self.events.send(opened).await.is_err() {
            return SessionEnd::AgentGone;
        }
        // Only an election proves that the leader of this session has lost its place. Any restored copy has a newer generation.
        let own = session.registered.fencing_token.clone().unwrap_or_default();
        let is_successor = |token: &FencingToken| token.generation == own.generation && token.term > own.term;
        let end = tokio::select! {
            biased;
            end = self.exchange(session.up, session.down, outgoing, routing, &session.registered, hardware.clone()) => end,
            end = routing.watch_session(&route, heartbeat) => end,
            leader = self.summoned(summons, |token, _| is_successor(token)) => SessionEnd::Summoned(leader),
            // Only a registration tells the cluster of new hardware.
            Some(Ok(())) = OptionFuture::from(hardware.as_mut().map(watch::Receiver::changed)) => SessionEnd::Closed,
        };
        match self.events.send(SessionEvent::Closed).await {
            Ok(()) => end,
            Err(_) => SessionEnd::AgentGone,
        }
    }

    /// Passes messages on in both directions.
    async fn exchange(
        &self,
        up: mpsc::Sender<FromNode>,
        mut down: Streaming<ToNode>,
        mut outgoing: mpsc::Receiver<FromNode>,
        routing: &Routing,
        registered: &Registered,
        hardware: Option<watch::Receiver<Hardware>>,
    ) -> SessionEnd {
        let silence = Duration::from_millis(registered.heartbeat_ms.into()) * SILENT_BEATS_MAX;
        self.to_leader.send_replace(Some(up.downgrade()));
        let mut silent_until = Instant::now() + silence;
        loop {
            tokio::select! {
                message = timeout_at(silent_until, down.message()) => {
                    let Ok(Ok(Some(message))) = message else { return SessionEnd::Closed };
                    silent_until = Instant::now() + silence;
                    self.leader_heard.send_replace(Instant::now());
                    self.contact_ms.send_replace((self.introduction.platform.wall_ms)());
                    if matches!(message.body, Some(to_node::Body::HeartbeatAck(_))) {
                        routing.on_heartbeat_answered();
                    }
                    let Some(message) = self.answer_itself(message, registered, &up, hardware.as_ref()).await else { continue };
                    if self.events.send(SessionEvent::Message(Box::new(message))).await.is_err() {
                        return SessionEnd::AgentGone;
                    }
                }
                message = outgoing.recv() => {
                    // `None`: the agent closed the session, because too much waits in it or another leader is needed.
                    let Some(mut message) = message else { return SessionEnd::Closed };
                    if let Some(from_node::Body::Heartbeat(heartbeat)) = &mut message.body {
                        heartbeat.clock_ms = (self.introduction.platform.wall_ms)();
                    }
                    if up.send(message).await.is_err() {
                        return SessionEnd::Closed;
                    }
                }
            }
        }
    }

    /// Handles the messages about the configuration and about other hosts. Returns any other message, for the node agent.
    async fn answer_itself(
        &self,
        message: ToNode,
        registered: &Registered,
        up: &mpsc::Sender<FromNode>,
        hardware: Option<&watch::Receiver<Hardware>>,
    ) -> Option<ToNode> {
        match message.body {
            Some(to_node::Body::NewConfig(NewConfig { version, files })) => {
                let mut newer = Registered { config_version: version, config: files, ..registered.clone() };
                self.introduction.take_config(&mut newer).await;
            }
            Some(to_node::Body::AskHostConfig(question)) => {
                let (follower, up) = (self.introduction.settings.config_follower.clone()?, up.downgrade());
                let reading = question.reads_again.then(|| self.introduction.read_own_files_again(follower.clone()));
                let hardware = hardware?.clone();
                // The files may be on a file system that hangs. Without an answer, the leader says that this node is silent.
                muster_channel::spawn(async move {
                    // With other hardware, this session is about to end. The leader asks again after the registration.
                    if OptionFuture::from(reading).await.is_some() && hardware.has_changed().ok()? {
                        return None;
                    }
                    let described = OWN_FILES.call(follower.source(), DESCRIBE_MAX, move || follower.describe()).await;
                    let answer = FromNode { body: Some(from_node::Body::HostConfig(described.ok()?)) };
                    up.upgrade()?.try_send(answer).ok()
                });
            }
            Some(to_node::Body::Knock(knock)) => self.knock(&knock),
            body => return Some(ToNode { body }),
        }
        None
    }

    /// Tries the host of another node, and tells the leader whether it answers.
    fn knock(&self, knock: &Knock) {
        let (node, within) = (knock.node, Duration::from_millis(knock.within_ms.into()));
        let knocking = self.introduction.platform.net.knock(&knock.address, within);
        let mut to_leader = self.to_leader.subscribe();
        muster_channel::spawn(async move {
            let knocked = Knocked { node, answer: knocking.await.into() };
            let is_open = |up: &Option<mpsc::WeakSender<FromNode>>| up.as_ref().is_some_and(|up| up.strong_count() > 0);
            let up = timeout_at(Instant::now() + within, to_leader.wait_for(is_open)).await.ok()?.ok()?.clone()?;
            up.upgrade()?.try_send(FromNode { body: Some(from_node::Body::Knocked(knocked)) }).ok()
        });
    }
}
