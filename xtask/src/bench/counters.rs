//! What the whole machine and a cluster's log have done so far. Events vary much less between runs than times do.

use std::fs;
use std::time::Instant;

use anyhow::{Context, Result};
use serde_json::Value as Json;

use super::site::Site;

/// The unit of `/proc/stat` is 10 ms on all architectures that Muster supports.
const TICK_MS: f64 = 10.0;

pub(super) const HEADINGS: [&str; 6] =
    ["wall ms", "processor ms", "context switches", "page faults", "processes and threads", "log entries"];

/// A value for each of the [`HEADINGS`].
pub(super) type Counts = [f64; HEADINGS.len()];

/// What happens during `work`. `muster` is the cluster whose log entries count.
pub(super) fn during(muster: Option<&Site>, work: impl FnOnce() -> Result<()>) -> Result<Counts> {
    let log_index = || muster.map_or(Ok(0.0), commit_index);
    let first_index = log_index()?;
    let before = of_kernel()?;
    let started = Instant::now();
    work()?;
    let wall_ms = started.elapsed().as_secs_f64() * 1_000.0;
    let after = of_kernel()?;
    let [busy_ms, switches, faults, processes] = std::array::from_fn(|at| after[at] - before[at]);
    Ok([wall_ms, busy_ms, switches, faults, processes, log_index()? - first_index])
}

fn commit_index(site: &Site) -> Result<f64> {
    let status: Json = serde_json::from_str(&site.run("muster", &["status", "--json"])?)?;
    status["commit_index"].as_f64().context("muster status has no commit_index")
}

fn of_kernel() -> Result<[f64; 4]> {
    let text = fs::read_to_string("/proc/stat")? + &fs::read_to_string("/proc/vmstat")?;
    let ticks = numbers(&text, "cpu ")?;
    // The fourth and the fifth are idle time.
    let busy_ms = ticks[..3].iter().chain(&ticks[5..7]).sum::<f64>() * TICK_MS;
    Ok([busy_ms, numbers(&text, "ctxt ")?[0], numbers(&text, "pgfault ")?[0], numbers(&text, "processes ")?[0]])
}

fn numbers(text: &str, name: &str) -> Result<Vec<f64>> {
    let line = text.lines().find_map(|line| line.strip_prefix(name));
    let line = line.with_context(|| format!("the kernel does not count {name}"))?;
    Ok(line.split_whitespace().map(str::parse).collect::<Result<_, _>>()?)
}
