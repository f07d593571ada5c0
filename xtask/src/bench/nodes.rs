//! `cargo xtask bench nodes`: measures how long jobs take on many nodes, how long the nodes need to find the next leader
//! after `kill -9` of the old one, and whether any of them is marked down. With `--relayed` no node reaches the leader, and
//! the followers that relay are killed instead.
//!
//! The controllers are real. The nodes are many production node daemons in this process. Their steps end at once. Session, agent
//! and credentials are those of `muster-noded`. Journals are in memory. Up to 2,000 nodes also accept srun.

mod cut_link;
mod idle;
mod in_turn;
mod wide_step;

use std::process::Command;
use std::sync::Arc;
use std::time::{Duration, Instant};

use anyhow::{Context, Result, bail, ensure};
use muster_channel::tls::Role;
use muster_channel::{Credentials, Munge, Names, Platform};
use muster_dialect::conf::Config;
use muster_model::agent::AgentOptions;
use muster_noded::journal::MemoryJournal;
use muster_noded::{Noded, Settings};
use muster_proto::durable::Hardware;

use super::caller::{config, with_tls};
use super::failover::{leader, start, wait_whole};
use super::http;
use super::site::Site;
use cut_link::CutLink;
use idle::{QuickSteps, Unreachable};
use in_turn::InTurn;

/// The size of the benchmark.
pub(crate) struct Nodes {
    /// Node daemons in this process.
    pub(crate) nodes: usize,
    /// How often the leader is killed.
    pub(crate) kills: usize,
    /// The nodes have no link to the leader.
    pub(crate) are_relayed: bool,
    /// A figure that misses its goal is an error.
    pub(crate) checks_goals: bool,
}

/// Real node daemons of `deploy/demo`. They also have sessions.
const REAL: usize = 4;
/// Time for all nodes to connect.
const CROWD_MAX: Duration = Duration::from_secs(300);
/// For the first registration of all nodes, and for their return after each kill.
const GOAL: Duration = Duration::from_secs(10);
/// Each look costs the controllers a pass over all nodes.
const LOOK_AGAIN: Duration = Duration::from_millis(200);
/// Tasks of one array. Slurm's default allows 1,000.
const ARRAY_TASKS: usize = 1_000;

/// Runs the benchmark and prints the results.
pub(crate) fn run(nodes: &Nodes) -> Result<()> {
    let variables = [("MUSTER_DEMO_SIMULATED", nodes.nodes.to_string())];
    let site = Site::muster_with(&variables)?;
    println!("machine: {}", super::disk::machine());
    println!("credentials: munge, one munged for controllers and nodes; TLS, with a certificate for each node");
    let config = config(&site)?;
    let cut = if nodes.are_relayed { Some(address_of(&config, &leader(&site)?)?) } else { None };
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
    let (stop, stopped) = tokio::sync::oneshot::channel::<()>();
    let platforms = platforms(&site, &config, nodes.nodes, cut)?;
    let begun = Instant::now();
    std::thread::scope(|scope| -> Result<()> {
        let (site, config) = (&site, &config);
        scope.spawn(move || {
            runtime.block_on(async {
                let held = crowd(site, config, platforms).await;
                if let Err(why) = &held {
                    eprintln!("the nodes did not start: {why:#}");
                }
                // Dropping the sender is the signal.
                let _ = stopped.await;
            });
        });
        let measured = measure(site, config, nodes, begun);
        drop(stop);
        measured
    })
}

fn measure(site: &Site, config: &Config, nodes: &Nodes, begun: Instant) -> Result<()> {
    let all = nodes.nodes + REAL;
    until_all(config, all, None)?;
    let registered = begun.elapsed();
    println!("{:<48} {:>10.1}", format!("{all} nodes registered for the first time, s"), registered.as_secs_f64());
    run_jobs(site, nodes.nodes)?;
    if nodes.nodes <= wide_step::NODES_MAX {
        wide_step::measure(site, nodes.nodes)?;
    }
    let (mut figures, mut any_down) = (Vec::new(), false);
    for kill in 0..nodes.kills {
        // The leader must have heard all nodes before it is killed.
        std::thread::sleep(Duration::from_secs(5));
        let name = if nodes.are_relayed { follower(site, config, kill)? } else { leader(site)? };
        let pid = site.pid(&name)?;
        ensure!(Command::new("kill").args(["-9", &pid]).status()?.success(), "kill {pid}");
        let killed = Instant::now();
        // The leader needs a moment to notice that the sessions of a relay have ended.
        std::thread::sleep(LOOK_AGAIN);
        let quarters = until_all(config, all, Some(killed))?;
        let took = killed.elapsed().as_secs_f64();
        println!(
            "{:<48} {took:>10.1}   a quarter, half, three quarters: {quarters}",
            format!("re-homed after kill -9 of {}, s", if nodes.are_relayed { "a relay" } else { "the leader" })
        );
        figures.push(took);
        start(site, &name)?;
        wait_whole(site)?;
        let states = site.run("sinfo", &["-h", "-N", "-o", "%T"])?;
        let down = states.lines().filter(|state| state.contains("down") || state.contains('*')).count();
        println!("{:<48} {down:>10}   of {}", "nodes down or not responding", states.lines().count());
        any_down |= down != 0;
    }
    let most = figures.iter().copied().fold(0.0, f64::max);
    if nodes.kills != 0 {
        println!("{:<48} {:>10.1}   most {most:.1} of {}", "median, s", super::median(figures), nodes.kills);
    }
    let is_met = registered <= GOAL && most <= GOAL.as_secs_f64() && !any_down;
    ensure!(is_met || !nodes.checks_goals, "the goal is registration and return within {GOAL:?}, and no node down");
    Ok(())
}

fn address_of(config: &Config, controller: &str) -> Result<String> {
    let mut all = config.slurmctld_hosts.iter().zip(http::doors(config));
    all.find(|(host, _)| host.name == controller).map(|(_, address)| address).context("the leader is not in slurm.conf")
}

/// The followers take turns.
fn follower(site: &Site, config: &Config, turn: usize) -> Result<String> {
    let leader = leader(site)?;
    let followers = config.slurmctld_hosts.iter().filter(|host| host.name != leader);
    followers.cycle().nth(turn).map(|host| host.name.clone()).context("there is no follower")
}

/// One job on all simulated nodes, and then as many small jobs as there are nodes. Their steps end at once.
fn run_jobs(site: &Site, nodes: usize) -> Result<()> {
    let (all, tasks) = (format!("-N{nodes}"), format!("--array=1-{}", nodes.min(ARRAY_TASKS)));
    let common = ["-Q", "-t1", "-p", "crowd", "-o", "/dev/null", "--wrap", "true"];
    let wide = (format!("one job on {nodes} nodes, s"), all.as_str(), 1);
    let small = (format!("{nodes} small jobs, s"), tasks.as_str(), nodes.div_ceil(ARRAY_TASKS));
    for (name, size, times) in [wide, small] {
        let begun = Instant::now();
        for _ in 0..times {
            site.run("sbatch", &[&[size][..], &common].concat())?;
        }
        while !site.run("squeue", &["-h"])?.trim().is_empty() {
            ensure!(begun.elapsed() < CROWD_MAX, "{name}: not all jobs have ended");
            std::thread::sleep(LOOK_AGAIN);
        }
        println!("{name:<48} {:>10.1}", begun.elapsed().as_secs_f64());
    }
    Ok(())
}

/// Waits until the leader has a session with each node. Returns the times for a quarter,
/// half and three quarters of them.
fn until_all(config: &Config, all: usize, since: Option<Instant>) -> Result<String> {
    let begun = Instant::now();
    let mut reached = Vec::new();
    loop {
        let sessions = sessions(config);
        while reached.len() < 3 && sessions * 4 >= all * (reached.len() + 1) {
            reached.push(format!("{:.1}", since.unwrap_or(begun).elapsed().as_secs_f64()));
        }
        if sessions >= all {
            return Ok(reached.join(", "));
        }
        if begun.elapsed() > CROWD_MAX {
            bail!("{sessions} of {all} nodes have a session after {CROWD_MAX:?}");
        }
        std::thread::sleep(LOOK_AGAIN);
    }
}

/// The number of sessions at the leader; 0: there is none.
fn sessions(config: &Config) -> usize {
    let of = |address: &String| {
        let page = http::get(address, "/metrics").ok()?;
        let leads = http::figure(&page, "muster_raft_leads")? > 0.0;
        leads.then(|| http::figure(&page, "muster_node_sessions").map(|count| count as usize))?
    };
    http::doors(config).iter().find_map(of).unwrap_or(0)
}

/// The network of each node. `cut`: the address of a controller that the nodes do not reach.
fn platforms(site: &Site, config: &Config, nodes: usize, cut: Option<String>) -> Result<Vec<Platform>> {
    let mut platform = Platform::real();
    if nodes > wide_step::NODES_MAX {
        platform.net = Arc::new(InTurn(Arc::new(Unreachable::default())));
    }
    if let Some(address) = cut {
        platform.net = Arc::new(CutLink { net: platform.net, address });
    }
    (1..=nodes).map(|number| with_tls(site, config, platform.clone(), Role::Node, &format!("s{number}"))).collect()
}

async fn crowd(site: &Site, config: &Config, platforms: Vec<Platform>) -> Result<Vec<Noded>> {
    let credentials: Arc<dyn Credentials> = Arc::new(Munge::load(Some(&site.directory.join("run/munge.sock")))?);
    let mut held = Vec::new();
    for (number, platform) in (1..).zip(platforms) {
        let settings = settings(config, &platform, number);
        let journal = Arc::new(MemoryJournal::default());
        let steps = Arc::new(QuickSteps::default());
        let noded = Noded::start(settings, platform, credentials.clone(), steps, journal).await;
        held.push(noded.context("a node daemon does not start")?);
    }
    Ok(held)
}

fn settings(config: &Config, platform: &Platform, number: usize) -> Settings {
    let boot = Instant::now();
    let mut machine = vec![0; 32];
    machine[..8].copy_from_slice(&(number as u64).to_be_bytes());
    let hardware = Hardware {
        sockets: 1,
        cores_per_socket: 64,
        threads_per_core: 1,
        cpus: 64,
        real_memory_mib: 20_000,
        ..Hardware::default()
    };
    Settings {
        cluster: config.cluster_name.clone(),
        node_name: format!("s{number}"),
        controllers: http::doors(config),
        names: Names::of(config.slurmctld_hosts.iter().map(|host| host.name.clone()).zip(http::doors(config))),
        listen: "127.0.0.1:0".into(),
        advertise: None,
        machine,
        boot_id: format!("boot-{number}"),
        spool_id: platform.random.id().to_vec(),
        journal_complete: true,
        hardware,
        boot_ms: (platform.wall_ms)(),
        version: env!("CARGO_PKG_VERSION").into(),
        agent: AgentOptions { kill_wait_s: 30, prolog: false, epilog: false, has_freezer: false, names_proof: true },
        admins: vec![0],
        // 0: their slurm.conf is not compared with that of the controllers.
        config_follower: None,
        config_store: Arc::new(MemoryJournal::default()),
        dynamic_keys: Default::default(),
        labels: Default::default(),
        meters: None,
        checks_health: false,
        boot_clock_ms: Arc::new(move || boot.elapsed().as_millis() as u64),
    }
}
