//! `cargo xtask bench filter`: what the example of a submit filter costs.

use std::fs;

use anyhow::Result;

use super::commands::held;
use super::median;
use super::site::{Site, deploy};

const ROUNDS: usize = 7;
const CLIENTS: usize = 8;
const JOBS_OF_CLIENT: usize = 60;

pub(crate) fn run() -> Result<()> {
    let site = Site::muster()?;
    let conf = site.directory.join("etc/slurm.conf");
    let (plain, mut rates) = (fs::read_to_string(&conf)?, [Vec::new(), Vec::new()]);
    fs::copy(deploy("package/examples/job_submit.lua"), conf.with_file_name("job_submit.lua"))?;
    for round in 1..=ROUNDS {
        eprintln!("round {round} of {ROUNDS}");
        for (line, rates) in ["", "JobSubmitPlugins=lua"].into_iter().zip(&mut rates) {
            fs::write(&conf, format!("{plain}\n{line}\n"))?;
            site.run("scontrol", &["reconfigure"])?;
            rates.push(held(&site, CLIENTS, JOBS_OF_CLIENT)?);
        }
    }
    let [without, with] = rates.map(median);
    println!(
        "sbatch --hold, {CLIENTS} submitters, jobs/s: {without:.0} without a filter, {with:.0} with it; ratio {:.2}",
        with / without
    );
    Ok(())
}
