//! The device files that a step may not open.

use std::collections::BTreeSet;

use muster_dialect::tres::{GPU, is_part_of_gpu};
use muster_model::resources::BitSet;
use muster_proto::durable::{GresAllocation, GresFound};

/// The files of `all` devices, without those of the step's `own`. MIG devices of one GPU have a file in common.
pub(crate) fn files_of_others<'a>(all: impl Iterator<Item = &'a GresFound>, own: &[GresAllocation]) -> Vec<String> {
    let (mut allowed, mut denied) = (BTreeSet::new(), BTreeSet::new());
    for found in all {
        let of_name = own.iter().filter(|it| it.name == found.name || (found.name == GPU && is_part_of_gpu(&it.name)));
        let mut indices = BitSet::default();
        of_name.for_each(|gres| indices.add(&BitSet::from_bytes(&gres.indices)));
        for device in &found.devices {
            let files = if indices.contains(device.index) { &mut allowed } else { &mut denied };
            files.extend(device.files.iter().cloned());
        }
    }
    denied.difference(&allowed).cloned().collect()
}
