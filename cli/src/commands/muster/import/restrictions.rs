//! Compares the restrictions of the running Slurm with those of this cluster's configuration.

use std::path::{Path, PathBuf};

use muster_channel::Home;
use muster_dialect::conf::Config;
use muster_dialect::conf::survey::{Effect, Verdict};
use muster_dialect::time::TimeLimit;

use super::super::adopt::{AdoptionRecord, other_file};
use super::losses::Losses;
use super::shown::{Listings, Shown};
use super::source::Source;
use crate::connect::Site;

const DATABASE_CONF: &str = "slurmdbd.conf";

/// How a setting of a partition restricts jobs.
#[derive(Clone, Copy)]
enum Kind {
    AllowList,
    DenyList,
    Maximum,
    Minimum,
    /// Any other value than Slurm's loses it.
    Value,
}

/// By the keys of `scontrol show partition`. `State` is not among them, because the move closes Slurm's partitions.
const OF_PARTITIONS: [(&str, Kind); 19] = [
    ("AllocNodes", Kind::AllowList),
    ("AllowAccounts", Kind::AllowList),
    ("AllowGroups", Kind::AllowList),
    ("AllowQos", Kind::AllowList),
    ("DenyAccounts", Kind::DenyList),
    ("DenyQos", Kind::DenyList),
    ("MaxCPUsPerNode", Kind::Maximum),
    ("MaxCPUsPerSocket", Kind::Maximum),
    ("MaxMemPerCPU", Kind::Maximum),
    ("MaxMemPerNode", Kind::Maximum),
    ("MaxNodes", Kind::Maximum),
    ("MaxTime", Kind::Maximum),
    ("MinNodes", Kind::Minimum),
    ("DisableRootJobs", Kind::Value),
    ("Exclusive", Kind::Value),
    ("ExclusiveUser", Kind::Value),
    ("QoS", Kind::Value),
    ("ReqResv", Kind::Value),
    ("RootOnly", Kind::Value),
];

/// `config` is the one in force. Without these two settings, the imported limits would not act, and all could read the records.
pub(super) fn of_controller(source: &Source, config: &Config, losses: &mut Losses) {
    let enforced = &config.accounting_enforce;
    let lacks_enforcement = |word: &str| match word {
        "associations" => !enforced.associations,
        "limits" => !enforced.limits,
        "qos" => !enforced.qos,
        "safe" => !enforced.safe,
        "wckeys" => !enforced.wckeys,
        _ => false,
    };
    // `cloud` hides nothing.
    let lacks_privacy =
        |word: &str| !["none", "cloud"].contains(&word) && !config.private_data.iter().any(|own| own == word);
    let mut compare = |key: &str, is_lacking: &dyn Fn(&str) -> bool| {
        let value = source.setting(key).unwrap_or_default().to_ascii_lowercase();
        let lacking: Vec<&str> = value.split_terminator(',').filter(|word| is_lacking(word)).collect();
        if !lacking.is_empty() {
            losses.add(key, format!("the same key of Muster's slurm.conf lacks {}", lacking.join(",")));
        }
    };
    compare("AccountingStorageEnforce", &lacks_enforcement);
    compare("PrivateData", &lacks_privacy);
}

/// No command of Slurm tells slurmdbd's `PrivateData`: `sacctmgr show config` of 26.05 prints `none` although it acts.
///
/// # Errors
/// Neither slurm.conf nor a slurmdbd.conf on this host says what it is.
pub(super) fn of_database(config: &Config, losses: &mut Losses) -> Result<(), String> {
    let mut roots = vec![PathBuf::from(Site::path())];
    roots.extend(AdoptionRecord::read(&Home::of_host()).map(|record| record.root));
    let mut is_stated = config.setting("PrivateData").is_some();
    for folder in roots.iter().filter_map(|root| root.parent()) {
        let Some(verdicts) = database_verdicts(folder, config) else { continue };
        is_stated = true;
        if verdicts.iter().any(|it| it.effect == Effect::NotEnforced && it.what.eq_ignore_ascii_case("PrivateData")) {
            let file = folder.join(DATABASE_CONF);
            losses.add("PrivateData", format!("the same key of Muster's slurm.conf lacks words of {}", file.display()));
            break;
        }
    }
    if is_stated {
        return Ok(());
    }
    Err("nothing was imported, because it is not known which records slurmdbd hides from users. Look up PrivateData in the \
         slurmdbd.conf of the old site, and add that line with \"muster config edit\". If there is none, add PrivateData=none"
        .to_owned())
}

/// `None`: the folder has no such file, or not all of it can be read.
fn database_verdicts(folder: &Path, config: &Config) -> Option<Vec<Verdict>> {
    let verdicts = other_file(DATABASE_CONF, folder, config);
    if verdicts.is_empty() || verdicts.iter().any(|verdict| verdict.effect == Effect::Error) {
        return None;
    }
    Some(verdicts)
}

/// A partition that this cluster lacks lets no job in.
pub(super) fn of_partitions(partitions: &Listings, losses: &mut Losses) {
    for (name, old) in &partitions.slurm {
        let Some(own) = partitions.muster.get(name) else { continue };
        for (key, kind) in OF_PARTITIONS {
            if is_weaker(kind, old.get(key), own_value(own, key)) {
                let place = format!("the running Slurm has PartitionName={name} {key}={}", old.get(key));
                losses.add(&format!("{name}/{key}"), place);
            }
        }
    }
}

/// Older versions of Slurm have a switch of their own for `Exclusive=USER`.
fn own_value<'a>(own: &'a Shown, key: &str) -> &'a str {
    if key == "ExclusiveUser" && own.has("Exclusive", "USER") { "YES" } else { own.get(key) }
}

/// Whether the value `own` lets a job in that the value `old` keeps out.
fn is_weaker(kind: Kind, old: &str, own: &str) -> bool {
    let is_open = |value: &str| ["", "ALL", "NO", "NONE", "UNLIMITED"].contains(&value);
    if is_open(old) {
        return false;
    }
    let includes = |whole: &str, part: &str| part.split(',').all(|item| whole.split(',').any(|it| it == item));
    match kind {
        Kind::AllowList => is_open(own) || !includes(old, own),
        Kind::DenyList => !includes(own, old),
        Kind::Maximum => number(own).is_none_or(|own| number(old).is_some_and(|old| own > old)),
        // Each job has one node.
        Kind::Minimum => number(old) > number(own).max(Some(1)),
        Kind::Value => !old.eq_ignore_ascii_case(own),
    }
}

/// A count, or a time in minutes. `None`: there is no limit.
fn number(value: &str) -> Option<u64> {
    if let Ok(count) = value.parse() {
        return Some(count);
    }
    match TimeLimit::parse(value) {
        Ok(TimeLimit::Minutes(minutes)) => Some(minutes.into()),
        Ok(TimeLimit::Unlimited) | Err(_) => None,
    }
}

#[cfg(test)]
mod tests {
    use super::super::shown::parse;
    use super::*;

    #[test]
    fn only_a_partition_that_lets_more_jobs_in_loses_a_restriction() {
        for (old, own, is_lost) in [
            ("AllowAccounts=a,b", "AllowAccounts=ALL", true),
            ("AllowAccounts=a,b", "AllowAccounts=a,c", true),
            ("AllowAccounts=a,b", "AllowAccounts=b", false),
            ("AllowAccounts=ALL", "AllowAccounts=b", false),
            ("DenyQos=a,b", "DenyQos=a", true),
            ("DenyQos=a", "AllowQos=ALL", true),
            ("DenyQos=a", "DenyQos=b,a", false),
            ("MaxTime=02:00:00", "MaxTime=UNLIMITED", true),
            ("MaxTime=02:00:00", "MaxTime=1-00:00:00", true),
            ("MaxTime=1-00:00:00", "MaxTime=02:00:00", false),
            ("MaxNodes=9", "MaxNodes=10", true),
            ("MaxMemPerCPU=9", "MaxMemPerNode=UNLIMITED", true),
            ("MinNodes=2", "MinNodes=0", true),
            ("MinNodes=1", "MinNodes=0", false),
            ("RootOnly=YES", "RootOnly=NO", true),
            ("RootOnly=NO QoS=N/A State=INACTIVE", "RootOnly=YES QoS=low State=UP", false),
            ("QoS=low", "QoS=N/A", true),
            ("ExclusiveUser=YES", "Exclusive=USER", false),
        ] {
            let [slurm, muster] = [old, own].map(|line| parse(&format!("PartitionName=p\n   {line}\n")));
            let mut losses = Losses::default();
            of_partitions(&Listings { slurm, muster }, &mut losses);
            assert_eq!(losses.check(&[]).is_err(), is_lost, "{old} and {own}");
        }
    }
}
