//! The reason why this replica must end. A failed write or sync cannot be retried, because the contents of the disk are
//! unknown after it. A wrong checksum in rows that it can do without is only noted.

use std::io;
use std::sync::Arc;

use tokio::sync::watch;

/// The kind of error of a read whose bytes fail RocksDB's checks.
pub(crate) const WRONG_CHECKSUM: io::ErrorKind = io::ErrorKind::InvalidData;

/// Why a replica has ended.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Failure {
    /// For operators.
    pub why: String,
    /// A read has met a wrong checksum, so the store can be closed and examined. After any other failure the process
    /// must end, and must not retry.
    pub is_wrong_checksum: bool,
}

#[derive(Clone)]
pub(crate) struct Fault {
    failure: Arc<watch::Sender<Option<Failure>>>,
    /// The first wrong checksum that has not ended the replica.
    pub(crate) row_damage: Arc<watch::Sender<Option<String>>>,
}

impl Fault {
    pub(crate) fn new() -> Fault {
        Fault { failure: Arc::default(), row_damage: Arc::default() }
    }

    /// Sets the reason. Later calls change nothing.
    pub(crate) fn set(&self, why: impl ToString) {
        self.fail(Failure { why: why.to_string(), is_wrong_checksum: false });
    }

    /// The same for an error of the store.
    pub(crate) fn set_error(&self, what: &str, error: &io::Error) {
        self.fail(Failure { why: format!("{what}: {error}"), is_wrong_checksum: error.kind() == WRONG_CHECKSUM });
    }

    /// Notes the error if it is a wrong checksum, and returns whether it is.
    pub(crate) fn note_row_damage(&self, error: &io::Error) -> bool {
        if error.kind() != WRONG_CHECKSUM {
            return false;
        }
        if self.row_damage.borrow().is_none() {
            self.row_damage.send_replace(Some(error.to_string()));
        }
        true
    }

    pub(crate) fn has_wrong_checksum(&self) -> bool {
        self.row_damage.borrow().is_some() || self.failure.borrow().as_ref().is_some_and(|it| it.is_wrong_checksum)
    }

    pub(crate) fn why(&self) -> Option<String> {
        self.failure.borrow().as_ref().map(|failure| failure.why.clone())
    }

    /// Waits until there is a reason.
    pub(crate) async fn wait(&self) -> Failure {
        let mut receiver = self.failure.subscribe();
        let failure = receiver.wait_for(Option::is_some).await.expect("this fault holds its sender");
        failure.clone().expect("the condition was awaited")
    }

    fn fail(&self, failure: Failure) {
        self.failure.send_if_modified(|current| {
            let first = current.is_none();
            if first {
                tracing::error!(why = %failure.why, "this replica must end");
                *current = Some(failure);
            }
            first
        });
    }
}
