//! The files of a Slurm site that Muster does not read.

use super::super::config::Config;
use super::super::extensions::TOPOLOGY_YAML;
use super::super::job_container::JobContainerFile;
use super::super::lexer::{Pair, pairs};
use super::super::retention::{Records, Retention};
use super::{Effect, Verdict};

/// Their names, in the directory of slurm.conf.
pub const OTHER_FILES: [&str; 15] = [
    "acct_gather.conf",
    "burst_buffer.conf",
    "burst_buffer.lua",
    "cli_filter.lua",
    "helpers.conf",
    "job_container.conf",
    "job_submit.lua",
    "jobcomp.lua",
    "knl_generic.conf",
    "mpi.conf",
    "namespace.yaml",
    "resources.yaml",
    "scrun.lua",
    "slurmdbd.conf",
    "topology.yaml",
];

/// The verdicts on one of [`OTHER_FILES`]. Of slurmdbd.conf, which has a password, they have only the values of policies.
pub fn other_file(name: &str, text: &str, config: &Config) -> Vec<Verdict> {
    let verdict = |(effect, remark, what): (Effect, &str, String)| Verdict {
        effect,
        file: name.to_owned(),
        remark: remark.to_owned(),
        what,
    };
    let whole = |effect, remark| vec![verdict((effect, remark, String::new()))];
    if let Some(file) = config.namespace_file()
        && name == file.extension.name
    {
        return match JobContainerFile::parse(file, config) {
            Ok(_) => whole(Effect::Enforced, "jobs get private directories"),
            Err(why) => vec![verdict((Effect::NotEnforced, &why, String::new()))],
        };
    }
    match (name == TOPOLOGY_YAML.name).then(|| config.check_topologies()) {
        Some(Err(why)) => return vec![verdict((Effect::Error, &why, String::new()))],
        Some(Ok(Some(why))) => return vec![verdict((Effect::NotEnforced, &why, String::new()))],
        Some(Ok(None)) | None => {}
    }
    if let Some(extension) = super::super::extensions::ALL.iter().find(|it| it.name == name) {
        return match config.uses(extension) {
            true => whole(Effect::Enforced, "the file is part of the configuration"),
            false => whole(Effect::Ignored, "slurm.conf does not use it"),
        };
    }
    match name {
        "acct_gather.conf" => config.energy().read_file(text).into_iter().map(of_acct_gather).map(verdict).collect(),
        "slurmdbd.conf" => {
            let of_pair = |pair: Pair| match missing_policy(&pair, config) {
                Some(line) => verdict((Effect::Differs, "add these lines to slurm.conf, all together", line)),
                None => verdict(of_slurmdbd(&pair, config)),
            };
            pairs(text).map(of_pair).collect()
        }
        "resources.yaml" => whole(Effect::NotEnforced, "hierarchical resources are not counted"),
        "knl_generic.conf" | "scrun.lua" if pairs(text).next().is_some() => {
            whole(Effect::Differs, "the file is not read, so its settings do not hold")
        }
        _ => whole(Effect::Ignored, "the file is not read"),
    }
}

fn of_acct_gather((key, why_ignored): (String, Option<&'static str>)) -> (Effect, &'static str, String) {
    let (effect, remark) =
        why_ignored.map_or((Effect::Kept, "each node reads its own file"), |why| (Effect::Ignored, why));
    (effect, remark, key)
}

/// The line that slurm.conf needs for a policy of slurmdbd.conf. An archive counts as one, because a purge must not come without it.
fn missing_policy(pair: &Pair, config: &Config) -> Option<String> {
    let is = |key: &str| pair.key.eq_ignore_ascii_case(key);
    let is_on = ["yes", "true", "1"].contains(&&pair.value.to_ascii_lowercase()[..]);
    let kept = &config.retention;
    let lacks = |(records, purge, archive): &(Records, &str, &str)| {
        let other_age = pair.value.parse().is_ok_and(|age| kept.ages.get(records) != Some(&age));
        (is(purge) && other_age) || (is(archive) && is_on && !kept.archived.contains(records))
    };
    let is_missing = Records::KEYS.iter().any(lacks)
        || (is("ArchiveDir") && kept.directory.is_empty())
        || (is("TrackWCKey") && is_on && !config.track_wckey);
    is_missing.then(|| format!("{}={}", pair.key, pair.value))
}

fn of_slurmdbd(pair: &Pair, config: &Config) -> (Effect, &'static str, String) {
    let (key, value) = (pair.key.to_ascii_lowercase(), pair.value.to_ascii_lowercase());
    let is_on = ["yes", "true", "1"].contains(&&value[..]);
    let is_private = |word: &str| word == "none" || config.private_data.iter().any(|own| own == word);
    let (effect, remark) = match &key[..] {
        "privatedata" if value.split(',').all(is_private) => (Effect::Enforced, "by the same key of slurm.conf"),
        "privatedata" => (Effect::NotEnforced, "add its words to the same key of slurm.conf"),
        "disablecoorddbd" if is_on => (Effect::NotEnforced, "coordinators can change accounts"),
        "trackwckey" => (Effect::Ignored, "the same key of slurm.conf counts"),
        "defaultqos" => (Effect::Differs, "a new cluster has the QOS normal: set another with sacctmgr"),
        "maxquerytimerange" => (Effect::Differs, "users may ask for any period"),
        "archivescript" => (Effect::Differs, "no script gets the records before a purge: use ArchiveDir"),
        "parameters" if value.contains("preservecase") => (Effect::Differs, "sacctmgr writes names in lower case"),
        "disablearchivecommands" if is_on => (Effect::NotEnforced, "administrators can archive with sacctmgr"),
        "allresourcesabsolute" if is_on => (Effect::Differs, "give each resource Flags=Absolute"),
        "allownodefacct" if is_on => (Effect::Differs, "each user has a default account"),
        "purgejobenvafter" | "purgejobscriptafter" => {
            (Effect::Differs, "scripts and environments stay until their job is purged")
        }
        "archivejobenv" | "archivejobscript" if is_on => {
            (Effect::Differs, "scripts and environments are purged with their job, without an archive")
        }
        "archivejobenv" | "archivejobscript" | "archivesuspend" | "purgesuspendafter" => {
            (Effect::Ignored, "these records are purged with their job")
        }
        _ if Retention::is_key(&key) => (Effect::Ignored, "the same key of slurm.conf counts"),
        _ => (Effect::Ignored, "there is no slurmdbd and no database"),
    };
    (effect, remark, pair.key.clone())
}
