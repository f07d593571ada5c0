//! Lets a command that runs for days follow the controllers to new addresses.

use std::sync::{Arc, Mutex, OnceLock, PoisonError, mpsc};
use std::time::Duration;

use muster_channel::CurrentControllers;

use super::site::Site;

/// The time between two reads of the configuration. Thousands of commands may wait out the same outage.
const READ_PAUSE: Duration = Duration::from_secs(10);

/// The name and the address of each controller, from the last read.
type Newest = Arc<Mutex<Vec<(String, String)>>>;

/// Each call asks for another read, and returns the result of the last one.
pub(super) fn current_controllers(cluster: &str) -> CurrentControllers {
    let cluster = cluster.to_owned();
    let newest = Newest::default();
    let reader = OnceLock::new();
    Arc::new(move || {
        // If the queue is full, a read is due already.
        let _ = reader.get_or_init(|| start_reader(cluster.clone(), newest.clone())).try_send(());
        newest.lock().unwrap_or_else(PoisonError::into_inner).clone()
    })
}

/// The file may be on a server that hangs, so a thread of its own reads it.
fn start_reader(cluster: String, newest: Newest) -> mpsc::SyncSender<()> {
    let (sender, requests) = mpsc::sync_channel(1);
    // Without the thread, the command keeps the addresses that it has.
    let _ = std::thread::Builder::new().spawn(move || {
        for () in requests {
            if let Some(site) = Site::read().ok().filter(|site| site.config.cluster_name == cluster) {
                *newest.lock().unwrap_or_else(PoisonError::into_inner) = site.controllers();
            }
            std::thread::sleep(READ_PAUSE);
        }
    });
    sender
}
