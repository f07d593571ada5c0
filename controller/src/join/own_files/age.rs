//! Refuses files that were already on this host when a later version was made.
//!
//! `chmod`, a new comment or a new mount gives the same old files a new time. So the result is recorded.

use std::path::PathBuf;

use muster_proto::durable::ConfigRow;

use super::record::Record;

/// The clock of the files may be so far behind cluster time, ms.
const SKEW_MS: u64 = 1_000;

/// See the module.
pub(super) struct AgeCheck {
    /// The digest of files that were found to be older than a version. It is empty if there are none.
    outdated: Record,
}

impl AgeCheck {
    pub(super) async fn open(path: PathBuf) -> Self {
        Self { outdated: Record::open(path, "").await }
    }

    /// Refuses files that are older than `version`, or that an earlier call has refused.
    pub(super) async fn check(
        &mut self,
        digest: &str,
        written_ms: u64,
        version: Option<&ConfigRow>,
    ) -> Result<(), String> {
        let Some(row) = version else { return Ok(()) };
        if written_ms + SKEW_MS >= row.applied_ms && !self.outdated.has(digest) {
            return Ok(());
        }
        self.outdated.set(digest).await;
        Err(format!("it was written before version {} by {} on {}", row.version, row.by_user, row.host))
    }

    /// Call this when the host's files are in force or unchanged. A later return to the refused ones is a new edit.
    pub(super) async fn forget(&mut self) {
        self.outdated.set("").await;
    }
}
