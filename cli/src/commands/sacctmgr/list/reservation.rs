//! `list reservations`: past, present and future ones.

use muster_fields::accounts::Key;
use muster_fields::records::ReservationRecord;
use muster_proto::durable::Series;
use muster_proto::wire::ReportUsage;

use super::super::clusters::Usual;
use super::super::parse::conditions::{Known, read_conditions};
use super::super::parse::word::Word;
use super::super::session::Session;
use super::super::stop::Stop;
use super::print;
use super::records::{fetch, line, yesterday_ms};
use crate::connect::{block_on, local};

const CONDITIONS: &[Known] = &[
    (Key::Clusters, "clusters", 1),
    (Key::End, "end", 1),
    (Key::Ids, "ids", 1),
    (Key::Names, "names", 2),
    (Key::Nodes, "nodes", 2),
    (Key::Start, "start", 1),
];
const FORMAT: &str = "cluster,name%15,tres%30,start,end,unusedwall";

pub(super) fn list(session: &Session, words: &[Word]) -> Result<(), Stop> {
    let conditions = read_conditions(words, CONDITIONS, Key::Names)?;
    let lines = session.gather(conditions.of(Key::Clusters), Usual::Own, |one| lines(one, &conditions))?;
    print(session, &conditions, FORMAT, &lines)
}

fn lines(
    session: &Session,
    conditions: &muster_fields::accounts::Conditions,
) -> Result<Vec<muster_fields::records::AccountingLine>, Stop> {
    let found = fetch(session, conditions, &[Series::Reservations], yesterday_ms()?)?;
    let now_s = found.now_ms / 1_000;
    // From the hour in which the first one began.
    let start_s = found.records.first().map_or(now_s, |row| row.start_ms / 1_000).saturating_sub(3_600);
    let usage =
        block_on(session.reach()?.client.usage(ReportUsage { start_s, end_s: now_s, ..ReportUsage::default() }))?;
    let is_meant = |it: &&ReservationRecord| {
        conditions.takes(Key::Names, &it.time.name)
            && conditions.takes(Key::Ids, &it.time.reservation.to_string())
            && it.is_on(conditions.of(Key::Nodes))
    };
    let all = ReservationRecord::all(found.records, &usage.totals);
    Ok(all.iter().filter(is_meant).map(|it| line(session, cells(it, now_s))).collect())
}

fn cells(record: &ReservationRecord, now_s: u64) -> Vec<(&'static str, String)> {
    let tres: Vec<String> = record.tres().map(|(name, count)| format!("{name}={count}")).collect();
    vec![
        ("Assocs", record.associations()),
        ("Flags", record.flags()),
        ("ID", record.time.reservation.to_string()),
        ("Name", record.time.name.clone()),
        ("NodeName", record.time.nodes.clone()),
        ("TimeStart", local(record.start_s * 1_000)),
        ("TimeEnd", local(record.end_s * 1_000)),
        ("TRES", tres.join(",")),
        ("UnusedWall", format!("{:.6}", unused_wall_s(record, now_s))),
    ]
}

/// sacctmgr(1): a job's run time counts by its part of the reservation's resources.
fn unused_wall_s(record: &ReservationRecord, now_s: u64) -> f64 {
    let used = |(name, count): (String, u64)| record.used.get(&name).map_or(0.0, |used| *used as f64 / count as f64);
    let wall_s = record.end_s.min(now_s).saturating_sub(record.start_s) as f64;
    (wall_s - record.tres().next().map_or(0.0, used)).max(0.0)
}
