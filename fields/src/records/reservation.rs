//! The fields of reservations.

use muster_proto::durable::{ReservationFlag, ReservationRow};
use muster_proto::wire::ReservationInfo;

use crate::field::{Field, Record};
use crate::value::{Value, made, number, seconds, text, time};
use muster_dialect::time::long;

/// A reservation with its row. The row is empty if the answer has none.
#[derive(Debug, Clone, Default)]
pub struct Reservation {
    /// Without its row.
    pub(crate) info: ReservationInfo,
    pub row: ReservationRow,
}

type Take = fn(&Reservation) -> Value<'_>;

impl Record for Reservation {
    type Take = Take;

    fn value(&self, take: Take) -> Value<'_> {
        take(self)
    }
}

impl Reservation {
    pub fn new(mut info: ReservationInfo) -> Self {
        let row = info.row.take().unwrap_or_default();
        Self { info, row }
    }

    pub(crate) fn length_s(&self) -> u64 {
        self.row.end_ms.saturating_sub(self.row.start_ms) / 1_000
    }

    pub(crate) fn state(&self) -> &'static str {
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
pub fn flag_word(flag: ReservationFlag) -> &'static str {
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

pub(crate) const FIELDS: &[Field<Reservation>] = &[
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
