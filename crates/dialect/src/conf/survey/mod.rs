//! What becomes of each setting of a Slurm site, for `muster adopt`.
//!
//! Nothing is listed a second time here: the effect of a key follows from its row in the tables of keys, and from the
//! findings of the parser at its place.

mod additions;
mod other_files;

pub use additions::{added_obstacles, is_for_controllers, of_private_files};
pub use other_files::{OTHER_FILES, other_file};

pub use super::lexer::included_paths;

use super::diagnostics::{Diagnostic, Findings, Outcome, Severity};
use super::keys::without_effect::{Consequence, consequence};
use super::keys::{self, Support};
use super::lexer::{self, Line, Pair};
use super::source::file_name;
use super::{Parsed, cgroup};

/// What Muster does with a setting. The gravest comes first.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Effect {
    /// The files cannot be used.
    Error,
    /// Slurm keeps jobs or users out by it, and Muster lets them in.
    NotEnforced,
    /// It has no effect, and so jobs or nodes behave otherwise than in Slurm.
    Differs,
    /// It has no effect, and that does no harm.
    Ignored,
    /// It restricts jobs or users as in Slurm.
    Enforced,
    /// It works as in Slurm.
    Kept,
}

/// One row of the survey.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Verdict {
    pub effect: Effect,
    /// The name of the file.
    pub file: String,
    /// A sentence; empty: `what` says it all.
    pub remark: String,
    /// A key, or a plug-in; empty: `remark` names it.
    pub what: String,
}

/// Keys that restrict who may run, see or use what. If Muster acts on one, it counts as enforced.
const RESTRICTIONS: &[&str] = &[
    "AccountingStorageEnforce",
    "AllocNodes",
    "AllowAccounts",
    "AllowGroups",
    "AllowQos",
    "ConstrainCores",
    "ConstrainDevices",
    "ConstrainRAMSpace",
    "ConstrainSwapSpace",
    "DenyAccounts",
    "DenyQos",
    "DisableRootJobs",
    "EnforcePartLimits",
    "Exclusive",
    "ExclusiveUser",
    "Licenses",
    "JobContainerType",
    "JobSubmitPlugins",
    "MaxArraySize",
    "MaxCPUsPerNode",
    "MaxCPUsPerSocket",
    "MaxJobCount",
    "MaxMemPerCPU",
    "MaxMemPerNode",
    "MaxNodes",
    "MaxStepCount",
    "MaxTasksPerNode",
    "MaxTime",
    "MinNodes",
    "NamespaceType",
    "PrivateData",
    "QOS",
    "ReqResv",
    "RootOnly",
];

/// The verdicts on all keys in slurm.conf, its includes and its sister files, sorted, each once.
pub fn of_keys(parsed: &Parsed) -> Vec<Verdict> {
    let mut verdicts: Vec<Verdict> = parsed.diagnostics.iter().flat_map(of_finding).collect();
    for (path, text) in
        parsed.files.iter().filter(|(path, _)| super::extensions::of_path(path, &parsed.files[0].0).is_none())
    {
        if super::sent_scripts::is_script(text) {
            continue;
        }
        for line in lexer::lex(text, 0, &keys::is_known, &mut Findings::default()) {
            let Line::Pairs(pairs) = line else { continue };
            verdicts.extend(pairs.iter().filter_map(|pair| of_pair(pair, &pairs, path, &parsed.diagnostics)));
        }
    }
    verdicts.sort();
    verdicts.dedup();
    verdicts
}

/// A finding about several words gives a verdict for each.
fn of_finding(found: &Diagnostic) -> Vec<Verdict> {
    let file = file_name(&found.file);
    let verdict = |effect, remark| vec![Verdict { effect, file: file.to_owned(), remark, what: String::new() }];
    let each = |least, key: &str, words: &[String]| match words {
        [] => vec![without_effect(least, file, key, None)],
        _ => words.iter().map(|word| without_effect(least, file, key, Some(word))).collect(),
    };
    let message = found.message.clone();
    match &found.outcome {
        _ if found.severity == Severity::Error => verdict(Effect::Error, format!("line {}: {message}", found.line)),
        Outcome::NotActedOn { key, words } => each(Effect::Ignored, key, words),
        Outcome::NotEnforced { key, words } => each(Effect::NotEnforced, key, words),
        Outcome::Unsupported => verdict(Effect::Differs, message),
        Outcome::Ignored | Outcome::WrongValue { is_ignored: true, .. } => verdict(Effect::Ignored, message),
        Outcome::Kept | Outcome::WrongValue { is_ignored: false, .. } => verdict(Effect::Kept, message),
    }
}

/// `least`: the effect if the setting does no harm.
fn without_effect(least: Effect, file: &str, key: &str, word: Option<&str>) -> Verdict {
    let (effect, remark) = match consequence(key, word).or_else(|| consequence(key, None)) {
        Some(Consequence::Differs(how)) => (least.min(Effect::Differs), how),
        Some(Consequence::Harmless(why)) => (least, why),
        None => (least, ""),
    };
    let what = word.map_or_else(|| key.to_owned(), |word| format!("{key}={word}"));
    Verdict { effect, file: file.to_owned(), remark: remark.replace('`', ""), what }
}

/// `None`: a finding says what becomes of the pair.
fn of_pair(pair: &Pair, line: &[Pair], path: &str, findings: &[Diagnostic]) -> Option<Verdict> {
    let is_here = |found: &&Diagnostic| {
        found.file == path
            && [pair.key_at, pair.value_at].iter().any(|at| (at.line, at.column) == (found.line, found.column))
    };
    let row = row_of(pair, line, file_name(path));
    let mut what = row.map_or(&pair.key[..], |key| key.name).to_owned();
    let effect = match row.map(|key| key.support) {
        _ if let Some(acted) = row.and_then(keys::Key::acted_words) => {
            let is_dropped = |item: &str| {
                let mut outcomes = findings.iter().filter(is_here).map(|it| &it.outcome);
                outcomes.any(|it| matches!(it, Outcome::WrongValue { word, .. } if keys::has_word(&[word], item)))
            };
            let words: Vec<&str> =
                pair.value.split(',').filter(|word| keys::has_word(&acted, word) && !is_dropped(word)).collect();
            match findings.iter().find(is_here) {
                None => {}
                Some(_) if words.is_empty() => return None,
                Some(_) => what = format!("{what}={}", words.join(",")),
            }
            Effect::Kept
        }
        _ if findings
            .iter()
            .filter(is_here)
            .flat_map(of_finding)
            .any(|it| row.is_none() || it.effect != Effect::Kept) =>
        {
            return None;
        }

        Some(Support::Inert | Support::InertGuard) => {
            let remark = "it has its default value".to_owned();
            return Some(Verdict { effect: Effect::Ignored, file: file_name(path).to_owned(), remark, what });
        }
        Some(Support::Acted | Support::ActedWords(_)) | None => Effect::Kept,
    };
    let restricts = effect == Effect::Kept && row.is_some_and(|key| RESTRICTIONS.contains(&key.name));
    let effect = if restricts { Effect::Enforced } else { effect };
    Some(Verdict { effect, file: file_name(path).to_owned(), remark: String::new(), what })
}

/// `None`: the key is unknown, obsolete, or of a file whose keys are all acted on.
fn row_of(pair: &Pair, line: &[Pair], file: &str) -> Option<&'static keys::Key> {
    if super::SISTERS.contains(&file) {
        return keys::find(cgroup::CGROUP, &pair.key).filter(|_| file == "cgroup.conf");
    }
    match keys::LINES.iter().find(|(first, _)| line.iter().any(|pair| pair.key.eq_ignore_ascii_case(first))) {
        Some((_, table)) => keys::find(table, &pair.key),
        None => keys::global(&pair.key),
    }
}

#[cfg(test)]
mod tests {
    use super::super::{Stored, parse};
    use super::*;

    #[test]
    fn each_key_gets_the_effect_that_the_tables_give_it() {
        let conf = "ClusterName=c\nSlurmctldHost=a\nMCSPlugin=mcs/user\nMailDomian=x\nCacheGroups=0\n\
                    schedulerparameters=bf_window=9,defer\nSwitchType=switch/hpe_slingshot\nNodeName=n1\nPartitionName=p Nodes=n1 AllowGroups=g\n";
        let files =
            [("/e/slurm.conf".to_owned(), conf.to_owned()), ("/e/cgroup.conf".into(), "ConstrainCores=yes".into())];
        let verdicts = of_keys(&parse(&Stored(&files), "/e/slurm.conf"));
        let of = |effect| {
            let found = verdicts.iter().filter(|it| it.effect == effect);
            found
                .map(|it| {
                    it.what.split(' ').chain(it.remark.split(' ')).find(|word| !word.is_empty()).unwrap().to_owned()
                })
                .collect::<Vec<_>>()
        };
        assert_eq!(of(Effect::Error), ["line"]);
        assert_eq!(of(Effect::NotEnforced), ["MCSPlugin"]);
        assert_eq!(of(Effect::Differs), ["SwitchType=hpe_slingshot"]);
        assert_eq!(of(Effect::Ignored), ["ConstrainCores=yes", "CacheGroups", "SchedulerParameters=defer"]);
        assert_eq!(of(Effect::Enforced), ["AllowGroups"]);
        let kept =
            ["ClusterName", "NodeName", "Nodes", "PartitionName", "SchedulerParameters=bf_window=9", "SlurmctldHost"];
        assert_eq!(of(Effect::Kept), kept);
    }

    #[test]
    fn a_deny_list_beside_an_allow_list_has_one_verdict() {
        let conf = "ClusterName=c\nSlurmctldHost=a\nNodeName=n1\n\
                    PartitionName=p Nodes=n1 AllowAccounts=a DenyAccounts=b DenyQos=q\n";
        let files = [("/e/slurm.conf".to_owned(), conf.to_owned())];
        let verdicts = of_keys(&parse(&Stored(&files), "/e/slurm.conf"));
        let effects = |key: &str| {
            let about_key = verdicts.iter().filter(|it| it.what == key || it.remark.starts_with(key));
            about_key.map(|it| it.effect).collect::<Vec<_>>()
        };
        assert_eq!(effects("DenyAccounts"), [Effect::Ignored]);
        assert_eq!(effects("DenyQos"), [Effect::Enforced]);
    }

    #[test]
    fn restrictions_are_keys() {
        for name in RESTRICTIONS {
            assert!(keys::is_known(name) || keys::find(cgroup::CGROUP, name).is_some(), "{name}");
        }
    }
}
