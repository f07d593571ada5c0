//! `scontrol update NodeName=… Gres=…`: a node gives out fewer devices than its line has, or all of them again.

use std::collections::BTreeMap;

use muster_dialect::conf::NodeGres;
use muster_dialect::errno;
use muster_dialect::tres::{GresRequest, SHARD};

use crate::cluster::command_result::Refusal;
use crate::cluster::tables::node::Node;

/// The counts of `list` that are below those of the node's line. Running jobs keep their devices.
pub(super) fn lowered_counts(node: &Node, list: &str) -> Result<BTreeMap<String, u64>, Refusal> {
    let wanted = GresRequest::parse_list(list).map_err(|_| errno::ESLURM_INVALID_GRES)?;
    let is_shown = |item: &GresRequest| item.name == SHARD && item.kind.is_some() && item.kind == node.line.shard_type;
    let is_same =
        |item: &GresRequest, gres: &NodeGres| item.name == gres.name && (item.kind == gres.kind || is_shown(item));
    if !wanted.iter().all(|item| node.line.written_gres.iter().any(|gres| is_same(item, gres))) {
        return Err(errno::ESLURM_INVALID_GRES.into());
    }
    let mut counts = BTreeMap::new();
    for gres in &node.line.written_gres {
        let count = wanted.iter().find(|item| is_same(item, gres)).map_or(0, |item| item.count);
        // A count does not say which of the files is meant.
        let has_files = node.found_gres().iter().any(|found| found.name == gres.name && !found.devices.is_empty());
        if count > gres.count
            || (has_files && ![0, gres.count].contains(&count))
            || (gres.no_consume && count != gres.count)
        {
            let why =
                format!("{} has {gres}: a count can be lowered, that of devices with files only to 0", node.name());
            return Err(Refusal::new(errno::ESLURM_INVALID_GRES, why));
        }
        counts.extend((count < gres.count).then(|| (gres.key(), count)));
    }
    Ok(counts)
}
