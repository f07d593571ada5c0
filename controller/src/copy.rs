//! Answers reads from a restored snapshot, for `muster snapshot try`.
//!
//! A copy is not a [`crate::Controller`] with some parts switched off. It opens the store and the client port, and nothing
//! else: no duty, health check, scheduled snapshot, REST API or Raft port. So a duty that is added later does not run here.

use std::collections::BTreeMap;
use std::path::PathBuf;
use std::sync::Arc;

use muster_channel::{NoAuth, Platform, PortKind, serve_for};
use muster_proto::durable::ConfigFiles;
use muster_raft_store::{Compactions, Identity, StoreKind};
use nix::unistd::{getegid, geteuid};

use crate::context::{ControllerContext, ControllerParts, ReplicaContext};
use crate::controller::listen;
use crate::services::fence_agents::NoAgents;
use crate::services::mail::NoMail;
use crate::services::program::Processes;
use crate::services::users::NameService;
use crate::settings::{Settings, Timers};
use crate::start_error::StartError;
use crate::{config, join, routes};

/// A running copy.
pub struct SnapshotCopy(Arc<ReplicaContext>);

impl SnapshotCopy {
    /// Serves a `store` of [`muster_raft_store::restore_copy`] as the first controller of `files`. It checks no credentials,
    /// so the process must be in a private network.
    ///
    /// # Errors
    /// See [`StartError`].
    pub async fn start(store: PathBuf, identity: Identity, files: ConfigFiles) -> Result<Self, StartError> {
        let parsed = config::parse(&files);
        let local_config =
            parsed.config.ok_or_else(|| StartError::Config(config::diagnostics(&parsed.diagnostics).0))?;
        let host = local_config.slurmctld_hosts.first().expect("a valid configuration has a controller");
        let address = muster_dialect::address::join(&host.addr, local_config.slurmctld_ports.0);
        let platform = Platform::real();
        let listener = listen(&platform, &address).await?;
        let controller = ControllerContext::new(ControllerParts {
            settings: settings(&host.name, &address, store, files),
            client_address: address,
            replica_address: String::new(),
            local_config,
            platform,
            credentials: Arc::new(NoAuth::new(geteuid().as_raw(), getegid().as_raw())),
            users: Arc::new(NameService::default()),
        });
        controller.health.state_check.set_copy();
        let member = join::open_replica(&controller, identity, Compactions::On).await?;
        controller.set_member(member.clone());
        muster_channel::spawn(serve_for(
            PortKind::Own,
            listener,
            routes::client_routes(controller),
            std::future::pending(),
        ));
        Ok(Self(member))
    }

    /// Closes the store.
    pub async fn stop(self) {
        self.0.stop().await;
    }
}

fn settings(name: &str, address: &str, store: PathBuf, files: ConfigFiles) -> Settings {
    Settings {
        name: name.to_owned(),
        client_listen: address.to_owned(),
        replica_listen: String::new(),
        advertise: None,
        store: StoreKind::Disk(store),
        files: files.clone(),
        read_files: Arc::new(move || Ok(files.clone())),
        controllers: Vec::new(),
        replica_addresses: BTreeMap::new(),
        mailer: Arc::new(NoMail),
        programs: Arc::new(Processes),
        fence_agents: Arc::new(NoAgents),
        home: None,
        own_uid: geteuid().as_raw(),
        timers: Timers::default(),
        raft_runtime: None,
        listing_runtime: None,
        history_runtime: None,
        scheduler_runtime: None,
        random_seed: None,
        snapshot_every: None,
        feature_level_max: None,
        try_start: None,
        is_inside: false,
        had_store: false,
        fallback: None,
    }
}
