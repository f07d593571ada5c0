//! How the devices of a node are connected to its cores and to each other: `Cores` and `Links` of gres.conf.

use std::collections::{BTreeMap, BTreeSet};

use muster_dialect::tres::{GPU, is_part_of_gpu};

use super::bit_set::BitSet;

/// See the module.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub struct Wiring {
    /// By name and number. Devices without cores and links are left out.
    pub devices: BTreeMap<String, BTreeMap<u32, DeviceWiring>>,
    /// Names with `Flags=explicit`: exclusive jobs get these only if they request them.
    pub explicit: BTreeSet<String>,
    /// Whether the free cores of their sockets decide between equal devices, and each gets the cores of a whole task.
    pub ranks_sockets: bool,
}

/// The connections of one device.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub struct DeviceWiring {
    /// The cores near it; empty: all.
    pub cores: BitSet,
    /// Connections to each other device, by number.
    pub links: Vec<u32>,
}

impl Wiring {
    /// For a part of a GPU: that of the GPU.
    pub fn device(&self, name: &str, index: u32) -> Option<&DeviceWiring> {
        self.devices.get(if is_part_of_gpu(name) { GPU } else { name })?.get(&index)
    }

    /// The cores near a device; `None`: all.
    pub fn cores(&self, name: &str, index: u32) -> Option<&BitSet> {
        self.device(name, index).map(|device| &device.cores).filter(|cores| !cores.is_empty())
    }
}
