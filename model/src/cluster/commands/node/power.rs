//! `AdvancePower`, and the requests of operators: nodes are suspended and resumed
//! (docs/internals/nodes.md#power-saving).
//!
//! ```text
//! ON ──SuspendProgram──► POWERING_DOWN ──SuspendTimeout──► POWERED_DOWN ──ResumeProgram──► POWERING_UP ──registers──► ON
//!                                                               ▲                              │
//!                                                               └──── ResumeTimeout: DOWN ◄────┘
//! ```
//!
//! A node without a job is suspended, and gets no order until it has registered again. So no attempt has a process on a
//! sleeping node, and its resources there can be released without a report or a proof (P3).

use std::collections::BTreeMap;

use muster_dialect::conf::{PowerConf, PowerTimes, parameters};
use muster_dialect::{errno, hostlist};
use muster_proto::durable::power::{Request, State};
use muster_proto::durable::{
    AdvancePower, Allocation, CallRow, NodeBase, NodePhase, NodeRow, Power, RegisterNode, call_row::Kind,
};

use crate::cluster::command_result::{CommandResult, Refusal, done};
use crate::cluster::commands::node::health::{PORT_UNREACHABLE, REFUSED};
use crate::cluster::lifecycle::reboot::forget_reboot;
use crate::cluster::tables::changes::Event;
use crate::cluster::tables::cluster::Cluster;
use crate::cluster::tables::node::{Node, clear_reason};

/// Slurm's reason for a node that did not come.
const RESUME_TIMED_OUT: &str = "ResumeTimeout reached";

impl Cluster {
    pub(crate) fn advance_power(&mut self, command: &AdvancePower) -> CommandResult {
        let due = self.power_due(command, self.now_ms());
        let Some(config) = self.in_force.clone() else { return Ok(done()) };
        for (sluid, index) in due.release {
            self.set_phase(sluid, index, NodePhase::Released, "the node was powered down");
        }
        for (action, nodes) in self.by_action(&due.suspend, &[Request::Down, Request::DownAsap, Request::DownForce]) {
            self.suspend_nodes(&nodes, action.as_deref().or(config.conf.power.suspend_program.as_deref()));
        }
        due.spared.into_iter().for_each(|index| self.edit_node(index, end_request));
        due.off.into_iter().for_each(|index| self.power_off(index));
        for (action, nodes) in self.by_action(&due.resume, &[Request::Up]) {
            self.resume_nodes(&nodes, action.as_deref().or(config.conf.power.resume_program.as_deref()));
        }
        self.give_up_nodes(&due.late, &config.conf.power);
        self.events.push(Event::ScheduleAgain);
        Ok(done())
    }

    /// Groups the nodes by the `PowerAction` that came with one of these requests. `None`: the usual program runs.
    fn by_action(&self, indexes: &[u32], requests: &[Request]) -> BTreeMap<Option<String>, Vec<u32>> {
        let mut groups: BTreeMap<_, Vec<u32>> = BTreeMap::new();
        for node in indexes.iter().filter_map(|index| self.nodes.get(*index)) {
            let name = &node.row.power_action;
            let has_action = requests.contains(&node.power().request()) && self.power_action(name).is_some();
            groups.entry(has_action.then(|| name.clone())).or_default().push(node.index());
        }
        groups
    }

    /// The path and the arguments of a `PowerAction`.
    pub(super) fn power_action(&self, name: &str) -> Option<&[String]> {
        self.config()?.conf.power.action(name)
    }

    fn suspend_nodes(&mut self, nodes: &[u32], program: Option<&str>) {
        // The scripts of clouds power down whole ranges, also nodes that have never been started.
        let is_own = |index: &u32| self.nodes.get(*index).is_some_and(|node| !self.is_unjoined(node));
        let own: Vec<u32> = nodes.iter().copied().filter(is_own).collect();
        let call = self.call_power(Kind::Suspend, program, &own, PowerTimes::suspend_timeout_s);
        let (now, resets) = (self.now_ms(), self.has_parameter("idle_on_node_suspend"));
        for index in nodes {
            self.edit_node(*index, |row| {
                let power = row.power.unwrap_or_default();
                if resets || power.request() == Request::DownForce {
                    make_idle(row);
                }
                end_request(row);
                if row.reboot.is_some() {
                    forget_reboot(row);
                }
                row.not_responding = false;
                let (state, suspended_ms) = (State::PoweringDown.into(), now);
                row.power = Some(Power { state, suspended_ms, call, resumed_ms: power.resumed_ms, ..Power::default() });
            });
        }
    }

    /// From now on jobs may be placed on the node. They get an epoch that no daemon has ever had.
    pub(crate) fn power_off(&mut self, index: u32) {
        let is_cloud = self.nodes.get(index).is_some_and(|node| node.is_cloud());
        let epoch = self.meta.next_epoch;
        self.meta.next_epoch += 1;
        self.edit_node(index, |row| {
            row.power.get_or_insert_default().set_state(State::PoweredDown);
            (row.epoch, row.not_responding) = (epoch, false);
            if row.base() == NodeBase::Unknown {
                row.set_base(NodeBase::Up);
            }
            if is_cloud {
                (row.machine, row.address, row.node_addr, row.host_name, row.topology) = Default::default();
            }
        });
        // Only a heartbeat would lift this drain, and a drained node gets no job that wakes it.
        self.lift_drain(index, |cause| cause.starts_with(REFUSED));
        // The leader probes only nodes that are awake.
        self.lift_drain(index, |cause| cause.starts_with(PORT_UNREACHABLE));
        // After `EndAdoption`, a node that sleeps owes no report.
        if !self.awaits_nodes() {
            self.note_reported(index);
        }
    }

    /// A cloud node that has never registered starts powered down.
    pub(crate) fn power_off_new_cloud_nodes(&mut self) {
        if self.config().is_some_and(|config| config.conf.power.is_on()) {
            let new = self.nodes.iter().filter(|node| node.is_cloud() && node.row.epoch == 0);
            new.map(|node| node.index()).collect::<Vec<_>>().into_iter().for_each(|index| self.power_off(index));
        }
    }

    fn resume_nodes(&mut self, nodes: &[u32], program: Option<&str>) {
        self.call_power(Kind::Resume, program, nodes, PowerTimes::resume_timeout_s);
        let now = self.now_ms();
        for index in nodes {
            self.edit_node(*index, |row| {
                let power = row.power.get_or_insert_default();
                power.set_state(State::PoweringUp);
                power.resumed_ms = now;
                forget_up(power);
            });
        }
    }

    /// Sets the nodes DOWN, and requeues their jobs. The next `AdvancePower` releases the resources.
    fn give_up_nodes(&mut self, nodes: &[u32], conf: &PowerConf) {
        let program = conf.resume_fail_program.as_deref();
        let (call, now) =
            (self.call_power(Kind::Suspend, program, nodes, PowerTimes::suspend_timeout_s), self.now_ms());
        for index in nodes.iter().copied() {
            let keeps_reason = self.keeps_reason(index);
            self.edit_node(index, |row| {
                row.power.get_or_insert_default().call = call;
                if row.base() != NodeBase::Down && !keeps_reason {
                    (row.reason, row.reason_uid, row.reason_ms) = (RESUME_TIMED_OUT.to_owned(), 0, now);
                }
                row.set_base(NodeBase::Down);
            });
            self.power_off(index);
            self.fail_jobs_awaiting(index);
        }
    }

    /// Stores the call of a program for these nodes, and returns its id; 0: there is nothing to call.
    fn call_power(
        &mut self,
        kind: Kind,
        program: Option<&str>,
        nodes: &[u32],
        timeout_s: fn(PowerTimes) -> u32,
    ) -> u64 {
        let nodes: Vec<_> = nodes.iter().filter_map(|index| self.nodes.get(*index)).collect();
        let longest = nodes.iter().map(|node| timeout_s(node.line.power)).max();
        let Some((program, timeout_s)) = program.zip(longest) else { return 0 };
        let names: Vec<&str> = nodes.iter().map(|node| node.name()).collect();
        let mut command = self.power_action(program).map_or_else(|| vec![program.to_owned()], <[String]>::to_vec);
        command.push(hostlist::fold(&names));
        self.add_call(CallRow { kind: kind.into(), command, timeout_s, ..CallRow::default() })
    }

    fn has_parameter(&self, word: &str) -> bool {
        self.config().is_some_and(|config| config.conf.slurmctld_parameters.contains_key(word))
    }

    /// Refuses to resume any of these nodes if all of them would exceed `max_powered_nodes`.
    pub(super) fn check_power_up(&self, indexes: &[u32]) -> Result<(), Refusal> {
        let most = self.config().and_then(|config| config.conf.word_number::<usize>(&parameters::MAX_POWERED_NODES));
        let Some(most) = most else { return Ok(()) };
        let powered = self.nodes.iter().filter(|node| node.is_powered()).count();
        let sleeping =
            indexes.iter().filter_map(|index| self.nodes.get(*index)).filter(|node| !node.is_powered()).count();
        if sleeping > most.saturating_sub(powered) { Err(errno::ESLURM_MAX_POWERED_NODES.into()) } else { Ok(()) }
    }

    /// `scontrol update State=POWER_…`. The next `AdvancePower` acts on it.
    pub(crate) fn request_power(&mut self, index: u32, request: Request) {
        // Such a node only counts as on because nothing is known of it.
        if request == Request::Up && self.nodes.get(index).is_some_and(|it| it.is_awake() && self.is_unjoined(it)) {
            self.power_off(index);
        }
        self.edit_node(index, |row| {
            end_request(row);
            let power = row.power.get_or_insert_default();
            let is_so_already = match request {
                Request::Up => matches!(power.state(), State::On | State::PoweringUp),
                _ => power.state() == State::PoweringDown,
            };
            if is_so_already && request == Request::DownForce {
                make_idle(row);
            } else if !is_so_already {
                power.set_request(request);
                power.drained = matches!(request, Request::DownAsap | Request::DownForce) && !row.drain;
                row.drain |= power.drained;
            }
        });
        if request == Request::DownForce {
            self.fail_jobs_on(index);
        }
    }

    /// `PowerDownOnIdle`: the nodes of a job that was just placed are suspended as soon as they are empty.
    pub(crate) fn power_down_after(&mut self, allocation: &Allocation) {
        let saves = self.config().is_some_and(|config| config.conf.power.is_on());
        let is_wanted = self.partitions.get(&allocation.partition).is_some_and(|it| it.power_down_on_idle);
        if !saves || !is_wanted {
            return;
        }
        for part in &allocation.nodes {
            let is_open =
                |node: &Node| !node.row.external && matches!(node.power().request(), Request::None | Request::Up);
            if self.nodes.get(part.node).is_some_and(|node| is_open(node)) {
                self.edit_node(part.node, |row| row.power.get_or_insert_default().set_request(Request::DownOnIdle));
            }
        }
    }

    /// `scontrol update State=RESUME` ends POWERING_DOWN, and the node's idle time begins again.
    pub(crate) fn resume_power(&mut self, index: u32) {
        if self.nodes.get(index).is_some_and(|node| node.power().state() == State::PoweringDown) {
            self.power_off(index);
        }
        let (now, saves) = (self.now_ms(), self.config().is_some_and(|config| config.conf.power.is_on()));
        self.edit_node(index, |row| {
            let Some(power) = (if saves { Some(row.power.get_or_insert_default()) } else { row.power.as_mut() }) else {
                return;
            };
            (power.awake_ms, power.drained) = (now, false);
            row.not_responding &= power.state() == State::On;
            // Scripts reset a failed cloud node with POWER_DOWN_FORCE and RESUME at once. It still has to be switched off.
            if power.state() == State::On {
                power.set_request(Request::None);
            }
        });
    }

    /// Refuses the registration of a node that is to stay off.
    pub(crate) fn check_wake(&self, node: &Node, command: &RegisterNode) -> Result<(), Refusal> {
        let is_old_daemon = node.row.boot_id == command.boot_id && node.row.start_ms == command.start_ms;
        let stays_off = match node.power().state() {
            State::On => false,
            State::PoweringDown => true,
            State::PoweredDown => is_old_daemon || self.calls.has(node.power().call),
            // Other machines may wake from suspension to RAM.
            State::PoweringUp => is_old_daemon && node.is_cloud(),
        };
        let name = node.name();
        let why = || format!("power saving has suspended {name}; to resume it: scontrol power up {name}");
        if stays_off { Err(Refusal::new(errno::ESLURM_INVALID_NODE_STATE, why())) } else { Ok(()) }
    }

    /// A sleeping node has registered with `epoch`. The jobs that wait for it continue under this epoch.
    pub(crate) fn wake(&mut self, index: u32, epoch: u64, command: &RegisterNode) {
        for sluid in self.nodes.jobs_on(index) {
            self.edit_attempt_node(sluid, index, |part| (part.epoch, part.rebooted) = (epoch, true));
        }
        let (now, Some(node)) = (self.now_ms(), self.nodes.get(index)) else { return };
        let has_address = node.line.address != node.name() || !node.row.node_addr.is_empty();
        let takes_address = node.is_cloud()
            && (self.has_parameter("cloud_reg_addrs") || !(has_address || self.has_parameter("cloud_dns")));
        self.edit_node(index, |row| {
            let power = row.power.get_or_insert_default();
            power.set_state(State::On);
            power.awake_ms = now;
            forget_up(power);
            if takes_address {
                row.node_addr.clone_from(&command.peer_host);
            }
        });
    }
}

fn make_idle(row: &mut NodeRow) {
    (row.drain, row.fail) = (false, false);
    row.set_base(NodeBase::Up);
    clear_reason(row);
}

fn forget_up(power: &mut Power) {
    if power.request() == Request::Up {
        power.set_request(Request::None);
    }
}

/// Ends an operator's request, with the drain that came with it. A drain that Muster has set since stays.
fn end_request(row: &mut NodeRow) {
    let Some(power) = &mut row.power else { return };
    power.set_request(Request::None);
    if std::mem::take(&mut power.drained) && row.drain_auto.is_empty() {
        row.drain = false;
        if !row.fail && row.base() != NodeBase::Down {
            clear_reason(row);
        }
    }
}
