//! The processes of logins that an extern step has adopted (docs/internals/steps.md#logins-and-private-directories).
//! They are no descendants of its supervisor.
//!
//! The step's cgroups hold all of them. Without cgroups they are found below the adopted process, which misses those
//! that have left this tree, for example by a double fork.

use std::cell::{Cell, RefCell};
use std::collections::BTreeMap;
use std::io;

use super::process::{self, Process};
use super::search::Search;
use crate::step_protocol::confinement::Cgroups;

/// Processes of logins that one job may have on a node before further logins are refused.
const LOGIN_PROCESSES_MAX: usize = 65_536;

/// See the module.
#[derive(Default)]
pub(crate) struct Logins {
    /// Those that were seen last. They stay known when their parent ends.
    known: RefCell<Vec<Process>>,
    /// If the cgroups could not be made at the start of the step, the next login tries again.
    has_cgroups: Cell<bool>,
}

impl Logins {
    /// Adopts a process, and everything that it starts from now on.
    pub(crate) fn adopt(&self, pid: u32, cgroups: Option<&Cgroups>) -> io::Result<()> {
        let process = i32::try_from(pid).ok().filter(|pid| *pid > 1).and_then(process::read);
        let process = process.ok_or_else(|| io::Error::other(format!("process {pid} cannot be adopted")))?;
        if self.members(cgroups).len() >= LOGIN_PROCESSES_MAX {
            return Err(io::Error::other(format!("its logins have {LOGIN_PROCESSES_MAX} processes")));
        }
        if let Some(cgroups) = cgroups {
            self.make_cgroups(cgroups)?;
            cgroups.adopt(pid)?;
        }
        self.known.borrow_mut().push(process);
        Ok(())
    }

    pub(crate) fn make_cgroups(&self, cgroups: &Cgroups) -> io::Result<()> {
        if !self.has_cgroups.get() {
            cgroups.create(1)?;
            self.has_cgroups.set(true);
        }
        Ok(())
    }

    /// The living processes. Their zombies belong to other parents, and use nothing.
    pub(crate) fn members(&self, cgroups: Option<&Cgroups>) -> Vec<Process> {
        self.find(&Search::default(), cgroups)
    }

    /// Whether it is proved that none lives.
    pub(crate) fn are_gone(&self, cgroups: Option<&Cgroups>) -> bool {
        let search = Search::default();
        self.find(&search, cgroups).is_empty() && search.failure().is_none()
    }

    fn find(&self, search: &Search, cgroups: Option<&Cgroups>) -> Vec<Process> {
        let mut found: BTreeMap<i32, Process> = BTreeMap::new();
        let before = self.known.take();
        for known in &before {
            let now = search.read(known.pid).filter(|now| known.is_still(now));
            if let Some(now) = now.filter(|now| !found.contains_key(&now.pid)) {
                found.extend(search.descendants(now.pid).into_iter().chain([now]).map(|it| (it.pid, it)));
            }
        }
        let confined = cgroups.filter(|_| self.has_cgroups.get()).map(|it| it.members(search)).unwrap_or_default();
        found.extend(confined.into_iter().map(|it| (it.pid, it)));
        // After a failed read, those that were not found may still live.
        for known in before.into_iter().filter(|_| search.failure().is_some()) {
            found.entry(known.pid).or_insert(known);
        }
        let living: Vec<Process> = found.into_values().filter(|it| !it.is_zombie()).collect();
        self.known.replace(living.clone());
        living
    }
}
