//! How old this replica's own state may be, for readers that do not ask the quorum.
//!
//! Once a second this replica asks the quorum for the commit index. When the answer has been applied, the replica has everything that
//! was acknowledged before it asked. So the age counts from the question, whatever delayed the answer. If no quorum has answered
//! since this process started, the newest time stamp in the log gives the age, as far as this host's clock is right.

use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use muster_model::cluster::Cluster;
use muster_proto::wire::Age;
use tokio::time::{Instant, sleep};

use super::local_replica::LocalReplica;

/// Between two questions to the quorum.
const ASK_EVERY: Duration = Duration::from_secs(1);
/// A state that may be older than this is not shown, ms: a day.
pub(crate) const AGE_MS_MAX: u64 = 24 * 60 * 60 * 1_000;

/// When this replica was last known to be up to date.
#[derive(Debug, Default)]
pub(crate) struct Freshness(Mutex<Option<Instant>>);

impl Freshness {
    /// Asks the quorum for as long as the replica runs.
    pub(crate) async fn keep(self: Arc<Self>, local: Arc<LocalReplica>) {
        loop {
            let asked = Instant::now();
            if local.replica.read_index().await.is_ok() {
                self.confirm(asked);
            }
            sleep(ASK_EVERY).await;
        }
    }

    fn confirm(&self, asked: Instant) {
        *self.0.lock().unwrap_or_else(PoisonError::into_inner) = Some(asked);
    }

    pub(crate) fn confirmed(&self) -> Option<Instant> {
        *self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// How old the state of `local` may be, by this host's clock. `controller` is the name of this controller.
    pub(crate) fn age(&self, local: &LocalReplica, controller: &str, wall_ms: u64) -> Age {
        let confirmed = self.confirmed();
        let old_ms_max = match confirmed {
            Some(asked) => u64::try_from(asked.elapsed().as_millis()).unwrap_or(u64::MAX),
            None => wall_ms.saturating_sub(local.read(Cluster::now_ms)),
        };
        Age {
            controller: controller.to_owned(),
            as_of_ms: wall_ms.saturating_sub(old_ms_max),
            old_ms_max,
            by_clock: confirmed.is_none(),
        }
    }
}
