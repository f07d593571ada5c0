//! Changes this node's configuration. That reads the host's own files and asks the name service, and both may hang.

use std::time::Duration;

use muster_channel::outside::Lane;
use muster_model::agent::AgentOptions;
use tokio::sync::Mutex;
use tracing::error;

use crate::host::shortage;

static CHANGES: Lane = Lane::new("configuration", 1);
/// Keeps the changes in their order, also while one waits for a thread.
static TURN: Mutex<()> = Mutex::const_new(());

/// Runs `change` after all earlier ones, however long that takes. Returns the new options of the agent, if there are any.
/// `source` is the path of this host's own slurm.conf.
pub async fn change_config(
    source: String,
    change: impl FnOnce() -> Option<AgentOptions> + Clone + Send + 'static,
) -> Option<AgentOptions> {
    let _turn = TURN.lock().await;
    let changed = shortage::call(&CHANGES, &source, Duration::MAX, change).await;
    changed.inspect_err(|why| error!("the configuration stays as it is: {why}")).ok()?
}
