//! `list events`: when nodes were down or drained, and which resources the cluster had.

use std::ops::RangeInclusive;

use muster_dialect::time;
use muster_dialect::tres::sorted_by_name;
use muster_fields::accounts::{Conditions, Key};
use muster_proto::durable::{ClusterEvent, NodeEvent, RecordRow, Series, record_row::About};
use muster_proto::wire::AccountingPart;

use super::super::clusters::Usual;
use super::super::parse::conditions::{Known, read_conditions, uids};
use super::super::parse::word::{Word, is_short_for};
use super::super::session::Session;
use super::super::stop::Stop;
use super::print;
use super::records::{fetch, line, yesterday_ms};
use crate::connect::{local, user_name};

const CONDITIONS: &[Known] = &[
    (Key::Clusters, "clusters", 2),
    (Key::Flags, "condflags", 2),
    (Key::End, "end", 2),
    (Key::Types, "events", 2),
    (Key::MaxCpus, "maxcpus", 2),
    (Key::MinCpus, "mincpus", 2),
    (Key::Nodes, "nodes", 1),
    (Key::Reasons, "reason", 1),
    (Key::Start, "start", 4),
    (Key::States, "states", 4),
    (Key::Users, "users", 1),
];
const FORMAT: &str = "cluster,nodename%-15,start,end,state,reason,user";
const FORMAT_OF_CLUSTER: &str = "cluster,tres,start,end,clusternodes";
const CLUSTER_REASON: &str = "Cluster Registered TRES";

type Cells = Vec<(&'static str, String)>;

pub(super) fn list(session: &Session, words: &[Word]) -> Result<(), Stop> {
    let conditions = read_conditions(words, CONDITIONS, Key::Types)?;
    let (series, filter) = (series(&conditions)?, EventFilter::read(&conditions)?);
    let from_ms = if conditions.has(Key::AllTime) { 0 } else { yesterday_ms()? };
    let (usual, names) = if conditions.has(Key::AllClusters) {
        (Usual::All, &[][..])
    } else {
        (Usual::Own, conditions.of(Key::Clusters))
    };
    if usual == Usual::All {
        // Its answer says whether there are other clusters.
        session.directory_with(AccountingPart::default())?;
    }
    let lines = session.gather(names, usual, |one| {
        let found = fetch(one, &conditions, &series, from_ms)?;
        let of_row = |row: &RecordRow| Some(line(one, filter.cells(row)?.into_iter().chain(times(row, found.now_ms))));
        Ok(found.records.iter().filter_map(of_row).collect())
    })?;
    print(session, &conditions, if series == [Series::ClusterEvents] { FORMAT_OF_CLUSTER } else { FORMAT }, &lines)
}

fn series(conditions: &Conditions) -> Result<Vec<Series>, Stop> {
    let of = |word: &String| match word {
        word if is_short_for(word, "cluster", 1) => Ok(Series::ClusterEvents),
        word if is_short_for(word, "node", 1) => Ok(Series::NodeEvents),
        word => Err(Stop::error(format!(" Unknown event type: '{word}'  Valid events are Cluster and Node."))),
    };
    match conditions.of(Key::Types) {
        [] => Ok(vec![Series::ClusterEvents, Series::NodeEvents]),
        words => words.iter().map(of).collect(),
    }
}

struct EventFilter<'a> {
    conditions: &'a Conditions,
    uids: Vec<u32>,
    cpus: RangeInclusive<u64>,
}

impl<'a> EventFilter<'a> {
    fn read(conditions: &'a Conditions) -> Result<Self, Stop> {
        let invalid =
            |name: &str, text: &str| Stop::error(format!("sacctmgr: error: Invalid value for {name} ({text})"));
        if let Some(flag) = conditions.of(Key::Flags).iter().find(|flag| *flag != "open") {
            return Err(invalid("CondFlags", flag));
        }
        let number = |key, name, default| {
            conditions.of(key).last().map_or(Ok(default), |text| text.parse().map_err(|_| invalid(name, text)))
        };
        let cpus = number(Key::MinCpus, "MinCPUs", 0)?..=number(Key::MaxCpus, "MaxCPUs", u64::MAX)?;
        Ok(Self { conditions, uids: uids(conditions)?, cpus })
    }

    /// `None`: the event is not listed.
    fn cells(&self, row: &RecordRow) -> Option<Cells> {
        match row.about.as_ref().filter(|_| row.end_ms == 0 || !self.conditions.has(Key::Flags))? {
            About::NodeEvent(event) if self.takes_node(event) => Some(node_cells(event)),
            About::ClusterEvent(event) if self.takes_cluster(event) => Some(cluster_cells(event)),
            _ => None,
        }
    }

    fn takes_node(&self, event: &NodeEvent) -> bool {
        self.takes(&event.reason, &event.tres)
            && self.conditions.takes(Key::Nodes, &event.node)
            && states(event).any(|state| self.conditions.takes(Key::States, state))
            && (self.uids.is_empty() || self.uids.contains(&event.reason_uid))
    }

    fn takes_cluster(&self, event: &ClusterEvent) -> bool {
        self.takes(CLUSTER_REASON, &event.tres) && !self.conditions.names_any(&[Key::Nodes, Key::States, Key::Users])
    }

    fn takes(&self, reason: &str, tres: &str) -> bool {
        let cpus = tres.split(',').find_map(|item| item.strip_prefix("cpu=")?.parse().ok()).unwrap_or(0);
        let parts = self.conditions.of(Key::Reasons);
        self.cpus.contains(&cpus) && (parts.is_empty() || parts.iter().any(|part| reason.to_lowercase().contains(part)))
    }
}

/// The one that is shown comes first.
fn states(event: &NodeEvent) -> impl Iterator<Item = &'static str> {
    let all = [(event.drain, "DRAIN"), (event.fail, "FAIL"), (event.down, "DOWN")];
    all.into_iter().filter_map(|(holds, name)| holds.then_some(name))
}

fn node_cells(event: &NodeEvent) -> Cells {
    // Slurm's numbers: DOWN or IDLE, and the flags DRAIN and FAIL.
    let raw = (if event.down { 1 } else { 2 }) + 0x200 * u32::from(event.drain) + 0x2000 * u32::from(event.fail);
    vec![
        ("Event", "Node".to_owned()),
        ("EventRaw", "2".to_owned()),
        ("NodeName", event.node.clone()),
        ("State", states(event).next().unwrap_or_default().to_owned()),
        ("StateRaw", raw.to_string()),
        ("Reason", event.reason.clone()),
        ("TRES", sorted_by_name(&event.tres)),
        ("User", format!("{}({})", user_name(event.reason_uid), event.reason_uid)),
    ]
}

fn cluster_cells(event: &ClusterEvent) -> Cells {
    vec![
        ("Event", "Cluster".to_owned()),
        ("EventRaw", "1".to_owned()),
        ("Cluster Nodes", event.nodes.clone()),
        ("StateRaw", "0".to_owned()),
        ("Reason", CLUSTER_REASON.to_owned()),
        ("TRES", sorted_by_name(&event.tres)),
    ]
}

fn times(row: &RecordRow, now_ms: u64) -> Cells {
    let (end, end_ms) = if row.end_ms == 0 { ("Unknown".to_owned(), now_ms) } else { (local(row.end_ms), row.end_ms) };
    let duration = time::long((end_ms / 1_000).saturating_sub(row.start_ms / 1_000));
    vec![("TimeStart", local(row.start_ms)), ("TimeEnd", end), ("Duration", duration)]
}
