//! The hosts of the simulated site: controllers, nodes and the login host.

use std::cell::Cell;
use std::collections::BTreeMap;
use std::future::pending;
use std::rc::Rc;
use std::sync::Arc;
use std::sync::atomic::{AtomicI64, AtomicU16, Ordering};
use std::time::Duration;

use muster_channel::{NoAuth, Platform, Random};
use muster_controller::{Controller, NoMail, Settings, Timers};
use muster_model::agent::AgentOptions;
use muster_noded::Noded;
use muster_raft_store::{MemoryDisk, StoreKind};
use turmoil::Sim;

use super::bmc::{Bmcs, Manner};
use super::chance::{Dice, mixed};
use super::changes::Changes;
use super::clock;
use super::links::Links;
use super::machine::Machine;
use super::munged::Munged;
use super::net::SimNet;
use super::programs::{SimPrograms, Switches};
use super::seats::Seats;
use super::site::{self, CLIENT_PORT, CLUSTER, LOGIN, NODE_PORT, REPLICA_PORT, SLURM_UID, Shape};
use super::steps::SimSteps;
use super::trace::Trace;
use crate::oracle::Oracle;

/// Largest error of a host's clock, ms.
pub(super) const SKEW_MS_MAX: u64 = 1_500;
/// Log entries between two flushes of the rows. A run has a few thousand.
const SNAPSHOT_EVERY: u64 = 200;
/// How often a spare controller checks whether it was added.
const SPARE_LOOK: Duration = Duration::from_millis(20);
/// Pause between two health checks of a controller.
const HEALTH_CHECK: Duration = Duration::from_millis(200);
/// Interval of a node's heartbeats.
const HEARTBEAT: Duration = Duration::from_millis(250);

/// Everything that survives the hosts.
#[derive(Clone)]
pub(crate) struct World {
    /// Decides everything.
    pub(crate) seed: u64,
    /// Its size and kind.
    pub(crate) shape: Shape,
    /// The record of the run.
    pub(crate) oracle: Oracle,
    /// The trace of the run.
    pub(crate) trace: Trace,
    /// Controllers that run.
    pub(crate) seats: Seats,
    /// By name.
    pub(crate) machines: Arc<BTreeMap<String, Machine>>,
    /// The devices that switch nodes off.
    pub(crate) bmcs: Bmcs,
    /// The links that are cut.
    pub(crate) links: Links,
    /// Changes by people.
    pub(crate) changes: Changes,
    /// By controller.
    pub(crate) disks: BTreeMap<String, MemoryDisk>,
    /// By controller.
    pub(crate) munged: BTreeMap<String, Munged>,
    /// Error of each controller's clock, ms.
    pub(crate) skews: BTreeMap<String, Arc<AtomicI64>>,
    /// The Raft port of controllers that start now.
    pub(crate) replica_port: Arc<AtomicU16>,
    /// Orders of power saving.
    pub(crate) switches: Switches,
    /// Dynamic nodes whose daemons are to be restarted.
    pub(crate) restarts: Arc<std::sync::Mutex<Vec<String>>>,
    /// The file that a restore reads.
    pub(crate) snapshot: Arc<std::sync::OnceLock<Vec<u8>>>,
}

impl World {
    /// No host is running yet.
    pub(crate) fn new(seed: u64, shape: Shape, trace: Trace) -> Self {
        let oracle = Oracle::default();
        let machine = |name: String| (name.clone(), Machine::new(&name, &oracle, &trace));
        let machines = Arc::new(shape.node_names().into_iter().map(machine).collect());
        let disk = |name: String| (name.clone(), MemoryDisk::new(mixed(seed, &name)));
        let controllers = [shape.controllers(), shape.spares()].concat();
        let disks = controllers.iter().cloned().map(disk).collect();
        let munged = controllers.iter().map(|name| (name.clone(), Munged::new())).collect();
        let skew =
            |name: String| (name.clone(), Arc::new(AtomicI64::new(skew_ms(seed, &name) + shape.clock_ahead_ms())));
        let skews = controllers.into_iter().map(skew).collect();
        let (seats, bmcs, changes) = (Seats::default(), bmcs(seed, &shape), Changes::new(&shape));
        let (replica_port, switches) = (Arc::new(REPLICA_PORT.into()), Switches::default());
        oracle.seen().site.has_programs = shape.site;
        oracle.seen().links.controllers = shape.controllers();
        LOGIN.clone_into(&mut oracle.seen().links.login);
        Self {
            links: Links::new(&oracle),
            seed,
            shape,
            trace,
            seats,
            bmcs,
            machines,
            changes,
            disks,
            munged,
            skews,
            oracle,
            replica_port,
            switches,
            restarts: Arc::default(),
            snapshot: Arc::default(),
        }
    }

    pub(crate) fn start_controllers(&self, sim: &mut Sim<'_>) {
        for name in [self.shape.controllers(), self.shape.spares()].concat() {
            let (world, starts) = (self.clone(), Rc::new(Cell::new(0)));
            sim.host(name.clone(), move || {
                starts.set(starts.get() + 1);
                world.clone().controller(name.clone(), starts.get())
            });
        }
    }

    /// Starts every controller and node.
    pub(crate) fn start(&self, sim: &mut Sim<'_>) {
        self.start_controllers(sim);
        for machine in self.machines.values().cloned() {
            let (world, starts) = (self.clone(), Rc::new(Cell::new(0)));
            sim.host(machine.name.clone(), move || {
                starts.set(starts.get() + 1);
                world.clone().node(machine.clone(), (machine.name.clone(), NODE_PORT), starts.get())
            });
        }
    }

    /// The environment of `host` at its `start`th start.
    pub(crate) fn platform(&self, host: &str, start: u64) -> Platform {
        let own = || Arc::new(AtomicI64::new(skew_ms(self.seed, host) + self.shape.clock_ahead_ms()));
        let skew = self.skews.get(host).cloned().unwrap_or_else(own);
        let random = self.random(host, start);
        let is_daemon = self.disks.contains_key(host) || self.machines.contains_key(host);
        let net = Arc::new(SimNet {
            host: if is_daemon { host } else { LOGIN }.to_owned(),
            machines: self.machines.clone(),
            links: self.shape.links.map(|_| self.links.clone()),
        });
        Platform { net, wall_ms: clock::wall(skew), random, free_memory_mib: Arc::new(|| None) }
    }

    fn random(&self, host: &str, start: u64) -> Random {
        Random::from_seed(mixed(self.seed, &format!("{host} {start}")))
    }

    async fn controller(self, name: String, start: u64) -> turmoil::Result {
        while !self.changes.wants(&name) && start == 1 {
            tokio::time::sleep(SPARE_LOOK).await;
        }
        let files = self.shape.files(&self.changes);
        let (shape, changes) = (self.shape, self.changes.clone());
        let timers = Timers {
            heartbeat: if shape.crowd { Timers::default().heartbeat } else { HEARTBEAT },
            look_again: Duration::from_millis(250),
            ask_to_join: Duration::from_millis(100),
            health_check: HEALTH_CHECK,
            advance_usage: self.shape.accounts.then_some(Duration::from_millis(1_300)),
            ..Timers::default()
        };
        let port = self.replica_port.load(Ordering::Relaxed);
        let others = self.changes.members().into_iter().filter(|other| *other != name);
        let settings = Settings {
            name: name.clone(),
            client_listen: format!("0.0.0.0:{CLIENT_PORT}"),
            replica_listen: format!("0.0.0.0:{port}"),
            advertise: Some(name.clone()),
            store: StoreKind::Memory(self.disks[&name].clone()),
            files,
            read_files: Arc::new(move || Ok(shape.files(&changes))),
            controllers: self.shape.client_doors(),
            replica_addresses: others.map(|other| (other.clone(), format!("{other}:{port}"))).collect(),
            mailer: Arc::new(NoMail),
            programs: Arc::new(SimPrograms::new(&self, self.random(&format!("{name} programs"), start))),
            fence_agents: Arc::new(self.bmcs.agents(&name, &self.trace, self.random(&format!("{name} agents"), start))),
            home: None,
            own_uid: SLURM_UID,
            timers,
            raft_runtime: None,
            listing_runtime: None,
            history_runtime: None,
            scheduler_runtime: None,
            random_seed: Some(mixed(self.seed, &format!("{name} raft {start}"))),
            // Frequent enough that runs include purges, and followers that need a snapshot.
            snapshot_every: (!shape.crowd).then_some(SNAPSHOT_EVERY),
            feature_level_max: self.shape.upgrades().then(|| self.changes.level(&name)),
            try_start: None,
            is_inside: false,
            had_store: false,
            fallback: None,
        };
        let users = Arc::new(site::users(&self.shape));
        let credentials = Arc::new(self.munged[&name].clone());
        let started = Controller::start(settings, self.platform(&name, start), credentials, users).await;
        let why = match started {
            Ok(controller) => {
                let controller = Arc::new(controller);
                self.seats.enter(&name, controller.clone());
                controller.failed().await
            }
            Err(why) => format!("did not start: {why}"),
        };
        self.trace.event(&format!("{name} ended by itself: {why}"));
        if self.changes.excuse(&name) || self.changes.is_too_old(&name, &why) {
            self.seats.end(&name, &why);
        } else {
            self.seats.failed(&name, &why);
        }
        pending().await
    }

    pub(super) async fn node(self, machine: Machine, (host, port): (String, u16), start: u64) -> turmoil::Result {
        let name = machine.name.clone();
        let booted_ms = machine.booted_ms();
        let settings = muster_noded::Settings {
            cluster: CLUSTER.to_owned(),
            node_name: name.clone(),
            controllers: self.shape.client_doors(),
            names: self.shape.names(),
            listen: format!("0.0.0.0:{port}"),
            advertise: Some(format!("{host}:{port}")),
            machine: [name.as_bytes(), &[0; 32]].concat()[..32].to_vec(),
            boot_id: machine.boot_id(),
            spool_id: machine.spool_id(),
            journal_complete: !machine.has_lost_a_spool(),
            config_follower: None,
            hardware: site::hardware(),
            boot_ms: clock::EPOCH_MS + booted_ms,
            version: "sim".to_owned(),
            agent: AgentOptions {
                kill_wait_s: 1,
                prolog: true,
                epilog: !name.ends_with('1'),
                has_freezer: true,
                names_proof: true,
            },
            admins: vec![0, SLURM_UID],
            config_store: Arc::new(machine.config.clone()),
            dynamic_keys: self.shape.dynamic_keys(&name),
            labels: Default::default(),
            meters: self.shape.accounts.then(|| Arc::new(machine.clone()) as _),
            checks_health: true,
            boot_clock_ms: clock::since_boot(booted_ms),
        };
        let steps = Arc::new(SimSteps::new(machine.clone(), self.random(&format!("{name} steps"), start)));
        let credentials = Arc::new(NoAuth::new(0, 0));
        let journal = Arc::new(machine.journal.clone());
        let started = Noded::start(settings, self.platform(&name, start), credentials, steps, journal).await;
        let why = match started {
            Ok(mut noded) => noded.ended().await.err().map_or_else(|| "stopped".to_owned(), |why| why.to_string()),
            Err(why) => format!("did not start: {why}"),
        };
        self.trace.event(&format!("{name} ended by itself: {why}"));
        self.seats.failed(&name, &why);
        pending().await
    }
}

fn skew_ms(seed: u64, host: &str) -> i64 {
    let skew = mixed(seed, &format!("{host} skew")) % (2 * SKEW_MS_MAX);
    i64::try_from(skew).expect("small") - i64::try_from(SKEW_MS_MAX).expect("small")
}

/// The devices from the story, or from the seed.
fn bmcs(seed: u64, shape: &Shape) -> Bmcs {
    let mut dice = Dice::new(seed, "devices");
    let manner = |name| {
        (
            name,
            shape
                .story
                .and_then(|story| story.devices)
                .map(|devices| devices.manner)
                .unwrap_or_else(|| Manner::draw(&mut dice)),
        )
    };
    let leaders_links = shape.story.map(|story| story.leaders_bmc_links).unwrap_or_default();
    Bmcs::new(shape.node_names().into_iter().map(manner).collect(), leaders_links)
}
