//! Starts the parts of a node daemon and connects them.

use std::collections::BTreeSet;
use std::io;
use std::sync::{Arc, Mutex};

use muster_channel::{Credentials, Platform, PortKind, ResumeKey, serve_for};
use muster_model::agent::{Agent, AgentOptions, Phase, Record, SupervisorState};
use muster_proto::wire::AttemptHere;
use prost::Message;
use thiserror::Error;
use tokio::sync::{Notify, mpsc, watch};
use tokio::task::JoinHandle;
use tracing::error;

use super::agent_loop::{AgentLoop, Inbox};
use super::effects::{Announcements, Effects};
use super::health_program::HealthProgram;
use super::journal_writer::JournalWriter;
use super::key_tester::KeyTester;
use super::metering::Metering;
use super::sampling::Sampling;
use super::{feature_calls, health};
use crate::api::NodeApi;
use crate::journal::JournalStore;
use crate::session::{ConfigCopy, Introduction, LeaderSession, Witnesses};
use crate::settings::Settings;
use crate::supervisors::Steps;

/// News of supervisors that waits for the agent.
const NEWS_WAITING_MAX: usize = 1_024;
/// Messages of the leader that wait for the agent.
const SESSION_WAITING_MAX: usize = 1_024;

/// Why a node daemon did not start.
#[derive(Debug, Error)]
pub enum StartError {
    /// Its journal cannot be read.
    #[error("cannot read the node's journal: {0}")]
    Journal(io::Error),
    /// Its API cannot listen.
    #[error("cannot listen on {address}: {error}")]
    Listen {
        /// Where.
        address: String,
        /// Why.
        error: io::Error,
    },
}

/// A running node daemon. Dropping this leaves it running. The steps outlive it in any case.
pub struct Noded {
    /// Where its API listens.
    pub address: String,
    /// Notified when an administrator asks for a restart into the installed program.
    pub restart: Arc<Notify>,
    agent: Arc<Mutex<Agent>>,
    stop: watch::Sender<bool>,
    running: JoinHandle<io::Result<()>>,
}

impl Noded {
    /// Reads the journal, finds the steps that live, opens the API, and dials the controllers.
    ///
    /// # Errors
    /// See [`StartError`].
    pub async fn start(
        mut settings: Settings,
        platform: Platform,
        credentials: Arc<dyn Credentials>,
        steps: Arc<dyn Steps>,
        journal: Arc<dyn JournalStore>,
    ) -> Result<Self, StartError> {
        let loaded = journal.load().map_err(StartError::Journal)?;
        if loaded.damaged {
            error!("the node's journal is damaged: everything after the damage is lost");
            settings.journal_complete = false;
        }
        let records: Vec<_> = loaded.records.iter().filter_map(|bytes| Record::decode(&bytes[..]).ok()).collect();
        if records.len() < loaded.records.len() {
            error!("the node's journal has records that this version cannot read");
            settings.journal_complete = false;
        }
        let is_new_boot = !records.iter().any(|record| record.begins_boot(&settings.boot_id));
        let (news, news_inbox) = mpsc::channel(NEWS_WAITING_MAX);
        let found = steps.open(news.clone()).await;
        let ended = found
            .iter()
            .filter(|step| matches!(step.found, SupervisorState::Exited(_)))
            .map(|step| step.step)
            .collect();
        let now_ms = (settings.boot_clock_ms)();
        let (mut agent, mut actions) = Agent::restore(settings.agent, &settings.boot_id, records, found, now_ms);
        actions.extend(agent.resume_lease(steps.lease_until_ms(), now_ms));
        let agent = Arc::new(Mutex::new(agent));

        let (settings, start_ms) = (Arc::new(settings), (platform.wall_ms)());
        let (stop, stopped) = watch::channel(false);
        let (waiting_steps, after_turn) = watch::channel(BTreeSet::new());
        let (is_lease_stored, lease_stored) = watch::channel(true);
        let (are_witnesses_stored, witnesses_stored) = watch::channel(true);
        let (contact_ms, contacts) = watch::channel(0);
        let api = NodeApi::new(
            settings.clone(),
            platform.clone(),
            credentials.clone(),
            agent.clone(),
            steps.clone(),
            after_turn,
            contacts,
        );
        let (restart, summons) = (api.restart.clone(), api.summons.subscribe());
        let leader_heard = api.leader_heard.clone();
        let metering =
            Metering::start(settings.clone(), steps.clone(), api.ledger.clone(), || platform.random.next_u64());
        let sampling = match steps.probes() {
            Some(probes) => Some(Sampling::start(settings.clone(), agent.clone(), probes, api.recorder.clone()).await),
            None => None,
        };
        let address = open_api(api, &settings, &platform, stopped.clone()).await?;

        let (is_drained, drained) = watch::channel(false);
        let (wall_ms, node_name) = (platform.wall_ms.clone(), settings.node_name.clone());
        let program =
            HealthProgram { steps: steps.clone(), agent: agent.clone(), wall_ms, node_name, drained, is_new_boot };
        let problem = match settings.checks_health {
            true => health::start(platform.clone(), credentials.clone(), steps.clone()).await,
            false => watch::channel(String::new()).1,
        };
        let key_tester = if settings.checks_health { Some(KeyTester::start(credentials.clone())) } else { None };
        let witnesses = Witnesses {
            settings: settings.clone(),
            platform: platform.clone(),
            credentials: credentials.clone(),
            news,
        };
        let (events, session_inbox) = mpsc::channel(SESSION_WAITING_MAX);
        let net = platform.net.clone();
        let introduction = Introduction {
            resume_key: ResumeKey::new([platform.random.id(), platform.random.id()]),
            settings: settings.clone(),
            platform,
            credentials,
            agent: agent.clone(),
            address: settings.advertise.clone().unwrap_or_else(|| address.clone()),
            start_ms,
            registered_generation: Default::default(),
            hellos: Default::default(),
            config_copy: ConfigCopy::open(settings.config_store.clone()),
            steps: steps.clone(),
            is_lease_stored: lease_stored,
            are_witnesses_stored: witnesses_stored,
        };
        let session = LeaderSession {
            introduction,
            events,
            contact_ms,
            leader_heard,
            summons,
            to_leader: watch::Sender::default(),
        };
        muster_channel::spawn(async move {
            program.start().await;
            session.session_loop().await;
        });

        let (helper_orders, features) = feature_calls::start(steps.clone());
        let journal = JournalWriter::new(steps.clone(), journal, &loaded.records);
        let announcements = Announcements { helper_orders, waiting_steps, is_lease_stored, are_witnesses_stored };
        let effects = Effects::new(steps.clone(), journal, witnesses, announcements);
        let inbox = Inbox { news: news_inbox, session: session_inbox, features };
        let mut agent_loop = AgentLoop::new(settings, agent.clone(), steps, effects, problem, net, is_drained);
        agent_loop.metering = metering;
        agent_loop.sampling = sampling;
        agent_loop.key_tester = key_tester;
        let running = muster_channel::spawn(agent_loop.run(actions, ended, inbox, stopped));
        Ok(Self { address, restart, agent, stop, running })
    }

    /// Returns a function that says whether the node has an attempt which it has not released.
    pub fn job_check(&self) -> impl Fn() -> bool + Send + Sync + use<> {
        let agent = self.agent.clone();
        move || agent.lock().expect("no holder of this lock panics").attempts().any(|row| row.phase() < Phase::Released)
    }

    /// Applies changed options to everything that starts or ends from now on.
    pub fn reconfigure(&self, options: AgentOptions) {
        self.agent.lock().expect("no holder of this lock panics").set_options(options);
    }

    /// The attempts on this node.
    #[must_use]
    pub fn inventory(&self) -> Vec<AttemptHere> {
        self.agent.lock().expect("no holder of this lock panics").inventory()
    }

    /// Ends the daemon, not its steps.
    ///
    /// # Errors
    /// Of the journal, if it ended the daemon before.
    pub async fn stop(mut self) -> io::Result<()> {
        let _ = self.stop.send(true);
        self.ended().await
    }

    /// Returns when the daemon has ended by itself, because its journal cannot be written. Must not be called again after that.
    ///
    /// # Errors
    /// Of the journal.
    pub async fn ended(&mut self) -> io::Result<()> {
        (&mut self.running).await.unwrap_or_else(|e| Err(io::Error::other(e)))
    }
}

/// Serves the API until the daemon stops. Returns the address.
async fn open_api(
    api: NodeApi,
    settings: &Settings,
    platform: &Platform,
    mut stopped: watch::Receiver<bool>,
) -> Result<String, StartError> {
    let listen_error = |error| StartError::Listen { address: settings.listen.clone(), error };
    let listener = platform.net.listen(&settings.listen).await.map_err(listen_error)?;
    let address = listener.address().map_err(listen_error)?;
    muster_channel::spawn(async move {
        let until = async move {
            let _ = stopped.wait_for(|stop| *stop).await;
        };
        if let Err(e) = serve_for(PortKind::Node, listener, api.routes(), until).await {
            error!("the node's API has ended: {e}");
        }
    });
    Ok(address)
}
