//! `job_resources`: the nodes, sockets and cores of a job.

use muster_dialect::hostlist;
use muster_proto::wire::NodeDetail;
use serde_json::json;

use super::selection::Fields;
use super::writer::Writer;
use crate::value::Allocation;

/// The sockets are nearly all of it, so they are left out unless `wanted` has them.
pub(super) fn write(out: &mut Writer<'_>, allocation: &Allocation<'_>, wanted: &Fields) {
    let Allocation { info, select_type, threads_per_core } = *allocation;
    let has_sockets =
        ["nodes", "allocation", "sockets"].iter().try_fold(wanted.clone(), |it, key| it.below(key)).is_some();
    let names = |detail: &NodeDetail| hostlist::parse(&detail.nodes).unwrap_or_default();
    let nodes = info.details.iter().flat_map(|detail| names(detail).into_iter().map(move |name| (name, detail)));
    out.object(|out| {
        out.key("cpus").number(info.num_cpus.into());
        out.key("nodes").object(|out| {
            out.key("allocation")
                .list(nodes.zip(0..), |out, ((name, detail), index)| node(out, index, &name, detail, has_sockets));
            out.key("count").number(info.num_nodes.into());
            out.key("list").text(&info.nodes);
            out.key("select_type").list([if info.whole_nodes { "RESERVED" } else { "ONE_ROW" }], Writer::text);
            out.key("whole").flag(info.whole_nodes);
        });
        out.key("select_type").list([select_type], Writer::text);
        out.key("threads_per_core").tree(&super::shape::optional(Some(threads_per_core).filter(|it| *it != 0)));
    });
}

fn node(out: &mut Writer<'_>, index: i64, name: &str, detail: &NodeDetail, has_sockets: bool) {
    out.object(|out| {
        out.key("cpus").tree(&json!({ "count": detail.cpus, "used": detail.used_cpus }));
        out.key("index").number(index);
        out.key("memory").tree(&json!({ "allocated": detail.mem_mib, "used": detail.used_mem_mib }));
        out.key("name").text(name);
        if has_sockets {
            out.key("sockets").list(0..detail.sockets, |out, index| socket(out, detail, index));
        }
    });
}

fn socket(out: &mut Writer<'_>, detail: &NodeDetail, index: u32) {
    out.object(|out| {
        out.key("cores").list(0..detail.cores_per_socket, |out, on_socket| {
            let on_node = index * detail.cores_per_socket + on_socket;
            let is_own = detail.cores.get(on_node as usize / 8).is_some_and(|byte| byte >> (on_node % 8) & 1 == 1);
            out.object(|out| {
                out.key("index").number(on_socket.into());
                out.key("status").list([if is_own { "ALLOCATED" } else { "UNALLOCATED" }], Writer::text);
            });
        });
        out.key("index").number(index.into());
    });
}
