//! The scratch tree: a git worktree of HEAD below the target folder, with all mutants.
//!
//! It has its own build folder, because cargo uses the same names for the crates of two checkouts, and a mutant must
//! never get into the product's programs. Only changed files are written, so that a changed mutant rebuilds only its
//! crate and the crates that depend on it.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

use anyhow::{Context, Result, bail};

use super::edit::plant;
use super::mutant::{Catcher, Mutant};

/// See the module.
pub(super) struct Tree {
    folder: PathBuf,
    /// The target folder.
    target: PathBuf,
    simulator: PathBuf,
    /// Test programs by package and target (`lib`, or the name of an integration test).
    tests: BTreeMap<(String, String), PathBuf>,
    /// Mutants that do not apply to the code any more, and have to be updated.
    pub(super) outdated: Vec<String>,
}

impl Tree {
    /// Prepares a tree of HEAD (without uncommitted changes), with `all` mutants disabled. Builds what `chosen` need.
    pub(super) fn prepare(root: &Path, all: &[Mutant], chosen: &[&Mutant]) -> Result<Self> {
        let target = std::env::var_os("CARGO_TARGET_DIR").map_or_else(|| root.join("target"), PathBuf::from);
        let folder = target.join("mutants/tree");
        let mut tree = Self { folder, target, simulator: PathBuf::new(), tests: BTreeMap::new(), outdated: Vec::new() };
        std::fs::create_dir_all(tree.target.join("mutants"))?;
        let commit = tree.commit(root, all)?;
        if tree.folder.join(".git").exists() {
            ok(git(&tree.folder).args(["checkout", "--quiet", "--detach", "--force", &commit]))?;
        } else {
            let add = ["worktree", "add", "--quiet", "--force", "--detach"];
            ok(git(root).args(add).arg(&tree.folder).arg(&commit))?;
        }
        let catchers: Vec<&Catcher> = chosen.iter().map(|mutant| &mutant.caught_by).collect();
        tree.build(&catchers)?;
        Ok(tree)
    }

    /// Creates a commit on HEAD with every mutant that applies, without changing the repository's index and files.
    fn commit(&mut self, root: &Path, all: &[Mutant]) -> Result<String> {
        let (index, edited) = (self.target.join("mutants/index"), self.target.join("mutants/edited.rs"));
        let aside = || {
            let mut command = git(root);
            command.env("GIT_INDEX_FILE", &index);
            command
        };
        ok(aside().args(["read-tree", "HEAD"]))?;
        let planted = plant(all, |file| output(git(root).args(["show", &format!("HEAD:{file}")])));
        for (file, code) in planted.files {
            std::fs::write(&edited, code)?;
            let blob = words(git(root).args(["hash-object", "-w", "--no-filters"]).arg(&edited))?;
            ok(aside().args(["update-index", "--cacheinfo", &format!("100644,{blob},{file}")]))?;
        }
        planted.outdated.iter().for_each(|(name, why)| println!("{name}: {why}"));
        self.outdated = planted.outdated.into_keys().collect();
        let files = words(aside().arg("write-tree"))?;
        let who = ["-c", "user.name=mutants", "-c", "user.email=mutants@localhost", "commit-tree"];
        words(git(root).args(who).args(["-p", "HEAD", "-m", "mutants", &files]))
    }

    /// The programs of all `catchers`. Two builds would have other features, and so compile each crate twice.
    fn build(&mut self, catchers: &[&Catcher]) -> Result<()> {
        let mut chosen = BTreeSet::new();
        for catcher in catchers {
            chosen.extend(match catcher {
                Catcher::Test { package, target, .. } => {
                    [["-p", package], [target[0].as_str(), target.get(1).map_or("", String::as_str)]]
                }
                // Cargo builds the simulator for the tests that start it.
                Catcher::Seed(_) => [["-p", "muster-chaos-tests"], ["--test", "simulation"]],
            });
        }
        if chosen.is_empty() {
            return Ok(());
        }
        let words: Vec<&str> = chosen.into_iter().flatten().filter(|word| !word.is_empty()).collect();
        let built = self.built(&words)?;
        if let Some((_, _, simulator)) = built.iter().find(|(_, name, _)| name == "sim") {
            self.simulator.clone_from(simulator);
        }
        self.tests = built.into_iter().map(|(package, target, program)| ((package, target), program)).collect();
        Ok(())
    }

    /// Package, target and program for everything that cargo builds.
    fn built(&self, arguments: &[&str]) -> Result<Vec<(String, String, PathBuf)>> {
        let mut command = Command::new(std::env::var_os("CARGO").unwrap_or_else(|| "cargo".into()));
        command.current_dir(&self.folder).env("CARGO_TARGET_DIR", self.target.join("mutants/build"));
        command
            .args([
                "test",
                "--no-run",
                "--quiet",
                "--locked",
                "--profile",
                "checked",
                "--message-format",
                "json-render-diagnostics",
            ])
            .args(arguments);
        let said = words(&mut command)?;
        Ok(said.lines().filter_map(program).collect())
    }

    pub(super) fn simulator(&self) -> &Path {
        &self.simulator
    }

    /// Runs one test in the same directory as cargo.
    pub(super) fn test(&self, package: &str, target: &[String], name: &str) -> Result<Command> {
        let key = (package.to_owned(), target.last().map_or("", |word| word.trim_start_matches('-')).to_owned());
        let program = self.tests.get(&key).with_context(|| format!("cargo built no test {} of {package}", key.1))?;
        let mut command = Command::new(program);
        command.arg(name).current_dir(self.folder.join(folder_of(package)));
        Ok(command)
    }

    /// The folder for the output of catchers.
    pub(super) fn notes(&self) -> Result<PathBuf> {
        let notes = self.target.join("mutants/said");
        std::fs::create_dir_all(&notes)?;
        Ok(notes)
    }
}

/// The folder of a package in the workspace.
pub(super) fn folder_of(package: &str) -> String {
    match package.trim_start_matches("muster-") {
        "random-logs" => "chaos-tests/fuzz/logs".to_owned(),
        name @ ("chaos-tests" | "cli" | "controller" | "model" | "noded" | "raft-store") => name.to_owned(),
        name => format!("crates/{name}"),
    }
}

/// Reads one line of cargo's output.
fn program(line: &str) -> Option<(String, String, PathBuf)> {
    let message: serde_json::Value = serde_json::from_str(line).ok()?;
    let program = message["executable"].as_str()?;
    let (_, name_and_version) = message["package_id"].as_str()?.rsplit_once('#')?;
    let (package, _) = name_and_version.split_once('@')?;
    let lib = message["target"]["kind"].as_array()?.iter().any(|kind| kind == "lib");
    let target = if lib { "lib" } else { message["target"]["name"].as_str()? };
    Some((package.to_owned(), target.to_owned(), program.into()))
}

fn git(folder: &Path) -> Command {
    let mut command = Command::new("git");
    command.current_dir(folder);
    command
}

fn words(command: &mut Command) -> Result<String> {
    Ok(output(command)?.trim().to_owned())
}

/// The output of a successful command.
fn output(command: &mut Command) -> Result<String> {
    let output = command.stderr(Stdio::inherit()).output().with_context(|| format!("cannot start {command:?}"))?;
    if !output.status.success() {
        bail!("{command:?}: {}", output.status);
    }
    Ok(String::from_utf8(output.stdout)?)
}

fn ok(command: &mut Command) -> Result<()> {
    let status = command.status().with_context(|| format!("cannot start {command:?}"))?;
    if status.success() { Ok(()) } else { bail!("{command:?}: {status}") }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn cargos_line_about_a_test_program_is_read() {
        let line = r#"{"executable":"/t/deps/replicas-1","package_id":"path+file:///w/raft-store#muster-raft-store@0.4.0","target":{"kind":["test"],"name":"replicas"}}"#;
        let found = program(line).unwrap();
        assert_eq!(found, ("muster-raft-store".into(), "replicas".into(), "/t/deps/replicas-1".into()));
        assert_eq!(program(r#"{"executable":null}"#), None);
    }
}
