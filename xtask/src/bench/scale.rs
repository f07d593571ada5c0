//! `cargo xtask bench scale`: the cost of a large state. Measures memory, submits without other load and while a
//! snapshot is saved, listings, planned stops of the leader, and restarts.
//!
//! The jobs are real submits of a thousand kinds. They wait for nodes that one job uses, so the scheduler
//! considers all of them repeatedly.

use std::io::{IsTerminal, Read, Write};
use std::process::{Command, Stdio};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};

use anyhow::{Context, Result, ensure};
use muster_channel::Client;
use muster_dialect::conf::Config;
use muster_proto::durable::{JobSpec, Request};
use muster_proto::wire::{Submitted, WaitJob, request, wait_job};
use tokio::runtime::Runtime;

use super::caller::{client, config, fill_with, job, submit, submit_job};
use super::failover::{leader, start, wait_whole};
use super::latency::{Latencies, paced};
use super::site::Site;
use super::{accounts, http, users};

/// The size of the benchmark.
pub(crate) struct Scale {
    /// Jobs in the queue, each with its own record.
    pub(crate) jobs: usize,
    /// How often the leader is stopped.
    pub(crate) stops: usize,
    /// Submits each second while latencies are measured.
    pub(crate) rate: f64,
    pub(crate) owners: Owners,
}

/// Whose jobs fill the queue.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Owners {
    Caller,
    /// Many users, without accounting.
    Users,
    /// The same users with accounts, QOS, limits and fair share.
    Accounts,
}

const CONTROLLERS: [&str; 3] = ["c1", "c2", "c3"];
/// Number of different job names.
const KINDS: usize = 1000;
/// Jobs that one of many users submits before the next one does.
const JOBS_IN_A_ROW: usize = 100;
/// Time for the latency measurement without other load.
const QUIET: Duration = Duration::from_secs(30);
/// Minimum time for the latency measurement while snapshots are saved.
const SAVING: Duration = Duration::from_secs(10);
/// Time for a restarted follower to read the queue.
const SETTLING: Duration = Duration::from_secs(20);
/// Room for the jobs of the latency measurement.
const JOBS_MORE: usize = 1_000_000;
/// Longest time for the start of a controller.
const START_MAX: Duration = Duration::from_secs(120);

/// Runs the benchmark and prints the results.
pub(crate) fn run(scale: &Scale) -> Result<()> {
    if scale.owners != Owners::Caller && users::measured_with_users()? {
        return Ok(());
    }
    let more = if scale.owners == Owners::Accounts { accounts::CONF } else { "" };
    let max_jobs = (scale.jobs + JOBS_MORE).to_string();
    let site = Site::muster_with(&[("MUSTER_DEMO_MAX_JOBS", max_jobs), ("MUSTER_DEMO_CONF", more.to_owned())])?;
    println!("machine: {}", super::disk::machine());
    println!("disk: {:.0} fsyncs/s", super::disk::fsyncs(&site)?);
    let config = config(&site)?;
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
    let client = runtime.block_on(async { client(&site, &config) })?;
    for command in accounts::commands().into_iter().filter(|_| scale.owners == Owners::Accounts) {
        runtime.block_on(client.call(request::Body::ChangeAccounting(command)))?;
    }
    print_memory(&site, scale, "before")?;
    let blocker = runtime.block_on(submit_for_all_nodes(&client))?;
    runtime.block_on(until_started(&client, &blocker))?;
    let begun = Instant::now();
    let kind = |number: usize| waiting_job(number, scale.owners);
    runtime.block_on(fill_with(&client, scale.jobs, kind, |number| progress(number, scale.jobs)))?;
    row("jobs in the queue", format!("{}", scale.jobs));
    row("submits/s while filling", format!("{:.0}", scale.jobs as f64 / begun.elapsed().as_secs_f64()));
    print_memory(&site, scale, "filled")?;
    print_holds(&config, "filling")?;
    let quiet = runtime.block_on(quiet(&client, scale.rate))?;
    row("submits, quiet: rate; median, p99, most in ms", quiet.to_string());
    let (saving, took) = runtime.block_on(while_saving(&site, &client, scale.rate))?;
    row("submits while snapshots are saved", saving.to_string());
    row("ratio of the p99", format!("{:.1}", saving.p99_ms / quiet.p99_ms));
    row("snapshot save, s", format!("{took:.1}"));
    print_listing(&site, scale)?;
    print_memory(&site, scale, "after listing")?;
    print_holds(&config, "all of this")?;
    let stops =
        (0..scale.stops).map(|_| planned_stop(&site, &config, &runtime, &client)).collect::<Result<Vec<_>>>()?;
    print_stops(stops);
    let took = runtime.block_on(start_after_kill(&site, &client, &blocker))?;
    row("kill -9 of the leader until a job starts, s", format!("{took:.1}"));
    row("restart of a follower until it serves, s", format!("{:.1}", restart_follower(&site, &config)?));
    row("restart of all until a submit is accepted, s", format!("{:.1}", restart_all(&site, &runtime, &client)?));
    wait_whole(&site)?;
    print_memory(&site, scale, "restarted")
}

fn waiting_job(number: usize, owners: Owners) -> JobSpec {
    let named = |kind: usize| job(&format!("bench{}", kind % KINDS), false);
    let user = number / JOBS_IN_A_ROW % accounts::USERS as usize;
    if owners == Owners::Caller { named(number) } else { accounts::of_user(named(user), user as u32) }
}

fn row(name: &str, figure: String) {
    println!("{name:<48} {figure:>24}");
}

fn progress(number: usize, of: usize) {
    if number.is_multiple_of(1000) && std::io::stderr().is_terminal() {
        eprint!("\rfilling: {number} of {of} ");
        let _ = std::io::stderr().flush();
    }
}

/// A job that uses all nodes, so that later ones have to wait.
async fn submit_for_all_nodes(client: &Client) -> Result<Submitted> {
    let request = Request { min_nodes: 4, ntasks: 256, cpus_per_task: 1, ..Request::default() };
    submit_job(client, JobSpec { request, ..job("all", false) }, "sleep 100000").await
}

async fn until_started(client: &Client, job: &Submitted) -> Result<()> {
    let until = wait_job::Until::Started.into();
    let wait = WaitJob { sluid: job.sluid, until, patience_ms: 30_000, ..WaitJob::default() };
    client.call(request::Body::WaitJob(wait)).await?;
    Ok(())
}

/// Seconds from the kill until `blocker` is cancelled, and the first job of the queue runs in its place.
async fn start_after_kill(site: &Site, client: &Client, blocker: &Submitted) -> Result<f64> {
    let next = submit_for_all_nodes(client).await?;
    site.run("scontrol", &["update", &format!("JobId={}", next.job_id), "Priority=4294967290"])?;
    tokio::time::sleep(SETTLING).await;
    let leader = leader(site)?;
    let (pid, begun) = (site.pid(&leader)?, Instant::now());
    ensure!(Command::new("kill").args(["-9", &pid]).status()?.success(), "kill {leader}");
    site.run("scancel", &[&blocker.job_id.to_string()])?;
    until_started(client, &next).await?;
    let took = begun.elapsed().as_secs_f64();
    until_gone(&pid);
    start(site, &leader)?;
    wait_whole(site)?;
    Ok(took)
}

/// Resident memory of each controller, and the parts in RocksDB and on the heap that are not returned.
fn print_memory(site: &Site, scale: &Scale, when: &str) -> Result<()> {
    for name in CONTROLLERS {
        let pid = site.pid(name)?;
        let (resident, most) = (memory_kib(&pid, "VmRSS:")?, memory_kib(&pid, "VmHWM:")?);
        let each = resident * 1024 / scale.jobs.max(1) as u64;
        let figure = format!("{} ({each}), most {}", resident / 1024, most / 1024);
        row(&format!("memory of {name}, {when}, MiB (bytes a job)"), figure);
    }
    Ok(())
}

/// How long readers held the lock on the state, and the duration of applying and of scheduling cycles.
fn print_holds(config: &Config, when: &str) -> Result<()> {
    for address in http::doors(config) {
        let page = http::get(&address, "/metrics")?;
        let most = http::figure(&page, "muster_state_read_seconds_max").unwrap_or(f64::NAN) * 1000.0;
        let listing = http::figure(&page, "muster_listing_read_seconds_max").unwrap_or(f64::NAN) * 1000.0;
        row(&format!("{address}: longest read, {when}, ms"), format!("{most:.1}, of listings {listing:.1}"));
        for name in ["muster_state_read_seconds", "muster_apply_seconds", "muster_schedule_cycle_seconds"] {
            println!("    {name} {}", http::buckets(&page, name));
        }
    }
    Ok(())
}

async fn quiet(client: &Client, rate: f64) -> Result<Latencies> {
    let enough = Arc::new(AtomicBool::new(false));
    let after = async {
        tokio::time::sleep(QUIET).await;
        enough.store(true, Ordering::Relaxed);
    };
    let (quiet, ()) = tokio::join!(paced(client, rate, enough.clone()), after);
    quiet
}

/// Latencies while snapshots are saved one after the other, and the duration of one.
async fn while_saving(site: &Site, client: &Client, rate: f64) -> Result<(Latencies, f64)> {
    let enough = Arc::new(AtomicBool::new(false));
    let save = || {
        let mut save = site.command("muster");
        save.args(["snapshot", "save"]).arg(site.directory.join("saved"));
        save
    };
    let mut saves: Vec<_> = (0..20).map(|_| save()).collect();
    let ended = enough.clone();
    let file = site.directory.join("saved");
    let saving = tokio::task::spawn_blocking(move || {
        let (begun, mut saved) = (Instant::now(), 0u32);
        while let Some(mut save) = saves.pop().filter(|_| saved == 0 || begun.elapsed() < SAVING) {
            let _ = std::fs::remove_file(&file);
            let output = save.output()?;
            ensure!(output.status.success(), "snapshot save: {}", String::from_utf8_lossy(&output.stderr));
            saved += 1;
        }
        ended.store(true, Ordering::Relaxed);
        Ok(begun.elapsed().as_secs_f64() / f64::from(saved.max(1)))
    });
    let (busy, took) = tokio::join!(paced(client, rate, enough), saving);
    Ok((busy?, took??))
}

fn print_listing(site: &Site, scale: &Scale) -> Result<()> {
    let begun = Instant::now();
    let mut squeue = site.command("squeue").arg("-h").stdout(Stdio::piped()).spawn()?;
    let mut output = squeue.stdout.take().context("squeue has no output")?;
    let (mut buffer, mut shown, mut peak_kib) = (vec![0; 1 << 20], 0, 0);
    while let count @ 1.. = output.read(&mut buffer)? {
        // It has sorted all rows when it writes the first one.
        if shown == 0 {
            peak_kib = memory_kib(&squeue.id().to_string(), "VmHWM:")?;
        }
        shown += buffer[..count].split(|byte| *byte == b'\n').count() - 1;
    }
    ensure!(squeue.wait()?.success(), "squeue failed");
    row("squeue of all of it, s", format!("{:.1}", begun.elapsed().as_secs_f64()));
    row("its peak of memory, MiB", (peak_kib / 1_024).to_string());
    ensure!(shown >= scale.jobs, "jobs are missing: {shown} were listed");
    Ok(())
}

/// A figure of /proc/PID/status. 0 if the process has ended, and is not yet reaped.
fn memory_kib(pid: &str, field: &str) -> Result<u64> {
    let status = std::fs::read_to_string(format!("/proc/{pid}/status"))?;
    let value = status.lines().find_map(|line| line.strip_prefix(field)?.split_whitespace().next());
    Ok(value.map_or(Ok(0), str::parse)?)
}

/// Milliseconds from SIGTERM at the leader to the next accepted submit.
fn planned_stop(site: &Site, config: &Config, runtime: &Runtime, client: &Client) -> Result<f64> {
    let leader = leader(site)?;
    let pid = site.pid(&leader)?;
    // So that the client knows the leader, like one that submits continuously.
    runtime.block_on(submit(client, true))?;
    let begun = Instant::now();
    ensure!(Command::new("kill").args(["-TERM", &pid]).status()?.success(), "kill {pid}");
    runtime.block_on(submit(client, true))?;
    let gap = begun.elapsed().as_secs_f64() * 1000.0;
    until_gone(&pid);
    start(site, &leader)?;
    until_serving(site, config, &leader)?;
    wait_whole(site)?;
    Ok(gap)
}

fn print_stops(mut gaps: Vec<f64>) {
    let most = gaps.iter().copied().fold(0.0, f64::max);
    gaps.sort_by(f64::total_cmp);
    let median = gaps.get(gaps.len() / 2).copied().unwrap_or(f64::NAN);
    row("planned stop to next submit, ms: median, most", format!("{median:.0}, {most:.0} of {}", gaps.len()));
}

fn until_gone(pid: &str) {
    while std::path::Path::new(&format!("/proc/{pid}")).exists() {
        std::thread::sleep(Duration::from_millis(10));
    }
}

/// Seconds from its start, which is now, until it answers a linearizable read.
fn until_serving(site: &Site, config: &Config, controller: &str) -> Result<f64> {
    let begun = Instant::now();
    let at = CONTROLLERS.iter().position(|name| *name == controller).context("no such controller")?;
    let door = http::doors(config)[at].clone();
    while !http::serves(&door) {
        ensure!(begun.elapsed() < START_MAX, "{controller} does not serve; see {}", site.directory.display());
        std::thread::sleep(Duration::from_millis(20));
    }
    Ok(begun.elapsed().as_secs_f64())
}

/// After `kill -9` of a follower.
fn restart_follower(site: &Site, config: &Config) -> Result<f64> {
    let leader = leader(site)?;
    let follower = CONTROLLERS.into_iter().find(|name| *name != leader).context("no follower")?;
    let pid = site.pid(follower)?;
    ensure!(Command::new("kill").args(["-9", &pid]).status()?.success(), "kill {follower}");
    until_gone(&pid);
    start(site, follower)?;
    until_serving(site, config, follower)
}

/// Seconds from starting all controllers, after `kill -9` of all, to the next accepted submit.
fn restart_all(site: &Site, runtime: &Runtime, client: &Client) -> Result<f64> {
    for name in CONTROLLERS {
        let pid = site.pid(name)?;
        ensure!(Command::new("kill").args(["-9", &pid]).status()?.success(), "kill {name}");
        until_gone(&pid);
    }
    let begun = Instant::now();
    for name in CONTROLLERS {
        start(site, name)?;
    }
    runtime.block_on(submit(client, true))?;
    Ok(begun.elapsed().as_secs_f64())
}
