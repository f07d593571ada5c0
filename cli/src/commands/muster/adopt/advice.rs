//! What a Slurm site should change for Muster, although its files work as they are.

use std::path::Path;

use muster_channel::outside::{Script, programs};
use muster_dialect::conf::{AccountingStorage, Config, SchedulerType};

use super::super::shared_files;

/// One sentence or two for each point.
pub(super) fn of(config: &Config, files: &[(String, String)]) -> Vec<String> {
    let has_fence = files.iter().any(|(path, _)| path.ends_with("/fence.conf"));
    let has_user = nix::unistd::User::from_name(&config.slurm_user).is_ok_and(|user| user.is_some());
    let points = [
        controllers(config.slurmctld_hosts.len()),
        state_location(config),
        planned_starts(config),
        power_saving(config),
        calls_of_slurm(config, files.first().map_or("", |(root, _)| root).as_ref()),
        (!has_user).then(|| format!("SlurmUser={} does not exist on this host. Create the user.", config.slurm_user)),
        Some(import(config).to_owned()),
        config.signs_with_key().then(|| {
            "slurm.key and slurm.jwks are kept, and are not copied: each host needs them beside its own slurm.conf, or in \
             /etc/slurm. On login hosts, muster-sackd.service replaces sackd."
                .to_owned()
        }),
        (!has_fence).then(|| {
            "There is no fence.conf. docs/operating/failed-nodes.md says what happens to the jobs of a lost node."
                .to_owned()
        }),
        Some(format!(
            "Muster uses Slurm's ports {} and {}, so stop Slurm's daemon on a host before you start Muster's. Controllers \
             also connect to each other, by default at port {}.",
            config.slurmctld_ports.0,
            config.slurmd_port,
            config.slurmctld_ports.0.saturating_add(3)
        )),
    ];
    points.into_iter().flatten().chain(super::differences::of(config)).collect()
}

fn controllers(count: usize) -> Option<String> {
    match count {
        0 => None,
        1 => Some(
            "There is one SlurmctldHost line. Add two, and the cluster survives the loss of any one controller."
                .to_owned(),
        ),
        2 => Some(
            "There are two SlurmctldHost lines. Add a third: two controllers stop when either of them fails."
                .to_owned(),
        ),
        count if count.is_multiple_of(2) => {
            Some(format!("There are {count} SlurmctldHost lines. They tolerate no more failures than {}.", count - 1))
        }
        _ => None,
    }
}

fn import(config: &Config) -> &'static str {
    if config.accounting_storage == AccountingStorage::Slurmdbd {
        "Accounts, limits and usage are in slurmdbd's database. Bring them with \"muster import slurm\"."
    } else {
        "Bring Slurm's next job id, drains and reservations with \"muster import slurm\"."
    }
}

/// The one default of the scheduler that differs from Slurm's.
fn planned_starts(config: &Config) -> Option<String> {
    const WORD: &str = "bf_job_part_count_reserve";
    if config.scheduler_type != SchedulerType::Backfill || config.scheduler_parameters.contains_key(WORD) {
        return None;
    }
    let present = config.setting("SchedulerParameters").map(|words| format!("{words},")).unwrap_or_default();
    Some(format!(
        "Muster's backfill protects the start of one waiting job in each partition, and Slurm's that of every job that it \
         tests. For Slurm's policy, write: SchedulerParameters={present}{WORD}=0"
    ))
}

fn power_saving(config: &Config) -> Option<String> {
    if !config.power.is_on() {
        return None;
    }
    Some("Slurm switches off drained nodes too. Add a node to Slurm's SuspendExcNodes before it moves.".to_owned())
}

/// Only the scripts that this host has can be searched.
fn calls_of_slurm(config: &Config, root: &Path) -> Option<String> {
    let mut callers = Vec::new();
    for (key, pattern) in config.node_programs() {
        for path in programs(&root.with_file_name(pattern).to_string_lossy()) {
            let commands = Vec::from_iter(Script::read(&path).commands()).join(", ");
            if !commands.is_empty() {
                callers.push(format!("{key} {} calls {commands}", path.display()));
            }
        }
    }
    if callers.is_empty() {
        return None;
    }
    Some(format!(
        "{}. Slurm's own commands fail on a node that has moved. \"muster node move-in\" replaces those of a Debian package. \
         Otherwise let these scripts use the commands in /usr/lib/muster/bin there.",
        callers.join(". ")
    ))
}

fn state_location(config: &Config) -> Option<String> {
    let path = &config.state_save_location;
    let need = "Each controller needs a directory on a local disk.";
    match shared_files::kind_of(Path::new(path)) {
        Some(name) => Some(format!("StateSaveLocation={path} is on {name}. {need}")),
        // Slurm's backup controllers need a shared one. This host may not have it mounted.
        None if config.slurmctld_hosts.len() > 1 && !Path::new(path).exists() => Some(format!(
            "StateSaveLocation={path} does not exist here, and is probably shared by Slurm's controllers. {need}"
        )),
        None => None,
    }
}
