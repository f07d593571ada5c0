//! Compares the lines of gres.conf with this host. Source: gres.conf(5).

use std::collections::BTreeSet;
use std::path::Path;

use muster_dialect::conf::{Config, GresConf};
use muster_dialect::hostlist;
use muster_dialect::tres::{GPU, MPS, is_part_of_gpu};
use muster_model::resources::BitSet;
use muster_proto::durable::{Device, GresFound};
use tracing::error;

use super::messages::Detected;

/// Without flags and without `AutoDetect`, all four variables name a GPU.
const ALL_VARIABLES: u32 = 0b1111;

/// The lines of gres.conf that hold for a node.
#[must_use]
pub fn lines_of<'a>(config: &'a Config, node: &str) -> Vec<&'a GresConf> {
    config.gres.iter().filter(|line| line.nodes.is_empty() || line.nodes.iter().any(|name| name == node)).collect()
}

/// What this host has of each name in `lines`. `core_of` maps the kernel's number of a processor to its core.
/// `detected` is `None` without `AutoDetect`.
pub(super) fn find(
    lines: &[&GresConf],
    detected: Option<Vec<Detected>>,
    core_of: impl Fn(u32) -> Option<u32>,
) -> Vec<GresFound> {
    let wants_uuids = lines.iter().any(|line| line.has_flag("env_uuid"));
    let uuids: Vec<String> = detected.iter().flatten().filter(|_| wants_uuids).map(|gpu| gpu.uuid.clone()).collect();
    let mut detected = detected.map(|gpus| {
        let cores = |cpus: Vec<u32>| cpus.into_iter().filter_map(&core_of).collect::<BitSet>().to_bytes().into();
        let device = |(index, gpu): (u32, Detected)| Device {
            index,
            r#type: gpu.kind,
            files: gpu.files,
            cores: cores(gpu.cpus),
            links: gpu.links,
            uuid: gpu.mig_uuid,
            variables: gpu.variables,
            shares: 0,
        };
        (0..).zip(gpus).filter(|(_, gpu)| !gpu.is_missing).map(device).collect()
    });
    let named = lines.iter().filter_map(|line| line.name.as_deref());
    let names: BTreeSet<&str> = named.chain(detected.is_some().then_some(GPU)).collect();
    let mut all: Vec<GresFound> = Vec::new();
    // "gpu" is sorted before the names of its parts.
    for name in names {
        let lines: Vec<&GresConf> = lines.iter().copied().filter(|line| line.name.as_deref() == Some(name)).collect();
        let counted = lines.iter().filter(|line| first_files(line).is_empty()).map(|line| line.count);
        let count = counted.fold(0, u64::saturating_add);
        let (devices, count) = match detected.take_if(|_| name == GPU) {
            Some(gpus) => (with_uuids(confirmed(gpus, &lines), &uuids), 0),
            None if is_part_of_gpu(name) => (shared(&lines, all.iter().find(|found| found.name == GPU)), count),
            None => (listed(&lines), count),
        };
        let has_flag = |flag| lines.iter().any(|line| line.has_flag(flag));
        let one_sharing = has_flag("one_sharing") || (name == MPS && !has_flag("all_sharing"));
        all.push(GresFound { name: name.to_owned(), devices, count, explicit: has_flag("explicit"), one_sharing });
    }
    all
}

/// The first file of each device on the line.
fn first_files(line: &GresConf) -> &[String] {
    line.multiple_files.get(..1).unwrap_or(&line.files)
}

/// If lines name files, only those GPUs are used.
fn confirmed(gpus: Vec<Device>, lines: &[&GresConf]) -> Vec<Device> {
    let names_files = lines.iter().any(|line| !first_files(line).is_empty());
    let confirm = |gpu: Device| {
        let by_file = lines.iter().find(|line| line.multiple_files == gpu.files || line.files.contains(&gpu.files[0]));
        let has_type =
            |line: &&&GresConf| line.kind.as_ref().is_none_or(|it| gpu.r#type.contains(&it.to_ascii_lowercase()));
        match by_file.or_else(|| lines.iter().filter(|line| first_files(line).is_empty()).find(has_type)) {
            Some(line) if gpu.uuid.is_empty() => Some(described(gpu, line, lines)),
            _ => (!names_files || !gpu.uuid.is_empty()).then_some(gpu),
        }
    };
    gpus.into_iter().filter_map(confirm).collect()
}

/// `uuids`: of the whole GPUs, by index. A MIG device keeps its own.
fn with_uuids(mut gpus: Vec<Device>, uuids: &[String]) -> Vec<Device> {
    for gpu in gpus.iter_mut().filter(|gpu| gpu.uuid.is_empty()) {
        gpu.uuid = uuids.get(gpu.index as usize).cloned().unwrap_or_default();
    }
    gpus
}

/// Devices are numbered in the order of their files. One that is missing keeps its number.
fn listed(lines: &[&GresConf]) -> Vec<Device> {
    let mut all = Vec::new();
    for line in lines {
        for file in first_files(line) {
            let files = if line.files.is_empty() { line.multiple_files.clone() } else { vec![file.clone()] };
            all.push(described(Device { files, variables: ALL_VARIABLES, ..Device::default() }, line, lines));
        }
    }
    let mut order: Vec<String> = all.iter().map(|device| device.files[0].clone()).collect();
    hostlist::sort(&mut order);
    all.sort_by_cached_key(|device| order.iter().position(|file| *file == device.files[0]));
    let is_there = |device: &Device| {
        let missing = device.files.iter().find(|file| !Path::new(file).exists());
        missing.inspect(|file| error!("gres.conf names {file}, which does not exist")).is_none()
    };
    (0..).zip(all).map(|(index, device)| Device { index, ..device }).filter(is_there).collect()
}

/// The device with what its line says. Flags for variables hold for all lines of a type.
fn described(mut device: Device, line: &GresConf, lines: &[&GresConf]) -> Device {
    if !line.cores.is_empty() {
        let cores = line.cores.iter().flat_map(|(first, last)| *first..=*last).map(u32::from);
        device.cores = cores.collect::<BitSet>().to_bytes().into();
    }
    if !line.links.is_empty() {
        device.links.clone_from(&line.links);
    }
    let of_type = || lines.iter().filter(|other| other.kind == line.kind).find_map(|other| other.variables());
    device.variables = line.variables().or_else(of_type).unwrap_or(device.variables);
    Device { r#type: line.kind.clone().unwrap_or(device.r#type), ..device }
}

/// The count of a line is divided among its GPUs.
fn shared(lines: &[&GresConf], gpus: Option<&GresFound>) -> Vec<Device> {
    let part = |gpu: &Device| {
        let line = lines.iter().find(|line| line.files.iter().any(|file| gpu.files.contains(file)))?;
        Some(Device { index: gpu.index, shares: line.count / line.files.len() as u64, ..Device::default() })
    };
    gpus.iter().flat_map(|gpus| &gpus.devices).filter_map(part).collect()
}
