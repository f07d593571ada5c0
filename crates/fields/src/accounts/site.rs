//! The lines about the cluster itself, and about the resources that it tracks.

use std::sync::Arc;

use muster_dialect::conf::Config;
use muster_dialect::tres::{TresName, sorted_by_name};
use muster_dialect::{address, hostlist};
use muster_proto::durable::{ClusterEvent, Series, record_row::About};
use muster_proto::wire::{ListRecords, RecordList};

use super::association_line::shown;
use super::conditions::{Conditions, Key};
use super::directory::{Directory, ROOT};
use crate::records::AccountingLine;
use crate::value::Value;

/// The request whose answer [`resources`] reads.
pub const OPEN_EVENTS: ListRecords =
    ListRecords { series: Series::ClusterEvents as i32, start_ms: u64::MAX, end_ms: u64::MAX };
/// The version of Slurm's protocol that `SLURM_VERSION` has.
pub const RPC: i64 = 11_520;
/// Slurm's number of the first resource that a site adds.
const FIRST_ADDED: i64 = 1_001;
/// The entry of Slurm's database that stands before these. It is no resource.
pub(crate) const TRES_MARKER: &str = "dynamic_offset";

/// The cluster's nodes and resources, as in its newest event. Empty if `PrivateData` hides that.
pub fn resources(mut events: RecordList) -> ClusterEvent {
    let newest = events.records.pop().and_then(|row| row.about);
    if let Some(About::ClusterEvent(event)) = newest { event } else { ClusterEvent::default() }
}

/// The one cluster that there is, if the conditions take it.
pub fn clusters(
    directory: &Directory,
    conditions: &Conditions,
    config: &Config,
    resources: &ClusterEvent,
) -> Vec<AccountingLine> {
    let mut lines = Vec::new();
    if conditions.takes(Key::Names, &directory.cluster)
        && conditions.takes(Key::Versions, &RPC.to_string())
        && conditions.takes(Key::Federations, "")
        && conditions.takes(Key::States, "NA")
    {
        let root = directory.own(ROOT).map(|own| shown(directory, own, conditions));
        lines.push(AccountingLine {
            cluster: directory.cluster.clone(),
            association: root.map(Arc::new),
            cells: cells(config, resources),
            ..AccountingLine::default()
        });
    }
    lines
}

/// The resources of the site, each with its id.
pub(crate) fn tres_ids(config: &Config) -> impl Iterator<Item = (&TresName, i64)> {
    let built_in = TresName::built_in().count();
    config.accounting_tres.iter().zip(0..).map(move |(tres, at)| {
        let id = if (at as usize) < built_in { at + 1 } else { FIRST_ADDED + at - built_in as i64 };
        (tres, id)
    })
}

pub fn tres(config: &Config, conditions: &Conditions) -> Vec<AccountingLine> {
    let tres = tres_ids(config).map(|(tres, id)| (tres.to_string(), id));
    let is_meant = |(tres, id): &(String, i64)| {
        let (kind, name) = tres.split_once('/').unwrap_or((tres, ""));
        conditions.takes(Key::Types, kind)
            && conditions.takes(Key::Names, name)
            && conditions.takes(Key::Ids, &id.to_string())
            && conditions.takes(Key::Qos, tres)
    };
    tres.filter(is_meant).map(tres_line).collect()
}

/// All resources as slurmrestd lists them.
pub fn tres_with_marker(config: &Config) -> Vec<AccountingLine> {
    let mut lines = tres(config, &Conditions::default());
    lines.insert(TresName::built_in().count().min(lines.len()), tres_line((TRES_MARKER.to_owned(), FIRST_ADDED - 1)));
    lines
}

fn tres_line((tres, id): (String, i64)) -> AccountingLine {
    let (kind, name) = tres.split_once('/').unwrap_or((&tres, ""));
    let text = |text: &str| Value::Text(text.to_owned().into());
    let cells = vec![("Type", text(kind)), ("Name", text(name)), ("ID", Value::Number(id))];
    AccountingLine { cells, ..AccountingLine::default() }
}

fn cells(config: &Config, ClusterEvent { nodes, tres }: &ClusterEvent) -> Vec<(&'static str, Value<'static>)> {
    let text = |text: String| Value::Text(text.into());
    let (host, port) = config.slurmctld_hosts.first().map_or_else(Default::default, |first| {
        let address = address::join(&first.addr, config.slurmctld_ports.0);
        let (host, port) = address.rsplit_once(':').unwrap_or((&address, ""));
        (host.to_owned(), port.to_owned())
    });
    vec![
        ("ControlHost", text(host)),
        ("ControlPort", text(port)),
        ("RPC", Value::Number(RPC)),
        ("ID", Value::Number(0)),
        ("FedState", text("NA".to_owned())),
        ("FedStateRaw", Value::Number(0)),
        ("NodeName", text(nodes.clone())),
        ("NodeCount", Value::Number(hostlist::parse(nodes).unwrap_or_default().len() as i64)),
        ("Cluster Nodes", text(nodes.clone())),
        ("TRES", text(sorted_by_name(tres))),
    ]
}
