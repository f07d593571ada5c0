//! Starts and stops a controller.

use std::sync::Arc;

use muster_channel::outside::Thing;
use muster_channel::{Credentials, Listener, Platform, PortKind, divert_relays, handed_listener, serve_for};
use muster_dialect::conf::Config;
use muster_model::config::InForce;
use muster_raft_store::{Replica, StoreKind};
use tokio::runtime::Handle;
use tokio::sync::watch;
use tokio::task::JoinHandle;
use tonic::service::Routes;

use crate::auth::token_key_things;
use crate::context::{ControllerContext, ControllerParts};
use crate::raft_server::RaftServer;
use crate::services::health::{HealthChecks, SiteChecks, Situation};
use crate::services::users::Users;
use crate::settings::{Settings, advertised_address};
use crate::start_error::StartError;
use crate::{config, join, leader, rest, routes, snapshots};

/// A running controller.
pub struct Controller {
    controller: Arc<ControllerContext>,
    stop: watch::Sender<bool>,
    serving: Vec<JoinHandle<()>>,
    joining: JoinHandle<()>,
    health: JoinHandle<()>,
    /// Only for a store on disk.
    snapshots: Option<JoinHandle<()>>,
    /// Only with the REST API.
    /// The loops that only the REST API needs.
    of_rest: Vec<JoinHandle<()>>,
    /// Only if the host has files of its own.
    own_files: Option<JoinHandle<()>>,
    primary_programs: JoinHandle<()>,
}

impl Controller {
    /// Starts to serve. If the store belongs to a replica, it is opened. Otherwise the controller waits until a cluster is founded here
    /// or admits it. With a store that cannot be used it runs without a vote, and tries to repair it.
    ///
    /// # Errors
    /// See [`StartError`]. After an error nothing keeps running.
    pub async fn start(
        settings: Settings,
        platform: Platform,
        credentials: Arc<dyn Credentials>,
        users: Arc<dyn Users>,
    ) -> Result<Self, StartError> {
        let parsed = config::parse(&settings.files);
        let local_config =
            parsed.config.ok_or_else(|| StartError::Config(config::diagnostics(&parsed.diagnostics).0))?;
        let client = listen(&platform, &settings.client_listen).await?;
        let (to_relayed, relayed) = handed_listener(settings.client_listen.clone());
        let relayed = platform.net.secure_listener(relayed);
        let relayed = relayed.map_err(|why| StartError::Listen { address: settings.client_listen.clone(), why })?;
        let raft = settings.raft_runtime.clone().unwrap_or_else(Handle::current);
        let replica = listen_on(&raft, &platform, &settings.replica_listen).await?;
        let controller = ControllerContext::new(ControllerParts {
            client_address: advertised(&settings, &*client),
            replica_address: advertised(&settings, &*replica),
            settings,
            local_config,
            platform,
            credentials,
            users,
        });
        let Config { slurm_user, slurmd_user, .. } = &controller.local_config;
        controller.auth.administrators.learn(&*controller.users, slurm_user, slurmd_user).await;
        let phase = join::open_store(&controller).await?;
        let health = muster_channel::spawn(check_health(&controller));
        let joining = muster_channel::spawn(join::follow_store(controller.clone(), phase));
        let stop = watch::Sender::new(false);
        let (workers, raft_server) = (Handle::current(), RaftServer::new(controller.clone()));
        let client_routes = routes::client_routes(controller.clone());
        let (to_relays, relays) = handed_listener(controller.replica_address.clone());
        let ports = [
            (&workers, PortKind::Own, client, client_routes.clone()),
            (&workers, PortKind::Own, relayed, client_routes),
            (&raft, PortKind::Own, divert_relays(replica, to_relays), routes::raft_routes(raft_server.clone())),
            (&workers, PortKind::Relays, relays, routes::relay_routes(raft_server, to_relayed)),
        ];
        let mut serving = Vec::new();
        for (runtime, kind, listener, routes) in ports {
            serving.push(serve_port(runtime, &controller, kind, listener, routes, &stop));
        }
        let rest = rest::routes(controller.clone());
        let listeners = rest::listeners(&controller).await;
        let mut of_rest = Vec::new();
        if !listeners.is_empty() {
            of_rest.push(muster_channel::spawn(rest::follow_keys(controller.clone())));
            of_rest.push(muster_channel::spawn(rest::sample_queue_loop(controller.clone())));
        }
        for listener in listeners {
            serving.push(serve_port(&workers, &controller, PortKind::Web, listener, rest.clone(), &stop));
        }
        let is_on_disk = matches!(controller.settings.store, StoreKind::Disk(_));
        let snapshots = is_on_disk.then(|| muster_channel::spawn(snapshots::run(controller.clone())));
        let primary_programs = muster_channel::spawn(leader::follow_leadership(controller.clone(), stop.subscribe()));
        Ok(Self { controller, stop, serving, joining, health, snapshots, of_rest, own_files: None, primary_programs })
    }

    /// Puts these files in force if they have changed on this host since the last start, and follows `job_submit.lua`.
    pub fn follow_own_files(&mut self, files: join::OwnFiles) {
        self.own_files = Some(muster_channel::spawn(join::follow_own_files(self.controller.clone(), files)));
    }

    /// Adds files of the daemon to this controller's regular trials.
    pub fn try_regularly(&self, things: Vec<Thing>) {
        self.controller.health.troubles.trials.add_permanent(things);
    }

    /// `host:port` of the client port, as others reach it.
    pub fn client_address(&self) -> &str {
        &self.controller.client_address
    }

    /// `host:port` of the Raft port, as others reach it.
    pub fn replica_address(&self) -> &str {
        &self.controller.replica_address
    }

    /// The cluster of this controller. `None`: it is not a member yet.
    pub fn cluster_id(&self) -> Option<[u8; 16]> {
        self.controller.member().map(|member| member.local.identity.cluster_id)
    }

    /// Why its store cannot be used, and what keeps it from a repair.
    pub fn store_problem(&self) -> Option<String> {
        self.controller.health.store_problem().map(|problem| problem.why)
    }

    /// Whether it leads, as far as it knows.
    pub fn leads(&self) -> bool {
        self.controller.member().is_some_and(|member| member.leads())
    }

    /// The number of nodes that have a session with this controller.
    pub fn node_sessions(&self) -> usize {
        self.controller.member().map_or(0, |member| member.sessions.count())
    }

    /// The number of other replicas that have answered this one. Their connections need no further credential.
    pub fn connected_peers(&self) -> usize {
        let Some(member) = self.controller.member() else { return 0 };
        member.peers().iter().filter(|peer| member.transport.silent_for(peer.replica).is_some()).count()
    }

    /// The index that this replica has applied, and the digest of its state. At the same index all replicas must have the same digest.
    pub fn digest(&self) -> Option<(u64, u128)> {
        self.controller.member().map(|member| member.local.replica.digest())
    }

    /// Its replica, once it is a member. For the checks of the simulation.
    pub fn replica(&self) -> Option<Replica> {
        self.controller.member().map(|member| member.local.replica.clone())
    }

    /// Resolves when it is a member of a cluster.
    pub async fn until_member(&self) {
        self.controller.until_member().await;
    }

    /// The configuration in force, as far as this controller knows it.
    pub fn config(&self) -> Option<Arc<InForce>> {
        self.controller.member()?.config()
    }

    /// Resolves with the reason when the controller cannot continue. The process must then end.
    pub async fn failed(&self) -> String {
        let mut failure = self.controller.failure();
        let found = failure.wait_for(Option::is_some).await;
        found.ok().and_then(|why| why.clone()).unwrap_or_default()
    }

    /// Resolves when `scontrol shutdown` asks for [`Controller::stop`].
    pub async fn until_shutdown(&self) {
        self.controller.shutdown.notified().await;
    }

    /// The log entry that is being applied for much too long, if there is one. The process must then end without [`Controller::stop`].
    pub fn stuck(&self) -> Option<String> {
        self.controller.member().and_then(|member| member.local.replica.stuck())
    }

    /// Hands leadership over, gives requests a moment to finish, and closes the store.
    pub async fn stop(mut self) {
        self.joining.abort();
        self.health.abort();
        self.snapshots.iter().chain(&self.of_rest).chain(&self.own_files).for_each(JoinHandle::abort);
        if let Some(member) = self.controller.member() {
            // If all controllers stop at once, no other one accepts it.
            if tokio::time::timeout(HAND_OVER, member.hand_over()).await.is_err() {
                tracing::warn!("leadership was not handed over in time");
            }
            // Watches resume at another controller.
            member.journal.close();
        }
        self.stop.send_replace(true);
        let finish_by = tokio::time::Instant::now() + REQUESTS_FINISH;
        for port in self.serving.drain(..) {
            let abort = port.abort_handle();
            if tokio::time::timeout_at(finish_by, port).await.is_err() {
                abort.abort();
            }
        }
        // `SlurmctldPrimaryOffProg` has its own deadline. An error means that the task has panicked, which is logged.
        let _ = self.primary_programs.await;
        if let Some(member) = self.controller.member() {
            member.stop().await;
        }
    }
}

/// Longest wait for the next leader.
const HAND_OVER: std::time::Duration = std::time::Duration::from_millis(500);
/// Longest wait for requests in progress.
const REQUESTS_FINISH: std::time::Duration = std::time::Duration::from_millis(200);

pub(crate) async fn listen(platform: &Platform, address: &str) -> Result<Box<dyn Listener>, StartError> {
    let listening = platform.net.listen(address).await;
    listening.map_err(|why| StartError::Listen { address: address.to_owned(), why })
}

/// The sockets of a port belong to the runtime that serves it.
async fn listen_on(runtime: &Handle, platform: &Platform, address: &str) -> Result<Box<dyn Listener>, StartError> {
    let (platform, wanted) = (platform.clone(), address.to_owned());
    let listening = runtime.spawn(async move { listen(&platform, &wanted).await }).await;
    listening.unwrap_or_else(|why| {
        Err(StartError::Listen { address: address.to_owned(), why: std::io::Error::other(why.to_string()) })
    })
}

fn advertised(settings: &Settings, listener: &dyn Listener) -> String {
    advertised_address(settings.advertise.as_deref(), &listener.address().unwrap_or_default())
}

fn check_health(controller: &Arc<ControllerContext>) -> impl Future<Output = ()> + use<> {
    let (credentials, users) = (controller.credentials.clone(), controller.users.clone());
    let checks = HealthChecks::new(credentials, users, controller.platform.clone(), controller.settings.store.clone());
    let pause = controller.settings.timers.health_check;
    let observed = controller.clone();
    let situation = Box::new(move || {
        let member = observed.member()?;
        Some(Situation { config: member.config()?, leads: member.leads() })
    });
    let own_key = controller.auth.web_tokens.own_key.clone();
    let site = SiteChecks {
        programs: controller.settings.programs.clone(),
        health: controller.health.clone(),
        situation,
        token_keys: Box::new(move |config| token_key_things(config, own_key.as_deref())),
        pause,
    };
    let of_host = checks.run(controller.health.clone(), pause);
    let fallback = controller.follow_fallback();
    async move {
        tokio::join!(of_host, site.run(), fallback);
    }
}

fn serve_port(
    runtime: &Handle,
    controller: &Arc<ControllerContext>,
    kind: PortKind,
    listener: Box<dyn Listener>,
    routes: Routes,
    stop: &watch::Sender<bool>,
) -> JoinHandle<()> {
    let mut stopped = stop.subscribe();
    let controller = controller.clone();
    runtime.spawn(async move {
        let until = async move {
            let _ = stopped.wait_for(|stopped| *stopped).await;
        };
        if let Err(why) = serve_for(kind, listener, routes, until).await {
            controller.fail(format!("a port was closed: {why}"));
        }
    })
}
