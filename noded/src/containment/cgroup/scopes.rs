//! The node's systemd scope. Root can stop it, or kill the process that keeps it alive. So it is checked before
//! each step and with the node's health.

use std::io;
use std::path::{Path, PathBuf};
use std::sync::Mutex;

use muster_dialect::conf::CgroupConf;
use tracing::warn;

use super::{delegation, files};
use crate::step_protocol::confinement::Hierarchy;

/// Two steps that start together must not both ask systemd for the scope.
static RESTORING: Mutex<()> = Mutex::new(());

/// The groups of the scope that this node uses: one in each hierarchy in which systemd tracks processes.
#[derive(Clone, Debug, Default)]
pub(crate) struct Scopes {
    unit: String,
    slice: String,
    groups: Vec<PathBuf>,
    /// Where jobs are confined, if that is in the scope.
    of_jobs: Option<Hierarchy>,
}

impl Scopes {
    /// `hierarchies` are those of jobs, `leaves` the groups of supervisors.
    pub(crate) fn of(conf: &CgroupConf, node: &str, hierarchies: &[Hierarchy], leaves: &[PathBuf]) -> Self {
        let unit = delegation::unit(node);
        let of_jobs = hierarchies.iter().find(|it| it.is_unified && Path::new(&it.base).ends_with(&unit)).cloned();
        let mut groups: Vec<PathBuf> = leaves.iter().cloned().map(delegation::without_leaf).collect();
        groups.extend(of_jobs.as_ref().map(|it| PathBuf::from(&it.base)).filter(|base| !groups.contains(base)));
        Self { unit, slice: conf.slice.clone(), groups, of_jobs }
    }

    /// Makes again what is missing. Fails only if jobs cannot be confined: supervisors can stay in the daemon's service.
    pub(crate) fn restore(&self) -> io::Result<()> {
        let _alone = RESTORING.lock().expect("no holder of this lock panics");
        if self.groups.iter().all(|group| delegation::has_keeper(group)) {
            return Ok(());
        }
        let made = self.make();
        match &made {
            Ok(()) => warn!("{} had lost its process, and was made again", self.unit),
            Err(e) => warn!("{} has lost its process, and cannot be made again: {e}", self.unit),
        }
        made.or_else(|e| if self.of_jobs.is_some() { Err(e) } else { Ok(()) })
    }

    fn make(&self) -> io::Result<()> {
        for group in &self.groups {
            delegation::keep(group, &self.unit, &self.slice)?;
            files::make(&group.join(delegation::LEAF))?;
        }
        self.of_jobs.iter().try_for_each(delegation::take_over)
    }
}
