//! Thousands of nodes find a leader: for the first time, after its death, and all at once after a restart.
//!
//! Processors take no virtual time. So the times are those of the protocol, and the processor time is reported beside them.

use std::collections::BTreeMap;
use std::io::{IsTerminal, stderr};

use muster_proto::durable::NodeBase;
use turmoil::Sim;

use super::chance::Dice;
use super::run::{Report, cpu_seconds, new_sim};
use super::seats::{look, look_for_leader};
use super::site::{LOGIN, Shape};
use super::trace::Trace;
use super::world::World;
use super::{clients, panics};

/// Node daemons on one simulated host. The cost of a step grows with the square of the hosts.
const NODES_OF_HOST: usize = 2_000;
const FIRST_PORT: u16 = 10_000;
/// Time for all nodes to find a leader, virtual ms.
const RETURN_MS_MAX: u64 = 120_000;
const LOOK_MS: u64 = 50;

struct Crowd {
    // The first field, so that hosts are dropped before the world that they use.
    sim: Sim<'static>,
    world: World,
    hosts: Vec<String>,
    figures: BTreeMap<&'static str, u64>,
}

/// The figures are in `reached`.
pub(super) fn run(seed: u64, shape: &Shape) -> Report {
    let before = cpu_seconds();
    panics::begin();
    let world = World::new(seed, *shape, Trace::new(false));
    let mut crowd = Crowd { sim: new_sim(seed), world, hosts: Vec::new(), figures: BTreeMap::new() };
    let mut breaches: Vec<String> = crowd.play().err().into_iter().collect();
    breaches.extend(crowd.world.seats.failures().into_iter().chain(panics::take()));
    let (virtual_ms, trace_hash) = (crowd.now_ms(), crowd.world.trace.hash());
    let reached = std::mem::take(&mut crowd.figures);
    Report { seed, trace_hash, trace: Vec::new(), breaches, reached, virtual_ms, cpu_seconds: cpu_seconds() - before }
}

impl Crowd {
    fn play(&mut self) -> Result<(), String> {
        self.world.start_controllers(&mut self.sim);
        let world = self.world.clone();
        self.sim.client(LOGIN, async move {
            clients::found(&world).await;
            Ok(())
        });
        let wanted = self.world.shape.replicas;
        let all_vote =
            |replica: &muster_raft_store::Replica| replica.members().iter().filter(|it| it.voter).count() == wanted;
        self.until(|world| world.seats.replicas().iter().filter(|(_, replica)| all_vote(replica)).count() == wanted)?;
        self.start_nodes();
        self.measure([
            "first registration: virtual ms",
            "first registration: log entries",
            "first registration: CPU ms",
        ])?;
        // The first nodes register again for their witnesses.
        let settled_ms = self.now_ms() + 10_000;
        self.until_ms(settled_ms)?;
        if self.world.shape.bad_day {
            let sync_ms = Dice::new(self.world.seed, "crowd").between(100, 500);
            self.world.disks.values().for_each(|disk| disk.set_sync_ms(sync_ms));
            self.hosts.iter().for_each(|host| self.sim.bounce(host.as_str()));
        }
        let leader = look_for_leader(&self.world.seats).ok_or("liveness: there is no leader")?;
        self.world.seats.leave(&leader);
        self.sim.crash(leader);
        self.measure(["return: virtual ms", "return: log entries", "return: CPU ms"])
    }

    fn start_nodes(&mut self) {
        let machines: Vec<_> = self.world.machines.values().cloned().collect();
        for (number, machines) in machines.chunks(NODES_OF_HOST).enumerate() {
            let (host, world, machines) = (format!("crowd{number}"), self.world.clone(), machines.to_vec());
            let starts = std::cell::Cell::new(0);
            self.hosts.push(host.clone());
            self.sim.host(host.clone(), move || {
                starts.set(starts.get() + 1);
                let (world, host, machines, start) = (world.clone(), host.clone(), machines.clone(), starts.get());
                async move {
                    for (machine, port) in machines.into_iter().zip(FIRST_PORT..) {
                        tokio::task::spawn_local(world.clone().node(machine, (host.clone(), port), start));
                    }
                    std::future::pending().await
                }
            });
        }
    }

    /// Waits until the leader has a session with each node.
    fn measure(&mut self, [time, entries, processor]: [&'static str; 3]) -> Result<(), String> {
        let index = |world: &World| world.seats.replicas().iter().map(|(_, it)| it.digest().0).max().unwrap_or(0);
        let (began_ms, first_index, before) = (self.now_ms(), index(&self.world), cpu_seconds());
        self.until(|world| world.seats.node_sessions() == world.shape.nodes)?;
        let cpu_ms = ((cpu_seconds() - before) * 1_000.0) as u64;
        self.figures.extend([
            (time, self.now_ms() - began_ms),
            (entries, index(&self.world) - first_index),
            (processor, cpu_ms),
        ]);
        Ok(())
    }

    fn until(&mut self, is_so: impl Fn(&World) -> bool) -> Result<(), String> {
        let limit_ms = self.now_ms() + RETURN_MS_MAX;
        while !is_so(&self.world) {
            if self.now_ms() > limit_ms {
                return Err(format!("liveness: only {} nodes have a session", self.world.seats.node_sessions()));
            }
            self.until_ms(self.now_ms() + LOOK_MS)?;
        }
        Ok(())
    }

    /// No node has a fault, so none may be lost.
    fn until_ms(&mut self, at_ms: u64) -> Result<(), String> {
        while self.now_ms() < at_ms {
            self.sim.step().map_err(|why| format!("a host ended: {why}"))?;
        }
        if stderr().is_terminal() {
            eprint!("\r{at_ms} virtual ms: {} nodes have a session\x1b[K\r", self.world.seats.node_sessions());
        }
        let replicas = self.world.seats.replicas();
        let down =
            |it| look(it, |cluster| cluster.nodes.iter().filter(|node| node.row.base() == NodeBase::Down).count());
        match replicas.first().map_or(0, |(_, replica)| down(replica)) {
            0 => Ok(()),
            down => Err(format!("P10 always-on: {down} healthy nodes are down at {at_ms}")),
        }
    }

    fn now_ms(&self) -> u64 {
        u64::try_from(self.sim.elapsed().as_millis()).expect("a run takes less than an age")
    }
}
