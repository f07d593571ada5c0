//! A copy of the cluster's configuration, as a leader handed it over last. It is kept in the spool, so that neither a restarted daemon
//! nor thousands of nodes that lost their leader need it again.
//!
//! The daemon starts with it. A node without a complete copy says that it has none.

use std::sync::{Arc, Mutex, PoisonError};

use muster_dialect::conf::public_files;
use muster_proto::wire::{FencingToken, Registered, StoredConfig};
use prost::Message;
use tracing::warn;

use crate::journal::JournalStore;
use crate::settings::ConfigVersion;
use crate::supervisors::{NewestWrite, SpoolWork};

/// The copy in `store`. An unreadable one counts as none.
pub fn stored_config(store: &dyn JournalStore) -> Option<ConfigVersion> {
    ConfigVersion::of(&Registered::decode(&store.load().ok()?.records.first()?[..]).ok()?)
}

/// The files are in a store of one record, their version is in memory.
pub(crate) struct ConfigCopy {
    store: Arc<dyn JournalStore>,
    version: Arc<Mutex<Option<StoredConfig>>>,
    waiting: NewestWrite<Registered>,
}

impl ConfigCopy {
    /// Opens the copy of an earlier run of this daemon. An unreadable one counts as none.
    pub(crate) fn open(store: Arc<dyn JournalStore>) -> Self {
        let loaded = store.load().unwrap_or_else(|e| {
            warn!("cannot read this node's copy of the configuration, and asks for it again: {e}");
            Default::default()
        });
        let version = loaded.records.first().and_then(|bytes| version_of(&Registered::decode(&bytes[..]).ok()?));
        Self { store, version: Arc::new(Mutex::new(version)), waiting: NewestWrite::default() }
    }

    /// Cluster, generation and version of the copy.
    pub(crate) fn version(&self) -> Option<StoredConfig> {
        self.version.lock().unwrap_or_else(PoisonError::into_inner).clone()
    }

    /// Takes the files out of a registration and stores them, if there are any. It does not wait for the spool.
    pub(crate) fn update(&self, registered: &mut Registered, use_spool: impl FnOnce(SpoolWork)) {
        let Some(files) = registered.config.take() else { return };
        let fencing_token = registered.fencing_token.clone().unwrap_or_default();
        let record = Registered {
            fencing_token: Some(FencingToken { term: 0, ..fencing_token }),
            config_version: registered.config_version,
            config: Some(files),
            cluster: registered.cluster.clone(),
            has_slurms_defaults: registered.has_slurms_defaults,
            ..Registered::default()
        };
        let (store, version) = (self.store.clone(), self.version.clone());
        let write = move |record: Registered| {
            let stored = store.replace(&[record.encode_to_vec()]);
            if let Err(e) = &stored {
                warn!("cannot store the configuration, and will ask for it again: {e}");
            }
            *version.lock().unwrap_or_else(PoisonError::into_inner) = stored.ok().and_then(|()| version_of(&record));
        };
        self.waiting.put(|_| record, write, use_spool);
    }
}

/// A copy with secrets, which a leader of 0.6.0 has sent, counts as none. So the next leader replaces it.
fn version_of(copy: &Registered) -> Option<StoredConfig> {
    let files = copy.config.as_ref()?.texts();
    if public_files(&files) != files {
        return None;
    }
    let fencing_token = copy.fencing_token.as_ref()?;
    let (cluster_id, generation) = (fencing_token.cluster_id.clone(), fencing_token.generation);
    let has_slurms_defaults = copy.has_slurms_defaults;
    Some(StoredConfig { cluster_id, generation, version: copy.config_version, has_slurms_defaults })
}

#[cfg(test)]
mod tests {
    use muster_proto::durable::{ConfigFile, ConfigFiles};

    use super::*;
    use crate::journal::{FileJournal, MemoryJournal};

    fn registered(version: u64) -> Registered {
        let file = ConfigFile { path: "slurm.conf".into(), text: "ClusterName=x\n".into() };
        Registered {
            fencing_token: Some(FencingToken { cluster_id: vec![7; 16].into(), generation: 2, term: 5, log_index: 0 }),
            config_version: version,
            config: Some(ConfigFiles { files: vec![file] }),
            ..Registered::default()
        }
    }

    fn prepared(version: u64) -> Option<StoredConfig> {
        Some(StoredConfig { cluster_id: vec![7; 16].into(), generation: 2, version, has_slurms_defaults: false })
    }

    #[test]
    fn the_copy_survives_a_restart() {
        let dir = tempfile::tempdir().unwrap();
        let open = || ConfigCopy::open(Arc::new(FileJournal::open(&dir.path().join("config")).unwrap()));
        let first = open();
        assert_eq!(first.version(), None);
        first.update(&mut registered(3), |work| work());
        assert_eq!((first.version(), open().version()), (prepared(3), prepared(3)));
        first.update(&mut Registered { config: None, ..registered(4) }, |work| work());
        assert_eq!(first.version(), prepared(3), "a version without files does not replace the copy");
        first.update(&mut registered(4), |work| work());
        assert_eq!(open().version(), prepared(4));
    }

    #[test]
    fn a_copy_with_the_parameters_of_fence_agents_is_asked_for_again() {
        let files = [("slurm.conf", "ClusterName=x"), ("fence.conf", "NodeName=n1 Agent=a Parameters=community=hush")];
        let files = files.map(|(path, text)| (path.to_owned(), text.to_owned())).to_vec();
        let store = MemoryJournal::default();
        for (files, known) in [(files.clone(), None), (public_files(&files), prepared(3))] {
            let mut sent = Registered { config: Some(files.into_iter().collect()), ..registered(3) };
            ConfigCopy::open(Arc::new(store.clone())).update(&mut sent, |work| work());
            assert_eq!(ConfigCopy::open(Arc::new(store.clone())).version(), known);
            assert!(stored_config(&store).is_some(), "the daemon can start with it");
        }
    }

    #[test]
    fn while_the_spool_hangs_only_the_newest_version_waits_and_none_counts_as_stored() {
        let config = ConfigCopy::open(Arc::new(MemoryJournal::default()));
        let mut waiting = Vec::new();
        for version in 3..=5 {
            config.update(&mut registered(version), |work| waiting.push(work));
        }
        assert_eq!((waiting.len(), config.version()), (1, None));
        waiting.remove(0)();
        assert_eq!(config.version(), prepared(5));
    }

    #[test]
    fn a_copy_that_cannot_be_written_or_read_is_none() {
        let store = MemoryJournal::default();
        let config = ConfigCopy::open(Arc::new(store.clone()));
        config.update(&mut registered(3), |work| work());
        store.make_fail(true);
        config.update(&mut registered(4), |work| work());
        assert_eq!(config.version(), None);
        store.make_fail(false);
        store.replace(&[b"\xff\xff".to_vec()]).unwrap();
        assert_eq!(ConfigCopy::open(Arc::new(store)).version(), None);
    }
}
