//! `cargo xtask bench history` and `report`: benchmarks in the controller crate, which act as several users.

use std::ffi::OsString;
use std::process::Command;

use anyhow::{Result, ensure};

/// Runs one with these arguments.
pub(crate) fn run(name: &str, arguments: impl Iterator<Item = OsString>) -> Result<()> {
    let cargo = std::env::var("CARGO").unwrap_or_else(|_| "cargo".into());
    let mut bench = Command::new(cargo);
    bench.args(["bench", "--quiet", "--package", "muster-controller", "--bench", name, "--"]).args(arguments);
    let status = bench.status()?;
    ensure!(status.success(), "the benchmark ended with {status}");
    Ok(())
}
