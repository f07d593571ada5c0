//! `UpdatePowerExclusions`: `scontrol update SuspendExcNodes`, `SuspendExcParts` and `SuspendExcStates`.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use muster_dialect::conf::POWER_EXCLUSIONS;
use muster_dialect::{errno, hostlist};
use muster_proto::durable::update_power_exclusions::Change;
use muster_proto::durable::{Origin, UpdatePowerExclusions};

use crate::cluster::command_result::{CommandResult, Refusal, done, require_admin};
use crate::cluster::tables::cluster::Cluster;
use crate::config::InForce;

/// Bytes of each list that scontrol sets. Each entry of the log stores it again.
const EXCLUSIONS_BYTES_MAX: usize = 16 * 1024;

impl Cluster {
    pub(crate) fn update_power_exclusions(
        &mut self,
        origin: &Origin,
        command: &UpdatePowerExclusions,
    ) -> CommandResult {
        require_admin(origin)?;
        let config = self.config().filter(|_| POWER_EXCLUSIONS.contains(&command.key.as_str()));
        let before = config.ok_or(errno::ESLURM_NOT_SUPPORTED)?.conf.setting(&command.key).map(ToString::to_string);
        let value = changed_list(&before.unwrap_or_default(), command)?;
        let is_plain = |letter: char| letter.is_ascii_alphanumeric() || "[],:-_.".contains(letter);
        if value.len() > EXCLUSIONS_BYTES_MAX || !value.chars().all(is_plain) {
            let why = format!("{} takes names and host lists, of {EXCLUSIONS_BYTES_MAX} bytes in all", command.key);
            return Err(Refusal::new(errno::ESLURM_INVALID_NODE_NAME, why));
        }
        let mut keys = self.meta.power_exclusions.clone();
        keys.insert(command.key.clone(), value);
        self.set_power_exclusions(keys).map(|()| done())
    }

    /// The files count again, unless `ReconfigFlags` says otherwise.
    pub(super) fn reset_power_exclusions(&mut self) {
        let flags = self.config().and_then(|config| config.conf.setting("ReconfigFlags")).map(ToString::to_string);
        let keeps = flags.is_some_and(|flags| flags.contains("KeepPowerSaveSettings"));
        self.keep_power_exclusions(|_| keeps);
    }

    /// None stays if those that are kept do not fit the configuration in force.
    pub(super) fn keep_power_exclusions(&mut self, keeps: impl Fn(&str) -> bool) {
        let mut keys = self.meta.power_exclusions.clone();
        if keys.is_empty() {
            return;
        }
        keys.retain(|key, _| keeps(key));
        if keys.is_empty() || self.set_power_exclusions(keys).is_err() {
            self.set_power_exclusions(BTreeMap::new()).ok();
        }
    }

    fn set_power_exclusions(&mut self, keys: BTreeMap<String, String>) -> Result<(), Refusal> {
        let config = self.config().ok_or(errno::ESLURM_DISABLED)?;
        let changed = InForce::parse_changed(config.version, &config.files, &keys, &self.nodes.dynamic_lines(|_| true));
        let changed = changed.map_err(|errors| Refusal::new(errno::ESLURM_INVALID_NODE_NAME, errors.join("\n")))?;
        (self.in_force, self.meta.power_exclusions) = (Some(Arc::new(changed)), keys);
        self.give_nodes_their_lines();
        Ok(())
    }
}

fn changed_list(before: &str, command: &UpdatePowerExclusions) -> Result<String, Refusal> {
    if command.change() == Change::Set {
        return Ok(command.value.clone());
    }
    if before.contains(':') || command.value.contains(':') {
        let why = "SuspendExcNodes may have ':' in it. Append and remove are not supported in this case. \
                   Please use direct assignment instead.";
        return Err(Refusal::new(errno::ESLURM_INVALID_NODE_NAME, why));
    }
    let names = |list: &str| hostlist::parse(list).map_err(|_| errno::ESLURM_INVALID_NODE_NAME);
    let (mut all, given) = (names(before)?, names(&command.value)?);
    let key = |name: &String| if command.key == "SuspendExcStates" { name.to_uppercase() } else { name.clone() };
    let given_keys: BTreeSet<String> = given.iter().map(key).collect();
    all.retain(|name| !given_keys.contains(&key(name)));
    all.extend(given.into_iter().filter(|_| command.change() == Change::Add));
    if command.key != "SuspendExcNodes" {
        return Ok(all.join(","));
    }
    hostlist::sort(&mut all);
    Ok(hostlist::fold(&all))
}
