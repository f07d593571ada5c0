//! `scontrol show reservation`, and the lines of `sinfo -T`.

use muster_dialect::time::long;

use super::printer::FieldPrinter;
use super::template::{Form, Template};
use crate::records::Reservation;
use crate::records::reservation::FIELDS;
use crate::value::time;

const SHOW: &str = "\
ReservationName={Name} StartTime={StartTime} EndTime={EndTime} Duration={Duration}
Nodes={Nodes} NodeCnt={NodeCnt} CoreCnt={CoreCnt} Features={Features} PartitionName={PartitionName} Flags={Flags}
TRES={TRES}
AllowedPartitions={AllowedPartitions} QOS={QOS}
Users={Users} Groups={Groups} Accounts={Accounts} Licenses={Licenses} State={State} BurstBuffer=(null)
MaxStartDelay={MaxStartDelay}
<Comment={Comment}>";

/// `scontrol show reservation`.
pub fn show_reservation(reservation: &Reservation, form: &Form) -> String {
    form.print(&Template::new(SHOW, &[FIELDS]), reservation)
}

/// `sinfo -T`: the first column is as wide as the longest name.
pub fn reservation_lines(all: &[Reservation], header: bool, printer: &FieldPrinter) -> String {
    if all.is_empty() {
        return "No reservations in the system\n".to_owned();
    }
    let titles = ["RESV_NAME", "STATE", "START_TIME", "END_TIME", "DURATION", "NODELIST"].map(str::to_owned);
    let row = |reservation: &Reservation| {
        let row = &reservation.row;
        [
            row.name.clone(),
            reservation.state().to_owned(),
            printer.text(time(row.start_ms), "").into_owned(),
            printer.text(time(row.end_ms), "").into_owned(),
            long(reservation.length_s()),
            reservation.info.nodes.clone(),
        ]
    };
    let rows: Vec<[String; 6]> = header.then_some(titles).into_iter().chain(all.iter().map(row)).collect();
    let width = all.iter().map(|reservation| reservation.row.name.chars().count()).max().unwrap_or(0).max(9);
    let line = |[name, state, start, end, length, nodes]: &[String; 6]| {
        format!("{name:<width$}  {state:>8}  {start:>19}  {end:>19}  {length:>11}  {nodes}\n")
    };
    rows.iter().map(line).collect()
}

#[cfg(test)]
mod tests {
    use jiff::tz::TimeZone;
    use muster_dialect::date::TimeFormat;
    use muster_proto::durable::{ReservationFlag, ReservationRow, ReservationUser};
    use muster_proto::wire::ReservationInfo;

    use super::*;
    use crate::text::{Durations, Sizes};

    fn sample() -> Reservation {
        let flags = [ReservationFlag::SpecNodes, ReservationFlag::PurgeComp].map(i32::from).to_vec();
        let row = ReservationRow {
            name: "r1".into(),
            start_ms: 1_795_300_760_000,
            end_ms: 1_795_304_360_000,
            flags,
            purge_after_s: 5,
            users: vec![ReservationUser { name: "alice".into(), uid: 1 }],
            ..ReservationRow::default()
        };
        let (nodes, tres) = ("n1".to_owned(), "cpu=4".to_owned());
        let info = ReservationInfo { nodes, node_count: 1, core_count: 4, tres, active: true, row: Some(row) };
        Reservation::new(info)
    }

    #[test]
    fn a_reservation_is_shown_as_slurm_shows_it() {
        let form = Form::new(0, TimeZone::UTC, TimeFormat::Standard);
        let shown = "ReservationName=r1 StartTime=2026-11-21T22:39:20 EndTime=2026-11-21T23:39:20 Duration=01:00:00
   Nodes=n1 NodeCnt=1 CoreCnt=4 Features=(null) PartitionName=(null) Flags=SPEC_NODES,PURGE_COMP=00:00:05
   TRES=cpu=4
   AllowedPartitions=(null) QOS=(null)
   Users=alice Groups=(null) Accounts=(null) Licenses=(null) State=ACTIVE BurstBuffer=(null)
   MaxStartDelay=(null)

";
        assert_eq!(show_reservation(&sample(), &form), shown);
    }

    #[test]
    fn sinfo_lists_reservations_under_its_titles() {
        let (zone, times) = (TimeZone::UTC, TimeFormat::Standard);
        let printer = FieldPrinter { now_ms: 0, zone, times, durations: Durations::Infinite, sizes: Sizes::Exact };
        let listed = "\
RESV_NAME     STATE           START_TIME             END_TIME     DURATION  NODELIST
r1           ACTIVE  2026-11-21T22:39:20  2026-11-21T23:39:20     01:00:00  n1
";
        assert_eq!(reservation_lines(&[sample()], true, &printer), listed);
        assert_eq!(reservation_lines(&[], true, &printer), "No reservations in the system\n");
    }
}
