//! Many concurrent submits through the client's own channel: measures the throughput of the
//! control plane without processes.

use std::time::{Duration, Instant};

use anyhow::Result;
use muster_channel::Client;

use super::caller::{client, config, submit};
use super::cost::Spent;
use super::site::Site;

const WAITING: usize = 256;
const DURATION: Duration = Duration::from_secs(5);

/// Acknowledged submits each second with 256 in progress, and the cost of each.
pub(super) struct Rate {
    a_second: f64,
    costs: String,
}

pub(super) fn rate(site: &Site) -> Result<Rate> {
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
    let rate = runtime.block_on(flood(site))?;
    site.clear()?;
    Ok(rate)
}

/// `cargo xtask bench pipelined`: only these measurements.
pub(crate) fn run() -> Result<()> {
    let site = Site::muster()?;
    println!("machine: {}", super::disk::machine());
    println!("disk: {:.0} fsyncs/s", super::disk::fsyncs(&site)?);
    let rate = rate(&site)?;
    print(&rate);
    println!("microseconds of processor time a submit: {}", rate.costs);
    Ok(())
}

pub(super) fn print(rate: &Rate) {
    println!("\n{:<42} {:>12.0}", "durable submits/s, pipelined (256 waiting)", rate.a_second);
}

async fn flood(site: &Site) -> Result<Rate> {
    let config = config(site)?;
    let client = client(site, &config)?;
    let before = Spent::look(site);
    let end = Instant::now() + DURATION;
    let submitters: Vec<_> = (0..WAITING).map(|_| tokio::spawn(submit_until(client.clone(), end))).collect();
    let mut total = 0;
    for submitter in submitters {
        total += submitter.await??;
    }
    let costs = Spent::look(site).since(&before, total);
    Ok(Rate { a_second: total as f64 / DURATION.as_secs_f64(), costs })
}

async fn submit_until(client: Client, end: Instant) -> Result<usize> {
    let mut accepted = 0;
    while Instant::now() < end {
        submit(&client, true).await?;
        accepted += 1;
    }
    Ok(accepted)
}
