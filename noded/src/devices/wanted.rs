//! What the configuration says about the devices of this node.

use muster_dialect::conf::{Config, GresConf, NodeConf, NodeGres};
use muster_dialect::tres::GPU;
use muster_proto::durable::GresFound;

use super::inventory::{find, lines_of};
use super::messages::{Detected, Vendor};
use crate::containment::processors_of;

/// See the module.
#[derive(Clone, PartialEq)]
pub(super) struct Wanted {
    pub(super) lines: Vec<GresConf>,
    /// `Gres=`. It changes with the GPUs that `AutoDetect` should find.
    pub(super) gres: Vec<NodeGres>,
    /// The kernel's number of each processor, with its core.
    cores: Vec<(u32, u32)>,
    pub(super) is_dynamic: bool,
}

impl Wanted {
    pub(super) fn of(config: &Config, node: &NodeConf) -> Self {
        let own = |line: &GresConf| GresConf {
            nodes: line.nodes.iter().filter(|it| **it == node.name).cloned().collect(),
            ..line.clone()
        };
        let mut lines: Vec<GresConf> = lines_of(config, &node.name).into_iter().map(own).collect();
        if takes_detected_gpus(config, node) && lines.iter().all(|line| line.auto_detect.is_none()) {
            lines.push(GresConf { auto_detect: Some("full".to_owned()), ..GresConf::default() });
        }
        let cores = processors_of(config, node).iter().map(|it| (it.number, it.core)).collect();
        Self { lines, gres: node.gres.clone(), cores, is_dynamic: config.node(&node.name).is_none() }
    }

    /// One line with `AutoDetect` often covers nodes without GPUs too.
    pub(super) fn has_gpus(&self) -> bool {
        self.gres.iter().any(|gres| gres.name == GPU)
    }

    /// Blocks: it looks for the device files.
    pub(super) fn find(&self, detected: Option<Vec<Detected>>) -> Vec<GresFound> {
        let core_of = |cpu| self.cores.iter().find(|(number, _)| *number == cpu).map(|(_, core)| *core);
        find(&Vec::from_iter(&self.lines), detected, core_of)
    }
}

/// Whether this is a dynamic node whose GPUs neither `--conf` nor gres.conf names, in a cluster that counts GPUs.
#[must_use]
pub fn takes_detected_gpus(config: &Config, node: &NodeConf) -> bool {
    config.node(&node.name).is_none()
        && config.gres_types.iter().any(|name| name == GPU)
        && node.gres.iter().all(|gres| gres.name != GPU)
        && lines_of(config, &node.name).iter().all(|line| line.name.as_deref() != Some(GPU))
}

/// Returns the value of `AutoDetect`, and the vendors that it names. A line for this node wins over one for all nodes.
pub(super) fn auto_detect(lines: &[GresConf]) -> Option<(&str, &'static [Vendor])> {
    let line = lines.iter().filter(|line| line.auto_detect.is_some()).max_by_key(|line| !line.nodes.is_empty())?;
    let kind = line.auto_detect.as_deref()?;
    match kind {
        "nvml" | "nvidia" => Some((kind, &[Vendor::Nvidia])),
        "rsmi" => Some((kind, &[Vendor::Amd])),
        "full" => Some((kind, &[Vendor::Nvidia, Vendor::Amd])),
        _ => None,
    }
}
