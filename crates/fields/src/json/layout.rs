//! The cores, memory and GRES that a job has on each of its nodes.

use muster_dialect::hostlist;
use muster_proto::wire::NodeDetail;
use serde_json::{Value as Json, json};

use super::shape::optional;
use super::writer::Writer;

pub fn resource_layout(out: &mut Writer<'_>, details: &[NodeDetail]) {
    let names = |detail: &NodeDetail| hostlist::parse(&detail.nodes).unwrap_or_default();
    let nodes = details.iter().flat_map(|detail| names(detail).into_iter().map(move |name| node(&name, detail)));
    out.key("nodes").list(nodes, |out, node| out.tree(&node));
}

fn node(name: &str, detail: &NodeDetail) -> Json {
    json!({
        "node": name,
        "sockets_per_node": detail.sockets,
        "cores_per_socket": detail.cores_per_socket,
        "mem_alloc": detail.mem_mib,
        "core_bitmap": format!("0x{}", core_digits(detail)),
        "channel": optional(None::<u32>),
        "gres": devices(&detail.gres),
    })
}

/// One digit for four cores, the last cores first.
fn core_digits(detail: &NodeDetail) -> String {
    let digits = (detail.sockets as usize * detail.cores_per_socket as usize).div_ceil(4);
    let digit = |at: usize| detail.cores.get(at / 2).map_or(0, |byte| (byte >> (at % 2 * 4)) & 0xF);
    (0..digits).rev().map(|at| format!("{:X}", digit(at))).collect()
}

/// `gpu:a100:2(IDX:0,2),nic:1`
fn devices(list: &str) -> Json {
    let mut is_inside = false;
    let is_gap = move |letter: char| {
        is_inside = letter == '(' || (is_inside && letter != ')');
        letter == ',' && !is_inside
    };
    list.split(is_gap).filter_map(device).collect()
}

fn device(item: &str) -> Option<Json> {
    let (counted, which) = item.trim_end_matches(')').split_once('(').unwrap_or((item, ""));
    // Parts of GPUs have what is used of each GPU instead: `0/4,2/4`.
    let shared = || which.split(',').position(|it| !it.starts_with("0/")).filter(|_| which.contains('/'));
    let index =
        which.strip_prefix("IDX:").map(str::to_owned).or_else(|| Some(shared()?.to_string())).unwrap_or_default();
    let (named, count) = counted.rsplit_once(':')?;
    let (name, kind) = named.split_once(':').unwrap_or((named, ""));
    Some(json!({ "name": name, "type": kind, "count": count.parse::<u64>().ok()?, "index": index }))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn cores_beyond_one_byte_and_lists_of_indices_are_kept() {
        let detail =
            NodeDetail { sockets: 2, cores_per_socket: 9, cores: vec![0x1C, 0x02].into(), ..NodeDetail::default() };
        assert_eq!(core_digits(&detail), "0021C");
        let gpus = json!({ "name": "gpu", "type": "a100", "count": 2, "index": "0,2" });
        let nic = json!({ "name": "nic", "type": "", "count": 1, "index": "" });
        assert_eq!(devices("gpu:a100:2(IDX:0,2),nic:1"), json!([gpus, nic]));
        assert_eq!(devices(""), json!([]));
    }
}
