//! `job_container.conf` and `namespace.yaml`: the directories that each job has for itself.

use super::config::Config;
use super::diagnostics::{Findings, Place, Severity};
use super::extensions::{ExtensionFile, JOB_CONTAINER, NAMESPACE_YAML};
use super::fields::Fields;
use super::hosts;
use super::keys::{self, Key, Support};
use super::namespace_yaml;
use super::nodes::NodeConf;
use super::source::file_name;
use super::value::Kind::{self, Bool, Count, List, Text};

/// Entries of `Dirs`. Each is a mount for each job.
const PRIVATE_DIRS_MAX: usize = 64;
const DIRS_DEFAULT: [&str; 2] = ["/tmp", "/dev/shm"];
const SCRIPT_WAIT_DEFAULT_S: u32 = 10;

/// The settings of one node.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct JobContainer {
    pub base_path: String,
    pub auto_base_path: bool,
    pub dirs: Vec<String>,
    pub shared: bool,
    pub entire_step: bool,
    pub init_script: Option<NamespaceScript>,
    pub clone_script: Option<NamespaceScript>,
    pub clone_epilog: Option<NamespaceScript>,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct NamespaceScript {
    pub key: &'static str,
    pub path: String,
    pub wait_s: u32,
}

/// A file without errors.
#[derive(Default)]
pub struct JobContainerFile {
    global: Fields,
    of_nodes: Vec<(Vec<String>, Fields)>,
    is_yaml: bool,
    /// The options of namespace.yaml that have no effect.
    left_out: Vec<String>,
}

const fn key(name: &'static str, kind: Kind) -> Key {
    Key { name, kind, default: "", support: Support::Acted }
}

pub(super) const KEYS: &[Key] = &[
    key("AutoBasePath", Bool),
    key("BasePath", Text),
    key("CloneNSEpilog", Text),
    key("CloneNSEpilog_Wait", Count(u16::MAX as u64)),
    key("CloneNSScript", Text),
    key("CloneNSScript_Wait", Count(u16::MAX as u64)),
    key("Dirs", List),
    key("EntireStepInNS", Bool),
    key("InitScript", Text),
    key("NodeName", Text),
    key("Shared", Bool),
];

impl Config {
    /// `None`: jobs on this node use the directories of the host.
    pub fn job_container(&self, node: &NodeConf) -> Result<Option<JobContainer>, String> {
        let Some(file) = self.namespace_file() else { return Ok(None) };
        match JobContainerFile::parse(file, self) {
            Ok(parsed) => Ok(parsed.of_node(&node.name, &node.hostname)),
            // A stored version may have such a file, so it only causes a warning.
            Err(_) if *file.extension == NAMESPACE_YAML => Ok(None),
            Err(why) => Err(why),
        }
    }

    pub(super) fn namespace_file(&self) -> Option<&ExtensionFile> {
        self.extension(&JOB_CONTAINER).or(self.extension(&NAMESPACE_YAML))
    }
}

impl JobContainerFile {
    /// Returns the first error, with its line.
    pub fn parse(source: &ExtensionFile, config: &Config) -> Result<Self, String> {
        let (mut file, mut findings) = (Self::default(), Findings::default());
        file.is_yaml = *source.extension == NAMESPACE_YAML;
        let lines = if file.is_yaml {
            let translation = namespace_yaml::translate(&source.text)?;
            file.left_out.extend(translation.left_out);
            translation.lines
        } else {
            config.lines_of(source, &|name| keys::find(KEYS, name).is_some(), &mut findings)
        };
        for pairs in lines {
            file.add(Fields::read(source.extension.name, &pairs, KEYS, &mut findings), &mut findings);
        }
        let of_nodes = file.of_nodes.iter().map(|(_, own)| own.clone().over(&file.global));
        of_nodes.chain([file.global.clone()]).for_each(|fields| check(&fields, &mut findings));
        let error = findings.into_list().into_iter().find(|it| it.severity == Severity::Error);
        match error {
            None => Ok(file),
            Some(error) if file.is_yaml => Err(error.message),
            Some(error) => Err(format!("{}:{}: {}", file_name(&error.file), error.line, error.message)),
        }
    }

    fn add(&mut self, line: Fields, findings: &mut Findings) {
        let Some(names) = line.text("NodeName") else { return self.global.update(line) };
        let names = hosts::expand(names, line.place("NodeName"), findings);
        self.of_nodes.push((names.unwrap_or_default(), line));
    }

    fn of_node(self, name: &str, host: &str) -> Option<JobContainer> {
        let mut fields = self.global;
        let own = self.of_nodes.into_iter().filter(|(names, _)| names.iter().any(|it| it == name));
        own.for_each(|(_, line)| fields.update(line));
        let is_on = |key| fields.boolean(key) == Some(true);
        let script = |key| {
            let wait_s =
                fields.number_u32(&format!("{key}_Wait")).filter(|it| *it != 0).unwrap_or(SCRIPT_WAIT_DEFAULT_S);
            Some(NamespaceScript { key, path: path(&fields, key)?.to_owned(), wait_s })
        };
        Some(JobContainer {
            base_path: path(&fields, "BasePath")?.replace("%n", name).replace("%h", host),
            auto_base_path: is_on("AutoBasePath"),
            dirs: dirs(&fields),
            shared: is_on("Shared"),
            entire_step: is_on("EntireStepInNS"),
            init_script: script("InitScript"),
            clone_script: script("CloneNSScript"),
            clone_epilog: script("CloneNSEpilog"),
        })
    }
}

/// Warns of a key that asks for a namespace which jobs do not get.
pub(super) fn report(config: &Config, place: impl Fn(&'static str) -> Place, findings: &mut Findings) {
    for key in JOB_CONTAINER.keys {
        let what = match config.plugins(key).concat().as_str() {
            "" | "none" => continue,
            "tmpfs" if config.extension(&JOB_CONTAINER).is_some() => continue,
            "tmpfs" => format!("{key} without {}", JOB_CONTAINER.name),
            "linux" => match config.extension(&NAMESPACE_YAML).map(|file| JobContainerFile::parse(file, config)) {
                Some(Ok(file)) if file.left_out.is_empty() => continue,
                Some(Ok(file)) => format!("{} in {}", file.left_out.join(", "), NAMESPACE_YAML.name),
                Some(Err(_)) | None => format!("{key} without a valid {}", NAMESPACE_YAML.name),
            },
            other => {
                findings.not_enforced(place(key), key, vec![other.to_owned()]);
                continue;
            }
        };
        findings.not_enforced(place(key), &what, Vec::new());
    }
}

fn path<'a>(fields: &'a Fields, key: &str) -> Option<&'a str> {
    fields.text(key).filter(|path| !path.eq_ignore_ascii_case("none"))
}

fn dirs(fields: &Fields) -> Vec<String> {
    let written = fields.list("Dirs").unwrap_or_else(|| DIRS_DEFAULT.map(String::from).to_vec());
    written.iter().map(|dir| dir.trim_end_matches('/').to_owned()).collect()
}

fn check(fields: &Fields, findings: &mut Findings) {
    let mut refuse = |key: &str, why: &str| findings.error(fields.place(key), format!("{key} {why}"));
    for key in ["BasePath", "InitScript", "CloneNSScript", "CloneNSEpilog"] {
        if path(fields, key).is_some_and(|path| !path.starts_with('/')) {
            refuse(key, "must be an absolute path");
        }
    }
    let dirs = dirs(fields);
    if !(1..=PRIVATE_DIRS_MAX).contains(&dirs.len()) || dirs.iter().any(|dir| !dir.starts_with('/')) {
        return refuse("Dirs", &format!("takes 1 to {PRIVATE_DIRS_MAX} absolute paths other than /"));
    }
    let holders = |path: &str| dirs.iter().filter(|dir| format!("{path}/").starts_with(&format!("{dir}/"))).count();
    if let Some(dir) = dirs.iter().find(|dir| holders(dir) > 1) {
        refuse("Dirs", &format!("has {dir} twice, or within another entry"));
    }
    if path(fields, "BasePath").is_some_and(|base| dirs.iter().any(|dir| dir == base.trim_end_matches('/'))) {
        refuse("BasePath", "cannot be one of Dirs");
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::conf::tests::site_with;

    fn parse(text: &str) -> Result<JobContainerFile, String> {
        let files = [(JOB_CONTAINER.name, text), ("c.conf", "BasePath=/included")];
        let config = site_with("NamespaceType=namespace/tmpfs", &files).config.unwrap();
        JobContainerFile::parse(config.extension(&JOB_CONTAINER).unwrap(), &config)
    }

    #[test]
    fn an_included_file_counts() {
        assert_eq!(parse("Include %c.conf").unwrap().of_node("n1", "h").unwrap().base_path, "/included");
    }

    #[test]
    fn the_line_of_a_node_wins_over_global_keys() {
        let text = "NodeName=n[2-3] Dirs=/var/tmp/\r\nbasepath=/s/%h/%n # all\r\nNodeName=n3 BasePath=none\r\n";
        let of = |name| parse(text).unwrap().of_node(name, "h");
        let shown = ["n1", "n2", "n3"].map(|name| of(name).map(|it| format!("{} {}", it.base_path, it.dirs.join(","))));
        assert_eq!(shown, [Some("/s/h/n1 /tmp,/dev/shm".into()), Some("/s/h/n2 /var/tmp".into()), None]);
    }

    #[test]
    fn an_error_has_its_line() {
        for (text, error) in [
            ("BasePath=s", "1: BasePath must be an absolute path"),
            ("Dirs=/a\nNodeName=n1 BasePath=/a/", "2: BasePath cannot be one of Dirs"),
            ("Dirs=/", "1: Dirs takes 1 to 64 absolute paths other than /"),
            ("Dirs=/a,/ab,/a/b", "1: Dirs has /a/b twice, or within another entry"),
            ("Include x", "1: cannot read /e/x: not part of this configuration version"),
        ] {
            assert_eq!(parse(text).err(), Some(format!("job_container.conf:{error}")));
        }
    }
}
