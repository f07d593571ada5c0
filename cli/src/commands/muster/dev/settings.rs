//! `muster dev --set LINE`: how the user's lines change the default slurm.conf.

/// These keys keep the cluster private, and its daemons within the folder.
const FIXED_KEYS: [&str; 9] = [
    "AuthInfo",
    "ClusterName",
    "SlurmUser",
    "SlurmctldHost",
    "SlurmctldPort",
    "SlurmdPidFile",
    "SlurmdSpoolDir",
    "SlurmdUser",
    "StateSaveLocation",
];
/// The cluster needs the default options of these lists, so a setting adds to them.
const LIST_KEYS: [&str; 3] = ["AuthAltParameters", "SlurmctldParameters", "SlurmdParameters"];
/// A line with one of these keys describes only the nodes or the partition that it names.
const RECORD_KEYS: [&str; 2] = ["NodeName", "PartitionName"];

/// Refuses a setting that has a fixed key.
pub(super) fn check(setting: &str) -> Result<(), String> {
    match setting.split_whitespace().find(|word| word.contains('=') && has_key(word, &FIXED_KEYS)) {
        Some(word) => Err(format!("--set cannot change {}, because muster dev chooses it", key(word))),
        None => Ok(()),
    }
}

/// A setting changes the default line with the same subject. The other settings follow the defaults.
pub(super) fn apply(defaults: &str, settings: &[String]) -> String {
    let mut lines: Vec<String> = defaults.lines().map(str::to_owned).collect();
    for setting in settings {
        match defaults.lines().position(|line| subject(line).eq_ignore_ascii_case(subject(setting))) {
            Some(at) if has_key(setting, &LIST_KEYS) => lines[at] = add_options(&lines[at], setting),
            Some(at) if has_key(setting, &RECORD_KEYS) => lines[at] = add_fields(&lines[at], setting),
            Some(at) => lines[at].clone_from(setting),
            None => lines.push(setting.clone()),
        }
    }
    lines.join("\n") + "\n"
}

fn add_options(line: &str, setting: &str) -> String {
    format!("{}={}", key(line), merge(options(line), &options(setting)).join(","))
}

/// A node keeps its address and port, for example, if the setting only gives it features.
fn add_fields(line: &str, setting: &str) -> String {
    let added: Vec<&str> = setting.split_whitespace().skip(1).collect();
    merge(line.split_whitespace().collect(), &added).join(" ")
}

/// An added item replaces the one that has the same key.
fn merge<'a>(mut items: Vec<&'a str>, added: &[&'a str]) -> Vec<&'a str> {
    items.retain(|old| !added.iter().any(|new| key(new).eq_ignore_ascii_case(key(old))));
    items.extend_from_slice(added);
    items
}

fn options(line: &str) -> Vec<&str> {
    let (_, list) = line.split_once('=').unwrap_or_default();
    list.trim().trim_matches('"').split_terminator(',').collect()
}

fn subject(line: &str) -> &str {
    if has_key(line, &RECORD_KEYS) { line.split_whitespace().next().unwrap_or(line) } else { key(line) }
}

fn has_key(line: &str, keys: &[&str]) -> bool {
    keys.iter().any(|name| name.eq_ignore_ascii_case(key(line)))
}

fn key(line: &str) -> &str {
    line.split_once('=').map_or(line, |(key, _)| key).trim()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn applied(defaults: &str, settings: &str) -> String {
        apply(defaults, &settings.lines().map(str::to_owned).collect::<Vec<_>>())
    }

    #[test]
    fn a_setting_replaces_only_a_default_line() {
        let got =
            applied("SelectTypeParameters=CR_Core\nKillWait=1", "Prolog=/a\nselecttypeparameters=CR_CPU\nProlog=/b");
        assert_eq!(got, "selecttypeparameters=CR_CPU\nKillWait=1\nProlog=/a\nProlog=/b\n");
    }

    #[test]
    fn a_list_keeps_its_other_options() {
        let got = applied("SlurmctldParameters=a=1,b=2", "SlurmctldParameters=a=3\nSlurmctldParameters=\"c,d\"");
        assert_eq!(got, "SlurmctldParameters=b=2,a=3,c,d\n");
    }

    #[test]
    fn a_partition_keeps_its_other_fields() {
        let got =
            applied("PartitionName=a Nodes=ALL Default=YES", "PartitionName=b Nodes=n2\nPartitionName=a Nodes=n1");
        assert_eq!(got, "PartitionName=a Default=YES Nodes=n1\nPartitionName=b Nodes=n2\n");
    }
}
