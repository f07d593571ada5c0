//! Which fence device is asked for its state next, and which ones fail (docs/internals/failures.md#fencing).
//!
//! A device is asked when its settings are new, after a fence, and then daily. A BMC locks its account after a few
//! failed logins. So no device is asked during a fence, and none of a group in which the last three have failed.

use std::collections::BTreeMap;

use muster_dialect::conf::FenceDevice;
use muster_dialect::conf::parameters::NO_FENCE_PROBES;
use muster_proto::durable::{DeviceProbe, ProbeAnswer};
use sha2::{Digest, Sha256};

use crate::cluster::feature::Feature;
use crate::cluster::tables::cluster::Cluster;
use crate::cluster::tables::node::Node;

const DAY_MS: u64 = 86_400_000;
/// After this time, a device that has said "off" is asked again if its node responds.
const OFF_AGAIN_MS: u64 = 10_000;
/// The same for a device that gives no proof. One of two outlets may have been off for a repair.
const FALSELY_OFF_AGAIN_MS: u64 = 600_000;
/// Failures in a row after which a group of devices rests for a day.
const FAILURES_ALIKE_MAX: usize = 3;

/// A fence device of one node.
#[derive(Clone, Copy, Debug)]
pub struct ProbedDevice<'a> {
    /// The node that it switches off.
    pub node: &'a Node,
    /// Its line of fence.conf.
    pub device: &'a FenceDevice,
    /// `None`: it was never asked with these settings.
    pub probe: Option<&'a DeviceProbe>,
}

/// Devices with the same agent and password file.
type Group<'a> = (&'a str, Option<&'a str>);

/// Identifies a device of a node. It changes with each setting that decides whom the agent calls, and how it logs in.
pub fn device_id(device: &FenceDevice) -> Vec<u8> {
    let parameters = device.parameters.iter().flat_map(|(name, value)| [name.as_str(), value]);
    let mut hasher = Sha256::new();
    for text in
        [device.agent.as_str(), device.password_file.as_deref().unwrap_or_default()].into_iter().chain(parameters)
    {
        hasher.update(text);
        hasher.update([0]);
    }
    hasher.finalize()[..8].to_vec()
}

impl Cluster {
    /// The device to ask now. Of those that are due, it has waited longest.
    pub fn due_fence_probe(&self, now_ms: u64) -> Option<ProbedDevice<'_>> {
        if !self.probes_fence_devices() || self.fences.open().next().is_some() {
            return None;
        }
        let devices = self.probed_devices();
        let paused = paused_groups(&devices, now_ms);
        let due = devices.into_iter().filter(|it| it.is_due(now_ms) && !paused.contains(&it.group()));
        // Neighbours lose their power together, which would look like a wrong password. Names that are read backwards
        // keep them apart.
        let backwards = |it: &ProbedDevice<'_>| it.node.name().bytes().rev().collect::<Vec<u8>>();
        due.min_by_key(|it| (it.probe.map_or(0, |probe| probe.asked_ms), backwards(it)))
    }

    /// The devices whose last probe has failed, and those that give no proof.
    pub fn failing_fence_devices(&self) -> Vec<ProbedDevice<'_>> {
        let is_probing = self.probes_fence_devices();
        let fails = |probe: &DeviceProbe| probe.is_distrusted || (is_probing && probe.answer() == ProbeAnswer::Failed);
        let rows = self.fence_probes.iter().filter(|row| row.devices.iter().any(fails));
        let nodes = rows.filter_map(|row| self.nodes.by_name(&row.node)).filter(|node| !node.is_retired());
        nodes.flat_map(|node| self.devices_of(node)).filter(|it| it.probe.is_some_and(fails)).collect()
    }

    /// Whether some devices are not asked, because others like them have failed.
    pub fn are_fence_probes_paused(&self, now_ms: u64) -> bool {
        self.probes_fence_devices() && !paused_groups(&self.probed_devices(), now_ms).is_empty()
    }

    /// The device of `node` with this [`device_id`].
    pub fn fence_device(&self, node: &str, id: &[u8]) -> Option<&FenceDevice> {
        self.fence_conf()?.all_of(node).find(|device| device_id(device) == id)
    }

    pub(crate) fn devices_of<'a>(&'a self, node: &'a Node) -> impl Iterator<Item = ProbedDevice<'a>> {
        let probes = self.fence_probes.get(&node.row.name).map_or(&[][..], |row| &row.devices);
        let devices = self.fence_conf().into_iter().flat_map(|conf| conf.all_of(node.name()));
        devices.map(move |device| {
            let id = device_id(device);
            ProbedDevice { node, device, probe: probes.iter().find(|probe| probe.device == id) }
        })
    }

    fn probes_fence_devices(&self) -> bool {
        let is_wanted =
            |conf: &muster_dialect::conf::Config| !conf.fence.devices.is_empty() && !conf.has_word(&NO_FENCE_PROBES);
        self.has(Feature::FenceProbes) && self.config().is_some_and(|config| is_wanted(&config.conf))
    }

    fn probed_devices(&self) -> Vec<ProbedDevice<'_>> {
        let nodes = self.nodes.iter().filter(|node| !node.is_retired());
        nodes.flat_map(|node| self.devices_of(node)).collect()
    }
}

impl<'a> ProbedDevice<'a> {
    fn is_due(&self, now_ms: u64) -> bool {
        let Some(probe) = self.probe else { return true };
        let pause_ms = match probe.answer() {
            ProbeAnswer::Off if self.node.is_reachable() => OFF_AGAIN_MS,
            ProbeAnswer::FalselyOff if self.node.is_reachable() => FALSELY_OFF_AGAIN_MS,
            _ => DAY_MS,
        };
        // A time from before a correction of cluster time may lie ahead.
        now_ms.abs_diff(probe.asked_ms) >= pause_ms
    }

    fn group(&self) -> Group<'a> {
        (&self.device.agent, self.device.password_file.as_deref())
    }
}

fn paused_groups<'a>(devices: &[ProbedDevice<'a>], now_ms: u64) -> Vec<Group<'a>> {
    let mut probes_by_group: BTreeMap<Group<'a>, Vec<&DeviceProbe>> = BTreeMap::new();
    for device in devices {
        if let Some(probe) = device.probe.filter(|probe| now_ms.abs_diff(probe.asked_ms) < DAY_MS) {
            probes_by_group.entry(device.group()).or_default().push(probe);
        }
    }
    probes_by_group.retain(|_, probes| {
        let answered = probes.iter().filter(|probe| probe.answer() != ProbeAnswer::Failed);
        let answered_ms = answered.map(|probe| probe.asked_ms).max().unwrap_or(0);
        probes.iter().filter(|probe| probe.asked_ms > answered_ms).count() >= FAILURES_ALIKE_MAX
    });
    probes_by_group.into_keys().collect()
}
