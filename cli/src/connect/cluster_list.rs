//! The clusters of the site: the one of this host's slurm.conf, and those of `clusters.conf`
//! (docs/internals/clients.md#several-clusters).

use std::sync::Arc;

use muster_dialect::conf::clusters::{self, ListedCluster};
use muster_dialect::conf::extensions::{self, CLUSTERS};
use muster_dialect::conf::{Source, directory_of};
use muster_proto::durable::ConfigFiles;
use muster_proto::wire::{ShowConfig, reply, request};

use super::{Disk, Refusal, Reporter, Site, block_on, unexpected};

/// How a command reaches a cluster of `clusters.conf`.
#[derive(Debug)]
pub(crate) struct OtherCluster {
    /// The cluster of this host, whose munge or key makes the credentials.
    pub home: Site,
    /// Empty: commands use no TLS.
    pub authorities: Vec<String>,
}

impl Site {
    /// Whether this is another cluster than that of the host.
    pub(crate) fn is_other(&self) -> bool {
        self.other.is_some()
    }

    pub(crate) fn name(&self) -> &str {
        &self.config.cluster_name
    }

    /// This cluster and the others, in the order of their names. A host without the file asks its own cluster.
    pub(crate) fn all_clusters(&self, reporter: Reporter) -> Result<Vec<Self>, String> {
        let mut listed = self.listed_on_host()?;
        if listed.is_empty() {
            listed = self.listed_in_force(reporter)?;
        }
        Ok(self.with_listed(&listed))
    }

    /// The clusters with these names, in the order of their names, and the names that no cluster has.
    pub(crate) fn find_clusters(
        &self,
        names: &[String],
        reporter: Reporter,
    ) -> Result<(Vec<Self>, Vec<String>), String> {
        let has_name = |site: &Self, name: &String| name.eq_ignore_ascii_case(site.name());
        let is_own = names.iter().all(|name| has_name(self, name));
        let mut found = if is_own { vec![self.clone()] } else { self.all_clusters(reporter)? };
        found.retain(|site| names.iter().any(|name| has_name(site, name)));
        let unknown = names.iter().filter(|name| !found.iter().any(|site| has_name(site, name))).cloned().collect();
        Ok((found, unknown))
    }

    /// The other clusters in this host's own file. None if it has no such file.
    pub(crate) fn listed_on_host(&self) -> Result<Vec<ListedCluster>, String> {
        if let Some(text) = list_in(&self.files) {
            return self.others_in(text);
        }
        let path = list_path(&self.files);
        let text = Disk.read_if_present(&path).map_err(|why| format!("cannot read {path}: {why}"))?;
        let text = text.unwrap_or_default();
        muster_dialect::conf::check_file_text(&path, &text).map_err(|why| format!("{path}: {why}"))?;
        self.others_in(&text)
    }

    /// The other clusters in the version in force. Any controller can say, also without a majority.
    pub(crate) fn listed_in_force(&self, reporter: Reporter) -> Result<Vec<ListedCluster>, String> {
        let reach = self.reach(reporter).map_err(|error| error.to_string())?;
        match block_on(reach.client.call_any_promptly(request::Body::ShowConfig(ShowConfig {}))) {
            Ok(reply::Body::Config(version)) => {
                let files = version.files.as_ref().map(ConfigFiles::texts).unwrap_or_default();
                self.others_in(list_in(&files).unwrap_or_default())
            }
            other => {
                let why = Refusal::of(&other.err().unwrap_or_else(unexpected), "the list").text;
                Err(format!(
                    "{why}\nthis host has no {}, and {} does not say which clusters there are",
                    CLUSTERS.name,
                    self.name()
                ))
            }
        }
    }

    /// This cluster and the listed ones, in the order of their names.
    pub(crate) fn with_listed(&self, listed: &[ListedCluster]) -> Vec<Self> {
        let mut all: Vec<Self> = listed.iter().map(|it| self.of_listed(it)).chain([self.clone()]).collect();
        all.sort_by(|a, b| a.name().cmp(b.name()));
        all
    }

    /// As in Slurm, commands keep the settings of this host. So another cluster cannot make them run its programs here.
    pub(crate) fn of_listed(&self, listed: &ListedCluster) -> Self {
        let mut config = self.config.clone();
        config.cluster_name.clone_from(&listed.name);
        config.slurmctld_hosts.clone_from(&listed.controllers);
        config.slurmctld_ports = (listed.port, listed.port);
        let other = OtherCluster { home: self.clone(), authorities: listed.authorities.clone() };
        Self { config, files: self.files.clone(), other: Some(Arc::new(other)) }
    }

    /// All clusters of a site may have the same file.
    fn others_in(&self, text: &str) -> Result<Vec<ListedCluster>, String> {
        let mut listed = clusters::parse(text)?;
        listed.retain(|it| !it.name.eq_ignore_ascii_case(self.name()));
        Ok(listed)
    }
}

/// The text of `clusters.conf` among the files of a configuration.
pub(crate) fn list_in(files: &[(String, String)]) -> Option<&str> {
    let (root, _) = files.first()?;
    files.iter().find(|(path, _)| extensions::of_path(path, root) == Some(&CLUSTERS)).map(|(_, text)| &text[..])
}

/// Where `clusters.conf` belongs among these files.
pub(crate) fn list_path(files: &[(String, String)]) -> String {
    format!("{}{}", directory_of(files.first().map_or("", |(root, _)| root)), CLUSTERS.name)
}
