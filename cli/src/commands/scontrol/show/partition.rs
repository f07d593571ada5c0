//! `scontrol show partition [NAME]`.

use muster_fields::text::show_partition;
use muster_proto::wire::PartitionInfo;

use super::super::Control;
use crate::connect::block_on;

pub(super) fn run(control: &Control, id: Option<&str>) -> u8 {
    let reach = match control.reach() {
        Ok(reach) => reach,
        Err(code) => return code,
    };
    let partitions = match block_on(reach.client.partitions()) {
        Ok(partitions) => partitions,
        Err(refusal) => return control.fail(&format!("slurm_load_partitions error: {}", refusal.text)),
    };
    let is_meant = |partition: &PartitionInfo| id.map_or_else(|| control.shows(partition), |id| partition.name == id);
    let shown = partitions.into_iter().filter(is_meant);
    let shown: Vec<String> = shown.map(|partition| show_partition(partition, &control.form)).collect();
    match (shown.is_empty(), id) {
        (true, Some(id)) => control.print(&format!("Partition {id} not found\n")) | 1,
        (true, None) => control.print("No partitions in the system\n"),
        _ => control.print(&shown.concat()),
    }
}
