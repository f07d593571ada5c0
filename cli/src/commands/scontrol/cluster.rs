//! `--clusters` and `cluster NAME`: the cluster that the other commands are for.

use std::cell::RefCell;

use super::Control;
use crate::connect::{Clusters, Reporter, Site, SiteError, block_on};
use crate::request::new_config::{in_force, parse_version};

/// The cluster that was chosen last.
#[derive(Default)]
pub(super) struct Target {
    /// `None`: that of this host.
    names: RefCell<Option<String>>,
    /// Another cluster is looked for once.
    other: RefCell<Option<Site>>,
}

impl Target {
    pub(super) fn new(names: Option<String>) -> Self {
        Self { names: RefCell::new(names), other: RefCell::default() }
    }

    /// `read` gets the configuration of this host. If that fails, prints the error.
    pub(super) fn site(&self, read: fn() -> Result<Site, SiteError>, reporter: Reporter) -> Result<Site, u8> {
        if let Some(other) = self.other.borrow().clone() {
            return Ok(other);
        }
        let own = read().map_err(|error| error.report(reporter))?;
        let Some(names) = self.names.borrow().clone() else { return Ok(own) };
        let named = own.named_cluster(&names, reporter)?;
        if !named.is_other() {
            return Ok(own);
        }
        let other = with_its_configuration(named, reporter)?;
        self.other.replace(Some(other.clone()));
        Ok(other)
    }
}

/// `cluster [NAME]`. After a name that fails, the next commands fail too, so that none acts in the wrong cluster.
pub(super) fn switch(control: &Control, words: &[String]) -> u8 {
    if words.len() > 1 {
        return control.fail("too many arguments for keyword:cluster");
    }
    control.target.names.replace(words.first().cloned());
    control.target.other.replace(None);
    control.site().err().unwrap_or(0)
}

/// scontrol looks up nodes and settings in the configuration. It runs no program that is named there.
fn with_its_configuration(site: Site, reporter: Reporter) -> Result<Site, u8> {
    let (site, reach) = Clusters::connect_some(vec![site], reporter)?.answering.remove(0);
    let version = block_on(in_force(&reach)).map_err(|refusal| refusal.report(reporter, &refusal.text))?;
    let parsed = parse_version(&version);
    let Some(mut config) = parsed.readable().cloned() else { return Ok(site) };
    config.slurmctld_hosts = site.config.slurmctld_hosts;
    config.slurmctld_ports = site.config.slurmctld_ports;
    Ok(Site { config, files: parsed.files, other: site.other })
}
