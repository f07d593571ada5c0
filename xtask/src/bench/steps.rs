//! `cargo xtask bench steps`: the time of srun with binding and cgroups, and the memory of the programs on a node.

use std::fs;
use std::os::unix::process::CommandExt;
use std::process::Command;

use anyhow::{Context, Result};

use super::commands::{Measure, srun};
use super::site::{Site, deploy};
use super::{Peer, Plan};

pub(super) const fn less(name: &'static str, take: fn(&Site) -> Result<f64>) -> Measure {
    Measure { name, more_is_better: false, take }
}

/// The parent of a task is its supervisor, in both systems.
const SUPERVISOR: [&str; 3] = ["sh", "-c", "sleep 1; cat /proc/$PPID/status"];

const MEASURES: &[Measure] = &[
    less("srun -n1 true, ms", |site| srun(site, &["-n1", "true"])),
    less("srun -N4 -n8 hostname, ms", |site| srun(site, &["-N4", "-n8", "hostname"])),
    less("idle node daemon, resident MB", daemon_mb),
    less("supervisor of a step, resident MB", |site| megabytes(&site.run("srun", &SUPERVISOR)?, "VmRSS:")),
    less("  of that not shared files, MB", |site| megabytes(&site.run("srun", &SUPERVISOR)?, "RssAnon:")),
];

/// Starts this program again in cgroups of its own, and measures there. Needs root.
pub(crate) fn run(plan: &Plan) -> Result<()> {
    if std::env::var_os("IN_CGROUPS").is_none() {
        // Slurm cannot bind tasks to processors that the host lacks.
        let cpus = std::thread::available_parallelism()?.to_string();
        let mut again = Command::new(deploy("lib/in-cgroups"));
        again.arg(std::env::current_exe()?).args(std::env::args_os().skip(1));
        return Err(again.env("MUSTER_DEMO_CONFINED", "yes").env("MUSTER_DEMO_CPUS", cpus).exec().into());
    }
    let (muster, peer) = (Site::muster()?, plan.against.as_ref().map(Peer::start).transpose()?);
    super::compare(MEASURES, &muster, peer.as_ref(), plan.rounds)
}

fn daemon_mb(site: &Site) -> Result<f64> {
    site.wait_empty()?;
    let pid = site.pid("n1").or_else(|_| site.pid("slurmd.n1"))?;
    megabytes(&fs::read_to_string(format!("/proc/{pid}/status"))?, "VmRSS:")
}

pub(super) fn megabytes(status: &str, key: &str) -> Result<f64> {
    let kib = status.lines().find_map(|line| line.strip_prefix(key)?.split_whitespace().next());
    Ok(kib.with_context(|| key.to_owned())?.parse::<f64>()? * 1024.0 / 1e6)
}
