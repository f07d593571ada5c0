//! The fields of reservations: what `scontrol show reservation` prints, and the lines of `sinfo -T`.

use muster_proto::durable::{ReservationFlag, ReservationRow};
use muster_proto::wire::ReservationInfo;

use super::field::{Field, Record};
use super::template::Form;
use super::value::{FieldPrinter, Value, made, number, seconds, text, time};
use muster_dialect::time::long;

/// A reservation with its row. The row is empty if the answer has none.
#[derive(Debug, Clone, Default)]
pub(crate) struct Reservation {
    /// Without its row.
    info: ReservationInfo,
    pub(crate) row: ReservationRow,
}

type Take = fn(&Reservation) -> Value<'_>;

impl Record for Reservation {
    type Take = Take;

    fn value(&self, take: Take) -> Value<'_> {
        take(self)
    }
}

impl Reservation {
    pub(crate) fn new(mut info: ReservationInfo) -> Self {
        let row = info.row.take().unwrap_or_default();
        Self { info, row }
    }

    fn length_s(&self) -> u64 {
        self.row.end_ms.saturating_sub(self.row.start_ms) / 1_000
    }

    fn state(&self) -> &'static str {
        if self.info.active { "ACTIVE" } else { "INACTIVE" }
    }

    /// In the order of their numbers, which is Slurm's.
    fn flags(&self) -> String {
        let word = |flag: ReservationFlag| match flag {
            ReservationFlag::PurgeComp => format!("PURGE_COMP={}", long(self.row.purge_after_s.into())),
            ReservationFlag::StaticAlloc => "STATIC".to_owned(),
            ReservationFlag::NoHoldJobsAfter => "NO_HOLD_JOBS_AFTER_END".to_owned(),
            flag => flag_word(flag).to_owned(),
        };
        self.row.flags().map(word).collect::<Vec<_>>().join(",")
    }
}

/// The word that Slurm has for a flag.
pub(crate) fn flag_word(flag: ReservationFlag) -> &'static str {
    flag.as_str_name().trim_start_matches("RESERVATION_FLAG_")
}

/// `alice,bob`, or `-alice,-bob` for those that are excluded.
fn names<'a>(names: impl Iterator<Item = &'a String>, excluded: bool) -> Value<'static> {
    let minus = if excluded { "-" } else { "" };
    made(names.map(|name| format!("{minus}{name}")).collect::<Vec<_>>().join(","))
}

const fn field(name: &'static str, take: Take) -> Field<Reservation> {
    Field::new(None, name, "", take).or("(null)")
}

pub(super) const FIELDS: &[Field<Reservation>] = &[
    field("Accounts", |r| names(r.row.accounts.iter(), r.row.excludes_accounts)),
    field("CoreCnt", |r| number(r.info.core_count)),
    field("Duration", |r| seconds(r.length_s())),
    field("EndTime", |r| time(r.row.end_ms)),
    field("Features", |r| text(&r.row.features)),
    field("Flags", |r| made(r.flags())).or(""),
    field("Groups", |r| names(r.row.groups.iter(), false)),
    field("Licenses", |r| text(&r.row.licenses)),
    field("Name", |r| text(&r.row.name)),
    field("NodeCnt", |r| number(r.info.node_count)),
    field("Nodes", |r| text(&r.info.nodes)),
    field("PartitionName", |r| text(&r.row.partition)),
    field("StartTime", |r| time(r.row.start_ms)),
    field("State", |r| text(r.state())),
    field("TRES", |r| text(&r.info.tres)),
    field("Users", |r| names(r.row.users.iter().map(|user| &user.name), r.row.excludes_users)),
];

const SHOW: &str = "\
ReservationName={Name} StartTime={StartTime} EndTime={EndTime} Duration={Duration}
Nodes={Nodes} NodeCnt={NodeCnt} CoreCnt={CoreCnt} Features={Features} PartitionName={PartitionName} Flags={Flags}
TRES={TRES}
Users={Users} Groups={Groups} Accounts={Accounts} Licenses={Licenses} State={State} BurstBuffer=(null) Watts=n/a
MaxStartDelay=(null)";

/// `scontrol show reservation`.
pub(crate) fn show_reservation(reservation: &Reservation, form: &Form) -> String {
    form.print(&form.fill(SHOW, reservation, &[FIELDS], |_| Value::Absent))
}

/// `sinfo -T`: the first column is as wide as the longest name.
pub(crate) fn reservation_lines(all: &[Reservation], header: bool, printer: &FieldPrinter) -> String {
    if all.is_empty() {
        return "No reservations in the system\n".to_owned();
    }
    let titles = ["RESV_NAME", "STATE", "START_TIME", "END_TIME", "DURATION", "NODELIST"].map(str::to_owned);
    let row = |reservation: &Reservation| {
        let row = &reservation.row;
        [
            row.name.clone(),
            reservation.state().to_owned(),
            printer.text(time(row.start_ms), ""),
            printer.text(time(row.end_ms), ""),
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
    use muster_proto::durable::ReservationUser;

    use super::*;
    use crate::listing::Durations;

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

    /// The text of Slurm 22.05.8.
    #[test]
    fn a_reservation_is_shown_as_slurm_shows_it() {
        let form = Form { one_line: false, details: false, zone: TimeZone::UTC };
        let shown = "ReservationName=r1 StartTime=2026-11-21T22:39:20 EndTime=2026-11-21T23:39:20 Duration=01:00:00
   Nodes=n1 NodeCnt=1 CoreCnt=4 Features=(null) PartitionName=(null) Flags=SPEC_NODES,PURGE_COMP=00:00:05
   TRES=cpu=4
   Users=alice Groups=(null) Accounts=(null) Licenses=(null) State=ACTIVE BurstBuffer=(null) Watts=n/a
   MaxStartDelay=(null)

";
        assert_eq!(show_reservation(&sample(), &form), shown);
    }

    #[test]
    fn sinfo_lists_reservations_under_its_titles() {
        let (zone, times) = (TimeZone::UTC, TimeFormat::Standard);
        let printer = FieldPrinter {
            now_ms: 0,
            zone,
            times,
            durations: Durations::Infinite,
            sizes: crate::listing::Sizes::Exact,
        };
        let listed = "\
RESV_NAME     STATE           START_TIME             END_TIME     DURATION  NODELIST
r1           ACTIVE  2026-11-21T22:39:20  2026-11-21T23:39:20     01:00:00  n1
";
        assert_eq!(reservation_lines(&[sample()], true, &printer), listed);
        assert_eq!(reservation_lines(&[], true, &printer), "No reservations in the system\n");
    }
}
