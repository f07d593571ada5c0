//! `RegisterNode`: a machine registers as the node of this name. Binds the name to the machine, assigns the epoch, and
//! decides what happens to attempts of older epochs.
//!
//! | machine | boot id | spool | result |
//! |---|---|---|---|
//! | another | | | as the same machine if `succession` allows it; otherwise refused |
//! | same | same | same | the epoch stays |
//! | same | same | new | new epoch; attempts that the node does not know wait for proof, and the node is drained |
//! | same | new | any | new epoch; all older attempts are proven dead |
//! | same | superseded | | refused: an old boot cannot come back |
//! | same | same, while the node is being fenced | | refused until the fence is over |
//! | same; any for a cloud node | any, after power saving | any | new epoch, also for the attempts that wait for it |

use muster_dialect::conf::parameters::NODE_MEMORY_PERCENT;
use muster_dialect::errno;
use muster_proto::durable::{Answer, FaultKind, Hardware, NodeBase, NodePhase, RegisterNode};

use crate::cluster::bounds;
use crate::cluster::command_result::{CommandResult, Refusal, done};
use crate::cluster::commands::node::liveness::returns_to_service;
use crate::cluster::commands::node::proof::OUTLIVED;
use crate::cluster::commands::node::{succession, topology};
use crate::cluster::lifecycle::reboot::{complete_reboot, is_down_for_reboot};
use crate::cluster::lifecycle::silent_runs::end_silence;
use crate::cluster::tables::cluster::Cluster;
use crate::cluster::tables::node::{HEALTH_CHECK, Node, clear_reason, supersede};

/// How a registration relates to the previous one.
enum Kinship {
    Continues,
    NewSpool,
    NewBoot,
}

/// Beginnings of the drain reasons that Muster sets. Sufficient hardware or a boot lifts such a drain.
const SHORTAGE: &str = "Low ";
const DEVICE_SHORTAGE: &str = "gres/";
const SPOOL_LOST: &str = "Spool lost while jobs ran; reboot the node";
const KILL_FAILED: &str = "Kill task failed";
/// The default of `node_reg_mem_percent` for cloud nodes.
const CLOUD_MEMORY_PERCENT: u64 = 90;

impl Cluster {
    /// Returns the node's index in `count`, and its epoch in `version`.
    pub(crate) fn register_node(&mut self, command: &RegisterNode) -> CommandResult {
        self.create_registering_node(command)?;
        let node = self.nodes.by_name(&command.name).cloned();
        // A node that has left the configuration may still have resources to release.
        let node = node.filter(|node| !node.row.removed || !node.allocations.is_empty()).ok_or_else(|| {
            Refusal::new(errno::ESLURM_INVALID_NODE_NAME, format!("{} is not a node of this cluster", command.name))
        })?;
        bounds::check(bounds::REGISTRATION, command)?;
        self.check_wake(&node, command)?;
        check_identity(&node, command)?;
        let places = self.config().map_or(Ok(None), |config| topology::reported_places(config, &node, command))?;
        let (index, wakes) = (node.index(), !node.is_awake());
        // A restored state does not know whether a boot was expected.
        let first = node.row.machine.is_empty() || wakes || node.row.unreported;
        if node.row.machine.is_empty() && !command.attempts.is_empty() && self.meta.adoption.is_some() {
            // It was added after the snapshot, and again after the restore.
            self.edit_node(index, |row| row.unreported = true);
        }
        let kinship = kinship(&node, command);
        if matches!(kinship, Kinship::NewBoot) {
            self.supersede_fence(index, "the machine has booted since");
        } else if !self.node_may_return(index) {
            let why = format!("{} is being fenced: it returns with a new boot, or when that is over", node.name());
            return Err(Refusal::new(errno::ESLURM_ACCESS_DENIED, why));
        }
        if wakes || !matches!(kinship, Kinship::Continues) {
            self.give_epoch(index, command);
        }
        let epoch = self.nodes.get(index).map_or(0, |node| node.row.epoch);
        match kinship {
            _ if wakes => self.wake(index, epoch, command),
            Kinship::NewBoot => {
                if !first && node.row.reboot.is_none() && node.row.base() == NodeBase::Up {
                    self.note_reboot(index, command.silent_ms);
                }
                self.continue_after_reboot(index, epoch);
                self.prove_dead(index, epoch, "the machine has booted since");
            }
            Kinship::NewSpool => self.settle_new_spool(index, epoch, command),
            Kinship::Continues => {}
        }
        self.note_registration(index, command);
        self.note_dynamic_address(&node, command);
        if wakes || node.row.start_ms != command.start_ms {
            self.note_labels(index, command);
        }
        if places.is_some() {
            self.edit_node(index, |row| row.topology = places);
        }
        self.note_witnesses(index, command.witnesses.as_ref());
        if command.takes_any_lease {
            let lease_ms = self.nodes.get(index).map_or(0, |node| self.lease_wanted_of_ms(node));
            self.edit_node(index, |row| row.lease_ms = lease_ms);
        }
        let rebooted = matches!(kinship, Kinship::NewBoot);
        let on_request = rebooted && node.row.reboot.is_some();
        if on_request {
            self.edit_node(index, complete_reboot);
        }
        if rebooted || wakes || node.row.unreported || node.row.start_ms != command.start_ms {
            self.query_features(index, rebooted);
        }
        let is_news = node.row.start_ms != command.start_ms || node.row.hardware != command.hardware;
        self.check_hardware(index, command.hardware.as_ref(), is_news);
        if (wakes || on_request) && !node.row.drain && self.nodes.get(index).is_some_and(|node| node.row.drain) {
            // The machine has less than its jobs were promised.
            self.fail_jobs_on(index);
        }
        if rebooted {
            self.lift_drain(index, |cause| {
                cause == SPOOL_LOST || cause.starts_with(KILL_FAILED) || cause.starts_with(OUTLIVED)
            });
        }
        if !on_request {
            self.bring_up(index, first, rebooted);
        }
        if wakes {
            self.note_external_jobs_on(index);
        }
        self.check_outlived(index, &command.attempts);
        self.events.push(crate::cluster::tables::changes::Event::ScheduleAgain);
        Ok(Answer { count: index, version: epoch, ..done() })
    }

    /// Whether `command` would change nothing but the time of the last registration. Then it needs no log entry.
    pub fn is_registered_as(&self, command: &RegisterNode) -> bool {
        let Some(node) = self.nodes.by_name(&command.name) else { return false };
        let row = &node.row;
        let is_in_service = row.base() == NodeBase::Up
            && !(row.removed || row.not_responding || row.unreported)
            && node.is_awake()
            && self.fences.open_on(node.index()).is_none();
        let is_same_daemon = matches!(kinship(node, command), Kinship::Continues)
            && (row.boot_ms, row.start_ms, row.lease_ms) == (command.boot_ms, command.start_ms, command.lease_ms)
            && (&row.version, &row.address, &row.resume_key)
                == (&command.version, &command.address, &command.resume_key)
            && row.hardware == command.hardware
            && !command.takes_any_lease;
        let has_its_witnesses = row.witness_sets == command.witnesses.as_slice() && !self.are_witnesses_outdated(node);
        // Only heartbeats lift the drain of a health check, and a node that is drained for its key could not register.
        let has_no_new_drain = (row.drain_auto.is_empty() || row.drain_auto.ends_with(HEALTH_CHECK))
            && row.hardware.as_ref().is_none_or(|found| self.lack_of(node, found).is_none())
            && self.outlived(node.index(), &command.attempts).is_none();
        is_in_service && is_same_daemon && has_its_witnesses && has_no_new_drain
    }

    fn give_epoch(&mut self, index: u32, command: &RegisterNode) {
        let epoch = self.meta.next_epoch;
        self.meta.next_epoch += 1;
        self.edit_node(index, |row| {
            row.epoch = epoch;
            if !row.boot_id.is_empty() && row.boot_id != command.boot_id {
                supersede(&mut row.superseded_boots, &row.boot_id);
            }
            row.machine = command.machine.clone();
            row.boot_id.clone_from(&command.boot_id);
            row.spool_id = command.spool_id.clone();
        });
    }

    fn note_registration(&mut self, index: u32, command: &RegisterNode) {
        let now = self.now_ms();
        self.edit_node(index, |row| {
            if row.unreported && !command.node_key.is_empty() {
                row.key = command.node_key.clone();
            }
            row.lease_ms = command.lease_ms;
            row.registered_ms = now;
            row.resume_key = command.resume_key.clone();
            row.hardware.clone_from(&command.hardware);
            row.version.clone_from(&command.version);
            row.boot_ms = command.boot_ms;
            row.start_ms = command.start_ms;
            row.address.clone_from(&command.address);
            end_silence(row, now);
            row.last_busy_ms = if row.last_busy_ms == 0 { now } else { row.last_busy_ms };
        });
    }

    /// An option that the daemon lacks leaves what `scontrol` has set.
    fn note_labels(&mut self, index: u32, command: &RegisterNode) {
        let labels = [&command.extra, &command.instance_id, &command.instance_type];
        if labels.iter().all(|label| label.is_none()) {
            return;
        }
        self.edit_node(index, |row| {
            for (label, field) in labels.into_iter().zip([&mut row.extra, &mut row.instance_id, &mut row.instance_type])
            {
                *field = label.clone().or(field.take());
            }
        });
    }

    /// With a new spool, the node has lost its journal. Attempts that it found running continue under its new
    /// epoch. The others wait for proof.
    fn settle_new_spool(&mut self, index: u32, epoch: u64, command: &RegisterNode) {
        let mut unproven = 0;
        for sluid in self.nodes.jobs_on(index) {
            let Some(attempt) = self.jobs.get(sluid).and_then(|job| job.live_attempt()).map(|attempt| attempt.number)
            else {
                continue;
            };
            let holds = command.attempts.iter().any(|held| held.sluid == sluid && held.attempt == attempt);
            if holds || self.is_external(sluid) {
                self.edit_job(sluid, |row| {
                    let parts = row.attempts.last_mut().into_iter().flat_map(|attempt| &mut attempt.nodes);
                    parts.filter(|part| part.node == index).for_each(|part| part.epoch = epoch);
                });
                continue;
            }
            if unproven == 0 {
                self.note_fault(index, FaultKind::GaveUp, "its spool was lost");
            }
            unproven += 1;
            self.end_for_node_failure(sluid, index);
            self.set_phase(sluid, index, NodePhase::Lost, "the node's spool was lost");
        }
        if unproven > 0 && !command.journal_complete {
            self.drain_by_itself(index, SPOOL_LOST);
        }
    }

    /// Drains a node that has less than configured, with Slurm's reason. If an operator has resumed a node that lacks
    /// devices, a new leader leaves it so: the same report of the same daemon is no news.
    fn check_hardware(&mut self, index: u32, found: Option<&Hardware>, is_news: bool) {
        let Some((node, found)) = self.nodes.get(index).zip(found) else { return };
        match self.lack_of(node, found) {
            Some(why) if !is_news && why.starts_with(DEVICE_SHORTAGE) => {}
            Some(why) => self.drain_by_itself(index, &why),
            None => self.lift_drain(index, |cause| cause.starts_with(SHORTAGE) || cause.starts_with(DEVICE_SHORTAGE)),
        }
    }

    fn lack_of(&self, node: &Node, found: &Hardware) -> Option<String> {
        let tolerant = self.settings().is_some_and(|settings| settings.config_overrides);
        shortage(node, found, self.memory_percent(node)).filter(|_| !tolerant).or_else(|| node.line.missing_devices())
    }

    /// The part of its `RealMemory` that the node must have.
    fn memory_percent(&self, node: &Node) -> u64 {
        let Some(config) = self.config() else { return 100 };
        let default = if node.is_cloud() { CLOUD_MEMORY_PERCENT } else { 100 };
        config.conf.word_number(&NODE_MEMORY_PERCENT).unwrap_or(default)
    }

    /// After a change of the configuration: drains the nodes that lack devices now, and no longer the others.
    pub(crate) fn check_devices(&mut self) {
        let registered = self.nodes.iter().filter(|node| node.row.hardware.is_some());
        let missing: Vec<_> = registered.map(|node| (node.index(), node.line.missing_devices())).collect();
        for (index, why) in missing {
            match why {
                Some(why) => self.drain_by_itself(index, &why),
                None => self.lift_drain(index, |cause| cause.starts_with(DEVICE_SHORTAGE)),
            }
        }
    }

    /// Sets UNKNOWN nodes up, and DOWN ones according to `ReturnToService`.
    fn bring_up(&mut self, index: u32, first: bool, rebooted: bool) {
        let service = self.settings().map_or(0, |settings| settings.return_to_service);
        let now = self.now_ms();
        let keeps_reason = self.keeps_reason(index);
        let keeps_reason_at_reboot = self.keeps_reason_at_reboot(index);
        self.edit_node(index, |row| {
            if rebooted && let Some(record) = &mut row.fault_record {
                record.returns_until_ms = 0;
            }
            match row.base() {
                NodeBase::Unknown | NodeBase::Future => row.set_base(NodeBase::Up),
                NodeBase::Down if is_down_for_reboot(row) => {}
                NodeBase::Down if returns_to_service(row, service, now, keeps_reason) => {
                    row.set_base(NodeBase::Up);
                    if !keeps_reason {
                        clear_reason(row);
                    }
                }
                NodeBase::Up if rebooted && !first && service != 2 => {
                    row.set_base(NodeBase::Down);
                    if !keeps_reason_at_reboot {
                        "Node unexpectedly rebooted".clone_into(&mut row.reason);
                        row.reason_ms = now;
                        row.reason_uid = 0;
                    }
                }
                NodeBase::Up | NodeBase::Down => {}
            }
        });
    }
}

pub(super) fn check_form(command: &RegisterNode) -> Result<(), Refusal> {
    if command.machine.len() != 32 || command.spool_id.len() != 16 || command.boot_id.is_empty() {
        return Err(Refusal::new(errno::ESLURM_ACCESS_DENIED, "a registration names machine, boot and spool"));
    }
    Ok(())
}

fn check_identity(node: &Node, command: &RegisterNode) -> Result<(), Refusal> {
    let refuse = |why: String| Err(Refusal::new(errno::ESLURM_ACCESS_DENIED, why));
    check_form(command)?;
    if node.row.external {
        return refuse(format!("{} is an external node: delete it first", node.name()));
    }
    if let Some(why) = succession::obstacle(node, command) {
        return refuse(why);
    }
    if node.row.superseded_boots.contains(&command.boot_id) {
        return refuse(format!("boot {} of {} was declared over; reboot the machine", command.boot_id, node.name()));
    }
    Ok(())
}

fn kinship(node: &Node, command: &RegisterNode) -> Kinship {
    match () {
        () if node.row.epoch == 0 || node.row.boot_id != command.boot_id => Kinship::NewBoot,
        () if node.row.spool_id != command.spool_id || node.row.machine != command.machine => Kinship::NewSpool,
        () => Kinship::Continues,
    }
}

fn shortage(node: &Node, found: &Hardware, memory_percent: u64) -> Option<String> {
    let total = node.total();
    let configured = total.sockets * total.cores_per_socket * total.threads_per_core;
    let real = found.sockets * found.cores_per_socket * found.threads_per_core;
    let low_cpus = found.cpus < total.cpus;
    if real < configured && low_cpus {
        return Some("Low socket*core*thread count, Low CPUs".to_owned());
    }
    if low_cpus {
        return Some("Low CPUs".to_owned());
    }
    let configured_mib = total.mem_mib + node.line.spec_mem_mib;
    if found.real_memory_mib.saturating_mul(100) < configured_mib.saturating_mul(memory_percent) {
        return Some(format!(
            "Low RealMemory (reported:{} < {memory_percent}.00% of configured:{configured_mib})",
            found.real_memory_mib
        ));
    }
    if found.tmp_disk_mib < total.tmp_disk_mib {
        return Some("Low TmpDisk".to_owned());
    }
    None
}
