//! Changes that people make during a run: controllers, slurm.conf, programs, disks.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, Mutex, MutexGuard};

use muster_model::cluster::FEATURE_LEVEL_MAX;

use super::site::Shape;

/// The feature level of the release before this one. A run with upgrades begins with its programs.
const OLD_LEVEL: u32 = FEATURE_LEVEL_MAX - 1;

/// Shared by hosts, faults and clients. Cheap to clone.
#[derive(Clone)]
pub(crate) struct Changes {
    inner: Arc<Mutex<Inner>>,
}

#[derive(Default)]
struct Inner {
    /// Configured replicas, in the order of slurm.conf.
    members: Vec<String>,
    /// Controllers that were configured as replicas at any time.
    were: BTreeSet<String>,
    /// The number of edits of slurm.conf.
    edits: u32,
    levels: BTreeMap<String, u32>,
    /// Controllers that were downgraded.
    put_back: BTreeSet<String>,
    /// Whether an administrator wants to raise the feature level.
    level_wanted: bool,
    /// Controllers with a failing disk. They may end by themselves.
    ill: BTreeMap<String, u32>,
    disks_replaced: u64,
}

impl Changes {
    /// The state at the start of a run.
    pub(crate) fn new(shape: &Shape) -> Self {
        let members = shape.controllers();
        let level = |name: String| (name, if shape.upgrades() { OLD_LEVEL } else { FEATURE_LEVEL_MAX });
        let levels = members.iter().cloned().map(level).collect();
        let inner = Arc::new(Mutex::new(Inner { members, levels, ..Inner::default() }));
        Self { inner }
    }

    /// The configured replicas.
    pub(crate) fn members(&self) -> Vec<String> {
        self.inner().members.clone()
    }

    /// Whether `name` is a configured replica.
    pub(crate) fn wants(&self, name: &str) -> bool {
        self.inner().members.iter().any(|member| member == name)
    }

    /// Adds a replica, with the new program.
    pub(crate) fn add(&self, name: &str) {
        let mut inner = self.inner();
        inner.members.push(name.to_owned());
        inner.levels.insert(name.to_owned(), FEATURE_LEVEL_MAX);
        inner.edits += 1;
    }

    /// Removes a replica from the configuration.
    pub(crate) fn remove(&self, name: &str) {
        let mut inner = self.inner();
        inner.were.insert(name.to_owned());
        inner.members.retain(|member| member != name);
        inner.edits += 1;
    }

    /// Whether `name` was a configured replica, and is not any more.
    pub(crate) fn was_member(&self, name: &str) -> bool {
        self.inner().were.contains(name)
    }

    /// slurm.conf was edited.
    pub(crate) fn edit(&self) {
        self.inner().edits += 1;
    }

    /// The number of edits.
    pub(crate) fn edits(&self) -> u32 {
        self.inner().edits
    }

    /// The newest feature level of the program on `name`'s host.
    pub(crate) fn level(&self, name: &str) -> u32 {
        self.inner().levels.get(name).copied().unwrap_or(FEATURE_LEVEL_MAX)
    }

    /// Installs the new program on a host. Returns whether it is newer.
    pub(crate) fn upgrade(&self, name: &str) -> bool {
        let mut inner = self.inner();
        inner.put_back.remove(name);
        inner.levels.insert(name.to_owned(), FEATURE_LEVEL_MAX) == Some(OLD_LEVEL)
    }

    /// Installs the old program again. Returns whether the host had the new one.
    pub(crate) fn downgrade(&self, name: &str) -> bool {
        let mut inner = self.inner();
        let newer = inner.levels.insert(name.to_owned(), OLD_LEVEL) == Some(FEATURE_LEVEL_MAX);
        if newer {
            inner.put_back.insert(name.to_owned());
        }
        newer
    }

    /// Whether `name` was upgraded, and then downgraded.
    pub(crate) fn came_back_old(&self, name: &str) -> bool {
        self.inner().put_back.contains(name)
    }

    /// An administrator wants to raise the feature level.
    pub(crate) fn want_level(&self) {
        self.inner().level_wanted = true;
    }

    /// Whether an administrator wants to raise the feature level.
    pub(crate) fn is_level_wanted(&self) -> bool {
        self.inner().level_wanted
    }

    /// Whether `name` ended with error `why` because its program is too old.
    pub(crate) fn is_too_old(&self, name: &str, why: &str) -> bool {
        self.level(name) == OLD_LEVEL && why.contains("feature level")
    }

    /// Whether every controller has the new program.
    pub(crate) fn all_upgraded(&self) -> bool {
        let inner = self.inner();
        inner.members.iter().all(|name| inner.levels.get(name) == Some(&FEATURE_LEVEL_MAX))
    }

    /// Whether the disk of `name` fails from now on.
    pub(crate) fn set_ill(&self, name: &str, ill: bool) {
        let mut inner = self.inner();
        let count = inner.ill.entry(name.to_owned()).or_default();
        *count = if ill { *count + 1 } else { count.saturating_sub(1) };
    }

    /// Whether any disk fails.
    pub(crate) fn anybody_ill(&self) -> bool {
        self.inner().ill.values().any(|count| *count > 0)
    }

    /// Whether `name` may end by itself: its disk fails, or it was removed.
    pub(crate) fn excuse(&self, name: &str) -> bool {
        let inner = self.inner();
        inner.ill.get(name).is_some_and(|count| *count > 0) || !inner.members.iter().any(|member| member == name)
    }

    /// A number for a new disk.
    pub(crate) fn next_disk(&self) -> u64 {
        let mut inner = self.inner();
        inner.disks_replaced += 1;
        inner.disks_replaced
    }

    fn inner(&self) -> MutexGuard<'_, Inner> {
        self.inner.lock().expect("no holder of this lock panics")
    }
}
