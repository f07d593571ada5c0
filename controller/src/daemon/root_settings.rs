//! The settings that a controller acts on as root: the files that it opens, and the user that it becomes.
//!
//! A host that has joined reads them from its copy of the configuration in force. SlurmUser can change that
//! configuration, and must not become root by it. So the values of the first start stay, until root removes their record.
//!
//! May wait: it runs before the controller serves.

use std::fs;
use std::io::ErrorKind;

use anyhow::{Context, Result};
use muster_channel::{Home, replace_file};
use muster_dialect::conf::Config;

/// Records the values of `config`, or replaces them with the recorded ones. Returns a warning for each that differs.
pub(super) fn pin(home: &Home, config: &mut Config) -> Result<Vec<String>> {
    let path = home.root_settings();
    let mut log_file = config.slurmctld_log_file.clone().unwrap_or_default();
    let settings = [
        ("SlurmUser", &mut config.slurm_user),
        ("SlurmctldLogFile", &mut log_file),
        ("SlurmctldPidFile", &mut config.slurmctld_pid_file),
    ];
    let recorded = match fs::read_to_string(&path) {
        Err(why) if why.kind() == ErrorKind::NotFound => {
            let text: String = settings.iter().map(|(key, value)| format!("{key}={value}\n")).collect();
            replace_file(&path, &text, 0o644, None).map(|_| text)
        }
        read => read,
    };
    let recorded = recorded.with_context(|| path.display().to_string())?;
    let mut warnings = Vec::new();
    for (key, value) in settings {
        let first = recorded.lines().find_map(|line| line.strip_prefix(key)?.strip_prefix('='));
        let path = path.display();
        let first = first.with_context(|| format!("{path} has no {key}: check slurm.conf, and remove that file"))?;
        if first != value.as_str() {
            warnings.push(format!(
                "{key} stays {first}, because root acts on it. To use {value}, remove {path} and restart"
            ));
            first.clone_into(value);
        }
    }
    config.slurmctld_log_file = Some(log_file).filter(|file| !file.is_empty());
    Ok(warnings)
}

#[cfg(test)]
mod tests {
    use muster_dialect::conf::{Stored, parse};

    use super::*;

    fn config(lines: &str) -> Config {
        let files = [("slurm.conf".to_owned(), format!("ClusterName=c\nSlurmctldHost=a\nNodeName=n1\n{lines}"))];
        parse(&Stored(&files), "slurm.conf").config.unwrap()
    }

    #[test]
    fn a_new_configuration_chooses_neither_the_user_nor_the_files_of_root() {
        let folder = tempfile::tempdir().unwrap();
        let start = |lines: &str| {
            let mut config = config(lines);
            let warnings = pin(&Home::at(folder.path()), &mut config).unwrap();
            (config.slurm_user, config.slurmctld_log_file, warnings.len())
        };
        assert_eq!(start("SlurmUser=slurm\n"), ("slurm".to_owned(), None, 0));
        let attack = "SlurmUser=root\nSlurmctldLogFile=/etc/shadow\n";
        assert_eq!(start(attack), ("slurm".to_owned(), None, 2));
        fs::remove_file(Home::at(folder.path()).root_settings()).unwrap();
        assert_eq!(start(attack), ("root".to_owned(), Some("/etc/shadow".to_owned()), 0));
    }

    #[test]
    fn an_empty_record_allows_nothing() {
        let folder = tempfile::tempdir().unwrap();
        let home = Home::at(folder.path());
        fs::write(home.root_settings(), "").unwrap();
        let refusal = pin(&home, &mut config("SlurmUser=root\n")).unwrap_err().to_string();
        assert!(refusal.contains("controller.root has no SlurmUser"), "{refusal}");
    }
}
