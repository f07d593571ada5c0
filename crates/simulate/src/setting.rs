//! A configuration to try: that of the site, with changes.

use muster_proto::durable::{AccountingChange, ChangeAccounting, ConfigFiles, command::Body};
use thiserror::Error;

use crate::accounts::missing;
use crate::cluster::VirtualCluster;
use crate::trace::Trace;

/// Added to every setting: the queue holds all jobs of the trace, and finished jobs are purged early to save memory.
const ALWAYS: [&str; 2] = ["MaxJobCount=60000000", "MinJobAge=2"];
/// The beginning of a change that is no line of slurm.conf.
const SACCTMGR: &str = "sacctmgr ";
/// The beginning of a change that is a command of `muster power`.
const POWER: &str = "power ";

/// See the module.
#[derive(Clone, Debug)]
pub struct Setting {
    /// The changes as they were given, or "as it is".
    pub name: String,
    /// A cluster with this configuration, before the first job.
    pub cluster: VirtualCluster,
}

/// The changed configuration has errors.
#[derive(Clone, Debug, Error, PartialEq, Eq)]
#[error("{setting}: {errors}")]
pub struct SettingError {
    setting: String,
    errors: String,
}

impl Setting {
    /// `changes` are lines of slurm.conf, separated by `;`. A line for a node or partition that exists changes only the
    /// keys that it names. Any other line replaces those with the same key. Empty: no change.
    pub fn new(files: &ConfigFiles, changes: &str) -> Result<Self, SettingError> {
        let name = if changes.trim().is_empty() { "as it is" } else { changes.trim() }.to_owned();
        let is_fixed = |key: &&str| ALWAYS.iter().any(|line| key_of(line).eq_ignore_ascii_case(key));
        if let Some(key) = changes.split(';').map(key_of).find(is_fixed) {
            let errors = format!("{key} cannot be simulated: the queue takes all jobs of the trace");
            return Err(SettingError { setting: name, errors });
        }
        let mut files = files.clone();
        for change in changes
            .split(';')
            .map(str::trim)
            .filter(|change| !change.is_empty() && !change.starts_with(SACCTMGR) && !change.starts_with(POWER))
            .chain(ALWAYS)
        {
            apply(&mut files, change);
        }
        match VirtualCluster::new(&files) {
            Ok(cluster) => Ok(Self { name, cluster }),
            Err(errors) => Err(SettingError { setting: name, errors }),
        }
    }

    /// The commands of sacctmgr among `changes`. [`Setting::new`] leaves them to its caller.
    pub fn sacctmgr_commands(changes: &str) -> impl Iterator<Item = &str> {
        changes.split(';').filter_map(|change| change.trim().strip_prefix(SACCTMGR))
    }

    /// The commands of `muster power` among `changes`. They are left to the caller too.
    pub fn power_commands(changes: &str) -> impl Iterator<Item = &str> {
        changes.split(';').filter_map(|change| change.trim().strip_prefix(POWER))
    }

    /// Whether accounts and QOS count.
    pub fn has_accounting(&self) -> bool {
        self.cluster.state().config().is_some_and(|config| config.settings.accounting)
    }

    /// Adds the accounts, users and QOS of the trace that the cluster does not have yet.
    ///
    /// # Errors
    /// The cluster refuses a name.
    pub fn add_accounts(&mut self, trace: &Trace) -> Result<(), SettingError> {
        if !self.has_accounting() {
            return Ok(());
        }
        for change in missing(trace, &self.cluster.state().accounting) {
            let changes = vec![AccountingChange { change: Some(change) }];
            let added = self.cluster.request(Body::ChangeAccounting(ChangeAccounting { changes }));
            added.map_err(|errors| SettingError { setting: "the accounts of the trace".to_owned(), errors })?;
        }
        Ok(())
    }
}

fn key_of(line: &str) -> &str {
    line.split('=').next().unwrap_or_default().trim()
}

fn apply(files: &mut ConfigFiles, change: &str) {
    let (subject, keys) = change.split_once(char::is_whitespace).unwrap_or((change, ""));
    let key = key_of(subject);
    let is_record = ["NodeName", "PartitionName"].iter().any(|name| name.eq_ignore_ascii_case(key));
    let mut found = false;
    for file in &mut files.files {
        let mut text = String::with_capacity(file.text.len());
        // A backslash continues a line.
        for line in file.text.replace("\\\n", " ").lines() {
            let own = line.split('#').next().unwrap_or_default().trim();
            let begins = own.split_whitespace().next().unwrap_or_default();
            let same_key = begins.split_once('=').is_some_and(|(own, _)| own.eq_ignore_ascii_case(key));
            match is_record {
                true if begins.eq_ignore_ascii_case(subject) => {
                    found = true;
                    text.push_str(&with_keys(own, keys));
                }
                false if same_key => continue,
                _ => text.push_str(line),
            }
            text.push('\n');
        }
        file.text = text;
    }
    if let Some(first) = files.files.first_mut().filter(|_| !found) {
        first.text.push_str(change);
        first.text.push('\n');
    }
}

/// The line with these keys instead of its own ones.
fn with_keys(line: &str, keys: &str) -> String {
    let name = |word: &str| word.split('=').next().unwrap_or_default().to_ascii_lowercase();
    let new: Vec<String> = keys.split_whitespace().map(name).collect();
    let kept = line.split_whitespace().filter(|word| !new.contains(&name(word)));
    kept.chain(keys.split_whitespace()).collect::<Vec<_>>().join(" ")
}

#[cfg(test)]
mod tests {
    use muster_proto::durable::ConfigFile;

    use super::*;

    const CONF: &str = "ClusterName=test\nSlurmctldHost=c1\nSchedulerParameters=bf_window=60 # a day\n\
        NodeName=n[1-2] CPUs=4\nPartitionName=p Nodes=n[1-2] \\\n  MaxTime=60 Default=YES\n";

    fn set(changes: &str) -> Result<Setting, SettingError> {
        let files = ConfigFiles { files: vec![ConfigFile { path: "slurm.conf".into(), text: CONF.into() }] };
        Setting::new(&files, changes)
    }

    #[test]
    fn a_key_that_the_simulation_sets_itself_is_refused() {
        assert!(set("KillWait=1; maxjobcount=5").unwrap_err().errors.starts_with("maxjobcount cannot be simulated"));
    }

    #[test]
    fn changes_replace_a_line_or_the_keys_of_a_record() {
        let now = set("").unwrap();
        assert_eq!((now.name.as_str(), now.cluster.state().inventory().nodes.len()), ("as it is", 2));
        let new = set(
            "schedulerparameters=bf_window=5; PartitionName=p MaxTime=UNLIMITED Nodes=n[1-2],m[1-3]; NodeName=m[1-3] CPUs=8",
        );
        let new = new.unwrap().cluster.state().config().unwrap().clone();
        assert_eq!((new.conf.nodes.len(), new.conf.partitions.len()), (5, 1));
        assert_eq!(new.conf.scheduler_parameters["bf_window"], "5");
        assert!(new.conf.partitions[0].max_time.seconds().is_none());
    }

    #[test]
    fn an_error_names_the_change() {
        let error = set("PartitionName=p Nodes=x").unwrap_err().to_string();
        assert!(error.starts_with("PartitionName=p Nodes=x: "), "{error}");
    }
}
