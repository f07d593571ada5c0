//! The clusters of a site that has several, and lists that are gathered from them.

use super::scope::Scope;
use super::session::Session;
use super::stop::Stop;
use crate::connect::{Clusters, Site};

/// The clusters of a list without `cluster=`.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Usual {
    All,
    Own,
}

impl Session {
    /// All clusters in the order of their names. `None`: there is only this one, as far as is known. `names` are those in the command.
    pub(super) fn several(&self, names: &[String]) -> Result<Option<&[Site]>, Stop> {
        let Scope::Site(scope) = &self.scope else { return Ok(None) };
        if scope.clusters.get().is_none() {
            let failed = |why: String| Stop::error(format!("sacctmgr: error: {why}"));
            let mut listed = self.site.listed_on_host().map_err(failed)?;
            if listed.is_empty() {
                if !scope.has_heard_of_others.get() && names.iter().all(|name| self.is_own(name)) {
                    return Ok(None);
                }
                listed = self.site.listed_in_force(self.reporter).map_err(failed)?;
            }
            scope.clusters.get_or_init(|| self.site.with_listed(&listed));
        }
        Ok(scope.clusters.get().map(Vec::as_slice).filter(|all| all.len() > 1))
    }

    /// A session for the cluster of this name. `None`: it is this one, or there is no such cluster.
    pub(super) fn of_other(&self, name: &str) -> Result<Option<Self>, Stop> {
        let all = self.several(&[name.to_owned()])?.unwrap_or_default();
        let Some(site) = all.iter().find(|site| site.is_other() && site.name().eq_ignore_ascii_case(name)) else {
            return Ok(None);
        };
        let (site, reach) =
            Clusters::connect_some(vec![site.clone()], self.reporter).map_err(Stop::quiet)?.answering.remove(0);
        Ok(Some(self.for_cluster(site, reach, Scope::One)))
    }

    /// What `read` finds in each cluster of `names`, one cluster after the other. A silent one is named and left out, and the
    /// command then ends with 1.
    pub(super) fn gather<T>(
        &self,
        names: &[String],
        usual: Usual,
        read: impl Fn(&Self) -> Result<Vec<T>, Stop>,
    ) -> Result<Vec<T>, Stop> {
        let (Some(all), Scope::Site(scope)) = (self.several(names)?, &self.scope) else { return read(self) };
        let is_meant = |site: &&Site| match names {
            [] => usual == Usual::All || !site.is_other(),
            names => names.iter().any(|name| name.eq_ignore_ascii_case(site.name())),
        };
        let clusters =
            Clusters::connect(all.iter().filter(is_meant).cloned().collect(), self.reporter).map_err(Stop::quiet)?;
        scope.has_missed_one.set(!clusters.silent.is_empty());
        let mut found = Vec::new();
        for (site, reach) in clusters.answering {
            found.extend(read(&self.for_cluster(site, reach, Scope::One))?);
        }
        Ok(found)
    }

    /// Runs one command, and runs it again for all clusters if its first answer says that there are others. Returns the exit code.
    pub(super) fn run_for_site(&self, command: impl Fn() -> Result<(), Stop>) -> u8 {
        let mut done = command();
        let mut has_missed_one = false;
        if let Scope::Site(scope) = &self.scope {
            if scope.has_heard_of_others.get() && scope.clusters.get().is_none() {
                done = self.several(&[]).and_then(|_| command());
            }
            has_missed_one = scope.has_missed_one.take();
        }
        done.map_or_else(|stop| stop.report(), |()| 0).max(u8::from(has_missed_one))
    }
}
