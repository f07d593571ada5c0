//! With `enable_configless`, the prologs and epilogs that are named without a path are a part of the version. So they
//! reach the nodes that fetch their configuration.

use std::collections::BTreeSet;

use super::config::Config;
use super::source::directory_of;

impl Config {
    /// The paths of these scripts, if slurm.conf is at `root`.
    pub fn sent_scripts(&self, root: &str) -> BTreeSet<String> {
        if !self.slurmctld_parameters.contains_key("enable_configless") {
            return BTreeSet::new();
        }
        let scripts = &self.scripts;
        let all = scripts.prolog.iter().chain(&scripts.epilog).chain(&scripts.task_prolog).chain(&scripts.task_epilog);
        all.filter(|name| !name.contains(['/', '*'])).map(|name| format!("{}{name}", directory_of(root))).collect()
    }
}

/// Whether the first line names an interpreter.
pub(super) fn is_script(text: &str) -> bool {
    text.strip_prefix("#!").is_some_and(|rest| rest.trim_start().starts_with('/'))
}

#[cfg(test)]
mod tests {
    use crate::conf::tests::site_with;
    use crate::conf::{MAIN_FILE, Parsed, Statements};

    const CONFIGLESS: &str = "SlurmctldParameters=enable_configless";

    fn site(line: &str, command: &str) -> Parsed {
        let script = format!("#!/bin/sh\n{command}");
        let files = ["a", "b", "d/c"].map(|name| (name, script.as_str()));
        site_with(&format!("{line}\nProlog=a\nProlog=missing\nEpilog=/e/b\nTaskProlog=d/c"), &files)
    }

    #[test]
    fn only_a_configless_site_sends_scripts_and_only_those_without_a_path() {
        let paths = |line| site(line, "").files.into_iter().map(|(path, _)| path).collect::<Vec<_>>();
        assert_eq!(paths(CONFIGLESS), ["/e/slurm.conf", "/e/a"]);
        assert_eq!(paths(""), ["/e/slurm.conf"]);
    }

    #[test]
    fn a_changed_script_is_a_difference_but_not_one_of_slurm_conf() {
        let [old, new] = ["x", "y"].map(|command| site(CONFIGLESS, command));
        assert_eq!(Statements::of(&old.files).diff(&Statements::of(&new.files)), ["- a:2: x", "+ a:2: y"]);
        assert_eq!(old.fingerprints()[MAIN_FILE], new.fingerprints()[MAIN_FILE]);
    }
}
