//! Transactions, events and a past reservation.

use muster_proto::durable::{
    ClusterEvent, NodeEvent, RecordRow, ReservationFlag, ReservationHolder, ReservedTime, Series, Transaction,
    record_row::About,
};
use muster_proto::wire::RecordList;

use super::{NOW_MS, minutes_ago};

pub(crate) fn records(series: Series) -> RecordList {
    let row = |start, end: Option<u64>, about| RecordRow {
        record: 1,
        start_ms: minutes_ago(start),
        end_ms: end.map_or(0, minutes_ago),
        about: Some(about),
    };
    let cluster = ClusterEvent { nodes: "n[1-6]".into(), tres: "cpu=48,mem=96000M,node=6,billing=48".into() };
    let records = match series {
        Series::Transactions => vec![row(50, Some(50), transaction("root", "alice"))],
        Series::UserTransactions => vec![row(60, Some(60), transaction("alice", "bob"))],
        Series::NodeEvents => vec![row(40, Some(35), outage("n2", true)), row(20, None, outage("n5", false))],
        Series::ClusterEvents => vec![row(900, None, About::ClusterEvent(cluster))],
        Series::Reservations => vec![row(60, Some(30), course())],
        Series::Deletions => Vec::new(),
    };
    RecordList { records, now_ms: NOW_MS, kept_since_ms: 0 }
}

fn transaction(actor: &str, user: &str) -> About {
    About::Transaction(Transaction {
        action: "Modify Associations".into(),
        actor: actor.into(),
        target: "(id_assoc=5)".into(),
        info: "max_jobs=40".into(),
        account: "physics".into(),
        user: user.into(),
    })
}

fn outage(node: &str, down: bool) -> About {
    let (node, reason, tres) = (node.into(), "bad disk".into(), "cpu=8,mem=16000M".into());
    About::NodeEvent(NodeEvent { node, down, drain: !down, reason, tres, ..NodeEvent::default() })
}

fn course() -> About {
    About::ReservedTime(ReservedTime {
        reservation: 3,
        name: "course".into(),
        flags: vec![ReservationFlag::SpecNodes.into()],
        nodes: "n4".into(),
        cpus: 8,
        holders: [5, 6].map(|association| ReservationHolder { association, ..ReservationHolder::default() }).into(),
        ..ReservedTime::default()
    })
}
