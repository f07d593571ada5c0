//! Checks of everything that a controller needs to serve. Each takes at most a millisecond of processor time, and ends within two
//! seconds even if the service that it asks hangs.

use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use muster_channel::outside::Lane;
use muster_channel::{CredentialCheck, Credentials, Platform};
use muster_proto::wire::Need;
use muster_raft_store::StoreKind;
use tokio::time::timeout;

use super::status::Health;
use crate::services::users::Users;

/// With less free memory a listing or a snapshot can make the kernel kill the controller, MiB.
const MEMORY_MIB_MIN: u64 = 64;
/// With less free space RocksDB may fail to write its next files, MiB.
const DISK_MIB_MIN: u64 = 32;
/// Longest wait for the name service.
const NAME_SERVICE: Duration = Duration::from_secs(2);

static STATE_DIRECTORY: Lane = Lane::new("StateSaveLocation", 1);
/// Longest wait for the free space.
const FREE_SPACE: Duration = Duration::from_secs(2);

/// See the module.
pub(crate) struct HealthChecks {
    credentials: CredentialCheck,
    users: Arc<dyn Users>,
    platform: Platform,
    store: StoreKind,
}

impl HealthChecks {
    pub(crate) fn new(
        credentials: Arc<dyn Credentials>,
        users: Arc<dyn Users>,
        platform: Platform,
        store: StoreKind,
    ) -> Self {
        Self { credentials: CredentialCheck::new(credentials), users, platform, store }
    }

    /// Checks for as long as the controller runs, with this pause between two rounds.
    pub(crate) async fn run(self, health: Arc<Health>, pause: Duration) {
        loop {
            for (need, result) in self.round().await {
                health.add(need, result);
            }
            tokio::time::sleep(pause).await;
        }
    }

    /// All checks at the same time.
    async fn round(&self) -> [(Need, Result<(), String>); 5] {
        let (credentials, names, disk) = tokio::join!(self.credentials.run(), self.name_service(), disk(&self.store));
        [
            (Need::Memory, self.memory()),
            (Need::Disk, disk),
            (Need::NameService, names),
            (Need::Certificates, self.platform.net.certificate_problem().map_or(Ok(()), Err)),
            (Need::Authentication, credentials),
        ]
    }

    async fn name_service(&self) -> Result<(), String> {
        match timeout(NAME_SERVICE, self.users.check()).await {
            Ok(answer) => answer.map_err(|why| why.to_string()),
            Err(_) => Err("the name service does not answer".to_owned()),
        }
    }

    fn memory(&self) -> Result<(), String> {
        match (self.platform.free_memory_mib)() {
            Some(free) if free < MEMORY_MIB_MIN => Err(format!("the host has {free} MiB of free memory")),
            _ => Ok(()),
        }
    }
}

/// Free space only. raft-store handles a disk that hangs or fails: the replica then hands leadership over or ends.
async fn disk(store: &StoreKind) -> Result<(), String> {
    let StoreKind::Disk(path) = store else { return Ok(()) };
    let directory = path.clone();
    STATE_DIRECTORY.call(path.display(), FREE_SPACE, move || free_space(&directory)).await.unwrap_or(Ok(()))
}

/// Blocks: it asks the file system.
fn free_space(path: &Path) -> Result<(), String> {
    let found = match rustix::fs::statvfs(path) {
        // That is reported as a problem of the store, with other advice than to make room.
        Err(rustix::io::Errno::NOENT) => return Ok(()),
        found => found.map_err(|why| format!("{}: {why}", path.display()))?,
    };
    match found.f_bavail.saturating_mul(found.f_frsize) >> 20 {
        free if free < DISK_MIB_MIN => Err(format!("{free} MiB are free at {}", path.display())),
        _ => Ok(()),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn a_missing_store_is_no_full_disk() {
        assert_eq!(disk(&StoreKind::Disk("/nonexistent".into())).await, Ok(()));
        assert!(
            disk(&StoreKind::Disk("/dev/null/c1".into())).await.is_err_and(|why| why.starts_with("/dev/null/c1: "))
        );
        assert_eq!(disk(&StoreKind::Memory(muster_raft_store::MemoryDisk::new(1))).await, Ok(()));
    }
}
