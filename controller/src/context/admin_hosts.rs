//! The hosts whose root may change the cluster itself: its configuration, its members, and what controllers run or store.
//!
//! For munge, root of every node is an administrator. Only a certificate tells hosts apart.

use muster_channel::tls::{Identity, Role};
use muster_dialect::{errno, hostlist};
use muster_model::cluster::Feature;

use super::{ControllerContext, ReplicaContext};
use crate::request::{Caller, Refusal};

const KEY: &str = "muster_admin_hosts";

/// Besides the hosts of the controllers.
#[derive(Debug, PartialEq, Eq)]
pub(crate) enum AdminHosts {
    /// The cluster is older than this rule, and its site has not decided. It counts as `All` until the upgrade is finished.
    Undecided,
    All,
    Named(Vec<String>),
}

impl AdminHosts {
    pub(crate) fn of(controller: &ControllerContext, member: &ReplicaContext) -> Self {
        // Only hosts that have joined have certificates with their names.
        if controller.settings.home.is_none() {
            return Self::All;
        }
        let config = member.config();
        let set = config.as_ref().and_then(|config| config.conf.slurmctld_parameters.get(KEY));
        let has_default = member.local.read(|it| it.has(Feature::SameDefaults) || it.meta().founded_level != 0);
        Self::read(set.map(String::as_str), has_default)
    }

    /// `set`: host lists, joined by `+`. One that is not valid names no host.
    fn read(set: Option<&str>, has_default: bool) -> Self {
        match set {
            None if !has_default => Self::Undecided,
            Some(all) if all.eq_ignore_ascii_case("all") => Self::All,
            Some(none) if none.eq_ignore_ascii_case("none") => Self::Named(Vec::new()),
            _ => Self::Named(set.unwrap_or_default().split('+').flat_map(hostlist::parse).flatten().collect()),
        }
    }

    /// Refuses all but root and SlurmUser of an admin host.
    pub(crate) fn require(&self, caller: &Caller) -> Result<(), Refusal> {
        caller.require_admin()?;
        // A caller with a token has no certificate, so it counts only where every host does.
        if self.has(caller.certificate.as_ref().map(|(shown, _)| shown)) {
            return Ok(());
        }
        let why = format!("run this on the host of a controller, or on one that SlurmctldParameters={KEY} names");
        // With a number of Slurm, commands would print its text in place of this one.
        Err(Refusal::with(errno::SLURM_ERROR, why))
    }

    /// Refuses a caller who would lose the rights of an admin host by finishing the upgrade, and could not get them back.
    pub(crate) fn require_after_upgrade(&self, caller: &Caller) -> Result<(), Refusal> {
        if *self != Self::Undecided || Self::read(None, true).require(caller).is_ok() {
            return Ok(());
        }
        let why = format!(
            "this host would be no admin host after the upgrade: run this on the host of a controller, or first add \
             {KEY} to SlurmctldParameters"
        );
        Err(Refusal::with(errno::SLURM_ERROR, why))
    }

    fn has(&self, shown: Option<&Identity>) -> bool {
        let Self::Named(names) = self else { return true };
        shown.is_some_and(|it| it.role == Role::Replica || (it.role == Role::Node && names.contains(&it.name)))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_default_trusts_the_controllers_and_an_undecided_cluster_every_host() {
        let hosts = [(Role::Replica, "c1"), (Role::Node, "login2"), (Role::Node, "n1"), (Role::Client, "login2")];
        let allowed = |set, is_new| {
            let identity =
                |(role, name): (Role, &str)| Identity { cluster: "c".to_owned(), role, name: name.to_owned() };
            hosts.map(|host| AdminHosts::read(set, is_new).has(Some(&identity(host))))
        };
        assert_eq!(allowed(None, true), [true, false, false, false]);
        assert_eq!(allowed(Some("none"), false), [true, false, false, false]);
        assert_eq!(allowed(Some("admin+login[1-2]"), false), [true, true, false, false]);
        assert_eq!([allowed(None, false), allowed(Some("ALL"), true)], [[true; 4]; 2]);
        assert!(!AdminHosts::read(None, true).has(None));
    }
}
