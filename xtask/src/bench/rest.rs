//! `cargo xtask bench rest`: what the REST API costs the daemons, and how clients that poll delay the start of a job.

use std::collections::BTreeSet;
use std::fs;
use std::process::{Child, Command, Stdio};
use std::time::{Duration, Instant};

use anyhow::{Context, Result, ensure};

use super::commands::Measure;
use super::site::Site;
use super::steps::{less, megabytes};
use super::{Peer, Plan, caller, compare, http, median};

const CLIENTS: usize = 8;
const JOBS: usize = 10_000;
/// Starts that are timed in each round, with and without pollers.
const STARTS: usize = 50;
/// Longer than a controller keeps a listing. Otherwise short lists would be reused, and long ones built each time.
const LIST_PAUSE: Duration = Duration::from_millis(300);
/// It waits until 2037.
const JOB: &str = r##"{"job": {"script": "#!/bin/sh\ntrue", "environment": ["PATH=/bin"], "current_working_directory": "/tmp",
    "time_limit": 5, "begin_time": 2114380800}}"##;

/// These are measured once: the first fills the queue, and only the first list needs new memory.
const FIRST: &[Measure] = &[
    less("submit with 8 clients, processor us", |site| Ok(submit(site, JOBS)? * 1_000.0 / JOBS as f64)),
    less("list all: more memory, MB", list_mb),
];
const LISTS: &[Measure] = &[less("list all, processor ms", list_ms)];

/// Processes that end with this value.
struct Background(Vec<Child>);

pub(crate) fn run(plan: &Plan) -> Result<()> {
    let muster = Site::muster()?;
    let peer = plan.against.as_ref().map(Peer::start).transpose()?;
    println!("with {JOBS} waiting jobs:");
    compare(FIRST, &muster, peer.as_ref(), 1)?;
    compare(LISTS, &muster, peer.as_ref(), plan.rounds)?;
    drop(peer);
    report_starts(&muster, plan.rounds)?;
    println!("\nwith {} waiting jobs:", 10 * JOBS);
    submit(&muster, 9 * JOBS)?;
    compare(&FIRST[1..], &muster, None, 1)?;
    report_growth(&muster, plan.rounds)
}

/// The speed of a machine drifts, so the large cluster takes turns with one that has a tenth of its jobs.
fn report_growth(large: &Site, rounds: usize) -> Result<()> {
    let small = Site::demo("small", &[])?;
    submit(&small, JOBS)?;
    let mut times = [const { Vec::new() }; 2];
    for _ in 0..rounds {
        times[0].push(list_ms(large)?);
        times[1].push((0..10).map(|_| list_ms(&small)).sum::<Result<f64>>()? / 10.0);
    }
    let [long, short] = times.map(median);
    println!("\nlist all, processor ms: {long:.0}, which is {:.1} times that of {JOBS} jobs", long / short);
    Ok(())
}

/// The clients spread over the controllers, so most submits are forwarded. Returns the daemons' processor time in ms.
fn submit(site: &Site, jobs: usize) -> Result<f64> {
    let (before, mut clients) = (processor_ms(site)?, Background(Vec::new()));
    for number in 0..CLIENTS {
        clients.0.push(curl(site, number, "job/submit", jobs / CLIENTS)?.args(["--json", JOB]).spawn()?);
    }
    for client in &mut clients.0 {
        ensure!(client.wait()?.success(), "{}: a submit has failed", site.name);
    }
    Ok(processor_ms(site)? - before)
}

fn list_ms(site: &Site) -> Result<f64> {
    std::thread::sleep(LIST_PAUSE);
    let before = processor_ms(site)?;
    ensure!(curl(site, 0, "jobs", 1)?.status()?.success(), "{}: the list has failed", site.name);
    Ok(processor_ms(site)? - before)
}

fn list_mb(site: &Site) -> Result<f64> {
    // proc(5): this sets the peak back to the present size.
    daemons(site)?.iter().try_for_each(|pid| fs::write(format!("/proc/{pid}/clear_refs"), "5"))?;
    let peak = || sum(site, "status", |status| megabytes(status, "VmHWM:"));
    let before = peak()?;
    list_ms(site)?;
    Ok(peak()? - before)
}

/// Other work on a processor delays a start even at the lowest priority, so that is measured too.
fn report_starts(site: &Site, rounds: usize) -> Result<()> {
    let term = || {
        Ok::<_, anyhow::Error>(http::figure(
            &http::get(&http::doors(&caller::config(site)?)[0], "/metrics")?,
            "muster_raft_term",
        ))
    };
    let (first_term, mut times) = (term()?.context("the term")?, [const { Vec::new() }; 3]);
    site.run("mkfifo", &["started"])?;
    for _ in 0..rounds {
        times[0].extend(starts_ms(site, Vec::new())?);
        times[1].extend(starts_ms(
            site,
            (0..CLIENTS).map(|number| curl(site, number, "jobs", 1_000_000)).collect::<Result<_>>()?,
        )?);
        times[2]
            .extend(starts_ms(site, (0..CLIENTS).map(|_| at_lowest_priority(&["sha256sum", "/dev/zero"])).collect())?);
    }
    let [quiet, polled, busy] = times.map(median);
    println!(
        "\nsubmit to start, median ms: {quiet:.1} alone; {polled:.1} while 8 clients poll; {busy:.1} while 8 processes compute"
    );
    println!("elections meanwhile: {}", term()?.context("the term")? - first_term);
    Ok(())
}

/// The times from sbatch until the script runs, while the commands of `load` run.
fn starts_ms(site: &Site, load: Vec<Command>) -> Result<Vec<f64>> {
    let mut load = Background(load.into_iter().map(|mut it| it.spawn()).collect::<Result<_, _>>()?);
    let start = |_| {
        std::thread::sleep(Duration::from_millis(100));
        let began = Instant::now();
        site.run("sbatch", &["-o", "/dev/null", "--wrap", "echo >started"])?;
        fs::read(site.directory.join("started"))?;
        Ok(began.elapsed().as_secs_f64() * 1_000.0)
    };
    let times = (0..STARTS).map(start).collect();
    ensure!(load.0.iter_mut().all(|it| matches!(it.try_wait(), Ok(None))), "a client has failed");
    times
}

/// Client `number` makes a request `times` on one connection. curl counts in the fragment, which it does not send.
fn curl(site: &Site, number: usize, path: &str, times: usize) -> Result<Command> {
    let url = fs::read_to_string(site.directory.join("run/rest.url")).or_else(|_| {
        let config = caller::config(site)?;
        let port = config.rest_port(false).and_then(Result::ok).context("the cluster has no REST API")?;
        anyhow::Ok(format!("https://{}:{port}", config.slurmctld_hosts[number % config.slurmctld_hosts.len()].addr))
    })?;
    let header = site.run("scontrol", &["token"])?.trim().replace("SLURM_JWT=", "X-SLURM-USER-TOKEN: ");
    let url = format!("{}/slurm/v0.0.45/{path}#[1-{times}]", url.trim());
    let mut curl = at_lowest_priority(&["curl", "-fsS", "--fail-early", "--noproxy", "*", "-H", &header, &url]);
    if url.starts_with("https:") {
        curl.arg("--cacert").arg(site.directory.join("etc/pki/ca_cert.pem"));
    }
    Ok(curl)
}

/// Real clients run on other hosts.
fn at_lowest_priority(words: &[&str]) -> Command {
    let mut command = Command::new("chrt");
    command.args(["--idle", "0"]).args(words).stdout(Stdio::null());
    command
}

/// With that of threads that have ended.
fn processor_ms(site: &Site) -> Result<f64> {
    let ticks = |stat: &str| {
        let after_name = stat.rsplit(')').next().unwrap_or_default();
        after_name.split_whitespace().skip(11).take(2).map(|ticks| Ok(ticks.parse::<f64>()?)).sum()
    };
    Ok(sum(site, "stat", ticks)? * 1_000.0 / rustix::param::clock_ticks_per_second() as f64)
}

/// A figure from a file in `/proc`, over all daemons.
fn sum(site: &Site, file: &str, figure: impl Fn(&str) -> Result<f64>) -> Result<f64> {
    daemons(site)?.iter().map(|pid| figure(&fs::read_to_string(format!("/proc/{pid}/{file}"))?)).sum()
}

fn daemons(site: &Site) -> Result<BTreeSet<String>> {
    let names = fs::read_dir(site.directory.join("run"))?.flatten().map(|file| file.file_name());
    names.filter_map(|name| Some(site.pid(name.to_str()?.strip_suffix(".pid")?))).collect()
}

impl Drop for Background {
    fn drop(&mut self) {
        for child in &mut self.0 {
            let _ = child.kill().and_then(|()| child.wait());
        }
    }
}
