//! The result of a search for devices.

use muster_proto::durable::GresFound;

use super::node_gpus::NodeGpus;

/// See the module.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct NodeDevices {
    /// The node registers with these.
    pub present: Vec<GresFound>,
    /// Devices that the node had before. A running job keeps them, and other jobs cannot open them.
    pub removed: Vec<GresFound>,
    /// The device files of all GPUs of the host, in the order in which the vendor's runtime counts them. Empty: not known.
    pub runtime_order: Vec<String>,
    /// Whether jobs have to request the GPUs of this node. For a dynamic node, the cluster knows better.
    pub counts_gpus: bool,
}

impl NodeDevices {
    /// Every device that a step may have.
    pub(crate) fn all(&self) -> Vec<GresFound> {
        [&self.present[..], &self.removed].concat()
    }

    /// The GPUs that new jobs can get.
    pub(crate) fn present_gpus(&self) -> NodeGpus {
        NodeGpus::new(&self.present)
    }

    /// The GPUs that running jobs may have.
    pub(crate) fn all_gpus(&self) -> NodeGpus {
        NodeGpus::new(&self.all())
    }
}
