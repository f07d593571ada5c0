//! Failover time: from `kill -9` of the leader, or of Slurm's primary controller, to the next accepted `sbatch`.

use std::collections::BTreeSet;
use std::process::Command;
use std::time::{Duration, Instant};

use anyhow::{Context, Result, ensure};
use serde_json::Value as Json;

use super::site::{Site, deploy};

/// Time for a killed replica to read a large state and to catch up.
const WHOLE_AGAIN: Duration = Duration::from_secs(120);
/// Jobs that are submitted before each kill.
const JOBS_BEFORE: usize = 10;
/// `SlurmctldTimeout` in seconds, its default and its least, each with the number of kills.
const SLURM_TRIALS: [(&str, usize); 2] = [("120", 1), ("1", 5)];
/// Time for Slurm's backup controller to take over.
const TAKEOVER_MAX: Duration = Duration::from_secs(600);

/// What the kills have cost so far.
#[derive(Default)]
struct Tally {
    /// Milliseconds without service.
    gaps: Vec<f64>,
    /// Ids. The name of a job is its position here, because the id of a lost job may be given again.
    accepted: Vec<String>,
    lost: usize,
    ids_twice: usize,
}

/// Kills the leader `kills` times, each time with all replicas running.
pub(super) fn report(site: &Site, kills: usize) -> Result<()> {
    let mut tally = Tally::default();
    for _ in 0..kills {
        let leader = leader(site)?;
        tally.kill(site, &leader, Duration::ZERO)?;
        start(site, &leader)?;
        wait_whole(site)?;
    }
    tally.count_losses(site, 0)?;
    tally.print("Muster");
    site.clear()
}

/// Kills Slurm's primary controller, each time in a new cluster. Both controllers have their state in one local directory.
pub(super) fn report_slurm() -> Result<()> {
    for (timeout_s, kills) in SLURM_TRIALS {
        let mut tally = Tally::default();
        for _ in 0..kills {
            let (site, first) = (Site::slurm(&[("MUSTER_PEER_BACKUP", timeout_s)])?, tally.accepted.len());
            tally.kill(&site, "slurmctld", TAKEOVER_MAX)?;
            tally.count_losses(&site, first)?;
        }
        tally.print(&format!("Slurm, SlurmctldTimeout={timeout_s}"));
    }
    Ok(())
}

impl Tally {
    /// `patience`: for so long, an `sbatch` that has failed is repeated.
    fn kill(&mut self, site: &Site, daemon: &str, patience: Duration) -> Result<()> {
        let pid = site.pid(daemon)?;
        (0..JOBS_BEFORE).try_for_each(|_| self.submit(site))?;
        let killed = Instant::now();
        ensure!(Command::new("kill").args(["-9", &pid]).status()?.success(), "kill {pid}");
        while let Err(why) = self.submit(site) {
            ensure!(killed.elapsed() < patience, why);
            std::thread::sleep(Duration::from_millis(50));
        }
        self.gaps.push(killed.elapsed().as_secs_f64() * 1000.0);
        Ok(())
    }

    fn submit(&mut self, site: &Site) -> Result<()> {
        let name = format!("--job-name={}", self.accepted.len());
        self.accepted.push(site.run("sbatch", &["--parsable", "--hold", &name, "--wrap", "true"])?);
        Ok(())
    }

    /// `first`: the position of the first job of this cluster.
    fn count_losses(&mut self, site: &Site, first: usize) -> Result<()> {
        let known: BTreeSet<usize> = site.run("squeue", &["-h", "-o", "%j"])?.lines().flat_map(str::parse).collect();
        self.lost += (first..self.accepted.len()).filter(|name| !known.contains(name)).count();
        self.ids_twice += self.accepted[first..].len() - BTreeSet::from_iter(&self.accepted[first..]).len();
        Ok(())
    }

    fn print(self, system: &str) {
        let (most, kills) = (self.gaps.iter().copied().fold(0.0, f64::max), self.gaps.len());
        println!("\n{system}");
        println!(
            "{:<42} {:>12.0} median, {most:.0} maximum of {kills}",
            "kill to next accepted sbatch, ms",
            super::median(self.gaps)
        );
        println!("{:<42} {:>12} of {}", "acknowledged jobs lost", self.lost, self.accepted.len());
        println!("{:<42} {:>12}", "job ids given twice", self.ids_twice);
    }
}

/// The replica that leads.
pub(super) fn leader(site: &Site) -> Result<String> {
    let status = site.run("muster", &["status"])?;
    let leader = status.lines().find(|line| line.contains("leader")).context("muster status names no leader")?;
    Ok(leader.split_whitespace().next().context("an empty line")?.to_owned())
}

/// Starts a controller that ended.
pub(super) fn start(site: &Site, controller: &str) -> Result<()> {
    let mut restart = Command::new(deploy("demo"));
    restart.args(["start-controller", controller]).env("MUSTER_DEMO_DIR", &site.directory);
    ensure!(restart.status()?.success(), "restart of {controller}");
    Ok(())
}

/// Waits until all three replicas have what is committed now. Roles alone do not show that: a controller that answered
/// just before it was killed counts as a follower for a moment.
pub(super) fn wait_whole(site: &Site) -> Result<()> {
    let (limit, mut committed) = (Instant::now() + WHOLE_AGAIN, None);
    loop {
        let status: Json = serde_json::from_str(&site.run("muster", &["status", "--json"])?)?;
        committed = committed.or(status["commit_index"].as_u64());
        if committed.is_some_and(|index| voters_with(&status, index) == 3) {
            return Ok(());
        }
        ensure!(Instant::now() < limit, "the replicas did not come back:\n{status:#}");
        std::thread::sleep(Duration::from_millis(50));
    }
}

/// How many voters answer, and have the entry `index` of the log.
fn voters_with(status: &Json, index: u64) -> usize {
    let replicas = status["replicas"].as_array().into_iter().flatten();
    let voters = replicas.filter(|replica| matches!(replica["role"].as_str(), Some("leader" | "follower")));
    voters.filter(|replica| replica["index"].as_u64() >= Some(index)).count()
}
