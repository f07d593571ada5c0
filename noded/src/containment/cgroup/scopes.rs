//! The node's systemd scopes. Root can stop one, or kill the process that keeps it alive. So they are checked before
//! each step and with the node's health.

use std::io;
use std::path::{Path, PathBuf};
use std::sync::Mutex;

use muster_dialect::conf::Config;
use tracing::warn;

use super::delegation::{self, ScopeOptions};
use super::files;
use crate::step_protocol::confinement::Hierarchy;

/// Two steps that start together must not both ask systemd for the scope.
static RESTORING: Mutex<()> = Mutex::new(());

/// The groups of the scopes that this node uses: for supervisors in each hierarchy in which systemd tracks processes,
/// and for jobs.
#[derive(Clone, Debug, Default)]
pub(crate) struct Scopes {
    options: ScopeOptions,
    groups: Vec<PathBuf>,
    /// Where jobs are confined, if that is in a scope.
    of_jobs: Option<Hierarchy>,
}

impl Scopes {
    /// `hierarchies` are those of jobs, `leaves` the groups of supervisors.
    pub(crate) fn of(config: &Config, hierarchies: &[Hierarchy], leaves: &[PathBuf]) -> Self {
        let of_jobs =
            hierarchies.iter().find(|it| it.is_unified && delegation::is_own_scope(Path::new(&it.base))).cloned();
        let mut groups: Vec<PathBuf> = leaves.iter().cloned().map(delegation::without_leaf).collect();
        groups.extend(of_jobs.as_ref().map(|it| PathBuf::from(&it.base)).filter(|base| !groups.contains(base)));
        Self { options: ScopeOptions::of(config), groups, of_jobs }
    }

    /// Makes again what is missing. Fails only if jobs cannot be confined: supervisors can stay in the daemon's service.
    pub(crate) fn restore(&self) -> io::Result<()> {
        let _alone = RESTORING.lock().expect("no holder of this lock panics");
        let Some(lost) = self.groups.iter().find(|group| !delegation::has_keeper(group)) else { return Ok(()) };
        let unit = lost.file_name().unwrap_or_default().display();
        let made = self.make();
        match &made {
            Ok(()) => warn!("{unit} had lost its process, and was made again"),
            Err(e) => warn!("{unit} has lost its process, and cannot be made again: {e}"),
        }
        made.or_else(|e| if self.of_jobs.is_some() { Err(e) } else { Ok(()) })
    }

    fn make(&self) -> io::Result<()> {
        for group in &self.groups {
            delegation::keep(group, &self.options)?;
            files::make(&delegation::leaf(group))?;
        }
        self.of_jobs.iter().try_for_each(delegation::take_over)
    }
}
