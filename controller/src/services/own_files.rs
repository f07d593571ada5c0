//! Connects requests with the duty that follows this host's configuration files.

use std::path::PathBuf;
use std::sync::OnceLock;

use tokio::sync::{Notify, mpsc, oneshot};

/// Nothing is set in a controller without files of its own.
#[derive(Default)]
pub(crate) struct OwnFilesLink {
    /// The path of slurm.conf. It is set when the files of the start have been recorded.
    pub(crate) path: OnceLock<PathBuf>,
    pub(crate) new_version: Notify,
    /// Each sender is dropped after the next look at `job_submit.lua`.
    pub(crate) submits: OnceLock<mpsc::Sender<oneshot::Sender<()>>>,
}
