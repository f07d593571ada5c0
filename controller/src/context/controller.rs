//! A controller, whether or not it is a member of a cluster yet.

use std::sync::{Arc, OnceLock};

use muster_channel::tls::{Authority, IssueError, Role};
use muster_channel::{Credentials, Names, Platform};
use muster_dialect::conf::Config;
use muster_model::sched::Standing;
use muster_proto::durable::ReplicaRow;
use muster_proto::wire::SnapshotList;
use muster_raft_store::Identity;
use tokio::sync::watch;

use super::replica::ReplicaContext;
use crate::auth::{Administrators, Authenticator, WebTokens};
use crate::listing::ListingCoalescer;
use crate::services::Counters;
use crate::services::health::Health;
use crate::services::limits::Limits;
use crate::services::own_files::OwnFilesLink;
use crate::services::users::{ClientIds, Users};
use crate::settings::Settings;

/// See the module.
pub(crate) struct ControllerContext {
    pub(crate) settings: Settings,
    /// The configuration of this host, which may differ from that of the cluster.
    pub(crate) local_config: Config,
    pub(crate) platform: Platform,
    pub(crate) credentials: Arc<dyn Credentials>,
    pub(crate) users: Arc<dyn Users>,
    pub(crate) auth: Authenticator,
    pub(crate) health: Arc<Health>,
    pub(crate) counters: Arc<Counters>,
    pub(crate) limits: Limits,
    pub(crate) listings: Arc<ListingCoalescer>,
    /// The listings that read the disk.
    pub(crate) history_listings: Arc<ListingCoalescer>,
    /// The other controllers' names. Credentials name the controller that they are for.
    pub(crate) names: Names,
    /// `host:port` of the client port, as others reach it.
    pub(crate) client_address: String,
    /// `host:port` of the Raft port, as others reach it.
    pub(crate) replica_address: String,
    /// What the store said about itself when it was last read.
    pub(crate) store: watch::Sender<LocalStore>,
    /// Held while this controller founds or joins a cluster, so that it does one of them once.
    pub(crate) joining: tokio::sync::Mutex<()>,
    /// The scheduled snapshots of this controller.
    pub(crate) snapshots: watch::Sender<SnapshotList>,
    pub(crate) own_files: OwnFilesLink,
    /// For `muster why`.
    pub(crate) why: Arc<tokio::sync::Mutex<Standing>>,
    pub(crate) queue_samples: crate::services::queue_samples::QueueSamples,
    /// Held while a replica is removed: one at a time.
    pub(crate) removing: tokio::sync::Mutex<()>,
    /// `scontrol shutdown` has asked this controller to stop.
    pub(crate) shutdown: tokio::sync::Notify,
    member: watch::Sender<Option<Arc<ReplicaContext>>>,
    failure: watch::Sender<Option<String>>,
    /// Wall clock at the start.
    boot_ms: u64,
}

/// A store that is still read so long after its replica has stopped is closed by the end of the process.
const READERS_MAX: std::time::Duration = std::time::Duration::from_secs(60);

/// The store of this controller.
#[derive(Clone, Debug, Default)]
pub(crate) struct LocalStore {
    /// Created with the store.
    pub(crate) id: [u8; 16],
    /// `None` until it belongs to a replica.
    pub(crate) identity: Option<Identity>,
    /// The store that a repair has set aside. This one may join only as its successor.
    pub(crate) predecessor: Option<Identity>,
}

/// Arguments of [`ControllerContext::new`].
pub(crate) struct ControllerParts {
    pub(crate) settings: Settings,
    pub(crate) local_config: Config,
    pub(crate) platform: Platform,
    pub(crate) credentials: Arc<dyn Credentials>,
    pub(crate) users: Arc<dyn Users>,
    pub(crate) client_address: String,
    pub(crate) replica_address: String,
}

impl ControllerContext {
    pub(crate) fn new(mut parts: ControllerParts) -> Arc<Self> {
        let member = watch::Sender::new(None);
        if parts.local_config.uses_client_ids() {
            parts.users = Arc::new(client_ids(parts.users, member.subscribe()));
        }
        let (counters, health) = (Arc::new(Counters::default()), Arc::new(Health::default()));
        let boot_ms = (parts.platform.wall_ms)();
        counters.reset(boot_ms);
        Arc::new(Self {
            boot_ms,
            auth: authenticator(&parts, counters.clone(), health.clone()),
            limits: Limits::new(&parts.local_config),
            listings: ListingCoalescer::new(counters.clone()),
            history_listings: ListingCoalescer::new(counters.clone()),
            settings: parts.settings,
            local_config: parts.local_config,
            platform: parts.platform,
            credentials: parts.credentials,
            users: parts.users,
            names: Names::default(),
            health,
            counters,
            client_address: parts.client_address,
            replica_address: parts.replica_address,
            store: watch::Sender::default(),
            joining: tokio::sync::Mutex::default(),
            // Snapshots are scheduled by default, also before the saver has looked.
            snapshots: watch::Sender::new(SnapshotList { scheduled: true, ..SnapshotList::default() }),
            own_files: OwnFilesLink::default(),
            why: Arc::default(),
            queue_samples: Default::default(),
            removing: tokio::sync::Mutex::default(),
            shutdown: tokio::sync::Notify::new(),
            member,
            failure: watch::Sender::new(None),
        })
    }

    pub(crate) fn listings_in_progress(&self) -> usize {
        self.listings.in_progress() + self.history_listings.in_progress()
    }

    /// The name of the `SlurmctldHost` line.
    pub(crate) fn name(&self) -> &str {
        &self.settings.name
    }

    /// When this controller started: `BOOT_TIME`.
    pub(crate) fn boot_ms(&self) -> u64 {
        self.boot_ms
    }

    /// `ClusterName`.
    pub(crate) fn cluster(&self) -> &str {
        &self.local_config.cluster_name
    }

    /// Whether this controller has certificates.
    pub(crate) fn uses_tls(&self) -> bool {
        self.platform.net.certificates_end_s().is_some()
    }

    /// The cluster's own authority, if it has one. It is read each time, because it may have been renewed.
    ///
    /// Blocks: it reads the certificate and the key.
    pub(crate) fn authority(&self) -> Result<Option<Authority>, IssueError> {
        let Some(home) = &self.settings.home else { return Ok(None) };
        let (cert, owners) = (home.authority(Role::Replica), home.owners(Role::Replica));
        Authority::read(self.cluster(), &cert, &home.authority_key(), &owners).map(Some)
    }

    /// `None`: this controller is not a member of a cluster yet, or its store cannot be used.
    pub(crate) fn member(&self) -> Option<Arc<ReplicaContext>> {
        self.member.borrow().clone()
    }

    /// Reads the configuration in force, or that of this host while it is no member.
    pub(crate) fn with_config<T>(&self, read: impl FnOnce(&Config) -> T) -> T {
        let in_force = self.member().and_then(|member| member.config());
        read(in_force.as_ref().map_or(&self.local_config, |config| &config.conf))
    }

    /// Resolves when this controller is a member.
    pub(crate) async fn until_member(&self) -> Arc<ReplicaContext> {
        let mut changes = self.member.subscribe();
        let found = changes.wait_for(Option::is_some).await;
        let member = found.ok().and_then(|member| member.clone());
        member.expect("the sender lives in `self`, and the condition was awaited")
    }

    /// This controller has become a member.
    pub(crate) fn set_member(&self, member: Arc<ReplicaContext>) {
        let _ = self.auth.cluster_id.set(member.local.identity.cluster_id);
        self.store.send_modify(|store| store.identity = Some(member.local.identity.clone()));
        self.member.send_replace(Some(member));
    }

    /// This controller stops being a member, and closes its store. It goes on answering.
    pub(crate) async fn leave(&self) {
        let Some(member) = self.member.send_replace(None) else { return };
        member.stop().await;
        member.waiters.wake_all();
        let since = tokio::time::Instant::now();
        while member.local.replica.has_readers() {
            if since.elapsed() > READERS_MAX {
                self.fail("the store cannot be closed, because a snapshot or a query hangs. Start again".to_owned());
                return std::future::pending().await;
            }
            tokio::time::sleep(self.settings.timers.look_again).await;
        }
    }

    /// Runs `work` for as long as `member` is this controller's replica. `None`: it has left before `work` ended.
    pub(crate) async fn while_member<T>(
        &self,
        member: &Arc<ReplicaContext>,
        work: impl Future<Output = T>,
    ) -> Option<T> {
        let mut changes = self.member.subscribe();
        let has_left = |now: &Option<Arc<ReplicaContext>>| now.as_ref().is_none_or(|now| !Arc::ptr_eq(now, member));
        tokio::select! {
            biased;
            () = async { drop(changes.wait_for(has_left).await) } => None,
            done = work => Some(done),
        }
    }

    /// The leader, if that is another controller.
    pub(crate) fn other_leader(&self) -> Option<ReplicaRow> {
        let member = self.member()?;
        member.leader().filter(|row| row.replica != member.local.identity.replica)
    }

    /// Ends the controller: `why` is printed, and the process exits with an error.
    pub(crate) fn fail(&self, why: String) {
        tracing::error!("{why}");
        self.failure.send_if_modified(|failure| match failure {
            Some(_) => false,
            None => {
                *failure = Some(why);
                true
            }
        });
    }

    pub(crate) fn failure(&self) -> watch::Receiver<Option<String>> {
        self.failure.subscribe()
    }
}

fn client_ids(name_service: Arc<dyn Users>, member: watch::Receiver<Option<Arc<ReplicaContext>>>) -> ClientIds {
    let job_identity = move |uid| {
        let member = member.borrow().clone()?;
        member.local.read(|cluster| Some(cluster.jobs.of_user_after(uid, 0).next()?.spec().identity.clone()))
    };
    ClientIds::new(name_service, Box::new(job_identity))
}

fn authenticator(parts: &ControllerParts, counters: Arc<Counters>, health: Arc<Health>) -> Authenticator {
    // auth/none proves no uid: the user that runs this process is then an administrator too.
    let own_uid = (parts.credentials.name() == "auth/none").then_some(parts.settings.own_uid);
    let own_key = parts.settings.home.as_ref().filter(|home| home.has_token_key_of(&parts.local_config.cluster_name));
    Authenticator {
        credentials: parts.credentials.clone(),
        web_tokens: WebTokens::of(&parts.local_config, own_key.map(|home| home.token_key())),
        wall_ms: parts.platform.wall_ms.clone(),
        administrators: Administrators::new(own_uid),
        users: parts.users.clone(),
        health,
        counters,
        cluster: parts.local_config.cluster_name.clone(),
        cluster_id: OnceLock::new(),
        controller: parts.settings.name.clone(),
    }
}
