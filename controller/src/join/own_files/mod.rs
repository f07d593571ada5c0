//! Puts this host's configuration files in force when they have changed (docs/adr/0085).
//!
//! ```text
//! at the start ─► settings ──┐
//!                            ├─► changed since the record? ─► request, as `muster config apply` sends it ─► leader
//! twice a second ─► filter ──┘
//! ```
//!
//! Files that have not changed on this host are never sent, whatever the version in force says.

mod age;
mod filter;
mod record;
mod request;
mod settings;

use std::path::PathBuf;
use std::sync::Arc;

use muster_proto::durable::ConfigFiles;
use muster_raft_store::StoreKind;

use self::request::Requester;
use crate::context::ControllerContext;

/// The configuration files of this host.
pub struct OwnFiles {
    /// The absolute path of slurm.conf.
    pub path: PathBuf,
    /// What they said when the controller started. `None`: they had errors.
    pub at_start: Option<ConfigFiles>,
}

/// Runs for as long as the controller.
pub(crate) async fn follow_own_files(controller: Arc<ControllerContext>, files: OwnFiles) {
    let StoreKind::Disk(state_dir) = controller.settings.store.clone() else { return };
    // Until then the state directory has to stay empty, and there is no version to compare with.
    let member = controller.until_member().await;
    let requester = Requester { controller, member };
    tokio::join!(settings::follow(&requester, &files, &state_dir), filter::follow(&requester, &files.path, &state_dir));
}
