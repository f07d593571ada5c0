//! Jobs hold devices by their indexes. So a device keeps its index when others come or go, and no other device gets it.
//!
//! The spool has the indexes for the next daemon, which numbers the devices anew only if the node has no job.
//!
//! May wait: it resolves the paths of device files.

use std::collections::{BTreeMap, BTreeSet};
use std::path::PathBuf;

use muster_dialect::tres::{GPU, is_part_of_gpu};
use muster_proto::durable::{Device, GresFound};
use serde::{Deserialize, Serialize};

/// Each device that the node has had, by the name of its GRES.
#[derive(Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Indexes(BTreeMap<String, Vec<Known>>);

/// What a step needs to know of a device. The spool stores it, so a new field needs a default.
#[derive(Clone, PartialEq, Eq, Serialize, Deserialize)]
struct Known {
    index: u32,
    files: Vec<String>,
    /// The same without symbolic links. They identify the device.
    real_files: BTreeSet<PathBuf>,
    uuid: String,
    variables: u32,
}

impl Indexes {
    /// Gives the devices of `found` their lasting indexes, and learns the new devices.
    pub(super) fn assign(&mut self, mut found: Vec<GresFound>) -> Vec<GresFound> {
        let mut of_gpus = BTreeMap::new();
        for gres in found.iter_mut().filter(|gres| !gres.devices.is_empty() && !is_part_of_gpu(&gres.name)) {
            let moves = moves(self.0.entry(gres.name.clone()).or_default(), &gres.devices);
            renumber(&mut gres.devices, &moves);
            self.learn(gres);
            if gres.name == GPU {
                of_gpus = moves;
            }
        }
        for parts in found.iter_mut().filter(|gres| is_part_of_gpu(&gres.name)) {
            renumber(&mut parts.devices, &of_gpus);
        }
        found
    }

    /// The known devices that `present` lacks.
    pub(super) fn removed(&self, present: &[GresFound]) -> Vec<GresFound> {
        let of_name = |(name, known): (&String, &Vec<Known>)| {
            let present = || present.iter().filter(|gres| gres.name == *name).flat_map(|gres| &gres.devices);
            let removed = known.iter().filter(|known| present().all(|device| device.index != known.index));
            GresFound { name: name.clone(), devices: removed.map(Known::device).collect(), ..GresFound::default() }
        };
        self.0.iter().map(of_name).filter(|gres| !gres.devices.is_empty()).collect()
    }

    /// A device may be a part of a removed one or contain it, as with MIG. While a job may hold the removed one, the new one
    /// is taken out of `present`. Afterwards the removed one is forgotten. Returns whether a device was taken out.
    pub(super) fn settle_overlaps(&mut self, present: &mut [GresFound], has_jobs: bool) -> bool {
        let mut has_withheld = false;
        for gres in present {
            let Some(known) = self.0.get_mut(&gres.name) else { continue };
            let (new, old): (Vec<Known>, Vec<Known>) =
                known.iter().cloned().partition(|it| gres.devices.iter().any(|device| device.index == it.index));
            let (winners, losers) = if has_jobs { (old, new) } else { (new, old) };
            for loser in losers.iter().filter(|loser| winners.iter().any(|winner| winner.overlaps(loser))) {
                known.retain(|it| it.index != loser.index);
                gres.devices.retain(|device| device.index != loser.index);
                has_withheld |= has_jobs;
            }
        }
        has_withheld
    }

    fn learn(&mut self, gres: &GresFound) {
        let known = self.0.entry(gres.name.clone()).or_default();
        known.retain(|known| gres.devices.iter().all(|device| device.index != known.index));
        known.extend(gres.devices.iter().map(Known::of));
        known.sort_by_key(|known| known.index);
    }
}

impl Known {
    fn of(device: &Device) -> Self {
        let Device { index, files, uuid, variables, .. } = device.clone();
        let real_files = files.iter().map(|file| std::fs::canonicalize(file).unwrap_or_else(|_| file.into())).collect();
        Self { index, files, real_files, uuid, variables }
    }

    fn device(&self) -> Device {
        let Self { index, files, uuid, variables, .. } = self.clone();
        Device { index, files, uuid, variables, ..Device::default() }
    }

    /// The MIG devices of one GPU have only one of their files in common.
    fn overlaps(&self, other: &Self) -> bool {
        self.real_files.is_subset(&other.real_files) || other.real_files.is_subset(&self.real_files)
    }
}

/// The lasting index for each index of `found`. A new device keeps its own if that is free, and else gets the lowest free one.
fn moves(known: &[Known], found: &[Device]) -> BTreeMap<u32, u32> {
    let mut moves: BTreeMap<u32, u32> = BTreeMap::new();
    for device in found.iter().map(Known::of) {
        let is_same =
            |it: &&Known| it.real_files == device.real_files && moves.values().all(|index| *index != it.index);
        let index = known.iter().find(is_same).map(|it| it.index);
        moves.extend(index.map(|index| (device.index, index)));
    }
    for device in found {
        let is_free = |index: &u32| known.iter().all(|it| it.index != *index) && moves.values().all(|it| it != index);
        let free = [device.index].into_iter().chain(0..u32::MAX).find(is_free).unwrap_or(u32::MAX);
        moves.entry(device.index).or_insert(free);
    }
    moves
}

/// Links are listed by index too.
fn renumber(devices: &mut [Device], moves: &BTreeMap<u32, u32>) {
    if moves.iter().all(|(from, to)| from == to) {
        return;
    }
    let length = moves.values().max().map_or(0, |last| *last as usize + 1);
    for device in devices.iter_mut() {
        device.index = moves.get(&device.index).copied().unwrap_or(device.index);
        if !device.links.is_empty() {
            let old = std::mem::replace(&mut device.links, vec![0; length]);
            for (from, to) in moves {
                device.links[*to as usize] = old.get(*from as usize).copied().unwrap_or(0);
            }
        }
    }
    devices.sort_by_key(|device| device.index);
}

#[cfg(test)]
mod tests {
    use super::*;

    /// A word is a device, and its letters are its files.
    fn gpus(words: &str) -> GresFound {
        let device = |(index, word): (u32, &str)| Device {
            index,
            files: word.chars().map(String::from).collect(),
            ..Device::default()
        };
        GresFound {
            name: GPU.into(),
            devices: (0..).zip(words.split_whitespace()).map(device).collect(),
            ..GresFound::default()
        }
    }

    fn shown(all: &[GresFound]) -> String {
        let devices = all.iter().flat_map(|gres| &gres.devices);
        Vec::from_iter(devices.map(|device| format!("{}{}", device.index, device.files.concat()))).join(" ")
    }

    /// The present and the removed devices after these versions.
    fn after(versions: &[&str]) -> String {
        let mut indexes = Indexes::default();
        let present = versions.iter().fold(Vec::new(), |_, words| indexes.assign(vec![gpus(words)]));
        format!("{} / {}", shown(&present), shown(&indexes.removed(&present)))
    }

    #[test]
    fn a_device_keeps_its_index_and_no_other_gets_it() {
        assert_eq!(after(&["a b", "b"]), "1b / 0a");
        assert_eq!(after(&["a b", "b c"]), "1b 2c / 0a");
        assert_eq!(after(&["a b", "b", "a b"]), "0a 1b / ");
        assert_eq!(after(&["b", "a b"]), "0b 1a / ");
        assert_eq!(after(&["a b", ""]), " / 0a 1b");
    }

    #[test]
    fn a_part_of_a_removed_device_waits_for_the_end_of_the_jobs() {
        for (before, words, beside_jobs, afterwards) in [
            ("a b", "ax ay b", "1b / 0a", "1b 2ax 3ay / "),
            ("ax ay b", "a b", "2b / 0ax 1ay", "2b 3a / "),
            ("ax ay", "ay az", "1ay 2az / 0ax", "1ay 2az / 0ax"),
        ] {
            let mut indexes = Indexes::default();
            indexes.assign(vec![gpus(before)]);
            for (has_jobs, expected) in [(true, beside_jobs), (false, afterwards), (true, afterwards)] {
                let mut present = indexes.assign(vec![gpus(words)]);
                indexes.settle_overlaps(&mut present, has_jobs);
                assert_eq!(format!("{} / {}", shown(&present), shown(&indexes.removed(&present))), expected);
            }
        }
    }

    #[test]
    fn a_link_to_a_device_is_that_device() {
        let folder = tempfile::tempdir().unwrap();
        let link = folder.path().join("by-path");
        std::os::unix::fs::symlink("/dev/null", &link).unwrap();
        let mut indexes = Indexes::default();
        for file in ["/dev/null".to_owned(), link.display().to_string()] {
            let mut found = gpus("a");
            found.devices[0].files = vec![file];
            let present = indexes.assign(vec![found]);
            assert_eq!((present[0].devices[0].index, indexes.removed(&present)), (0, Vec::new()));
        }
    }

    #[test]
    fn links_and_shards_follow_their_gpus() {
        let mut indexes = Indexes::default();
        indexes.assign(vec![gpus("a b c")]);
        let mut left = gpus("b c");
        (left.devices[0].links, left.devices[1].links) = (vec![0, 4], vec![4, 0]);
        let devices = vec![Device { index: 1, shares: 8, ..Device::default() }];
        let found = indexes.assign(vec![left, GresFound { name: "shard".into(), devices, ..GresFound::default() }]);
        assert_eq!(Vec::from_iter(found[0].devices.iter().map(|it| &it.links[..])), [[0, 0, 4], [0, 4, 0]]);
        assert_eq!(found[1].devices[0].index, 2);
    }
}
