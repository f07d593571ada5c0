//! Errors of certificate files and of `TLSParameters`.

use std::path::{Path, PathBuf};

use thiserror::Error;

use super::files::FileError;

/// Why certificates cannot be used. Every text names the file and, if possible, how to mend it.
#[derive(Debug, Error)]
pub enum TlsError {
    /// A file is missing, unreadable or unsafe.
    #[error(transparent)]
    File(#[from] FileError),
    /// A file has the wrong content.
    #[error("{path}: {why}")]
    Content {
        /// Path of the file.
        path: PathBuf,
        /// The problem.
        why: String,
    },
    /// The configuration contradicts itself.
    #[error("TLSParameters: {0}")]
    Words(String),
}

impl TlsError {
    pub(super) fn content(path: &Path, why: impl ToString) -> Self {
        Self::Content { path: path.to_owned(), why: why.to_string() }
    }
}
