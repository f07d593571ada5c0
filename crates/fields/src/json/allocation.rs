//! `job_resources`: the nodes, sockets and cores of a job.

use muster_dialect::hostlist;
use muster_proto::wire::{JobInfo, NodeDetail};
use serde_json::json;

use super::selection::Fields;
use super::shape::optional;
use super::writer::Writer;
use crate::value::Allocation;

/// The sockets are nearly all of an allocation, so they are only written, and never held as a tree.
pub(super) const SOCKETS_PATH: &str = "job_resources.nodes.allocation.sockets";

/// Writes the `wanted` members.
pub(super) fn write(out: &mut Writer<'_>, allocation: &Allocation<'_>, wanted: &Fields, has_sockets: bool) {
    let Allocation { info, select_type, threads_per_core } = *allocation;
    out.object(|out| {
        member(out, wanted, "cpus", |out, _| out.number(info.num_cpus.into()));
        member(out, wanted, "nodes", |out, wanted| out.object(|out| nodes(out, info, wanted, has_sockets)));
        member(out, wanted, "select_type", |out, _| out.list([select_type], Writer::text));
        member(out, wanted, "threads_per_core", |out, wanted| {
            out.part(optional(Some(threads_per_core).filter(|it| *it != 0)), wanted)
        });
    });
}

fn nodes(out: &mut Writer<'_>, info: &JobInfo, wanted: &Fields, has_sockets: bool) {
    let names = |detail: &NodeDetail| hostlist::parse(&detail.nodes).unwrap_or_default();
    let all = info.details.iter().flat_map(|detail| names(detail).into_iter().map(move |name| (name, detail)));
    objects(out, wanted, "allocation", all.zip(0..), |out, ((name, it), index), wanted| {
        member(out, wanted, "cpus", |out, wanted| out.part(json!({ "count": it.cpus, "used": it.used_cpus }), wanted));
        member(out, wanted, "index", |out, _| out.number(index));
        member(out, wanted, "memory", |out, wanted| {
            out.part(json!({ "allocated": it.mem_mib, "used": it.used_mem_mib }), wanted)
        });
        member(out, wanted, "name", |out, _| out.text(&name));
        if has_sockets {
            objects(out, wanted, "sockets", 0..it.sockets, |out, index, wanted| socket(out, it, index, wanted));
        }
    });
    let select_type = if info.whole_nodes { "RESERVED" } else { "ONE_ROW" };
    member(out, wanted, "count", |out, _| out.number(info.num_nodes.into()));
    member(out, wanted, "list", |out, _| out.text(&info.nodes));
    member(out, wanted, "select_type", |out, _| out.list([select_type], Writer::text));
    member(out, wanted, "whole", |out, _| out.flag(info.whole_nodes));
}

fn socket(out: &mut Writer<'_>, detail: &NodeDetail, index: u32, wanted: &Fields) {
    objects(out, wanted, "cores", 0..detail.cores_per_socket, |out, on_socket, wanted| {
        let on_node = index * detail.cores_per_socket + on_socket;
        let is_own = detail.cores.get(on_node as usize / 8).is_some_and(|byte| byte >> (on_node % 8) & 1 == 1);
        member(out, wanted, "index", |out, _| out.number(on_socket.into()));
        member(out, wanted, "status", |out, _| {
            out.list([if is_own { "ALLOCATED" } else { "UNALLOCATED" }], Writer::text)
        });
    });
    member(out, wanted, "index", |out, _| out.number(index.into()));
}

/// Writes the member `key` if it is wanted. `value` gets what is wanted within it.
fn member(out: &mut Writer<'_>, wanted: &Fields, key: &str, value: impl FnOnce(&mut Writer<'_>, &Fields)) {
    if let Some(below) = wanted.below(key) {
        value(out.key(key), &below);
    }
}

/// The same for a list of objects.
fn objects<T>(
    out: &mut Writer<'_>,
    wanted: &Fields,
    key: &str,
    items: impl Iterator<Item = T>,
    members: impl Fn(&mut Writer<'_>, T, &Fields),
) {
    member(out, wanted, key, |out, wanted| out.list(items, |out, item| out.object(|out| members(out, item, wanted))));
}
