//! Puts this host's configuration files in force when they have changed (docs/internals/extensions.md#changed-files).
//!
//! ```text
//! at the start ─► changed files ─► the rule of edits.rs ─┐
//!                                                        ├─► request, as `muster config apply` sends it ─► leader
//! at any time ──► a saved job_submit.lua ────────────────┘
//! ```

mod additions;
mod edits;
mod filter;
mod majority;
mod record;
mod request;
mod restart;

use std::path::PathBuf;
use std::sync::Arc;

use muster_proto::durable::ConfigFiles;

pub(crate) use self::additions::check_additions;
pub(crate) use self::filter::await_saved_filter;
pub(crate) use self::record::edited_files;
use self::request::Requester;
use crate::context::ControllerContext;

/// The configuration files of this host.
pub struct OwnFiles {
    /// The absolute path of slurm.conf.
    pub path: PathBuf,
    /// What they said when the controller started. They may have errors.
    pub at_start: ConfigFiles,
}

/// Runs for as long as the controller.
pub(crate) async fn follow_own_files(controller: Arc<ControllerContext>, files: OwnFiles) {
    // Until then the state directory has to stay empty, and there is no version to compare with.
    controller.until_member().await;
    let requester = Requester { controller };
    tokio::join!(restart::follow(&requester, &files), filter::follow(&requester, &files));
}
