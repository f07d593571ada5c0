//! `cargo xtask bench failover`: runs `chaos-tests/failover` with the programs of `MUSTER_BIN_DIR`, or with a release build.

use std::path::{Path, PathBuf};
use std::process::Command;

use anyhow::{Context, Result, ensure};

/// `checks_goals`: a figure that misses its goal is an error.
pub(crate) fn run(checks_goals: bool) -> Result<()> {
    let root = Path::new(env!("CARGO_MANIFEST_DIR")).parent().context("xtask stands in the workspace")?;
    let programs = std::env::var_os("MUSTER_BIN_DIR").map_or_else(|| build(root), |folder| Ok(folder.into()))?;
    println!("machine: {}", super::disk::machine());
    let mut script = Command::new(root.join("chaos-tests/failover"));
    script.env("MUSTER_BIN_DIR", programs).env("MUSTER_GOALS", if checks_goals { "yes" } else { "no" });
    script.env("MUSTER_XTASK", std::env::current_exe()?);
    ensure!(script.status()?.success(), "a figure has missed its goal, or was not measured");
    Ok(())
}

fn build(root: &Path) -> Result<PathBuf> {
    let folder = root.join(std::env::var_os("CARGO_TARGET_DIR").unwrap_or_else(|| "target".into())).join("failover");
    let mut build = Command::new(root.join("deploy/demo"));
    build.arg("build").env("MUSTER_DEMO_DIR", &folder).env("MUSTER_DEMO_PROFILE", "release");
    ensure!(build.status()?.success(), "the programs were not built");
    Ok(folder.join("bin"))
}
