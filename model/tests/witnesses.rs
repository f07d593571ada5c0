//! The safety argument of docs/internals/protocols.md: real agents and the leader's rule, with any partitions, delays
//! and restarts.

use std::collections::BTreeMap;

use muster_model::agent::{Action, Agent, AgentOptions, Input};
use muster_model::cluster::{Provable, Unvouched};
use muster_proto::durable::{Witness, WitnessSet};
use muster_proto::wire::{FencingToken, HeartbeatAck, Registered};
use proptest::prelude::*;

const OPTIONS: AgentOptions =
    AgentOptions { kill_wait_s: 1, prolog: false, epilog: false, has_freezer: false, names_proof: true };
/// Time advances in steps of 1.
const LEASE: u64 = 32;
const HEARTBEAT: u64 = LEASE / 8;
/// Node 0 has the work. The others are its witnesses.
const NODES: usize = 6;

/// The delay of a message; `None`: it is lost.
type Link = Option<u64>;

/// The network for some time.
#[derive(Clone, Copy, Debug)]
struct Phase {
    length: u64,
    /// Between each node and the leader.
    to_leader: [Link; NODES],
    /// Between node 0 and each witness.
    to_witness: [Link; NODES],
    /// At its start, the daemon of this node restarts. `NODES`: another controller becomes leader.
    restart: Option<usize>,
}

const CALM: Phase = Phase { length: 8, to_leader: [Some(0); NODES], to_witness: [Some(0); NODES], restart: None };

enum Message {
    Heartbeat { node: usize, seq: u64, acked: u64, unvouched: u64 },
    Ack { node: usize, seq: u64 },
    Ask { witness: usize, asked_ms: u64 },
    Vouch { witness: usize, asked_ms: u64 },
}

/// What a leader has in memory.
#[derive(Default)]
struct Leader {
    /// When node 0 was last heard, or the term began.
    heard: u64,
    /// Number and arrival of the last heartbeat.
    last: [Option<(u64, u64)>; NODES],
    /// From, until.
    unvouched: [Option<(i64, u64)>; NODES],
}

struct World {
    now: u64,
    phase: Phase,
    agents: Vec<Agent>,
    acked: [u64; NODES],
    leader: Leader,
    lost: Provable,
    messages: BTreeMap<u64, Vec<Message>>,
    /// When the supervisors on node 0 kill its work.
    until: u64,
    is_proven: bool,
    has_ended: bool,
    has_run_twice: bool,
}

fn fencing_token() -> Option<FencingToken> {
    Some(FencingToken { cluster_id: vec![1; 16].into(), generation: 1, term: 1, log_index: 0 })
}

fn registered(node: usize) -> Agent {
    let witnesses = (1..NODES as u32).map(|node| Witness { node, ..Witness::default() }).collect();
    let witnesses = (node == 0).then_some(WitnessSet { version: 1, witnesses });
    let (mut agent, _) = Agent::restore(OPTIONS, "boot", vec![], vec![], 0);
    let (fencing_token, lease_ms, lease_wanted_ms) = (fencing_token(), LEASE, LEASE);
    let told = Registered { fencing_token, epoch: 1, lease_ms, lease_wanted_ms, witnesses, ..Registered::default() };
    agent.on(Input::Registered(Box::new(told)), 0);
    agent
}

/// The world after these phases. All clocks run alike, so the leader waits without a margin.
fn run(needed: Vec<Vec<u32>>, phases: &[Phase]) -> World {
    let mut world = World {
        now: 0,
        phase: CALM,
        agents: (0..NODES).map(registered).collect(),
        acked: [0; NODES],
        leader: Leader::default(),
        lost: Provable { node: 0, epoch: 1, wait_ms: LEASE, witnesses: needed },
        messages: BTreeMap::new(),
        until: LEASE,
        is_proven: false,
        has_ended: false,
        has_run_twice: false,
    };
    for phase in [CALM].iter().chain(phases) {
        world.phase = *phase;
        phase.restart.into_iter().for_each(|node| world.restart(node));
        (0..phase.length).for_each(|_| world.step());
    }
    world
}

fn all_witnesses() -> Vec<Vec<u32>> {
    vec![(1..NODES as u32).collect()]
}

impl World {
    fn step(&mut self) {
        self.now += 1;
        for node in 0..NODES {
            self.tell(node, Input::Tick);
            if (self.now + node as u64).is_multiple_of(HEARTBEAT) {
                let (seq, acked, unvouched) = (self.now, self.acked[node], self.agents[node].unvouched_ms(self.now));
                self.tell(node, Input::Beat { seq });
                self.send(self.phase.to_leader[node], Message::Heartbeat { node, seq, acked, unvouched });
            }
        }
        while let Some(messages) = self.messages.remove(&self.now) {
            messages.into_iter().for_each(|message| self.receive(message));
        }
        self.is_proven |= self.lost.is_over(self.now - self.leader.heard, |witness| {
            let (from, until) = self.leader.unvouched[witness as usize]?;
            Some(Unvouched { from_ago_ms: (self.now as i64 - from) as u64, until_ago_ms: self.now - until })
        });
        self.has_ended |= self.now >= self.until;
        // An order that is under way could start work at any time at which the node has a lease.
        self.has_run_twice |= self.is_proven && self.now < self.until;
    }

    fn receive(&mut self, message: Message) {
        match message {
            // Its epoch is over.
            Message::Heartbeat { node: 0, .. } if self.is_proven => {}
            Message::Heartbeat { node, seq, acked, unvouched } => {
                self.leader.heard = if node == 0 { self.now } else { self.leader.heard };
                let previous = self.leader.last[node].replace((seq, self.now));
                if let Some((_, arrived)) = previous.filter(|(seq, _)| *seq == acked) {
                    self.leader.unvouched[node] = Some((self.now as i64 - unvouched as i64, arrived));
                }
                self.send(self.phase.to_leader[node], Message::Ack { node, seq });
            }
            Message::Ack { node, seq } => {
                self.acked[node] = self.acked[node].max(seq);
                let (fencing_token, lease_wanted_ms) = (fencing_token(), LEASE);
                let ack = HeartbeatAck { seq, fencing_token, renews: true, lease_wanted_ms, ..HeartbeatAck::default() };
                self.tell(node, Input::HeartbeatAcked(Box::new(ack)));
            }
            Message::Ask { witness, asked_ms } => {
                if self.agents[witness].vouch(LEASE, self.now) {
                    self.send(self.phase.to_witness[witness], Message::Vouch { witness, asked_ms });
                }
            }
            Message::Vouch { witness, asked_ms } => self.tell(0, Input::Vouched { asked_ms, witness: witness as u32 }),
        }
    }

    fn tell(&mut self, node: usize, input: Input) {
        for action in self.agents[node].on(input, self.now) {
            match action {
                Action::KeepLease { until_ms } if node == 0 => self.until = until_ms,
                Action::AskWitnesses { asked_ms, witnesses, .. } => {
                    for witness in witnesses.iter().map(|witness| witness.node as usize) {
                        self.send(self.phase.to_witness[witness], Message::Ask { witness, asked_ms });
                    }
                }
                _ => {}
            }
        }
    }

    fn send(&mut self, link: Link, message: Message) {
        if let Some(delay) = link {
            self.messages.entry(self.now + delay).or_default().push(message);
        }
    }

    fn restart(&mut self, node: usize) {
        let Some(agent) = self.agents.get_mut(node) else {
            return self.leader = Leader { heard: self.now, ..Leader::default() };
        };
        *agent = Agent::restore(OPTIONS, "boot", agent.snapshot(), vec![], self.now).0;
        agent.resume_lease(if node == 0 { self.until } else { 0 }, self.now);
    }
}

fn phase() -> impl Strategy<Value = Phase> {
    let link = |cut| prop_oneof![cut => Just(None), 4 => Just(Some(0)), 1 => (1..LEASE).prop_map(Some)];
    let (to_leader, to_witness) = (prop::array::uniform6(link(5)), prop::array::uniform6(link(1)));
    let restart = prop::option::weighted(0.3, 0..=NODES);
    (1..2 * LEASE, to_leader, to_witness, restart, prop::bool::weighted(0.8)).prop_map(
        |(length, mut to_leader, to_witness, restart, is_cut_off)| {
            to_leader[0] = to_leader[0].filter(|_| !is_cut_off);
            Phase { length, to_leader, to_witness, restart }
        },
    )
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 1_000, failure_persistence: None, ..ProptestConfig::default() })]

    #[test]
    fn a_node_has_no_lease_once_the_leader_takes_it_as_ended(phases in prop::collection::vec(phase(), 1..10)) {
        prop_assert!(!run(all_witnesses(), &phases).has_run_twice);
    }
}

#[test]
fn an_outage_of_all_controllers_ends_no_lease_although_daemons_restart_and_two_witnesses_are_down() {
    let to_witness = [None, None, None, Some(1), Some(1), Some(1)];
    let outage = |restart| Phase { length: 5 * LEASE, to_leader: [None; NODES], to_witness, restart };
    let back = Phase { length: 2 * LEASE, restart: Some(NODES), ..CALM };
    let world = run(all_witnesses(), &[outage(None), outage(Some(0)), outage(Some(3)), back]);
    assert!(!world.has_ended && !world.is_proven);
}

#[test]
fn a_node_that_is_cut_off_from_the_leader_is_proven_dead_whether_it_reaches_its_witnesses_or_not() {
    for link in [None, Some(0)] {
        let mut phase = Phase { length: LEASE + 2 * HEARTBEAT, to_witness: [link; NODES], ..CALM };
        phase.to_leader[0] = None;
        let world = run(all_witnesses(), &[phase]);
        assert!(world.has_ended && world.is_proven && !world.has_run_twice);
    }
}

#[test]
fn a_leader_that_ignores_the_witnesses_runs_a_job_twice() {
    let split = [Phase { length: 3 * LEASE, to_leader: [None, None, None, None, Some(0), Some(0)], ..CALM }];
    assert!(run(Vec::new(), &split).has_run_twice);
    let world = run(all_witnesses(), &split);
    assert!(!world.has_ended && !world.is_proven);
}
