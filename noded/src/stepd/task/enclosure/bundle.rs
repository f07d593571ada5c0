//! The `config.json` of one task: that of the user's bundle, with the task's program and environment.

use std::fs::File;
use std::io::{BufReader, IsTerminal, Read};
use std::path::{Path, PathBuf};

use anyhow::{Context, Result, ensure};
use serde_json::{Value, json};

use crate::stepd::plan::environment::Environment;

pub(super) const CONFIG: &str = "config.json";
/// Largest `config.json` of a container, bytes. One with a long seccomp profile has some 20 KiB.
const BUNDLE_CONFIG_BYTES_MAX: u64 = 4 * 1024 * 1024;
/// Where the batch script is mounted. Bundles have a file system in memory there, also if their root is read-only.
const SCRIPT: &str = "/dev/slurm_script";

pub(super) struct Bundle {
    config: Value,
    /// The root file system, absolute.
    pub(super) root: PathBuf,
}

impl Bundle {
    pub(super) fn read(directory: &Path) -> Result<Self> {
        let file = File::open(directory.join(CONFIG)).context(CONFIG)?.take(BUNDLE_CONFIG_BYTES_MAX);
        let mut config: Value = serde_json::from_reader(BufReader::new(file)).context(CONFIG)?;
        ensure!(config["process"].is_object(), "{CONFIG} has no process");
        let root = directory.join(config["root"]["path"].as_str().context("config.json has no root.path")?);
        // The copy of the configuration stands elsewhere.
        for mount in config.get_mut("mounts").and_then(Value::as_array_mut).into_iter().flatten() {
            let is_bind = |word: &Value| word == "bind" || word == "rbind";
            let binds =
                is_bind(&mount["type"]) || mount["options"].as_array().is_some_and(|all| all.iter().any(is_bind));
            if let Some(source) = mount["source"].as_str().filter(|_| binds) {
                mount["source"] = directory.join(source).to_string_lossy().into();
            }
        }
        Ok(Self { config, root })
    }

    /// Removes the hooks of these kinds.
    pub(super) fn disable_hooks(&mut self, kinds: &[String]) {
        if let Some(hooks) = self.config.get_mut("hooks").and_then(Value::as_object_mut) {
            hooks.retain(|kind, _| !kinds.iter().any(|disabled| disabled.eq_ignore_ascii_case(kind)));
        }
    }

    /// Shows a path of the host in the container.
    pub(super) fn bind(&mut self, source: &str, destination: &str) {
        let mut mounts = self.config["mounts"].as_array().cloned().unwrap_or_default();
        mounts.push(json!({ "destination": destination, "type": "none", "source": source, "options": ["bind"] }));
        self.config["mounts"] = mounts.into();
    }

    /// The variables of the job replace those of the bundle. `is_script`: the program is a file of the host.
    pub(super) fn for_task(mut self, argv: &[String], env: &Environment, is_script: bool) -> String {
        if is_script {
            self.bind(&argv[0], SCRIPT);
        }
        let mut config = self.config;
        let list = |value: &Value| value.as_array().cloned().unwrap_or_default();
        let mut variables = list(&config["process"]["env"]);
        variables.retain(|it| it.as_str().and_then(|it| it.split_once('=')).is_some_and(|it| !env.contains_key(it.0)));
        variables.extend(env.iter().map(|(name, value)| Value::from(format!("{name}={value}"))));
        config["root"]["path"] = self.root.to_string_lossy().into();
        config["process"]["env"] = variables.into();
        config["process"]["args"] = argv.into();
        config["process"]["terminal"] = std::io::stdin().is_terminal().into();
        if is_script {
            config["process"]["args"][0] = SCRIPT.into();
        }
        config.to_string()
    }
}
