//! The fields of reservations.

use muster_proto::durable::{AccessList, ReservationFlag, ReservationRow};
use muster_proto::wire::ReservationInfo;

use crate::field::{Field, Record};
use crate::key::Shape::{Number, Set, Text, Tree, Words};
use crate::request::reservation::flag_word;
use crate::value::{Value, made, number, seconds, sorted_hosts, text, time};
use muster_dialect::time::long;

/// The default time of the flag `PURGE_COMP`, seconds.
const PURGE_AFTER_S: u32 = 300;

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
    fn flags(&self, with_time: bool) -> String {
        let word = |flag: ReservationFlag| match flag {
            ReservationFlag::PurgeComp if with_time => format!("PURGE_COMP={}", long(self.row.purge_after_s.into())),
            ReservationFlag::StaticAlloc => "STATIC".to_owned(),
            ReservationFlag::NoHoldJobsAfter => "NO_HOLD_JOBS_AFTER_END".to_owned(),
            flag => flag_word(flag).to_owned(),
        };
        self.row.flags().map(word).collect::<Vec<_>>().join(",")
    }
}

/// `alice,bob`, or `-alice,-bob` for those that are excluded.
fn names<'a>(names: impl Iterator<Item = &'a String>, excluded: bool) -> Value<'static> {
    let minus = if excluded { "-" } else { "" };
    made(names.map(|name| format!("{minus}{name}")).collect::<Vec<_>>().join(","))
}

fn list(list: Option<&AccessList>) -> Value<'static> {
    list.map_or(Value::Absent, |list| names(list.names.iter(), list.excludes))
}

const fn field(name: &'static str, take: Take) -> Field<Reservation> {
    Field::new(None, name, "", take).or("(null)")
}

pub(crate) const FIELDS: &[Field<Reservation>] = &[
    field("Accounts", |r| names(r.row.accounts.iter(), r.row.excludes_accounts)).json("accounts", Text),
    field("AllowedPartitions", |r| list(r.row.allowed_partitions.as_ref())),
    field("Comment", |r| text(&r.row.comment)),
    field("CoreCnt", |r| number(r.info.core_count)).json("core_count", Number),
    field("Duration", |r| seconds(r.length_s())),
    field("EndTime", |r| time(r.row.end_ms)).json("end_time", Set),
    field("Features", |r| text(&r.row.features)).json("features", Text),
    field("Flags", |r| made(r.flags(true))).or(""),
    field("", |r| made(r.flags(false))).json("flags", Words),
    field("Groups", |r| names(r.row.groups.iter(), false)).json("groups", Text),
    field("Licenses", |r| text(&r.row.licenses)).json("licenses", Text),
    field("MaxStartDelay", |r| match r.row.max_start_delay_s {
        0 => Value::Absent,
        delay_s => seconds(delay_s.into()),
    }),
    field("", |r| number(r.row.max_start_delay_s)).json("max_start_delay", Number),
    field("Name", |r| text(&r.row.name)).json("name", Text),
    field("NodeCnt", |r| number(r.info.node_count)).json("node_count", Number),
    field("Nodes", |r| sorted_hosts(&r.info.nodes)).json("node_list", Text),
    field("PartitionName", |r| text(&r.row.partition)).json("partition", Text),
    field("QOS", |r| list(r.row.qos.as_ref())),
    field("StartTime", |r| time(r.row.start_ms)).json("start_time", Set),
    field("State", |r| text(r.state())),
    field("TRES", |r| text(&r.info.tres)).json("tres", Text),
    field("Users", |r| names(r.row.users.iter().map(|user| &user.name), r.row.excludes_users)).json("users", Text),
    field("", |r| number(if r.row.purge_after_s == 0 { PURGE_AFTER_S } else { r.row.purge_after_s }))
        .json("purge_completed/time", Set),
    // Muster has none of these.
    field("", |_| Value::Absent).json("burst_buffer", Text),
    field("", |_| Value::Absent).json("core_specializations", Words),
    field("", |_| Value::Tree(serde_json::json!({}))).json("watts", Tree).until(44),
];
