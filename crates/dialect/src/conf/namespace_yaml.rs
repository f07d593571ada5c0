//! namespace.yaml(5), translated to the lines of job_container.conf that mean the same.

use std::collections::{BTreeMap, BTreeSet};

use serde::Deserialize;

use super::lexer::Pair;
use crate::loose::Loose;

/// Each option with its key in job_container.conf.
const KEYS: [(&str, &str); 9] = [
    ("auto_base_path", "AutoBasePath"),
    ("base_path", "BasePath"),
    ("clone_ns_epilog", "CloneNSEpilog"),
    ("clone_ns_epilog_wait", "CloneNSEpilog_Wait"),
    ("clone_ns_script", "CloneNSScript"),
    ("clone_ns_script_wait", "CloneNSScript_Wait"),
    ("dirs", "Dirs"),
    ("init_script", "InitScript"),
    ("shared", "Shared"),
];

#[derive(Default)]
pub(super) struct Translation {
    pub(super) lines: Vec<Vec<Pair>>,
    /// The options and flags that have no effect.
    pub(super) left_out: BTreeSet<String>,
}

type Options = BTreeMap<String, Loose>;

#[derive(Default, Deserialize)]
struct Document {
    defaults: Option<Options>,
    node_confs: Option<Vec<NodeEntry>>,
}

#[derive(Deserialize)]
struct NodeEntry {
    nodes: Loose,
    options: Option<Options>,
}

pub(super) fn translate(text: &str) -> Result<Translation, String> {
    let document = serde_saphyr::from_str::<Option<Document>>(text).map_err(|why| why.without_snippet().to_string())?;
    let document = document.unwrap_or_default();
    let mut translation = Translation::default();
    translation.add_line(&Loose::Null, &document.defaults.unwrap_or_default());
    for entry in document.node_confs.unwrap_or_default() {
        if !as_text(&entry.nodes).is_empty() {
            translation.add_line(&entry.nodes, &entry.options.unwrap_or_default());
        }
    }
    Ok(translation)
}

impl Translation {
    fn add_line(&mut self, nodes: &Loose, options: &Options) {
        let mut line = BTreeMap::from([("NodeName".to_owned(), as_text(nodes))]);
        let mut paths = Vec::new();
        for (name, value) in options {
            if let Some((_, key)) = KEYS.iter().find(|(option, _)| *option == name.as_str()) {
                line.insert((*key).to_owned(), as_text(value));
                continue;
            }
            match (name.as_str(), value) {
                ("dir_confs", Loose::List(entries)) => paths.extend(entries.iter().filter_map(|it| self.path_of(it))),
                ("clone_ns_flags", flags) => {
                    let flags = as_text(flags).to_ascii_uppercase();
                    let others = flags.split_terminator(',').filter(|flag| *flag != "CLONE_NEWNS");
                    self.left_out.extend(others.map(str::to_owned));
                }
                // Only a user namespace needs the token.
                ("disable_bpf_token", _) => {}
                _ => _ = self.left_out.insert(name.clone()),
            }
        }
        if !paths.is_empty() {
            line.insert("Dirs".to_owned(), paths.join(","));
        }
        line.retain(|_, value| !value.is_empty());
        self.lines.push(line.iter().map(Pair::outside_files).collect());
    }

    /// The directory of an entry of `dir_confs`, unless it depends on the job.
    fn path_of(&mut self, entry: &Loose) -> Option<String> {
        let Loose::Members(members) = entry else { return Some(as_text(entry)) };
        let others = members.keys().filter(|key| *key != "path");
        self.left_out.extend(others.map(|key| format!("{key} of dir_confs")));
        let path = as_text(members.get("path")?);
        if path.contains('%') {
            self.left_out.insert(format!("the path {path}"));
            return None;
        }
        Some(path)
    }
}

/// The value as job_container.conf would have it.
fn as_text(value: &Loose) -> String {
    match value {
        Loose::Null => String::new(),
        Loose::Text(text) => text.clone(),
        Loose::List(items) => items.iter().map(as_text).collect::<Vec<_>>().join(","),
        Loose::Flag(_) | Loose::Number(_) | Loose::Members(_) => value.to_string(),
    }
}

#[cfg(test)]
mod tests {
    use crate::conf::Parsed;
    use crate::conf::tests::site_with;

    fn site(text: &str) -> Parsed {
        site_with("NamespaceType=namespace/linux\nPrologFlags=Contain", &[("namespace.yaml", text)])
    }

    #[test]
    fn the_options_of_a_node_win_and_those_without_effect_are_named() {
        let parsed = site(
            "defaults: {base_path: /s/%n, shared: true, clone_ns_flags: [CLONE_NEWNS, CLONE_NEWPID]}\n\
             node_confs:\n\
             - {nodes: [n2], options: {dirs: /a, dir_confs: [{path: /b, tmpfs: true}], clone_ns_script_wait: 5}}\n\
             - {nodes: n3, options: {base_path: none}}",
        );
        let config = parsed.config.unwrap();
        let of_nodes = config.nodes.iter().filter_map(|node| config.job_container(node).unwrap());
        let shown: Vec<_> =
            of_nodes.map(|it| format!("{} {} {}", it.base_path, it.dirs.join(","), it.shared)).collect();
        assert_eq!(shown, ["/s/n1 /tmp,/dev/shm true", "/s/n2 /b true"]);
        assert!(parsed.diagnostics.iter().any(|it| it.message.starts_with("CLONE_NEWPID, tmpfs of dir_confs in")));
    }

    #[test]
    fn a_file_with_a_fault_drains_no_node_and_becomes_no_new_version() {
        let parsed = site("defaults: {base_path: relative}");
        assert_eq!(parsed.faults(|_| Ok(())).len(), 1);
        let config = parsed.config.unwrap();
        assert_eq!(config.job_container(&config.nodes[0]), Ok(None));
    }
}
