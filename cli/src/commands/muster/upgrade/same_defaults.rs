//! The defaults that an older cluster gets when its upgrade is finished, each with the line that keeps its behaviour.

use muster_dialect::conf::parameters::{SCRON_ENABLE, SUSPEND_GRACE};
use muster_dialect::conf::{Config, Proof};
use muster_proto::wire::ReplicaList;

/// A sentence for each change that concerns the site. `freezes`: nodes freeze their jobs at the end of a lease.
pub(super) fn changes(config: &Config, list: &ReplicaList, freezes: bool) -> Vec<String> {
    let mut sentences = Vec::new();
    let has_defaults = list.has_slurms_defaults.or(deduce_defaults(config, freezes));
    if has_defaults != Some(true) {
        // The leader is upgraded before these change, and then tells.
        let doubt = if has_defaults.is_none() { ", unless that is so already" } else { "" };
        for (change, line) in slurms_defaults(config) {
            sentences.push(format!("After \"muster upgrade finish\", {change}{doubt}. To avoid that: {line}"));
        }
    }
    if list.lacks_admin_hosts {
        let line = with_word(config, "SlurmctldParameters", "muster_admin_hosts=ALL");
        sentences.push(format!(
            "After \"muster upgrade finish\", root can change the cluster itself only on the hosts of the controllers, \
             and with no token. To avoid that: {line}"
        ));
    }
    sentences
}

/// A leader of 0.6.0 does not tell whether the cluster has Slurm's defaults. But at some sites, `freezes` shows it.
fn deduce_defaults(config: &Config, freezes: bool) -> Option<bool> {
    if has_default_tracking(config) && config.fence.proof == Proof::Witness { Some(freezes) } else { None }
}

fn has_default_tracking(config: &Config) -> bool {
    config.setting("ProctrackType").is_none() && !config.uses_cgroups()
}

/// What changes for the keys that the site has not set, and the line that sets each.
fn slurms_defaults(config: &Config) -> Vec<(&'static str, String)> {
    let mut changes = Vec::new();
    if !config.has_word(&SCRON_ENABLE) {
        let change = "installed crontabs go on, but users can neither change one nor install one";
        changes.push((change, with_word(config, SCRON_ENABLE.key, SCRON_ENABLE.name)));
    }
    if has_default_tracking(config) {
        let change = "nodes that can make cgroups track new steps in them";
        changes.push((change, "ProctrackType=proctrack/linuxproc".to_owned()));
    }
    if !config.has_word(&SUSPEND_GRACE) {
        let change = "a job that is suspended gets SIGTSTP before it is stopped";
        changes.push((change, with_word(config, SUSPEND_GRACE.key, "suspend_grace_time=0")));
    }
    changes
}

/// The whole line, because a second line of a key would replace the site's words.
fn with_word(config: &Config, key: &str, word: &str) -> String {
    let present = config.setting(key).map_or_default(ToString::to_string);
    if present.is_empty() { format!("{key}={word}") } else { format!("{key}={word},{present}") }
}

#[cfg(test)]
mod tests {
    use muster_dialect::conf::{Stored, parse};

    use super::*;

    const KEEPING: [&str; 3] =
        ["ScronParameters=enable", "ProctrackType=proctrack/linuxproc", "PreemptParameters=suspend_grace_time=0"];

    fn sentences(lines: &str, list: &ReplicaList, freezes: bool) -> Vec<String> {
        let text = format!("ClusterName=c\nSlurmctldHost=a\nNodeName=n[1-6]\n{lines}\n");
        let config = parse(&Stored(&[("/e/slurm.conf".to_owned(), text)]), "/e/slurm.conf").config.unwrap();
        changes(&config, list, freezes)
    }

    fn advised(lines: &str, has_slurms_defaults: Option<bool>, freezes: bool) -> Vec<String> {
        let found = sentences(lines, &ReplicaList { has_slurms_defaults, ..ReplicaList::default() }, freezes);
        found.iter().map(|sentence| sentence.rsplit(' ').next().unwrap().to_owned()).collect()
    }

    #[test]
    fn only_an_older_cluster_is_told_the_lines_that_it_lacks() {
        assert_eq!(advised("", Some(false), false), KEEPING);
        assert_eq!(advised(&KEEPING.join("\n"), Some(false), false), [""; 0]);
        assert_eq!(advised("TaskPlugin=task/cgroup", Some(false), true), [KEEPING[0], KEEPING[2]]);
        assert_eq!(advised("", Some(true), false), [""; 0]);
    }

    #[test]
    fn a_leader_that_does_not_tell_is_judged_by_its_leases_or_leaves_a_doubt() {
        assert_eq!(advised("", None, true), [""; 0]);
        assert_eq!(advised("", None, false), KEEPING);
        let doubted = sentences("ProctrackType=proctrack/cgroup", &ReplicaList::default(), true);
        assert!(matches!(&doubted[..], [first, _] if first.contains("unless that is so already")), "{doubted:?}");
    }

    #[test]
    fn an_advised_line_keeps_the_words_of_the_site() {
        let list = ReplicaList { lacks_admin_hosts: true, has_slurms_defaults: Some(true), ..ReplicaList::default() };
        let found = sentences("SlurmctldParameters=enable_configless", &list, true).concat();
        assert!(found.ends_with(" SlurmctldParameters=muster_admin_hosts=ALL,enable_configless"), "{found}");
    }
}
