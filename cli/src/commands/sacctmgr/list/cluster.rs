//! `list clusters`: the one that there is.

use std::sync::Arc;

use muster_dialect::hostlist;
use muster_dialect::tres::{TresList, sorted_by_name};
use muster_fields::records::AccountingLine;
use muster_fields::{Value, json};
use muster_proto::durable::{ClusterEvent, Series, record_row::About};
use muster_proto::wire::ListRecords;

use super::super::directory::ROOT;
use super::super::parse::cluster::CONDITIONS;
use super::super::parse::conditions::{Conditions, Key, Known};
use super::super::parse::word::Word;
use super::super::session::Session;
use super::super::stop::Stop;
use super::{association, print};
use crate::connect::block_on;

/// This cluster has no classification, features or federation.
const OF_LIST: &[Known] = &[
    (Key::Federations, "classification", 3),
    (Key::Federations, "features", 3),
    (Key::Federations, "federations", 3),
    (Key::States, "fedstate", 4),
    (Key::Versions, "rpc", 1),
];
const FORMAT: &str = "cluster,controlhost,controlport,rpc";
const FORMAT_OF_LIMITS: &str = ",share,grpjobs,grptres,grpsubmit,maxjobs,maxtres,maxsubmit,maxwall,qos,defaultqos";
const FORMAT_OF_FEDERATION: &str = ",federation,id,features,fedstate";
/// The version of Slurm's protocol that `SLURM_VERSION` has.
const RPC: i64 = 11_520;

pub(super) fn list(session: &Session, words: &[Word]) -> Result<(), Stop> {
    let conditions = Conditions::read(words, &[CONDITIONS, OF_LIST].concat(), Key::Names)?;
    let directory = session.directory()?;
    let mut lines = Vec::new();
    if conditions.takes(Key::Names, &directory.cluster)
        && conditions.takes(Key::Versions, &RPC.to_string())
        && conditions.takes(Key::Federations, "")
        && conditions.takes(Key::States, "NA")
    {
        let root = directory.own(ROOT).map(|own| association::shown(&directory, own, &conditions));
        lines.push(AccountingLine {
            cluster: directory.cluster.clone(),
            association: root.map(Arc::new),
            cells: cells(session)?,
            ..AccountingLine::default()
        });
    }
    if let Some(notation) = session.notation {
        let all = TresList::parse(&resources(session)?.tres).unwrap_or_default().0;
        let amounts: Vec<_> = all.iter().map(|(name, amount)| (name.to_string(), amount.cast_signed())).collect();
        return session.print_data(notation, |out| json::clusters(out, &lines, &amounts));
    }
    let limits = if conditions.has(Key::WithoutLimits) { "" } else { FORMAT_OF_LIMITS };
    let federation = if conditions.has(Key::WithFederation) { FORMAT_OF_FEDERATION } else { "" };
    print(session, &conditions, &format!("{FORMAT}{limits}{federation}"), &lines)
}

fn cells(session: &Session) -> Result<Vec<(&'static str, Value<'static>)>, Stop> {
    let text = |text: String| Value::Text(text.into());
    let (host, port) = session.site.controllers().first().map_or_else(Default::default, |(_, address)| {
        let (host, port) = address.rsplit_once(':').unwrap_or((address, ""));
        (host.to_owned(), port.to_owned())
    });
    let ClusterEvent { nodes, tres } = resources(session)?;
    Ok(vec![
        ("ControlHost", text(host)),
        ("ControlPort", text(port)),
        ("RPC", Value::Number(RPC)),
        ("ID", Value::Number(0)),
        ("FedState", text("NA".to_owned())),
        ("FedStateRaw", Value::Number(0)),
        ("NodeName", text(nodes.clone())),
        ("NodeCount", Value::Number(hostlist::parse(&nodes).unwrap_or_default().len() as i64)),
        ("Cluster Nodes", text(nodes.clone())),
        ("TRES", text(sorted_by_name(&tres))),
    ])
}

/// As in its newest event. Empty if `PrivateData` hides that.
fn resources(session: &Session) -> Result<ClusterEvent, Stop> {
    let open = ListRecords { series: Series::ClusterEvents.into(), start_ms: u64::MAX, end_ms: u64::MAX };
    let newest = block_on(session.reach()?.client.records(open)).ok().and_then(|mut list| list.records.pop()?.about);
    Ok(if let Some(About::ClusterEvent(event)) = newest { event } else { ClusterEvent::default() })
}
