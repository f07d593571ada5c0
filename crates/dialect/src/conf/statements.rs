//! What the files of a configuration say, setting by setting, to compare two versions.
//!
//! Comments, white space, the case of keys, the order of lines, and the include that has a line do not count. Neither
//! does a value that a later one replaces.
//!
//! Apply asks which keys differ, so a change of those answers needs a feature level.

use std::collections::{BTreeMap, BTreeSet};

use super::diagnostics::Findings;
use super::include::Library;
use super::keys;
use super::lexer::Pair;
use super::source::{SISTERS, Stored, directory_of};
use crate::hostlist;

/// Keys of sister files that say what a line is about, beside the first keys of the lines of slurm.conf.
const SUBJECT_KEYS: [&str; 5] = ["SwitchName", "BlockName", "Name", "Type", "Level"];

/// The settings of one version.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Statements(pub(super) BTreeMap<Setting, Written>);

/// Names a value in the files.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Setting {
    /// A sister file; empty: slurm.conf.
    pub(super) file: String,
    /// What its line is about: `PartitionName=debug`. Empty for a global key.
    pub(super) subject: String,
    /// In lower case. Empty: the setting says that the line exists. Without a subject too: the lines of another file.
    pub(super) key: String,
}

impl Setting {
    /// The nodes that its line is about.
    pub(super) fn nodes(&self) -> BTreeSet<String> {
        let list = self.subject.split(' ').find_map(|pair| pair.strip_prefix("NodeName="));
        list.and_then(|list| hostlist::parse(list).ok()).into_iter().flatten().collect()
    }

    /// Its row, if it is a global key of slurm.conf.
    fn global_key(&self) -> Option<&'static keys::Key> {
        if self.file.is_empty() && self.subject.is_empty() { keys::global(&self.key) } else { None }
    }

    /// Whether it is a global key of which every value counts, and not only the last one.
    fn adds_up(&self) -> bool {
        self.global_key().is_some_and(|key| key.kind.repeats() || key.name == "SlurmctldHost")
    }
}

/// The values of a setting. A key such as `SlurmctldHost` has several.
#[derive(Clone, Debug, Default, Eq)]
pub(super) struct Written {
    key: String,
    pub(super) values: Vec<String>,
    /// How many earlier values a later one has replaced. Equality ignores it.
    pub(super) replaced: usize,
}

impl PartialEq for Written {
    fn eq(&self, other: &Self) -> bool {
        self.key == other.key && self.values == other.values
    }
}

impl Statements {
    /// `files`: path and text, slurm.conf first. Lines with errors are left out.
    pub fn of(files: &[(String, String)]) -> Self {
        let mut all = Self::default();
        let Some((root, _)) = files.first() else { return all };
        let (source, mut findings) = (Stored(files), Findings::default());
        let mut library = Library::new(&source, root, &keys::is_known);
        library.read_root(root, &mut findings).into_iter().flatten().for_each(|pairs| all.add("", pairs));
        for sister in SISTERS {
            library.read_sister(sister, &mut findings).into_iter().for_each(|pairs| all.add(sister, pairs));
        }
        let with_settings = library.into_files();
        for (path, text) in files.iter().filter(|file| !with_settings.contains(file)) {
            let file = path.strip_prefix(directory_of(root)).unwrap_or(path).to_owned();
            let whole = Setting { file, subject: String::new(), key: String::new() };
            all.0.insert(whole, Written { values: text.lines().map(str::to_owned).collect(), ..Written::default() });
        }
        all
    }

    /// The settings that differ in `newer`: lines that begin with `-` have the old values, and with `+` the new ones.
    /// After a global list, such lines also name the options that it loses and gains.
    pub fn diff(&self, newer: &Self) -> Vec<String> {
        let changed: Vec<&Setting> = self.changed(newer).collect();
        let is_one_line =
            |a: &&Setting, b: &&Setting| (&a.file, &a.subject) == (&b.file, &b.subject) && !a.subject.is_empty();
        let both = |line: &[&Setting]| match line {
            [whole] if whole.subject.is_empty() && whole.key.is_empty() => changed_lines(
                &whole.file,
                self.value(whole).unwrap_or_default(),
                newer.value(whole).unwrap_or_default(),
            ),
            _ => {
                let values = [self.line('-', line), newer.line('+', line)].into_iter().flatten();
                values.chain(self.changed_options(newer, line[0])).collect()
            }
        };
        changed.chunk_by(is_one_line).flat_map(both).collect()
    }

    /// Whether a global key of slurm.conf differs in `newer`.
    pub fn differs_in(&self, newer: &Self, key: &str) -> bool {
        let setting = Setting { file: String::new(), subject: String::new(), key: key.to_ascii_lowercase() };
        self.value(&setting) != newer.value(&setting)
    }

    /// Whether a key of this partition differs in `newer`, on its own line or else on those of `DEFAULT`. `key` is in lower case.
    pub fn differs_in_partition(&self, newer: &Self, name: &str, key: &str) -> bool {
        let keys = if matches!(key, "shared" | "oversubscribe") { vec!["oversubscribe", "shared"] } else { vec![key] };
        let value = |version: &Self, key: &str| {
            let of = |name: &str| {
                let subject = pair("PartitionName", name);
                version.value(&Setting { file: String::new(), subject, key: key.to_owned() }).map(<[String]>::to_vec)
            };
            [name, "DEFAULT", "default"].into_iter().find_map(of)
        };
        keys.into_iter().any(|key| value(self, key) != value(newer, key))
    }

    pub(super) fn value(&self, setting: &Setting) -> Option<&[String]> {
        self.0.get(setting).map(|written| &written.values[..])
    }

    /// The settings that differ in `other`, in order.
    pub(super) fn changed<'a>(&'a self, other: &'a Self) -> impl Iterator<Item = &'a Setting> {
        let all: BTreeSet<&Setting> = self.0.keys().chain(other.0.keys()).collect();
        all.into_iter().filter(|setting| self.value(setting) != other.value(setting))
    }

    /// Those of `settings` that this version has, as a line. They belong to one subject.
    pub(super) fn line(&self, sign: char, settings: &[&Setting]) -> Option<String> {
        let written: Vec<&Written> = settings.iter().filter_map(|setting| self.0.get(setting)).collect();
        let first = settings.first().filter(|_| !written.is_empty())?;
        let file = if first.file.is_empty() { String::new() } else { format!("{}:", first.file) };
        let pairs = written.iter().flat_map(|it| it.values.iter().map(|value| pair(&it.key, value)));
        let words = [sign.to_string(), file, first.subject.clone()].into_iter().chain(pairs);
        Some(words.filter(|word| !word.is_empty()).collect::<Vec<_>>().join(" "))
    }

    /// Lines that name the options which a global list loses and gains in `newer`. Empty for other settings.
    fn changed_options(&self, newer: &Self, setting: &Setting) -> Vec<String> {
        let Some(key) = setting.global_key() else { return Vec::new() };
        if setting.adds_up() {
            return Vec::new();
        }
        let parsed = |version: &Self| key.kind.parse(key.name, version.value(setting)?.last()?).0;
        let (Some(old), Some(new)) = (parsed(self), parsed(newer)) else { return Vec::new() };
        let mut lines = Vec::new();
        let lost = old.options_missing_in(&new);
        if !lost.is_empty() {
            lines.push(format!("- {} loses {}", key.name, lost.join(", ")));
        }
        let gained = new.options_missing_in(&old);
        if !gained.is_empty() {
            lines.push(format!("+ {} gains {}", key.name, gained.join(", ")));
        }
        lines
    }

    fn add(&mut self, file: &str, pairs: Vec<Pair>) {
        let names: Vec<&str> = keys::LINES.iter().map(|(name, _)| *name).chain(SUBJECT_KEYS).collect();
        let name_of = |pair: &Pair| names.iter().find(|name| name.eq_ignore_ascii_case(&pair.key));
        let subject: Vec<String> = pairs.iter().filter_map(|it| Some(pair(name_of(it)?, &it.value))).collect();
        let subject = subject.join(" ");
        if !subject.is_empty() {
            self.0.entry(Setting { file: file.to_owned(), subject: subject.clone(), key: String::new() }).or_default();
        }
        let mut keys_of_line = BTreeSet::new();
        for pair in pairs.into_iter().filter(|pair| name_of(pair).is_none()) {
            let setting =
                Setting { file: file.to_owned(), subject: subject.clone(), key: pair.key.to_ascii_lowercase() };
            let is_again_on_line = !keys_of_line.insert(setting.key.clone());
            // Several lines may have one subject, as `NodeName=DEFAULT` or `Name=gpu`, and each of them counts.
            let replaces = if subject.is_empty() { !setting.adds_up() } else { is_again_on_line };
            let written = self.0.entry(setting).or_insert(Written { key: pair.key, ..Written::default() });
            if replaces && !written.values.is_empty() {
                written.values.pop();
                written.replaced += 1;
            }
            written.values.push(pair.value);
        }
    }
}

/// The lines of a file that differ, each with its number.
fn changed_lines(file: &str, old: &[String], new: &[String]) -> Vec<String> {
    let mut lines = Vec::new();
    for operation in similar::capture_diff_slices(similar::Algorithm::Myers, old, new) {
        let (tag, removed, added) = operation.as_tag_tuple();
        if tag != similar::DiffTag::Equal {
            lines.extend(removed.map(|at| format!("- {file}:{}: {}", at + 1, old[at])));
            lines.extend(added.map(|at| format!("+ {file}:{}: {}", at + 1, new[at])));
        }
    }
    lines
}

fn pair(key: &str, value: &str) -> String {
    if value.contains(char::is_whitespace) { format!("{key}=\"{value}\"") } else { format!("{key}={value}") }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn of(files: &[(&str, &str)]) -> Statements {
        Statements::of(&files.iter().map(|(path, text)| ((*path).to_owned(), (*text).to_owned())).collect::<Vec<_>>())
    }

    #[test]
    fn a_diff_has_the_settings_that_differ_and_nothing_else() {
        let old = "KillWait=1\nTmpFS=/t\nProlog=/a\nPartitionName=p Nodes=n1 MaxTime=1\nPartitionName=gone Nodes=n1\n";
        let new = "# new\ntmpfs = /t\nKillWait=2\nInclude more\nProlog=/a\nProlog=/b\n";
        let more = "partitionname=p MaxTime=2 Nodes=n1\nNodeName=n2\n";
        let new = of(&[("/n/s.conf", new), ("/n/more", more), ("/n/gres.conf", "Name=gpu File=/dev/a")]);
        let expected = [
            "- KillWait=1",
            "+ KillWait=2",
            "- Prolog=/a",
            "+ Prolog=/a Prolog=/b",
            "+ NodeName=n2",
            "- PartitionName=gone Nodes=n1",
            "- PartitionName=p MaxTime=1",
            "+ PartitionName=p MaxTime=2",
            "+ gres.conf: Name=gpu File=/dev/a",
        ];
        assert_eq!(of(&[("/o/slurm.conf", old)]).diff(&new), expected);
    }

    /// The diff after `more` was appended to a file.
    fn appended(file: &str, text: &str, more: &str) -> Vec<String> {
        let version = |text: &str| match file {
            "slurm.conf" => of(&[(file, text)]),
            _ => of(&[("slurm.conf", ""), (file, text)]),
        };
        version(text).diff(&version(&format!("{text}{more}")))
    }

    #[test]
    fn a_repeated_list_shows_its_last_value_and_the_options_that_come_and_go() {
        let old = "SlurmctldParameters=muster_snapshot_dir=/b,muster_rest_port=1\n";
        let expected = [
            "- SlurmctldParameters=muster_snapshot_dir=/b,muster_rest_port=1",
            "+ SlurmctldParameters=muster_rest_port=2,cloud_dns",
            "- SlurmctldParameters loses muster_snapshot_dir",
            "+ SlurmctldParameters gains cloud_dns",
        ];
        assert_eq!(appended("slurm.conf", old, "SlurmctldParameters=muster_rest_port=2,cloud_dns"), expected);
        assert!(appended("slurm.conf", old, old).is_empty());
    }

    #[test]
    fn a_repeated_key_shows_the_values_that_count() {
        for (file, text, more, new) in [
            ("slurm.conf", "KillWait=1\n", "KillWait=2", "+ KillWait=2"),
            ("slurm.conf", "NodeName=n1 CPUs=1", " CPUs=2", "+ NodeName=n1 CPUs=2"),
            ("cgroup.conf", "ConstrainCores=yes\n", "ConstrainCores=no", "+ cgroup.conf: ConstrainCores=no"),
            ("slurm.conf", "SlurmctldHost=a\n", "SlurmctldHost=b", "+ SlurmctldHost=a SlurmctldHost=b"),
            ("gres.conf", "Name=gpu File=/a\n", "Name=gpu File=/b", "+ gres.conf: Name=gpu File=/a File=/b"),
        ] {
            assert_eq!(appended(file, text, more)[1..], [new]);
        }
    }
}
