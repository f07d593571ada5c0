//! `cargo xtask bench [--against slurm|FOLDER] [--rounds N]`: measures Muster, optionally beside real Slurm or another
//! build of Muster.
//!
//! Each measurement runs on every system in turn, for several rounds, because test machines are busy. Prints medians
//! and ratios. There is no pass or fail.

mod accounts;
mod bad_days;
mod caller;
mod commands;
mod cost;
mod counters;
mod decisions;
mod disk;
mod distance;
mod failover;
mod filter;
mod flood;
mod history;
mod http;
mod latency;
mod nodes;
mod optimised;
mod pipelined;
mod pollers;
mod quality;
mod rest;
mod scale;
mod sched;
mod site;
mod steps;
mod tasks;
mod users;

pub(crate) use bad_days::run as run_failover;
pub(crate) use decisions::run as run_decisions;
pub(crate) use distance::run as run_relay;
pub(crate) use filter::run as run_filter;
pub(crate) use flood::{Flood, run as run_flood};
pub(crate) use history::run as run_history;
pub(crate) use nodes::{Nodes, run as run_nodes};
pub(crate) use optimised::measured_elsewhere;
pub(crate) use pipelined::run as run_pipelined;
pub(crate) use quality::{Quality, run as run_quality};
pub(crate) use rest::run as run_rest;
pub(crate) use scale::{Owners, Scale, run as run_scale};
pub(crate) use sched::{Mix, Sched, run as run_sched, run_table as run_sched_table};
pub(crate) use steps::run as run_steps;
pub(crate) use tasks::run as run_tasks;

use std::path::PathBuf;

use anyhow::{Result, bail};

use site::Site;

/// The parts of the benchmark, and their repetitions.
pub(crate) struct Plan {
    /// What is measured in turn with this version.
    pub(crate) against: Option<Peer>,
    /// Rounds of the interleaved measures.
    pub(crate) rounds: usize,
    /// How often the leader is killed.
    pub(crate) kills: usize,
    /// The number of short tasks.
    pub(crate) tasks: u32,
}

/// Another system on the same machine.
pub(crate) enum Peer {
    /// Debian's Slurm.
    Slurm,
    /// The programs of another build in this folder: `muster-controller`, `muster-noded` and `muster`.
    Other(PathBuf),
}

impl Peer {
    fn start(&self) -> Result<Site> {
        match self {
            Self::Slurm => Site::slurm(&[]),
            Self::Other(folder) => Site::other(folder),
        }
    }
}

/// Runs the benchmark and prints its table.
pub(crate) fn run(plan: &Plan) -> Result<()> {
    if plan.rounds == 0 {
        bail!("--rounds must be at least 1");
    }
    let muster = Site::muster()?;
    let peer = match &plan.against {
        Some(Peer::Slurm) => Some(Site::slurm(&[("MUSTER_PEER_ACCOUNTING", "yes")])?),
        other => other.as_ref().map(Peer::start).transpose()?,
    };
    println!("machine: {}", disk::machine());
    println!("disk: {:.0} fsyncs/s (4 KiB appended, fdatasync, below the state directory)", disk::fsyncs(&muster)?);
    compare(commands::MEASURES, &muster, peer.as_ref(), plan.rounds)?;
    std::iter::once(&muster).chain(&peer).try_for_each(commands::fill)?;
    compare(commands::LISTINGS, &muster, peer.as_ref(), plan.rounds)?;
    std::iter::once(&muster).chain(&peer).try_for_each(Site::clear)?;
    pipelined::print(&pipelined::rate(&muster)?);
    failover::report(&muster, plan.kills)?;
    drop((muster, peer));
    if plan.kills != 0 && matches!(plan.against, Some(Peer::Slurm)) { failover::report_slurm() } else { Ok(()) }
}

/// Prints a row for each measure.
fn compare(measures: &[commands::Measure], muster: &Site, peer: Option<&Site>, rounds: usize) -> Result<()> {
    let sites: Vec<&Site> = std::iter::once(muster).chain(peer).collect();
    let name = peer.map_or("-", |peer| peer.name);
    println!("\n{:<42} {:>12} {:>12} {:>8}", "median of the rounds", "muster", name, "ratio");
    for measure in measures {
        let mut figures = vec![Vec::new(); sites.len()];
        for _ in 0..rounds {
            for (site, figures) in sites.iter().zip(&mut figures) {
                figures.push((measure.take)(site)?);
            }
        }
        print_row(measure, &figures.into_iter().map(median).collect::<Vec<_>>());
    }
    Ok(())
}

fn print_row(measure: &commands::Measure, medians: &[f64]) {
    let cell = |index: usize| medians.get(index).map_or("-".to_owned(), |figure| format!("{figure:.1}"));
    // How many times better Muster is, for values where more is better and for those where less is.
    let ratio = match medians {
        [ours, theirs] if measure.more_is_better => format!("{:.2}", ours / theirs),
        [ours, theirs] => format!("{:.2}", theirs / ours),
        _ => "-".to_owned(),
    };
    println!("{:<42} {:>12} {:>12} {ratio:>8}", measure.name, cell(0), cell(1));
}

/// The median. For an even number of values, the lower one of the two.
fn median(mut figures: Vec<f64>) -> f64 {
    figures.sort_by(f64::total_cmp);
    figures.get(figures.len().saturating_sub(1) / 2).copied().unwrap_or(f64::NAN)
}

#[cfg(test)]
mod tests {
    use super::median;

    #[test]
    fn the_median_is_the_middle_or_the_lower_middle() {
        assert_eq!(median(vec![3.0, 1.0, 2.0]), 2.0);
        assert_eq!(median(vec![4.0, 1.0, 2.0, 3.0]), 2.0);
    }
}
